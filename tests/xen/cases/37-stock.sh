# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034 # for lib.sh and pair.sh
#
# PVH and HVM guests, on the hypervisor that Debian ships.  XEN_TYPE=pvh gives any other case one too.

SECOND_IP=10.77.12.10

pings() { host_exec client ping -c 1 -W "${2:-20}" "$1" >/dev/null; } # ADDRESS [SECONDS]

# ADDRESS...: each answers, but not while the backup acknowledges nothing.
is_gated() {
	local address
	for address; do
		wait_until 10 pings "$address" || die "$address does not answer"
	done
	link_cut alpha repl
	for address; do
		! pings "$address" 5 || die "the output of $address passes the gate"
	done
	link_heal alpha repl
	for address; do
		wait_until 30 pings "$address" || die "$address does not answer again"
	done
	protected_soon alpha
}

moves() { # FROM TO
	must "$1" demote "$VM"
	must "$2" activate "$VM"
	client_goes_on 60
	protect_from "$2"
}

fails_over() { # FROM TO
	fact "pause: $(get "$1" .pause_us.p50) us of emulated time"
	host_kill "$1"
	must "$2" activate "$VM" --peer-is-dead
	client_goes_on 60
	client_end
}

shuts_down() { # HOST
	must "$1" shutdown "$VM"
	domains_soon "$1" ""
}

is_reset() { # HOST
	local before
	before=$(boot_id) || die "the guest does not tell its boot_id"
	must "$1" reset "$VM"
	wait_until 60 boot_is_not "$before" || die "the guest is not up again after a reset"
}

# A PVH guest with a disk outlives its host and a reset, and its disk is in order
case_pvh() {
	local XEN_TYPE=pvh XEN_GUEST_DISK=/var/lib/remus/$VM.img
	disk_outlives_its_host 25 is_reset beta
}

# Both vifs of a PVH guest are gated; it names a suspend event channel, moves, and outlives its host
case_pvh_vifs() {
	local XEN_TYPE=pvh XEN_VIFS=2
	pair_start
	host_exec client ip address replace "${SECOND_IP%.*}.100/24" dev "$(client_device)"
	client_knows "$SECOND_IP" 1
	guest_soon "ip addr add $SECOND_IP/24 dev eth1; ip link set eth1 up && echo up" up
	xen_on alpha xenstore-write "/local/domain/$(domid alpha)/device/suspend/event-channel" 99 </dev/null
	is_gated "$XEN_VM_IP" "$SECOND_IP"
	client_works
	moves alpha beta
	fails_over beta alpha
	wait_until 10 pings "$SECOND_IP" || die "the second vif does not answer after the takeover"
}

# An HVM guest with a disk and an ordinary vif outlives its host, and its disk is in order
case_hvm() {
	local XEN_TYPE=hvm XEN_MEMORY=160 XEN_GUEST_DISK=/var/lib/remus/$VM.img
	disk_outlives_its_host 25
}

# Without PV drivers the emulated NIC is gated; the guest outlives its host, and obeys the power button
case_hvm_emulated() {
	local XEN_TYPE=hvm XEN_MEMORY=160 XEN_NO_PV=1
	pair_start
	guest_soon 'basename $(readlink /sys/class/net/eth0/device/driver)' e1000
	is_gated "$XEN_VM_IP"
	client_works
	fails_over alpha beta
	shuts_down beta
}
