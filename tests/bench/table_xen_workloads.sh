# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# xen_workloads - servers in a Xen guest: unprotected, under xl remus, and under remusd.

# shellcheck source=tests/bench/table_xen.sh
. "$BENCH_DIR/table_xen.sh"
# shellcheck source=tests/bench/table_workloads.sh
. "$BENCH_DIR/table_workloads.sh"

workloads_xl() (
	cleanups_begin
	hosts alpha beta
	xen_create alpha
	workloads_warm "$@"
	workloads_measure Xen none "$@"
	xen_watch_begin
	xl_remus_begin
	wait_until 120 xen_has_pauses 4 || die "xl remus makes no checkpoints"
	host_signal alpha pauses TERM </dev/null
	workloads_measure Xen "xl remus" "$@"
	host_alive alpha xlremus </dev/null || die "xl remus has ended"
	xl_remus_end
)

workloads_xen() {
	export XEN_MEMORY=192 XEN_CLOCK=real
	xen_watch_build
	workloads_xl redis nginx
	pair_start
	workloads_warm redis nginx
	workloads_measure Xen "${XEN_INTERVAL_MS}ms" redis nginx
	vm_state_is alpha protected || die "no longer protected"
}

table_xen_workloads() {
	# shellcheck disable=SC2034 # for table_workloads.sh
	local WORKLOAD_S=24
	workloads_begin xen_workloads "Throughput of a Xen guest"
	XEN_GUEST_INITRD=$GUEST_INITRD in_xen workloads_xen
	note "xl remus checkpoints every $XEN_INTERVAL_MS ms too, and buffers the guest's output."
	workloads_end
}
