#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest with a RAM block that no checkpoint carries runs, and is never "protected".
# shellcheck source=tests/unit/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

echo "- QEMU has added a device with memory of its own"
define tcg
qemu_of a -device bochs-display,romfile=
qemu_of b -device bochs-display,romfile=
pair
for n in a b; do
	wait_for $n unfit "$n: no checkpoint carries RAM block *bochs-display-vram: *"
done
never_protected

echo "- the primary knows it without the backup"
crash b
wait_for a link_up false
has a unfit "a: no checkpoint carries *" || fail "a says: $(value a unfit)"
finish

echo "- the display's memory and ROMs are no reason"
define tcg "display = vnc:192.0.2.1:1"
pair
wait_for a state protected
! grep "cannot check" "$dir"/?.log || fail "QEMU's list was not read"
