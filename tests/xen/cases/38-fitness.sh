# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034 # for lib.sh and pair.sh
#
# S11 under Xen: what takes "protected" away.

is_unprotected() { get alpha '.state + " " + .reason + .waits_for' | has -E "^(syncing|alone) .*$1"; }

loses_the_word() { # CAUSE
	wait_until 60 is_unprotected "$1" || die "$(ctl alpha status "$VM")"
	fact "$(get alpha '.reason + " " + .waits_for')"
}

device_model_of() { xen_on "$1" xenstore-read "/local/domain/$(domid "$1")/image/device-model-pid" </dev/null; }

# One second of the host's time is five looks of the helper.
device_model_dies() { # HOST
	local state
	# shellcheck disable=SC2016 # expands in the host
	state=$(xen_on "$1" sh -c 'kill -KILL "$1"; sleep 1; remusctl status --json "$2"' - \
		"$(device_model_of "$1")" "$VM" </dev/null | jq -r '.state + " " + .reason + " " + .waits_for')
	[[ $state == "syncing "*"device model, which has died"* ]] || die "a second later: $state"
	[[ $state != *"network storage"* ]] || die "the guest is blamed"
}

# A backup whose device model cannot start does not protect; nor is a guest protected whose own has died
case_device_model() {
	local XEN_TYPE=hvm program log=/var/log/xen/qemu-dm-$VM.log
	pair_start
	client_works
	xen_on alpha truncate -s 1M "$log" </dev/null
	wait_for 60 "a shorter $log" xen_on alpha sh -c "test \$(wc -c <$log) -lt 262144" </dev/null
	program=$(xen_on alpha readlink "/proc/$(device_model_of alpha)/exe" </dev/null)
	xen_on beta chmod -x "$program" </dev/null
	loses_the_word 'beta: a takeover would fail'
	xen_on beta chmod +x "$program" </dev/null
	protected_soon alpha
	device_model_dies alpha
	domains_soon alpha "$VM "
	fails_over alpha beta
}

# A reset gives the guest a new device model
case_device_model_reset() {
	local XEN_TYPE=hvm
	pair_start
	device_model_dies alpha
	must alpha set "$VM" interval=1s
	must alpha reset "$VM"
	protected_soon alpha
	wait_until 120 boot_id || die "the guest is not up again after a reset"
}

# A backup without free memory does not protect, until xl.conf lets dom0 give some
case_memory() {
	local free
	pair_start
	must beta stop "$VM"
	wait_until 20 remusd_ended beta
	free=$(xen_on beta xl info free_memory </dev/null)
	XEN_VM=other XEN_TYPE=pvh XEN_VIFS=0 XEN_GUEST_DISK='' XEN_MEMORY=$((free - 40)) xen_config |
		xen_on beta sh -c 'cat >/tmp/other && xl create -e -p /tmp/other'
	remusd_begin beta
	loses_the_word 'too little free memory'
	xen_on beta sh -c 'echo autoballoon=1 >>/etc/xen/xl.conf' </dev/null
	protected_soon alpha
	client_works
	fails_over alpha beta
}

pair_with_witnesses() {
	local lines
	witness_begin "$VM" # their probes would keep this slow guest busy
	on_exit witness_wipe
	mapfile -t lines < <(witness_lines)
	pair_start "${lines[@]}" "takeover = clients" "output_timeout = 20s" "lease = 10s" "witness_timeout = 3s"
}

guest_writes_to_nbd() {
	host_spawn client nbd nbdkit -f -o -i "$XEN_CLIENT_IP" memory 16M
	on_exit host_signal client nbd KILL
	in_guest "(insmod /modules/nbd.ko nbds_max=1 && /nbd-attach $XEN_CLIENT_IP &&
		dd if=/dev/zero of=/dev/nbd0 bs=4k count=1 conv=fsync && echo yes) >/tmp/written 2>&1 &" || :
}

# Without an arbiter, a guest that waits for its own NBD disk loses the word, and goes on after protect --off
case_network_storage() {
	local id
	pair_start
	id=$(domid alpha)
	client_works
	guest_writes_to_nbd
	loses_the_word 'its own network storage'
	must alpha protect "$VM" --off
	guest_soon 'tail -n 1 /tmp/written' yes
	[ "$(domid alpha)" = "$id" ] || die "the domain was ended"
	client_has_all
}

# With witnesses, the backup takes over by itself from a guest whose device model has died
case_witnesses_hvm() {
	# By the real clock, two vCPUs on the one emulated processor take 5 s to suspend.
	local XEN_CLOCK=real XEN_TYPE=hvm XEN_VCPUS=1 HOST_ROOT=$PRODUCT_ROOT began
	pair_with_witnesses
	client_works
	began=$SECONDS
	xen_on alpha kill -KILL "$(device_model_of alpha)" </dev/null
	soon beta .role primary 60
	fact "beta is the primary after $((SECONDS - began)) s"
	client_has_all
	! domid alpha || die "alpha still has the guest"
	disk_has_all beta
}

# With witnesses, a guest that waits for its own NBD disk runs on alone, is protected again, and is taken over
case_witnesses() {
	local XEN_CLOCK=real HOST_ROOT=$PRODUCT_ROOT id
	pair_with_witnesses
	id=$(domid alpha)
	client_works
	guest_writes_to_nbd
	loses_the_word 'its own network storage'
	guest_soon 'tail -n 1 /tmp/written' yes
	[ "$(domid alpha)" = "$id" ] || die "the domain was ended"
	protected_soon alpha
	host_kill alpha
	soon beta .role primary 60
	client_has_all
}
