# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034 # for lib.sh and pair.sh
#
# What an xl.cfg may have, and what it may not.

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

# Both vifs are gated, under other names; the guest names a suspend event channel, and outlives its host
case_vifs() {
	local XEN_VIFS=2 XEN_VIFNAME=web
	pair_start
	host_exec client ip address replace "${SECOND_IP%.*}.100/24" dev "$(client_device)"
	client_knows "$SECOND_IP" 1
	guest_soon "ip addr add $SECOND_IP/24 dev eth1; ip link set eth1 up && echo up" up
	xen_on alpha xenstore-write "/local/domain/$(domid alpha)/device/suspend/event-channel" 99 </dev/null
	is_gated "$XEN_VM_IP" "$SECOND_IP"
	client_works
	fails_over alpha beta
	wait_until 10 pings "$SECOND_IP" || die "the second vif does not answer after the takeover"
}

# Without PV drivers the emulated NIC is gated; the guest outlives its host, and obeys the power button
case_emulated() {
	local XEN_TYPE=hvm XEN_NO_PV=1 XEN_VIFNAME=web XEN_MEMORY=176 XEN_GUEST_DISK='' XEN_VCPUS=1
	pair_start
	guest_soon 'basename $(readlink /sys/class/net/eth0/device/driver)' e1000
	is_gated "$XEN_VM_IP"
	client_works
	fact "pause: $(get alpha .pause_us.p50) us of emulated time"
	fails_over alpha beta
	shuts_down beta
}

# With interval = auto a guest serves, and outlives its host
case_auto() {
	pair_start
	must alpha set "$VM" interval=auto
	client_works
	soon alpha .interval_auto true
	fails_over alpha beta
}

is_refused() { # LINE CAUSE
	local said
	xen_config "$1" | xen_on alpha sh -c 'cat >"$1"' - "/etc/xen/$VM.cfg"
	! said=$(ctl alpha check "$VM" 2>&1) || die "$1 passes the check"
	has -- "$2" <<<"$said" || die "$1: $said"
}

# What cannot be protected is refused by name, and no domain is created for it
case_refusals() {
	local XEN_TYPE=pvh
	hosts alpha beta
	pair_define
	must alpha check "$VM"
	remusd_begin alpha
	is_refused 'vtpm = [ "backend=0" ]' 'has vtpm'
	is_refused 'ioports = [ "3f8" ]' 'has ioports'
	is_refused 'vif = [ "backend=net" ]' 'vif with backend'
	is_refused 'vif = [ ]' '0 vifs'
	is_refused 'maxmem = 512' '512 MiB'
	is_refused 'disk = [ "/srv/b.img,qcow2,xvda,rw" ]' 'xvda has the format qcow2'
	is_refused 'disk = [ "phy:/dev/vg/b,xvda,w" ]' '/dev/vg/b, which is not replicated'
	is_refused 'memory = [' "$VM.cfg:[0-9]"
	[ "$XEN_VERSION" = 4.17 ] || is_refused 'virtio = [ "type=virtio,device,transport=mmio" ]' 'has virtio'
	is_refused 'pci = [ "00:04.0" ]' 'has pci'
	refused alpha 1 'has pci' remusctl start "$VM" --peer-is-dead </dev/null
	xen_config | xen_on alpha sh -c 'cat >/tmp/cfg && xl create -e -p /tmp/cfg'
	[ "$(domid alpha)" = 1 ] || die "a refused domain was created"
}
