# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# recovery.sh - a server with planted memory errors beside redis in the guest (tests/recovery),
# at port 7000.
#
#   server_in_guest SERVER.c       before pair_up
#   recovering_pair WORDS          pair_up with this `recover`; by OTHER_QEMU, if that names one
#   armed HOST                     is recovery there?
#   server_soon                    a client has had an answer, so a takeover keeps the server too
#   recorded_soon HOST TEXT        a record follows the user's answer, on a busy host much later
#   users [BUG...]                 twenty users count meanwhile; sets $users_said
#   server_dies BUG                the bug ends the server, and init has started it again

guest_as_shipped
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

recovering_pair() {
	pair_up "recover = $1" ${OTHER_QEMU:+"qemu_binary = $OTHER_QEMU"}
	server_soon
}

server_soon() {
	wait_until 60 host_exec client python3 "$USERS" "$VM_IP" 7000 --ready ||
		die "$(step): the server does not answer"
}

# The line of the case that is running.
step() {
	local i=1
	while [[ ${BASH_SOURCE[i]} == */recovery.sh ]]; do
		i=$((i + 1))
	done
	echo "${BASH_SOURCE[i]##*/}:${BASH_LINENO[i - 1]}"
}

recorded() { ctl "$1" recoveries "$VM" | has "$2"; }
recorded_soon() { wait_until 20 recorded "$@" || die "$(step): $1 has no record of '$2'"; }

recoverer() { host_exec "$1" pgrep -f '^/usr/lib.*/remus-recovery'; }
is_another() { # HOST PID
	local now
	now=$(recoverer "$1") && [ "$now" != "$2" ]
}
armed() { [[ $(vm_get "$1" .recovery) == armed* ]]; }
armed_soon() {
	wait_until 20 armed "$1" || die "$(step): $1: recovery is '$(vm_get "$1" .recovery)'"
}

# One line, because a report shows only the last.
users_failed() { # WHAT
	local host last=
	echo "$users_said"
	for host in alpha beta; do
		last+="; $host: $(grep -o 'recovery[ :].*' "$LAB_DIR/$host-remusd.log" | tail -n 1)" || :
	done
	die "$(step): $1: $(grep -v ' survived ' <<<"$users_said" | tail -n 4 | tr -s ' ' |
		paste -sd ';')$last"
}

server_dies() {
	users_said=$(host_exec client python3 "$USERS" "$VM_IP" 7000 "$1") || :
	has -E "^$1 +FAILED +connection closed" <<<"$users_said" ||
		users_failed "$1 was to end the server"
	server_soon
}

users() {
	users_said=$(host_exec client python3 "$USERS" "$VM_IP" 7000 "$@") || users_failed users
	echo "$users_said"
	fact "${users_said##*$'\n'}"
}
