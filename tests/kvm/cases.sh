# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# cases.sh - the cases of the KVM lab, for inside.sh: a function case_NAME each.  The comment
# line above it has the kernels that it runs on, and its title.  On a kernel in parentheses it
# runs only with --all, or by its name.

by_kernel() { if [ "$SERIES" = 6.1 ]; then echo "$1"; else echo "$2"; fi; } # ON-6.1 ON-6.12

# 6.1 6.12: the primary is killed, and the guest goes on from its last checkpoint
case_takeover() {
	local step epoch
	pair_up "interval = 200ms"
	expect alpha tracker ring
	expect alpha tracker_reason ''
	step=$(step_of alpha last)
	# The second epoch from here began after that step, whatever was in flight.
	epoch=$(get alpha epochs)
	wait_until "$PATIENCE" epochs_above $((epoch + 1)) || die "no checkpoints"
	ctl alpha checkpoint
	expect alpha memory_mismatches 0
	kill_pid "${REMUSD[alpha]}" KILL
	ctl beta activate --peer-is-dead
	guest_resumed beta "$step"
}
epochs_above() { [ "$(get alpha epochs)" -gt "$1" ]; }

huge_pages() {
	echo 32 >/proc/sys/vm/nr_hugepages
	on_exit eval 'echo 0 >/proc/sys/vm/nr_hugepages'
	mkdir /run/huge
	mount -t hugetlbfs huge /run/huge
}

# 6.1 6.12: no write is lost on a hugetlbfs
case_hugetlbfs() {
	huge_pages
	pair_up "interval = 500ms" "ram_dir = /run/huge"
	moves_whole_with ring ''
}

# (6.12): nor by pagemap
case_hugepagemap() {
	huge_pages
	pair_up "interval = 500ms" "ram_dir = /run/huge" "tracker = pagemap"
	moves_whole_with pagemap ''
}

moves_whole_with() { # TRACKER REASON
	local status
	status=$(ctl alpha status)
	echo "$status"
	moves_whole
	[[ $status == *"tracker $1, "* ]] || die "the tracker was not $1"
	# shellcheck disable=SC2053 # a pattern
	[[ $status == ${2:-*} ]] || die "status did not say why"
	[[ -n $2 || $status != *" is untested"* ]] || die "the tracker was not tested"
}

# 6.1: a guest does not boot with tracker = soft-dirty on a hugetlbfs
case_refusal() {
	local said
	huge_pages
	nodes_up "tracker = soft-dirty" "ram_dir = /run/huge"
	! said=$(ctl alpha start 2>&1) || die "it boots"
	[[ $said == *"sees no writes on a hugetlbfs"* ]] || die "it said: $said"
}

# 6.12: without room for the copy of compare the guest runs on, and is protected when there is room
case_room() {
	echo "MemAvailable: 8192 kB" >"$DIR/meminfo"
	mount --bind "$DIR/meminfo" /proc/meminfo
	nodes_up "tracker = compare" "interval = 500ms"
	ctl alpha start
	ctl alpha protect
	wait_until "$PATIENCE" status_has "compare needs 16 MiB of free memory" ||
		die "status does not say why"
	guest_goes_on alpha
	! is alpha state protected || die "it is protected"
	echo "MemAvailable: 819200 kB" >"$DIR/meminfo"
	soon alpha state protected
}
status_has() { ctl alpha status | has -F "$1"; }

in_group() {
	echo "$BASHPID" >"$GROUP/cgroup.procs"
	exec "$@"
}
swapped_pages() { sed -n 's/^pswpout //p' /proc/vmstat; }

# Within one epoch, pages are written, the host swaps out what it can, and they are read again.
pair_swaps() { # LINE...
	local before
	GROUP=/sys/fs/cgroup/alpha$$
	mkdir "$GROUP"
	WRAPPER=(in_group "${WRAPPER[@]}")
	pair_up "interval = 10s" "$@"
	ctl alpha checkpoint
	guest_goes_on alpha
	before=$(swapped_pages)
	echo 64M 2>/dev/null >"$GROUP/memory.reclaim" || : # EAGAIN: it found less
	[ "$(swapped_pages)" -gt "$before" ] || die "the host has swapped nothing out"
	guest_goes_on alpha
}

# 6.1 6.12: soft-dirty loses no write while the host swaps
case_swap() {
	pair_swaps "tracker = soft-dirty"
	moves_whole_with soft-dirty ''
}

# 6.1 6.12: no write is lost while the host swaps memory that cannot be locked
case_unlocked() {
	WRAPPER=(prlimit --memlock=65536 setpriv "--bounding-set=-ipc_lock,-sys_resource")
	pair_swaps
	moves_whole_with ring ''
}

# (6.1) (6.12): nor without the library, and so without a log and a lock
case_nolibrary() {
	WRAPPER=(env REMUS_TRACK_LIB=/nowhere)
	pair_swaps
	moves_whole_with compare "*soft-dirty cannot be used: the guest's memory is not locked*"
}

# (6.1) (6.12): under systemd, the OOM killer takes a hook and spares the larger guest
case_oom() { LAB_LOGS=$LOGS bash "$TESTS_DIR/kvm/oom.sh"; }

kvm_faults() { cat /sys/kernel/debug/kvm/"$(qemu_of alpha)"-*/pf_taken; }

# 6.1 (6.12): pages that the guest only reads do not fault again after each checkpoint
case_reads() { faults_only_for_writes ring; }

# (6.1) (6.12): nor with KVM's bitmaps
case_readslog() { faults_only_for_writes log; }

# 6.12: nor with pagemap
case_readspagemap() { faults_only_for_writes pagemap; }

faults_only_for_writes() { # TRACKER
	local epochs faults dirty
	pair_up "interval = 500ms" "tracker = $1"
	wait_until "$PATIENCE" epochs_above 3 || die "no checkpoints"
	epochs=$(get alpha epochs) faults=$(kvm_faults)
	wait_until "$PATIENCE" epochs_above $((epochs + 10)) || die "no checkpoints"
	faults=$(($(kvm_faults) - faults)) epochs=$(($(get alpha epochs) - epochs))
	dirty=$(get alpha dirty_pages_p50)
	echo "# $((faults / epochs)) faults of KVM an epoch, for $dirty dirty pages"
	[ "$faults" -gt 0 ] || die "KVM counts no faults"
	[ $((faults / epochs)) -le $((dirty * 3 / 2 + 50)) ] ||
		die "$((faults / epochs)) faults of KVM an epoch, for $dirty dirty pages"
	moves_whole_with "$1" ''
}

# ---- Linux as the guest ----

# (6.1) 6.12: Linux with a disk is taken over, and its client loses nothing
case_linux() { e2e crash_disk; }

# (6.1) (6.12): Linux with a disk moves there and back, and is kept over a restart of remusd
case_move() { e2e move; }

# (6.1) (6.12): Linux reboots after a move, a panic and a takeover
case_reboot() { e2e reboot; }

# (6.1) (6.12): Linux keeps the variables of its UEFI firmware
case_uefi() { e2e uefi; }

# (6.1) (6.12): Linux with two vCPUs is taken over
case_vcpus() { VM_CPUS=2 e2e crash_disk; }

# (6.1) (6.12): recovery finds that its breakpoints do not fire here, and says so
case_recovery() { e2e recovery_unarmed; }

# (6.1) (6.12): Pacemaker fences the host of Linux, and promotes the backup: tests/demo
case_pacemaker() { "$TESTS_DIR/demo" --seconds 6; }

# (6.1) (6.12): the tracker ring reports every changed page of Linux in 1,000 pauses
case_audit() { TRACKER=ring e2e tracker_audit; }

# (6.1) (6.12): so does the kernel's tracker of page tables
case_audittables() { TRACKER=$(by_kernel soft-dirty pagemap) e2e tracker_audit; }

# (6.1): so does the tracker compare
case_auditcompare() { TRACKER=compare e2e tracker_audit; }

# (6.1) (6.12): Linux keeps time through twenty minutes of checkpoints, and a takeover
case_clock() { e2e clock_long; }
