# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# cases.sh - the cases of the KVM lab, for inside.sh: a function case_NAME each.  The comment
# line above it has the kernels that it runs on, and its title.  On a kernel in parentheses it
# runs only with --all, or by its name.

by_kernel() { if [ "$SERIES" = 6.1 ]; then echo "$1"; else echo "$2"; fi; } # ON-6.1 ON-6.12

# 6.1 6.12 intel: the primary is killed, and the guest goes on from its last checkpoint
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

# (6.1): a write in KVM's buffer for coalesced I/O outlives a failover
case_coalesced() {
	local step
	NO_TINY=16M pair_up "kernel = $KVM_FILES/cmos" "interval = 200ms"
	guest_goes_on alpha
	step=$(step_of alpha last)
	ctl alpha checkpoint
	ctl alpha checkpoint
	expect alpha pause_by library
	expect alpha pause_by_reason ''
	kill_pid "${REMUSD[alpha]}" KILL
	ctl beta activate --peer-is-dead
	guest_resumed beta "$step"
}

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
	status=$(tr -s ' \n' ' ' <<<"$status") # its lines are wrapped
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
	wait_until "$PATIENCE" reason_has "compare needs 16 MiB of free memory" ||
		die "status does not say why"
	guest_goes_on alpha
	! is alpha state protected || die "it is protected"
	echo "MemAvailable: 819200 kB" >"$DIR/meminfo"
	soon alpha state protected
}
reason_has() { [[ $(get alpha reason) == *"$1"* ]]; }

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

# ---- what a first real host meets ----

# (6.12) intel: doctor's test of KVM's log passes, on Intel with PML
case_doctor() {
	local said
	link_up
	[ "$SERIES" != intel ] || [ "$(</sys/module/kvm_intel/parameters/pml)" = Y ] || die "PML is off"
	said=$(remusctl --config-dir "$DIR" -t "$PATIENCE" doctor) || :
	[[ $said == *"QEMU has the trackers ring and log"* ]] || die "doctor says: $said"
}

# (6.12) intel: remusctl qualify passes: timers, clocks, Hyper-V, and all memory with each tracker
case_qualify() {
	link_up
	nsenter --net=/run/netns/alpha remusctl qualify 192.0.2.2 --pauses 100 -t "$PATIENCE" \
		--rsh "nsenter --net=/run/netns/beta" | tee "$DIR/qualify.log" | sed 's/^/# /'
	! grep ^skipped "$DIR/qualify.log" | grep -v "TSC deadline" || die "a point was skipped"
}

# (6.12): busy devices are right after each of 100 takeovers
case_devices() {
	link_up
	nsenter --net=/run/netns/alpha remusctl qualify 192.0.2.2 --pauses 2 -t "$PATIENCE" \
		--admit --takeovers 100 --rsh "nsenter --net=/run/netns/beta" | sed 's/^/# /'
}

poke() { # NODE ADDRESS BYTES
	printf %b "$3" | dd of="$(ram_of "$1")" bs=4 seek=$(($2 / 4)) conv=notrunc status=none
}
peek() { od -An -tu4 -j $(($2)) -N 4 "$(ram_of "$1")" | tr -d ' '; } # NODE ADDRESS
counts_past() { [ "$(peek "$1" 0x1000)" -gt "$2" ]; }
counts() { wait_until "$PATIENCE" counts_past "$1" $(($(peek "$1" 0x1000) + 5)) || die "$1 stands still"; }

# As Windows does when its own hypervisor starts: after the backup's first trial.
reenlightened() { # [CPU-OPTION]
	NO_TINY=16M nodes_up "interval = 500ms" "qemu_arg = -bios $KVM_FILES/orders" \
		"cpu = qemu64,hv-time=on,hv-vpindex=on,hv-frequencies=on,hv-reenlightenment=on${1:+,$1}"
	ctl alpha start
	ctl alpha protect --wait
	wait_until "$PATIENCE" trial_is_old || die "the backup makes no trial"
	poke alpha 0x1024 '\x06\x01\x00\x40'
	poke alpha 0x1028 '\xf6\x00\x01\x00'
	poke alpha 0x1020 '\x01\x00\x00\x00'
	counts alpha
}
trial_is_old() { [ "$(get beta checks_trial_age_s)" -ge 5 ]; }

# (6.12) (intel): a guest that turns on re-enlightenment, and could not be taken over, is not protected
case_reenlighten() {
	reenlightened
	wait_until "$PATIENCE" reason_has "a takeover would fail" || die "it is $(get alpha state)"
	expect alpha state syncing
}

# (6.12) (intel): with a fixed rate of the TSC, it is taken over
case_fixedtsc() {
	reenlightened "tsc-frequency=$(sed -n 's/^cpu MHz.*: \([0-9]*\)\.\(...\)/\1\2000/p' /proc/cpuinfo)"
	ctl alpha checkpoint
	kill_pid "${REMUSD[alpha]}" KILL
	ctl beta activate --peer-is-dead
	counts beta
}

has_said() { [ "$(grep -ac "$1" "$DIR/alpha.console")" -ge "$2" ]; } # TEXT TIMES

# The second boot is protected from its first instruction.
boots_twice() { # TEXT
	ctl alpha start
	wait_until "$PATIENCE" has_said "$1" 1 || die "it does not boot"
	ctl alpha protect --wait
	ctl alpha reset
	wait_until "$PATIENCE" has_said "$1" $(($(grep -ac "$1" "$DIR/alpha.console") + 1)) ||
		die "it does not boot while it is protected"
	expect alpha state protected
}

# (6.12): GRUB's menu times out while the VM is protected
case_grub() {
	NO_TINY=32M nodes_up "disk = $KVM_FILES/grub readonly bus=virtio"
	boots_twice "the menu has timed out"
}

# (intel): Linux, whose shell counts on the console by a timer, is taken over
case_shell() {
	local counting="i=0; while busybox sleep 0.1; do printf 'step %08x lost 00000000 ' \$((++i)); done"
	local step PATIENCE=20
	NO_TINY=128M nodes_up "cpu = qemu64" "initrd = $GUEST_INITRD" "append = console=ttyS0 earlyprintk=serial nokaslr \
cryptomgr.notests mitigations=off rdinit=/bin/busybox -- sh -c \"$counting\"" "kernel = $GUEST_KERNEL"
	ctl alpha start
	guest_goes_on alpha
	ctl alpha protect --wait
	guest_goes_on alpha
	step=$(step_of alpha last)
	ctl alpha checkpoint
	ctl alpha checkpoint
	expect alpha memory_mismatches 0
	kill_pid "${REMUSD[alpha]}" KILL
	ctl beta activate --peer-is-dead
	guest_resumed beta "$step"
}

# ---- Linux as the guest ----
# On 6.1 only what asks something of the kernel that no other case does.

# 6.12: Linux with a disk is taken over, and its client loses nothing
case_linux() { e2e crash_disk; }

# (6.12): Linux with a disk moves there and back, and is kept over a restart of remusd
case_move() { e2e move; }

# (6.1) (6.12): Linux reboots after a move, a panic and a takeover
case_reboot() { e2e reboot; }

# (6.1) (6.12): Linux keeps the variables of its UEFI firmware
case_uefi() { e2e uefi; }

# (6.1) (6.12): Linux with two vCPUs is taken over
case_vcpus() { VM_CPUS=2 e2e crash_disk; }

# (6.1) (6.12): short pauses save what QEMU would
case_saves() { VM_CPUS=2 SAVES_ROUNDS=1 e2e saves; } # a round takes minutes, for under 100 pauses

# (6.1) (6.12): with crash recovery, each bug of tests/recovery ends as it does under TCG
case_recovery() { e2e recovery_bugs; }

# (6.1) (6.12): a server's users stay through takeovers before, during and after a fault
case_recoveryusers() { e2e recovery_users; }

# (6.1) (6.12): crash recovery leaves the debug registers to a guest that uses them
case_recoverydebugger() { e2e recovery_debugger; }

# (6.12): the guest keeps running when remus-recovery is killed or hangs, and is armed after a move
case_recoveryhelper() { e2e recovery; }

# (6.12): Pacemaker fences the host of Linux, and promotes the backup: tests/demo
case_pacemaker() { "$TESTS_DIR/demo" --seconds 6; }

# (6.1) (6.12): the tracker ring reports every changed page of Linux in 1,000 pauses
case_audit() { TRACKER=ring e2e tracker_audit; }

# (6.1) (6.12): so does the kernel's tracker of page tables
case_audittables() { TRACKER=$(by_kernel soft-dirty pagemap) e2e tracker_audit; }

# (6.1): so does the tracker compare
case_auditcompare() { TRACKER=compare e2e tracker_audit; }

# (6.1) (6.12): Linux keeps time through twenty minutes of checkpoints, and a takeover
case_clock() { e2e clock_long; }

# ---- the tests of make check that a machine without KVM skips, or runs under TCG ----

# (6.12): make check: the trackers and the throttle
case_checkunits() { make_check unit/guest/test_{tracker_kvm,tracker_log_kvm,driver_slow}; }

# (6.12): make check: the guest's CPU, and ioeventfds
case_checkcpu() { make_check qemu/test_{guest_cpu_kvm,ioeventfd}.sh; }

# (6.1) (6.12): make check: the guest's clocks and timers
case_checkclocks() { make_check qemu/test_guest_{clock,pit}.sh; }

# (6.12): make check: the dirty log, and a guest that sleeps
case_checklog() { make_check qemu/test_guest_{log,sleep}.sh; }

# (6.12): make check: idle vCPUs, as few as suit one emulated processor
case_checkidle() { VM_CPUS=3 make_check qemu/test_idle_vcpus.sh; }

# (6.12): the same for a guest whose state has Hyper-V's run time
case_checkruntime() { VM_CPU=qemu64,hv-runtime=on REUSED=0 case_checkidle; }

# (6.12): make check: a resync sends only what differs
case_checkresync() { make_check qemu/test_resync_traffic.sh; }
