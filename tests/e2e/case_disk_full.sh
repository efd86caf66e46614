# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The file system that a disk is on has no space left.  The backup's: the guest goes on
# alone.  Then the primary's too: the guest waits for its disk.  The backup gets space again,
# and the pause of its first checkpoint gives the guest no error.  Nothing is missing after a
# takeover.
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"

# Its image moves to a file system of its own, with room for a part of it.
disks_apart() {
	local h
	for h in alpha beta; do
		host_exec "$h" bash -ec "
			cd /var/lib/remus
			mkdir small
			mount -t tmpfs -o size=60M tmpfs small
			cp --sparse=always $VM.img small/
			ln -sf small/$VM.img $VM.img"
	done
}
fill() { # HOST
	host_exec "$1" bash -c "cat /dev/zero >/var/lib/remus/small/other" 2>/dev/null || :
	echo "$1: no space left"
}
empty() { host_exec "$1" rm /var/lib/remus/small/other; }
# The guest writes where its disk had nothing before.
writes() {
	host_exec client timeout "${1:-20}" redis-cli -h "$VM_IP" eval \
		"return redis.call('set', 'much', string.rep('x', 3000000))" 0 2>/dev/null
}
says_no_space() { [[ $(vm_get "$1" .reason) == *"No space left"* ]]; }

# Redis keeps several copies of each such value while its disk waits: 27 MB, for which the kernel of
# a guest of 128 MB has killed it.
export VM_MEMORY=192M PAIR_PREPARE=disks_apart
pair_up
client_begin --answers "$(answers_of e2e)"
client_goes_on

fill beta
writes 1 || :
wait_until 20 says_no_space alpha || die "alpha does not say why: $(get alpha .reason)"
fact "alpha: $(get alpha .reason)"
goes_alone alpha
client_goes_on

fill alpha
writes 1 || :
writes 1 || :
wait_until 20 get_is alpha .disks failing || die "alpha: $(get alpha .disks)"
empty beta
protect_from alpha
client_goes_on
! host_exec alpha grep -a 'I/O error' "/run/$VM.console" || die "the guest got an error"
empty alpha
soon alpha .disks good 20
client_goes_on

loses_host alpha
client_goes_on
client_end
