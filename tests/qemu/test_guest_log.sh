#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The trackers ring and log of remus.conf(5) report every page that log_guest.S changes: all its
# memory is compared in each pause (tracker_audit.h).  Under KVM too, where there is one.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/../pair/two_nodes.sh"

# shellcheck disable=SC2053 # a pattern
has() { [[ $(value "$1" "$2") == $3 ]]; }
up_audited() {
	local host=()
	[ "$1" = a ] || host=(ip netns exec "$other")
	: >"$dir/$1.log"
	REMUS_AUDIT_PAUSES=1 "${host[@]}" "$build/src/remusd" -f --node "$1" -c "$dir/$1/vm1.conf" vm1 \
		2>>"$dir/$1.log" &
	pid[$1]=$!
}
define() { # LINE...
	local n
	for n in "${!pid[@]}"; do
		crash "$n"
	done
	rm -rf "$dir"/?/state/* "$dir"/?/run/*
	for n in a b; do
		cp "$dir/$n/common.conf" "$dir/$n/vm1.conf"
		printf '%s\n' "$@" >>"$dir/$n/vm1.conf"
		up_audited $n
	done
	await has a state syncing
}
protect() { ctl "$1" protect vm1; await has "$1" state protected; }
boot() { define "$@"; ctl a start vm1; protect a; }

FIRST=0x23f000 SECOND=0xfff000 # the last page in which each vCPU counts
count() { # NODE ADDRESS
	local child
	for child in $(<"/proc/${pid[$1]}/task/${pid[$1]}/children"); do
		! grep -qsz share=on "/proc/$child/cmdline" ||
			echo $(($(od -An -tu4 -N4 -j $(($2)) "/proc/$child/fd/4")))
	done
}
counts_above() { [ "$(count "$1" "$2")" -gt "$3" ]; }
step() { # NODE
	local before
	before=$(count "$1" $FIRST)
	python3 -Sc 'import socket, sys
s = socket.socket(socket.AF_UNIX); s.connect(sys.argv[1]); s.send(b"x"); sys.stdin.read()' \
		"$dir/$1/run/vm1.console" < <(await counts_above "$1" $FIRST "$before" >&2)
	counts_above "$1" $FIRST "$before" || fail "the guest takes no step"
}
has_kvm() {
	echo quit | timeout 60 qemu-system-x86_64 -nodefaults -display none -M q35 -accel kvm -cpu host \
		-S -monitor stdio >/dev/null 2>&1
}
pauses() { grep -c '^audit: pauses' "$dir/$1.log" || :; }
pauses_reach() { [ "$(pauses "$1")" -ge "$2" ]; }
misses_nothing() { # NODE TRACKER
	has "$1" tracker "$2" || fail "tracker $(value "$1" tracker): $(value "$1" tracker_reason)"
	await counts_above "$1" $SECOND "$(count "$1" $SECOND)"
	for _ in 1 2 3 4; do
		step "$1"
		await pauses_reach "$1" $(($(pauses "$1") + 2))
	done
	! grep -m 3 'is missed' "$dir/$1.log" || fail "$2 has missed pages"
	grep '^audit: pauses' "$dir/$1.log" | tail -n 1
}

command -v python3 >/dev/null || cannot_run "no python3"
command -v qemu-system-x86_64 >/dev/null || cannot_run "no QEMU"
[ "$(uname -m)" = x86_64 ] || cannot_run "the log is read on x86-64 only"
assemble_guest "$dir/guest" "$(dirname "$0")/log_guest.S"
export REMUS_TRACK_LIB=$build/src/libremus-track.so
ram=$(mktemp -d /dev/shm/remus-log.XXXXXX)
trap 'end; rm -rf "$ram"' EXIT
ip link set lo up
ip -n "$other" link set lo up
for n in a b; do
	mkdir "$ram/$n"
	sed '/^driver/d; s/^memory.*/memory = 16M/; /^ram_dir/d; /^interval/d' "$dir/$n/vm1.conf" >"$dir/$n/common.conf"
	cat >>"$dir/$n/common.conf" <<-END
	ram_dir = $ram/$n
	cpus = 2
	nic = none
	interval = 100ms
	console = $dir/$n/run/console
	display = vnc:127.0.0.1:1
	link_timeout = 30s
	qemu_arg = -bios $dir/guest
	END
done

"$build/src/remusctl" --config-dir "$dir/none" doctor | grep "tracker.*ring and log" ||
	fail "doctor does not find the log"

for accel in tcg kvm; do
	best=log
	if [ $accel = kvm ]; then
		best=ring
		has_kvm || { echo "skipped KVM: QEMU cannot use KVM here"; break; }
	fi
	echo "- $accel: the default is $best"
	boot "accel = $accel"
	has a tracker_reason "" || fail "a says: $(value a tracker_reason)"
	misses_nothing a $best

	echo "- $accel: after a takeover and a reset"
	crash a
	ctl b activate vm1 --peer-is-dead
	up_audited a
	protect b
	misses_nothing b $best
	ctl b reset vm1
	ctl b checkpoint vm1
	misses_nothing b $best
done
if has_kvm; then
	echo "- kvm: log"
	boot "accel = kvm" "tracker = log"
	misses_nothing a log
fi

echo "- without the library another tracker serves, and status says why"
sed -i '/^display/d' "$dir"/?/common.conf
REMUS_TRACK_LIB=$dir/none boot "accel = tcg"
has a tracker_reason "tracker log cannot be used: libremus-track.so is not loaded*" ||
	fail "a says: $(value a tracker_reason)"

echo "- a guest does not boot with a tracker that cannot be had"
define "accel = tcg" "tracker = ring"
! said=$(ctl a start vm1 2>&1) || fail "it boots"
[[ $said == *"tracker ring cannot be used: it needs KVM"* ]] || fail "it said: $said"
