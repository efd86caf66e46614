#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest under KVM keeps time: remus-checkpoints(7), THE GUEST'S CLOCK.
# shellcheck source=tests/qemu/guest_clock.sh
. "$(dirname "$0")/guest_clock.sh"

# True if QEMU alone runs the guest on this processor.
runs() {
	local rc=0 to from
	# No coproc: bash unsets its variables when it exits, and QEMU may abort at once.
	rm -f "$dir"/probe.{in,out}
	mkfifo "$dir"/probe.{in,out}
	timeout 60 qemu-system-x86_64 -nodefaults -display none -M q35 -m 16M -accel kvm -cpu "$1" \
		-bios "$dir/guest" -serial stdio <"$dir/probe.in" >"$dir/probe.out" 2>>"$dir/probe.log" &
	pid[probe]=$!
	exec {to}>"$dir/probe.in" {from}<"$dir/probe.out"
	for _ in $(seq 100); do
		rc=0
		{ echo >&"$to" && read -rt 0.2 <&"$from"; } 2>/dev/null || rc=$?
		[ $rc -gt 128 ] || break
	done
	kill "${pid[probe]}" 2>/dev/null || :
	wait "${pid[probe]}" || :
	unset "pid[probe]"
	exec {to}>&- {from}<&-
	return $rc
}

[ -w /dev/kvm ] || cannot_run "no /dev/kvm"
accel=kvm
trap '' PIPE
ulimit -c 0 # QEMU aborts if KVM lacks Hyper-V
if runs host,hv-time 2>/dev/null; then
	cpu=host,hv-time clocks=khp
elif runs host; then
	cpu=host clocks=kp
	echo "skipped Hyper-V clock: this KVM has none"
else
	cannot_run "QEMU cannot run a guest under KVM here"
fi
trap - PIPE

clocks_keep_time
watchdog_works
await is b pause_by library

step "status says when the library is not in force"
is a clock unknown || fail "a backup has no guest"
ctl b move vm1
loses a "does not see QEMU's kvmclock"
is a pause_by qmp && ctl a status vm1 | grep "pauses use QMP: .* is not in QEMU" ||
	fail "status does not say why pauses use QMP"
