# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# disk.sh - what the cases of guests with disks share, on top of lib.sh.
#
#   writer_begin TAG         a client that writes until writer_dies, under a name
#                            of its own; redis has each write on the disk before
#                            it answers
#   writer_goes_on TAG [N]   N more are acknowledged (20)
#   writer_dies TAG          it ends without a word
#   all_there TAG...         the guest has every write that was acknowledged
#   pair_stop HOST...        the guest and remusd end, on each of them in turn
#   pair_off                 the power of both hosts fails at one moment
#   whole HOST               file system and database of its image are in order
#   boots HOST               what HOST has on its disk is booted
#   survives HOST            both, after the guest has ended there: what the client of
#                            client_begin --answers was promised is on the disk
#   store_dies HOST          its store is killed; store_hangs HOST: it answers nothing more
#   store_again HOST         there is another one
#   goes_alone HOST          although a backup whose disks fail connects again and again
#   same_disks               both images, byte for byte
#   wire_bytes               what went over the replication cable, ever

export VM_DISK=${VM_DISK:-64M}

answers_of() { echo "$E2E_TMP/answers-$1"; }
acked() { wc -l <"$(answers_of "$1")"; }
acked_above() { [ "$(acked "$1")" -gt "$2" ]; }

writer_begin() {
	: >"$(answers_of "$1")"
	host_spawn client "$1" "$E2E_TMP/ackclient" --host "$VM_IP" --tag "$1" \
		--answers "$(answers_of "$1")"
	writer_goes_on "$1"
}

writer_goes_on() {
	local n
	n=$(acked "$1")
	wait_until 60 acked_above "$1" $((n + ${2:-20})) ||
		die "$1: $n writes were acknowledged, now $(acked "$1"):" \
			"$(tail -n 1 "$LAB_DIR/client-$1.log")"
}

writer_is_dead() { ! host_alive client "$1"; }
writer_dies() {
	host_signal client "$1" KILL
	wait_until 10 writer_is_dead "$1" || die "the client $1 does not end"
	fact "$1: $(acked "$1") writes were acknowledged"
}

all_there() {
	local tag missing
	for tag in "$@"; do
		missing=$(vm_missing "$tag" "$(acked "$tag")")
		[ "$missing" = 0 ] || die "the guest lacks ${missing:-unknown} of" \
			"$(acked "$tag") writes of $tag"
	done
}

pair_stop() {
	local h
	for h in "$@"; do
		must "$h" stop "$VM"
		wait_until 20 remusd_ended "$h" || die "$h: remusd does not end"
	done
}

pair_off() {
	local h
	kill -s KILL "$(host_first alpha)" "$(host_first beta)"
	for h in alpha beta; do
		link_cut "$h" repl
		link_cut "$h" svc
		host_end "$h"
	done
}

whole() {
	local found
	found=$(guest_disk_check "$(vm_image "$1")") ||
		die "the disk at $1 is damaged: $found"
	echo "$1: its disk is in order"
}

boots() {
	must "$1" start "$VM" --peer-is-dead
	wait_until 60 vm_answers || die "the guest does not boot from $1's disk:" \
		"$(host_exec "$1" tail -n 3 "/run/$VM.console")"
}

store_gets() { # HOST SIGNAL
	store_was=$(host_exec "$1" pgrep -x nbdkit)
	host_exec "$1" kill -s "$2" "$store_was"
	echo "$1: its store gets SIG$2"
}
store_dies() { store_gets "$1" KILL; }
store_hangs() { store_gets "$1" STOP; }

store_is_new() {
	local pid
	pid=$(host_exec "$1" pgrep -x nbdkit) && [ "$pid" != "$store_was" ]
}
store_again() { wait_until 60 store_is_new "$1" || die "$1 gets no other store"; }

told_alone() { host_exec "$1" remusctl alone "$VM" --peer-is-dead >"$LAB_DIR/alone" 2>&1; }
is_alone() { [[ $(vm_get "$1" .ticket) == alone* ]]; }
goes_alone() {
	if [ -n "${WITNESSED:-}" ]; then
		wait_until 30 is_alone "$1" || die "$1 does not go on alone: $(vm_get "$1" .reason)"
	else
		wait_until 30 told_alone "$1" || die "$1 does not go on alone: $(cat "$LAB_DIR/alone")"
	fi
}

same_disks() {
	local found
	found=$(cmp -l "$(vm_image alpha)" "$(vm_image beta)" | wc -l)
	[ "$found" -eq 0 ] || die "the disks differ in $found bytes, the first at" \
		"$(cmp "$(vm_image alpha)" "$(vm_image beta)")"
}

wire_bytes() {
	local both
	both=$(ip netns exec "$LAB_SWITCH" cat \
		/sys/class/net/r-alpha/statistics/{rx,tx}_bytes)
	echo $((${both/$'\n'/+}))
}

survives() {
	pair_stop "$1"
	whole "$1"
	remusd_begin "$1"
	! host_exec "$1" grep "another program" "/run/remus/$VM.store.log" ||
		die "$1: nobody else has written to the disk"
	boots "$1"
	all_there e2e
}
