#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Neither a pause nor the start of the dirty log waits for a vCPU that waits for QEMU's main loop, as in
# a reset of virtio-vga under QEMU 10.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

bare_guest gpu_guest.S
ip link set lo up
define_bare "display = vnc:127.0.0.1:1 model=virtio at=00:05.0"
both_up
ctl a start vm1
echo go | put a $((0x300))
counts a
ctl a protect vm1 --wait
for _ in {1..20}; do
	ctl a protect vm1 --off
	ctl a protect vm1 --on --wait
done >/dev/null
for _ in {1..50}; do
	ctl a checkpoint vm1 >/dev/null
done
counts a
ctl a move vm1 --wait
counts b
