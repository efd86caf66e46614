# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# recovery.sh - a server with planted memory errors beside redis in the guest (tests/recovery),
# at port 7000.
#
#   server_in_guest SERVER.c       before pair_up
#   recovering_pair WORDS          pair_up with this `recover`; by OTHER_QEMU, if that names one
#   armed HOST                     is recovery there?
#   users [BUG...]                 twenty users count meanwhile; sets $users_said

USERS=$TESTS_DIR/recovery/users.py
# shellcheck disable=SC2034 # for the cases
TURN=$TESTS_DIR/recovery/turn.py

server_in_guest() {
	local more=$E2E_TMP/more
	mkdir -p "$more/serve"
	"${CC:-gcc}" -O1 -g -w -fstack-protector-strong -pthread -o "$more/serve/server" "$1" ||
		die "$1 does not compile"
	serve_in_guest
}

# What is in more/serve is started with a port, and again when it ends.
serve_in_guest() {
	cp "$GUEST_INITRD" "$E2E_TMP/initrd"
	(cd "$E2E_TMP/more" && find . | cpio --quiet -o -H newc -R 0:0) >>"$E2E_TMP/initrd"
	GUEST_INITRD=$E2E_TMP/initrd
}

recovering_pair() { pair_up "recover = $1" ${OTHER_QEMU:+"qemu_binary = $OTHER_QEMU"}; }

recoverer() { host_exec "$1" pgrep -f '^/usr/lib.*/remus-recovery'; }
is_another() { # HOST PID
	local now
	now=$(recoverer "$1") && [ "$now" != "$2" ]
}
armed() { [[ $(vm_get "$1" .recovery) == armed* ]]; }
armed_soon() {
	wait_until 20 armed "$1" || die "$1: recovery is '$(vm_get "$1" .recovery)'"
}

users() {
	users_said=$(host_exec client python3 "$USERS" "$VM_IP" 7000 "$@") ||
		die "users: $users_said"
	echo "$users_said"
	fact "${users_said##*$'\n'}"
}
