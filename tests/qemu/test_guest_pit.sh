#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Under KVM the PIT ticks, although its period of 55 ms is longer than the time between checkpoints.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

needs_kvm

# Only the PIT wakes the guest.  A busy host stretches some epochs, but not this many.
ticks() { eventually "20 ticks at $1" counted_past "$1" $(($(peek "$1" 0x1000) + 20)); }

protected_at() { # INTERVAL [LINE...]
	define kvm "${@:2}"
	sed -i "s/^interval.*/interval = $1/" "$dir"/?/vm1.conf
}

for interval in 25ms auto; do
	echo "- with interval = $interval: protected, after a reset and after a switchover"
	protected_at "$interval"
	pair
	wait_for a state protected
	ticks a
	ctl a reset vm1 >/dev/null || fail "no reset"
	ticks a
	ctl a move vm1 >/dev/null || fail "no switchover"
	wait_for b state protected
	ticks b
	finish
done

echo "- SeaBIOS's boot menu times out"
printf '\370\3' >"$dir/port" # 0x3f8: its messages go to the serial port
protected_at 25ms "qemu_arg = -boot menu=on,splash-time=500" \
	"qemu_arg = -fw_cfg name=etc/sercon-port,file=$dir/port"
for n in a b; do
	sed -i '/-bios/d' "$dir/$n/vm1.conf"
	echo "console = $dir/$n/run/console" >>"$dir/$n/vm1.conf"
done
has_given_up() { [ "$(grep -ac "No bootable device" "$dir/a/run/console")" -ge "$1" ]; } # TIMES
pair
wait_for a state protected
eventually "the first boot" has_given_up 1
ctl a reset vm1 >/dev/null || fail "no reset"
eventually "a boot while the VM is protected" has_given_up 2
wait_for a state protected
finish
