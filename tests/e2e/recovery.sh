# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# recovery.sh - a server with planted memory errors beside redis in the guest (tests/recovery),
# at port 7000.
#
#   server_in_guest SERVER.c       before pair_up
#   also_in_guest SERVER.c PORT    before server_in_guest; the program has the file's name
#   recovering_pair WORDS LINE...  pair_up with this `recover`; by OTHER_QEMU, if that names one
#   armed HOST                     is recovery there?
#   server_soon                    a client has had an answer, so a takeover keeps the server too
#   recorded_soon HOST TEXT        a record follows the user's answer, on a busy host much later
#   users [BUG...]                 twenty users count meanwhile, at $PORT if set; sets $users_said
#   server_dies BUG                the bug ends the server, and init has started it again
#   takeover_in_fault FROM TO      FROM dies with a fault in its last epoch, and TO handles that

guest_as_shipped
USERS=$TESTS_DIR/recovery/users.py
# shellcheck disable=SC2034 # for the cases
TURN=$TESTS_DIR/recovery/turn.py

rm -rf "${E2E_TMP:?}/more" # an earlier case's servers

compile_for_guest() { # SOURCE PATH
	mkdir -p "$E2E_TMP/more/serve"
	"${CC:-gcc}" -O1 -g -w -fstack-protector-strong -pthread -o "$E2E_TMP/more/$2" "$1" ||
		die "$1 does not compile"
}

server_in_guest() {
	compile_for_guest "$1" serve/server
	serve_in_guest
}

also_in_guest() {
	local name
	name=$(basename "$1" .c)
	compile_for_guest "$1" "$name"
	printf '#!/bin/sh\nexec /%s %s\n' "$name" "$2" >"$E2E_TMP/more/serve/$name"
	chmod +x "$E2E_TMP/more/serve/$name"
}

# What is in more/serve is started with a port, and again when it ends.
serve_in_guest() {
	cp "$GUEST_INITRD" "$E2E_TMP/initrd"
	(cd "$E2E_TMP/more" && find . | cpio --quiet -o -H newc -R 0:0) >>"$E2E_TMP/initrd"
	GUEST_INITRD=$E2E_TMP/initrd
}

recovering_pair() {
	pair_up "recover = $1" "${@:2}" ${OTHER_QEMU:+"qemu_binary = $OTHER_QEMU"}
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
	users_said=$(host_exec client python3 "$USERS" "$VM_IP" "${PORT:-7000}" "$@") ||
		users_failed users
	echo "$users_said"
	fact "${users_said##*$'\n'}"
}

user_ended() { ! host_alive client witness; }
hangs() { grep -c 'recovery hangs\|the guest has stalled' "$LAB_DIR/$1-remusd.log" || :; }

# Then HOST is frozen.  1: on a busy machine its remusd has not waited for recovery so long.
fault_in_epoch() { # HOST
	local now before
	: >"$LAB_DIR/client-witness.log"
	: >"$LAB_DIR/$1-beat.log"
	before=$(hangs "$1")
	armed_soon "$1"
	host_spawn client witness python3 "$USERS" "$VM_IP" 7000 --met null-read
	wait_until 10 grep -q ready "$LAB_DIR/client-witness.log" || die "no user is ready"
	host_spawn "$1" beat python3 "$TURN" beat "$(recoverer "$1")"
	wait_until 10 grep -q stopped "$LAB_DIR/$1-beat.log" || die "recovery cannot be stopped"
	host_signal client witness USR1
	wait_until 10 grep -q sent "$LAB_DIR/client-witness.log" || die "the user says nothing"
	# Epochs go on while the guest stands at the fault.
	now=$(get "$1" .epoch_committed)
	wait_until 10 get_above "$1" .epoch_committed $((now + 3)) ||
		die "no epoch with the fault in it"
	host_freeze "$1"
	[ "$(hangs "$1")" -eq "$before" ]
}

takeover_in_fault() { # PRIMARY BACKUP
	local tries=0
	until fault_in_epoch "$1"; do
		[ $((tries += 1)) -lt 3 ] || die "$1 does not wait for its recovery"
		fact "$1's remusd has ended recovery: once more"
		host_thaw "$1"
		host_signal "$1" beat KILL
		wait_until 60 user_ended || die "the user waits at $1"
		protected_soon "$1"
		server_soon
		armed_soon "$2"
	done
	loses_host "$1"
	wait_until 30 user_ended || die "the user waits: $(cat "$LAB_DIR/client-witness.log")"
	grep -q 'answer: null-read' "$LAB_DIR/client-witness.log" ||
		die "the user was told: $(tail -n 1 "$LAB_DIR/client-witness.log");" \
			"$2: $(grep recovery "$LAB_DIR/$2-remusd.log" | tail -n 1)"
	fact "$(tail -n 1 "$LAB_DIR/client-witness.log")"
	wait_until 20 get_above "$2" .recoveries 0 || die "$2 has dealt with no fault"
	ctl "$2" recoveries "$VM"
}

pauses_are_short() { # HOST
	get_is "$1" .pause_by library || die "$(step): $1 pauses by QMP"
	get_is "$1" .pause_by_reason '' ||
		die "$(step): $1's pauses are not short: $(vm_get "$1" .pause_by_reason)"
}

takeover() { # PRIMARY BACKUP
	pauses_are_short "$1"
	loses_host "$1"
}

bug_answers() { # BUG NUMBER
	local said
	said=$(host_exec client python3 "$USERS" "$VM_IP" "${PORT:-7000}" --ask "bug $1")
	[ "$said" = "$1 $2" ] || die "$(step): the answer is '$said', not '$1 $2'"
	echo "$said"
}
