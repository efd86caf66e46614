# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# when: asked
# seconds: 900
#
# Every bug of both servers, in a protected VM with two vCPUs and short pauses.  The user who meets
# a bug gets the answer in tests/recovery/outcomes, under TCG and under KVM.

# shellcheck source=/dev/null
. "$TESTS_DIR/e2e/recovery.sh"

meet_all() { # PORT
	PORT=$1 users
	sed -n 's/ \+survived \+/: /p' <<<"${users_said:?}" >>"$LAB_DIR/outcomes.log"
}

also_in_guest "$TESTS_DIR/recovery/server_poll.c" 7001
server_in_guest "$TESTS_DIR/recovery/server_threads.c"
all=aborts:asserts:handlers:faults=1000000
# glibc chooses its strlen() by the CPU model, and each one ends differently after a skipped read.
recovering_pair "server:$all server_poll:$all" "cpus = 2" "cpu = qemu64"
armed_soon alpha
bond=$(get alpha '[.generation, .resyncs] | tostring')

meet_all 7000
meet_all 7001

# Both vCPUs fault at once, and at every point of a checkpoint.
before=$(get alpha .recoveries)
said=$(host_exec client python3 "$USERS" "$VM_IP" 7000 --storm null-read)
[ "$said" = "400 times null-read 1" ] || die "in a storm of faults: $said"
soon alpha .recoveries $((before + 400))

fact "$(get alpha .recoveries) faults in $(get alpha .epochs) epochs"
ctl alpha status "$VM"
pauses_are_short alpha
get_is alpha .memory_mismatches 0 || die "the backup has missed a write"
get_is alpha '[.generation, .resyncs] | tostring' "$bond" || die "protection was interrupted"
grep -v '^#' "$TESTS_DIR/recovery/outcomes" | diff - "$LAB_DIR/outcomes.log" ||
	die "a bug has another outcome"
