# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# orders.sh - tiny_qemu.sh with order_guest.S as the guest.
#
#   protected_guest ACCEL [LINE...]; order NODE NUMBER [WHERE WHAT]; starts_of NODE
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/../qemu/tiny_qemu.sh"

assemble_guest "$dir/firmware" "$(dirname "$0")/../qemu/order_guest.S"

protected_guest() {
	define "$@"
	pair
	wait_for a state protected
	counts a
}

poke() { # NODE ADDRESS WORD
	printf '%08x' $(($3)) | sed -E 's/(..)(..)(..)(..)/\\x\4\\x\3\\x\2\\x\1/' | xargs -0 printf %b |
		dd of="$(memory "$1")" bs=4 seek=$(($2 / 4)) conv=notrunc status=none
}
has_obeyed() { [ "$(peek "$1" 0x1020)" = 0 ]; }
order() {
	poke "$1" 0x1024 "${3:-0}"
	poke "$1" 0x1028 "${4:-0}"
	poke "$1" 0x1020 "$2"
	eventually "the guest obeys" has_obeyed "$1"
}
starts_of() { peek "$1" 0x1008; }
