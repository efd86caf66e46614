# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# guest_clock.sh - for tests that source it: two nodes with clock_guest.S as their guest, and what
# remus-checkpoints(7), THE GUEST'S CLOCK, promises with KVM and without.  The sleeps
# are the time that the guest must not lose.  The test sets $accel, $cpu, and $clocks,
# the keys that turn its clocks on.
# shellcheck disable=SC2154
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/../pair/two_nodes.sh"

here=$(dirname "$0")
step() { echo "- $*"; }
ask() { python3 "$here/clock_ask.py" "$dir/$1/run/vm1.console" "$dir/clocks" "${@:2}"; }
right() { ask "$1" right 50 || fail "$1: the guest's time is wrong"; }
resumed() { ask "$1" resumed 250 || fail "$1: the guest's time is wrong"; }
keep() { ctl "$1" keep vm1 || fail "$1: not kept"; wait "${pid[$1]}"; unset "pid[$1]"; }
is() { [ "$(value "$1" "$2")" = "$3" ]; }
has_epochs() { [ "$(value "$1" epochs)" -ge "$2" ]; }
more_epochs() { await has_epochs "$1" $(($(value "$1" epochs) + $2)); }
protect() { ctl "$1" protect vm1; await is "$1" state protected; }
# b's clocks are a day ahead of a's, as those of another host would be.
up_b() {
	nsenter --time="$ram/time" ip netns exec "$other" \
		"$build/src/remusd" -f -v --node b -c "$dir/b/vm1.conf" vm1 2>>"$dir/b.log" &
	pid[b]=$!
}
boot() { # INTERVAL [QEMU_ARG...]
	local n
	for n in "${!pid[@]}"; do
		crash "$n"
	done
	rm -rf "$dir"/?/state/* "$dir"/?/run/* "$ram"/?/*
	for n in a b; do
		sed -i '/^interval/d; /^accel/d; /^qemu_arg/d' "$dir/$n/vm1.conf"
		cat >>"$dir/$n/vm1.conf" <<-END
		interval = $1
		accel = $accel
		qemu_arg = -bios $dir/guest -cpu $cpu ${*:2}
		END
	done
	up a
	up_b
	await is a state syncing
	ctl a start vm1
}
begin() { ask "$1" begin "$clocks" || fail "$1: no clocks"; }
loses() { # NODE REASON
	protect "$1"
	more_epochs "$1" 5
	is "$1" clock loses || fail "status does not say that the clock loses time"
	[ "$(value "$1" clock_loss_ppm)" -gt 0 ] || fail "no loss is reported"
	ctl "$1" status vm1 | grep "clock  *loses .*$2" || fail "the reason is not '$2'"
}
# The guest of a stands for SECONDS, and b takes over.  A watchdog runs.
slow_takeover() { # SECONDS
	local from to
	crash a
	from=$(ask b now)
	sleep "$1"
	to=$(ask b now)
	ctl b activate vm1 --peer-is-dead
	sleep 0.5
	ask b slowly "$from" "$to" || fail "the watchdog is not spared"
}

command -v python3 >/dev/null || cannot_run "no python3"
command -v qemu-system-x86_64 >/dev/null || cannot_run "no QEMU"
[ "$(uname -m)" = x86_64 ] || cannot_run "the guest's clock is kept on x86-64 only"
unshare -T true 2>/dev/null || cannot_run "no time namespaces"
assemble_guest "$dir/guest" "$here/clock_guest.S"
export REMUS_TRACK_LIB=$build/src/libremus-track.so
ram=$(mktemp -d /dev/shm/remus-clock.XXXXXX)
trap 'end; umount -l "$ram/time" || :; rm -rf "$ram"' EXIT
# Entered with nsenter: before Linux 6.2, unshare would move only remusd's children into it.
: >"$ram/time"
unshare --time="$ram/time" --monotonic 86400 --boottime 86400 --fork true ||
	cannot_run "cannot keep a time namespace"
for n in a b; do
	mkdir "$ram/$n"
	sed -i '/^driver/d; s/^memory.*/memory = 16M/; /^ram_dir/d' "$dir/$n/vm1.conf"
	cat >>"$dir/$n/vm1.conf" <<-END
	ram_dir = $ram/$n
	cpus = 2
	nic = none
	console = $dir/$n/run/console
	link_timeout = 30s
	END
done

clocks_keep_time() {
	local told
	step "the clocks run on through pauses, with interval = auto"
	boot auto
	begin a
	protect a
	more_epochs a 2
	right a

	step "and at a fixed interval"
	boot 25ms
	begin a
	is a clock kept && is a clock_reason "" || fail "status: $(value a clock_reason)"
	protect a
	told=$(ask a told)
	more_epochs a 100
	right a

	step "short pauses do not restart the guest's lockup detectors"
	[ "$(ask a told)" -le $((told + 5)) ] || fail "the guest is told of each pause"

	step "the clocks are right after a takeover, of which KVM tells the guest"
	told=$(ask a told)
	crash a
	sleep 2
	ctl b activate vm1 --peer-is-dead
	resumed b
	[ "$accel" != kvm ] || [ "$(ask b told)" -gt "$told" ] || fail "the guest was not told"

	step "after a move"
	up a
	protect b
	more_epochs b 30
	ctl b move vm1
	resumed a

	step "after keep"
	keep a
	sleep 1
	up a
	await is a clock kept
	resumed a

	step "after a takeover by a backup that was kept"
	protect a
	more_epochs a 30
	keep b
	crash a
	sleep 1
	up_b
	await is b state standby
	ctl b activate vm1 --peer-is-dead
	resumed b
}

caught_up() { sleep 0.5; ask "$1" right 250 >"$dir/ask.log" 2>&1; }

# Ends with the guest on b, which protects it with a remusd on a that has no library.
watchdog_works() {
	step "a watchdog that is fed survives a stand that is longer than its timeout"
	boot 200ms -device ib700
	begin a
	ask a send f
	protect a
	more_epochs a 10
	slow_takeover 4
	REMUS_TRACK_LIB=$dir/none up a
	protect b
	await caught_up b

	step "a watchdog that is not fed fires in a protected guest"
	ask b watchdog || fail "no reset"
	is b state protected || fail "the guest was not protected"
}
