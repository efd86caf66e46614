#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest as virt-install makes it, with virtio-vga, a balloon and its devices behind PCIe ports, gets
# short pauses in which their sections are reused.  The backup can load such a checkpoint.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

bare_guest ranges_guest.c # it only waits; the firmware has started the disk's queue
truncate -s 1M "$dir/disk"
ip link set lo up
define_bare "disk = $dir/disk readonly bus=virtio at=01:00.0" \
	"display = vnc:127.0.0.1:1 model=virtio at=00:01.0" \
	"qemu_arg = -device pcie-root-port,id=pci.1,bus=pcie.0,addr=0x2,chassis=1" \
	"qemu_arg = -device pcie-root-port,id=pci.2,bus=pcie.0,addr=0x3,chassis=2" \
	"qemu_arg = -device virtio-balloon-pci,id=balloon0,bus=pci.2"
sed -i 's/^interval.*/interval = 10ms/' "$dir"/?/vm1.conf
sed -i '1a export REMUS_COMPARE_SAVES=1' "$dir/a/qemu"
both_up
ctl a start vm1
has_booted() { [ "$(peek a 0x100000)" = $((0x1badb002)) ]; }
await has_booted
ctl a protect vm1 --wait
reused() { sed -n 's/.*: 100 saves were equal, with \([0-9]*\) .*/\1/p' "$dir"/a/run/*.qemu.log | grep .; }
eventually "100 equal saves" reused
pauses_are_short
(($(reused) > 250)) || fail "of three sections in each of 100 saves, $(reused) were reused"
has a pause_fallbacks 0 || fail "pauses were not short, for $(value a pause_fallback_cause)"
crash a
ctl b activate vm1 --peer-is-dead || fail "no takeover"
