#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest that is suspended to RAM is shown, stays protected, sleeps on after a move or a takeover, and
# can be woken.
# shellcheck source=tests/qemu/orders.sh
. "$(dirname "$0")/orders.sh"

sleeps() { # NODE [SECONDS-TO-AN-ALARM]
	starts=$(starts_of "$1")
	order "$1" 2 0xcf8 0x8000f840 # ACPI's registers at 0x600
	order "$1" 2 0xcfc 0x601
	order "$1" 2 0xcf8 0x8000f844
	order "$1" 2 0xcfc 0x80
	order "$1" 4 "${2:-0}"
}
asleep() { # NODE
	wait_for "$1" guest_sleeps true
	[ "$(starts_of "$1")" = "$starts" ] || fail "the guest has woken on $1"
}
has_started_again() { [ "$(starts_of "$1")" = $((starts + 1)) ]; }
awake() { # NODE
	eventually "the guest wakes on $1" has_started_again "$1"
	wait_for "$1" guest_sleeps false
	counts "$1"
}

scenario() { # ACCEL
	protected_guest "$1"

	echo "- $1: it is shown, and checkpoints go on"
	sleeps a
	asleep a
	gives 0 "asleep.*remusctl wake vm1" admin a list
	exits 0 ctl a checkpoint vm1
	has a state protected || fail "a is $(value a state)"

	echo "- $1: it is moved, and woken"
	exits 0 ctl a move vm1 --wait
	asleep b
	exits 0 ctl b checkpoint vm1
	exits 0 ctl b wake vm1
	awake b

	echo "- $1: it is taken over, and reset"
	sleeps b
	asleep b
	exits 0 ctl b checkpoint vm1
	crash b
	exits 0 ctl a activate vm1 --peer-is-dead
	asleep a
	exits 0 ctl a reset vm1
	wait_for a guest_sleeps false
	counts a

	echo "- $1: it sleeps unprotected, and is protected then"
	sleeps a
	asleep a
	up b
	exits 0 ctl a protect vm1 --wait
	exits 0 ctl a wake vm1
	awake a

	echo "- $1: the RTC's alarm wakes it, also if it comes in a pause"
	exits 0 ctl a set vm1 interval=5ms
	for _ in 1 2 3; do
		sleeps a 2
		awake a
	done

	echo "- $1: and if it comes on the other node"
	sleeps a 3
	exits 0 ctl a move vm1 --wait
	awake b
	finish
}

echo "- the wish to sleep is carried out in a pause, which makes QEMU 7.2 abort"
monitor() { printf '%s\n' "$@" quit | LD_PRELOAD=$REMUS_TRACK_LIB "$qemu" -machine q35 -nodefaults \
	-display none -bios "$dir/firmware" -monitor stdio; }
gives 0 "status: paused[^ ].*status: paused \(suspended\)" monitor "o /w 0xcf8 0x8000f840" \
	"o /w 0xcfc 0x601" "o /w 0xcf8 0x8000f844" "o /w 0xcfc 0x80" stop "o /h 0x604 0x2400" \
	"info status" cont "info status"

scenario tcg
if (needs_kvm) >/dev/null; then
	scenario kvm
else
	echo "skipped KVM: /dev/kvm is missing or unusable"
fi
