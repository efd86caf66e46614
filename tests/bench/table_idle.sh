# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# idle - what protected VMs cost while they do nothing.

# shellcheck source=tests/lib/witness.sh
. "$TESTS_DIR/lib/witness.sh"

IDLE_S=10
IDLE_TIDY_S=21 # TIDYING_NS in disks.c

# A guest that stays in its BIOS, with the timings of `witness = nodes`.
idle_add() { # NUMBER
	local h VM=vm$1
	VM_MEMORY=32M VM_TAP=${VM}t vm_define "interval = auto" "takeover = clients" "$(witness_lines)" \
		"disk = /var/lib/remus/$VM.img" "heartbeat = 20"
	for h in alpha beta; do
		sed -i "s/:7070/:$((7100 + $1))/; /^\(kernel\|initrd\|append\)/d" "$(host_dir $h etc)/$VM.conf"
		witness_key_to $h
		truncate -s 16M "$(vm_image $h)"
		host_spawn $h remusd remusd -f "$VM"
	done
	wait_until 30 answers alpha || give_up "no remusd for $VM"
	vm_start alpha || give_up "$VM does not start"
	host_exec alpha remusctl protect "$VM" >/dev/null
}

idle_counters() {
	echo "$EPOCHREALTIME $(hosts_schedstat 'remus|nbdkit') $(hosts_cpu_s qemu) $(alpha_sent)" \
		"$(hosts_pids nbdkit | sed 's|.*|/proc/&/io|' | xargs awk '/^write_bytes/ { s += $2 } END { printf "%.0f", s }')"
}

idle_row() { # VMS
	local before i cpu wakes qemu link disk
	for ((i = 1; i <= $1; i++)); do
		VM=vm$i wait_until 120 vm_state_is alpha protected || give_up "vm$i is not protected"
	done
	sleep $IDLE_TIDY_S
	before=$(idle_counters)
	sleep $IDLE_S
	read -r cpu wakes qemu link disk < <(awk -v n="$1" \
		'{ for (i = 2; i <= 6; i++) printf "%f ", ($(i + 6) - $i) / ($7 - $1) / n; print "" }' \
		<<<"$before $(idle_counters)")
	row vms="$1" cpu="$(calc "100 * $cpu")" wakes="$wakes" qemu="$(calc "100 * $qemu")" \
		link="$(calc "$link / 1000")" disk="$(calc "$disk / 1000")"
}

table_idle() {
	local n most=30 BENCH_LOAD
	[ "$QUICK" = false ] || most=3
	table idle "An idle VM, over both hosts" "vms|VMs|0" "cpu|CPU %|2" "wakes|wake-ups/s|0" \
		"qemu|QEMU's CPU %|2" "link|sent kB/s|1" "disk|written kB/s|1"
	lab_once
	hosts_anew
	ip -n "$(host_ns alpha)" address replace 10.77.2.1/24 dev br0
	ip -n "$(host_ns beta)" address replace 10.77.2.2/24 dev br0
	# shellcheck disable=SC2046 # a word for each VM
	witness_begin $(seq -f vm%g $most)
	for ((n = 1; n <= most; n++)); do
		step "VM $n"
		idle_add $n
		((n > 1 && n < most)) || idle_row $n
	done
	# Ending all those processes at once would count as load.
	# shellcheck disable=SC2034 # for table_end
	BENCH_LOAD=$(cut -d ' ' -f 1 /proc/loadavg)
	witness_wipe
	hosts_anew
	note "For each VM: a QEMU whose guest waits in its BIOS, with a NIC, a disk, interval = auto," \
		"witnesses and a heartbeat of 20 ms. CPU and wake-ups are those of remusd, its helpers and" \
		"the store, over $IDLE_S s."
	load_note
	table_end
}
