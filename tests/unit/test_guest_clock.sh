#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest under KVM keeps time: remus-ha(7), THE GUEST'S CLOCK.  The sleeps are the time that it
# must not lose.
# shellcheck source=tests/unit/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

here=$(dirname "$0")
skip() { echo "$*"; exit 77; }
step() { echo "- $*"; }
ask() { python3 "$here/clock_ask.py" "$dir/$1/run/vm1.console" "$dir/clocks" "${@:2}"; }
right() { ask "$1" right "$2" || fail "$1: the guest's time is wrong"; }
keep() { ctl "$1" keep vm1 || fail "$1: not kept"; wait "${pid[$1]}"; unset "pid[$1]"; }
eventually() {
	local end=$((SECONDS + 60))
	until "$@"; do
		[ $SECONDS -lt $end ] || fail "not in time: $*"
		sleep 0.05
	done
}
is() { [ "$(value "$1" "$2")" = "$3" ]; }
has_epochs() { [ "$(value "$1" epochs)" -ge "$2" ]; }
more_epochs() { eventually has_epochs "$1" $(($(value "$1" epochs) + $2)); }
protect() { ctl "$1" protect vm1; eventually is "$1" state protected; }
# b's clocks are a day ahead of a's, as those of another host would be.
up_b() {
	nsenter --time="$ram/time" ip netns exec "$other" \
		"$build/src/remusd" -f -v --node b -c "$dir/b/vm1.conf" vm1 2>>"$dir/b.log" &
	pid[b]=$!
}
boot() {
	up a
	up_b
	eventually is a state syncing
	ctl a start vm1
}
loses() { # NODE REASON
	protect "$1"
	more_epochs "$1" 30
	is "$1" clock loses || fail "status does not say that the clock loses time"
	[ "$(value "$1" clock_loss_ppm)" -gt 0 ] || fail "no loss is reported"
	ctl "$1" status vm1 | grep "clock  *loses .*$2" || fail "the reason is not '$2'"
}
# True if QEMU alone runs the guest on this processor.
runs() {
	local rc=0
	coproc timeout 60 qemu-system-x86_64 -nodefaults -display none -M q35 -m 16M -accel kvm \
		-cpu "$1" -bios "$dir/guest" -serial stdio 2>>"$dir/probe.log"
	pid[probe]=$COPROC_PID
	for _ in $(seq 100); do
		rc=0
		{ echo >&"${COPROC[1]}" && read -rt 0.2 <&"${COPROC[0]}"; } 2>/dev/null || rc=$?
		[ $rc -gt 128 ] || break
	done
	kill "${pid[probe]}" 2>/dev/null || :
	wait "${pid[probe]}" || :
	unset "pid[probe]"
	return $rc
}

[ -w /dev/kvm ] || skip "no /dev/kvm"
command -v python3 >/dev/null || skip "no python3"
unshare -T true 2>/dev/null || skip "no time namespaces"
gcc -m32 -nostdlib -static -Wl,-Ttext=0xf0000,--oformat=binary,--build-id=none \
	-o "$dir/guest" "$here/clock_guest.S" 2>"$dir/gcc.log" || skip "gcc cannot make a guest for x86"
trap '' PIPE
ulimit -c 0 # QEMU aborts if KVM lacks Hyper-V
if runs host,hv-time 2>/dev/null; then
	cpu=host,hv-time clocks=kh
elif runs host; then
	cpu=host clocks=k
	echo "this KVM has no Hyper-V clock"
else
	skip "QEMU cannot run a guest under KVM here"
fi
trap - PIPE
export REMUS_TRACK_LIB=$build/src/libremus-track.so
ram=$(mktemp -d /dev/shm/remus-clock.XXXXXX)
trap 'end; umount -l "$ram/time" || :; rm -rf "$ram"' EXIT
# Entered with nsenter: before Linux 6.2, unshare would move only remusd's children into it.
: >"$ram/time"
unshare --time="$ram/time" --monotonic 86400 --boottime 86400 --fork true ||
	skip "cannot keep a time namespace"
for n in a b; do
	mkdir "$ram/$n"
	sed -i '/^driver/d; s/^memory.*/memory = 16M/; /^ram_dir/d' "$dir/$n/vm1.conf"
	cat >>"$dir/$n/vm1.conf" <<-END
	ram_dir = $ram/$n
	accel = kvm
	cpus = 2
	qemu_arg = -bios $dir/guest -cpu $cpu -device ib700
	nic = none
	console = $dir/$n/run/console
	link_timeout = 30s
	END
done

step "the clocks run on through pauses"
boot
ask a begin $clocks || fail "no clocks"
is a clock kept || fail "status: $(value a clock_reason)"
protect a
told=$(ask a told)
more_epochs a 100
right a 20
tracker=$(value a tracker)

step "short pauses do not restart the guest's lockup detectors"
[ "$(ask a told)" -le $((told + 5)) ] || fail "the guest is told of each pause"

step "they are right after a takeover, of which the guest is told"
told=$(ask a told)
crash a
sleep 1
ctl b activate vm1 --peer-is-dead
right b 500
[ "$(ask b told)" -gt "$told" ] || fail "the guest was not told"

step "after a move"
up a
protect b
more_epochs b 10
ctl b move vm1
right a 500

step "after keep"
keep a
sleep 1
up a
eventually is a clock kept
right a 500

step "after a takeover by a backup that was kept"
protect a
more_epochs a 10
keep b
crash a
sleep 1
up_b
eventually is b state standby
ctl b activate vm1 --peer-is-dead
right b 500

step "a watchdog fires in a protected guest"
REMUS_TRACK_LIB=$dir/none up a
protect b
ask b watchdog || fail "no reset"
ask b begin $clocks || fail "no clocks after the reset"
more_epochs b 30
right b 20

step "status says when the library is not in force"
is a clock unknown || fail "a backup has no guest"
ctl b move vm1
loses a libremus-track.so

step "and what a guest loses without KVM"
crash a
crash b
rm -rf "$dir"/?/state/* "$dir"/?/run/*
sed -i 's/^accel.*/accel = tcg/; s/ -cpu [^ ]*//' "$dir"/?/vm1.conf
boot
loses a "without KVM"
is a tracker "$tracker" || fail "under KVM the tracker was $tracker"
