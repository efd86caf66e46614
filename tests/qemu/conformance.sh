#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The conformance run: the exerciser (src/qualify/exerciser) keeps all devices busy, and finds nothing
# wrong after any of FAILOVERS (3) failovers.  Every 50th is followed by a switchover and a reboot.
# Each resumed QEMU must equal the original (same_guest.py).
# MACHINES ("q35 pc"), ACCEL (tcg) and TINY_QEMU may be given; PLAIN_STOPS=1 does without short pauses.
export TMPDIR=/dev/shm # the disks are flushed all the time
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"
# shellcheck source=tests/qemu/all_devices.sh
. "$(dirname "$0")/all_devices.sh"
export REMUS_STORE_PLUGIN=$build/src/remus-store.so REMUS_TPM_PROGRAM=$build/src/remus-tpm
for tool in nbdkit swtpm qemu-img; do
	command -v $tool >/dev/null || cannot_run "no $tool"
done
[ "${ACCEL:=tcg}" = tcg ] || needs_kvm
on_failure() { tail -n 5 "$dir"/?.log "$dir"/?/run/*.qemu.log; }

cp "$build/src/exerciser.bin" "$dir/firmware"
python3 -c 'import os; os.write(1, b"".join(bytes([i % 256]) * 2048 for i in range(512)))' >"$dir/image"
gcc -D_GNU_SOURCE -I "$(dirname "$0")/../../src/guest" -shared -fPIC -o "$dir/look.so" \
	"$(dirname "$0")/look_preload.c" -ldl || fail "gcc"
mkdir -m 777 "$dir/look"
bridge() {
	printf 'link %s\n' "set lo up" "add br0 up type bridge" "add end0 type veth peer name end1" \
		"set end0 master br0 up" "set end1 up" | ip "$@" -batch -
}
bridge
bridge -n "$other"

prepare() { # MACHINE
	local n series
	series=$("$qemu" --version | sed -nE '1s/.*version ([0-9]+\.[0-9]+).*/\1/p')
	define "$ACCEL" "source = a" "output_timeout = 0"
	for n in a b; do
		sed -i '/^nic\|-bios/d; s/^interval.*/interval = 20ms/' "$dir/$n/vm1.conf"
		"lines_of_$1" >>"$dir/$n/vm1.conf"
		(
			cd "$dir/$n/state" && umask 077
			truncate -s 1M {1,2,3}.raw
			truncate -s 256K flash
			qemu-img create -qf qcow2 -o cluster_size=4096 0.qcow2 1M
			touch "qemu-$series.qualified" # this run is the proof
		)
		[ -z "${PLAIN_STOPS:-}" ] || qemu_of $n -global virtio-blk-pci.ioeventfd=on
		sed -i "2i [[ \$* != *share=on* ]] || export LOOK_DIR=$dir/look LD_PRELOAD=\"\$LD_PRELOAD $dir/look.so\"" \
			"$dir/$n/qemu"
	done
}

works() { # WHEN [KIND...]
	VNC_PORT=5901 nsenter -n -t "${pid[$here]}" \
		/usr/bin/python3 -S "$(dirname "$0")/exerciser.py" "$(memory "$here")" "$boots" "${@:2}" ||
		fail "$machine, $1"
}

# Of each device on QEMU's command line.
all_end_a_round() { # WHEN
	local kinds
	mapfile -t kinds < <(pgrep -a -P "${pid[$here]}" -f share=on | grep -oP -- '-device \K[^, ]+' |
		sed -E 's/^(virtio-net-pci|e1000e?|rtl8139)$/& input/')
	((${#kinds[@]} > 15)) || fail "QEMU has only these devices: ${kinds[*]}"
	if [ "$machine" = q35 ]; then
		kinds+=({virtio-net-pci,e1000e}" segments")
	else
		kinds+=({e1000,rtl8139}" segments" cfi.pflash01 piix3-ide)
	fi
	works "$1" keys clicks "${kinds[@]}"
}

protects() {
	local status
	ctl "$here" protect vm1 >/dev/null || fail "$machine: no protection"
	wait_for "$here" ticket "protected($here,$there)" # the failover is the trial
	ctl "$here" checkpoint vm1 >/dev/null || fail "$machine: no checkpoint"
	status=$(ctl "$here" status vm1 --shell | grep "pause_[bf]\|mismatches")
	out=$status says "^remus_memory_mismatches='0'" "^remus_pause_by='library'"
	[ -n "${PLAIN_STOPS:-}" ] || out=$status says "^remus_pause_by_reason=''"
}

is_the_same() { # WHEN
	/usr/bin/python3 -S "$(dirname "$0")/same_guest.py" "$dir/look" || fail "$machine, $1"
	rm "$dir"/look/*
}

swap() { read -r here there <<<"$there $here"; }

link_is_down() { grep -q "connection from the primary lost" "$dir/$here.log"; }

# The backup cannot tell the death of QEMU from that of the host, and a remusd is dear to start.
fails_over() {
	local child
	: >"$dir/$there.log"
	: >"$dir/$here.log"
	for child in $(pgrep -P "${pid[$here]}"); do
		! grep -qs share=on "/proc/$child/cmdline" || kill -KILL "$child"
	done
	swap
	await link_is_down
	ctl "$here" activate vm1 --peer-is-dead >/dev/null || fail "$machine: no failover $i"
	ctl "$there" demote vm1 >/dev/null || fail "$machine: no new backup"
	await is_ready "$there"
	protects
	is_the_same "failover $i"
	works "failover $i"
}

moves() { # WHEN
	wait_for "$here" state protected
	touch "$dir/look/original"
	ctl "$here" move vm1 --wait >/dev/null || fail "$machine: no switchover"
	is_the_same "$1"
	swap
}

moves_and_reboots() {
	moves "the switchover after failover $i"
	all_end_a_round "the switchover after failover $i"
	echo | put "$here" 3
	boots=$((boots + 1))
	works "boot $boots"
	protects
}

for machine in ${MACHINES:-q35 pc}; do
	here=a there=b boots=1 SECONDS=0
	prepare "$machine"
	both_up
	ctl a start vm1 >/dev/null || fail "$machine: the guest does not start"
	all_end_a_round "before any checkpoint"
	protects
	moves "the first switchover" # only the QEMU that has booted the guest has surely lost nothing
	for ((i = 1; i <= ${FAILOVERS:=3}; i++)); do
		fails_over
		((i % 50 != 1)) || moves_and_reboots
	done
	all_end_a_round "the end"
	echo "- $machine: $FAILOVERS failovers in $SECONDS s"
	finish
done
