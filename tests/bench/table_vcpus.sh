# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# vcpus - what idle vCPUs add to a pause under KVM, in the last release and in this version.

vcpus_pause() { # ROOT CPUS
	local h
	hosts_with "$1"
	vm_define "accel = kvm" "cpus = $2"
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
	release_build "$RELEASE_0_2"
	lab_once
	# shellcheck disable=SC2034 # for lib.sh
	BENCH_ACCEL=kvm
	table vcpus "Guest pause under KVM at 25 ms, microseconds" \
		"cpus|vCPUs|0" "old|$RELEASE_0_2|0" "new|now|0"
	for cpus in 1 4 16; do
		step "$cpus"
		vcpus_pause "$RELEASE_ROOT" $cpus >"$LAB_DIR/old"
		vcpus_pause "$PRODUCT_ROOT" $cpus >"$LAB_DIR/new"
		row cpus=$cpus old="$(<"$LAB_DIR/old")" new="$(<"$LAB_DIR/new")"
	done
	note "The guest is only its BIOS. Medians of 200 pauses."
	load_note
	table_end
}
