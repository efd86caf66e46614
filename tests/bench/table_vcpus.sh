# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# vcpus - what idle vCPUs add to a pause under KVM.

vcpus_pause() { # CPUS
	local h
	hosts_anew
	vm_define "accel = kvm" "cpus = $1"
	for h in alpha beta; do
		sed -i '/^kernel\|^initrd\|^append/d' "$(host_dir $h etc)/$VM.conf"
		host_spawn $h remusd remusd -f "$VM"
		wait_until 20 answers $h || give_up "no remusd on $h"
	done
	vm_start alpha >&2 || give_up "the guest does not start under KVM"
	protect
	wait_epochs 200
	status_of alpha .pause_us.p50
	pair_down
}

table_vcpus() {
	local cpus
	lab_once
	# shellcheck disable=SC2034 # for lib.sh
	BENCH_ACCEL=kvm
	table vcpus "Guest pause under KVM at 25 ms, microseconds" \
		"cpus|vCPUs|0" "p50|p50|0"
	for cpus in 1 4 16; do
		step "$cpus"
		vcpus_pause $cpus >"$LAB_DIR/pause"
		row cpus=$cpus p50="$(<"$LAB_DIR/pause")"
	done
	note "The guest is only its BIOS. Medians of 200 pauses."
	load_note
	table_end
}
