#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# What a guest reads from its disk does not cross the link: the backup reads its own.  Each epoch's
# digest proves that it has got the same pages, so a wrong one would show as a resync.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/../qemu/tiny_qemu.sh"

export REMUS_STORE_PLUGIN=${REMUS_STORE_PLUGIN:-$build/src/remus-store.so}
[ -e "$REMUS_STORE_PLUGIN" ] || cannot_run "built without the store"
command -v nbdkit >/dev/null || cannot_run "no nbdkit"
assemble_guest "$dir/firmware" "$(dirname "$0")/../qemu/virtio_guest.S" \
	-DDEPTH=0 -DECHO -DSTREAM=16 -DJOB=1 -DDISK_MB=31
# A sanitized store on a busy machine is no faster than a cable of veth.
rate=(root tbf rate 400mbit burst 64k latency 50ms)
tc qdisc add dev va "${rate[@]}" && tc -n "$other" qdisc add dev vb "${rate[@]}" || cannot_run "no tbf"

# The node's disk is slow, or has a wrong bit, while a file in the node's directory says so.
rot=$((6 * MB - 4096)) # nothing is written there
up_with_faults() { # NODE
	up_with_preload "$1" <<-END
	#include <sys/syscall.h>
	#include <unistd.h>
	ssize_t pread(int fd, void *buf, size_t bytes, off_t at)
	{
		const ssize_t n = syscall(SYS_pread64, fd, buf, bytes, at);

		if (access("$dir/$1/slow", F_OK) == 0)
			usleep(bytes / 8);
		if (at <= $rot && at + n > $rot && access("$dir/$1/rot", F_OK) == 0)
			((char *)buf)[$rot - at] ^= 1;
		return n;
	}
	END
}

head -c 31M /dev/urandom >"$dir/a/disk"
truncate -s 31M "$dir/b/disk"
define tcg
for n in a b; do
	sed -i 's/^memory = .*/memory = 80M/' "$dir/$n/vm1.conf"
	echo "disk = $dir/$n/disk" >>"$dir/$n/vm1.conf"
done

reads() { eventually "the guest reads at $1" counted_past "$1" $(($(peek "$1" 0x1000) + $2)); } # NODE MB
# The link's bytes for a hundred that the guest reads.
cost() { # MB
	local first
	mark
	first=$(peek a 0x1000)
	reads a "$1"
	echo $((($(on_link) - before) * 100 / ($(peek a 0x1000) - first) / MB))
}
is_cheap() { [ "$(cost 100)" -lt 10 ]; }
has_stayed_connected() {
	[ "$(grep -c 'connected to b' "$dir/a.log")" = "$1" ] || fail "the link has ended"
}

up a
up_with_faults b
eventually "a is ready" is_ready a
eventually "b is ready" is_ready b
eventually "the guest starts" ctl a start vm1 --peer-is-dead >/dev/null
ctl a protect vm1 >/dev/null
wait_for a state protected
connections=$(grep -c 'connected to b' "$dir/a.log")

echo "a byte that is read costs a tenth at most"
eventually "references are used" is_cheap

echo "blocks are overwritten between the guest's read and the backup's"
writes=()
for i in {1..300}; do
	writes+=(-c "write -q -P $((i % 255 + 1)) $((i * 7 % 31 * 1024 + i % 15 * 64))k 64k" -c "sleep 5")
done
qemu-io -f raw "${writes[@]}" "nbd+unix:///disk0?socket=$dir/a/run/vm1.nbd" || fail "cannot write"
reads a 62
has_stayed_connected "$connections"

echo "a disk that is slower than the link gets a rest, and is tried again"
touch "$dir/b/slow"
eventually "the rest" grep -q "slower than the link" "$dir/a.log"
rm "$dir/b/slow"
eventually "references are used again" is_cheap
has_stayed_connected "$connections"

echo "the backup takes over while it reads for the guest"
crash a
eventually "b takes over" ctl b activate vm1 --peer-is-dead >/dev/null
reads b 62
up_with_faults a
ctl b protect vm1 >/dev/null
wait_for b state protected

echo "a damaged block never reaches the memory, and ends the protection"
verifications() { grep -c "verification completed" "$dir/b.log" || :; }
has_verified() { [ "$(verifications)" -ge "$1" ]; }
eventually "the verification after the sync" has_verified 1
touch "$dir/a/rot"
eventually "it is found" grep -q "at byte $rot: it differs" "$dir/b.log"
has_compared() { has_verified 2 && [ "$(value b verify_awaits_order)" = true ]; }
eventually "another verification" has_compared
[ "$(value b state)" = syncing ] || fail "b is $(value b state), although a block differs"
rm "$dir/a/rot"
eventually "the disks are found equal" ctl b --config-dir "$dir/b" verify vm1
wait_for b state protected
! grep "digest" "$dir"/?.log || fail "an epoch was wrong"
