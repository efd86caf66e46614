# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later

xen_protected() {
	local p
	p=$(where_promoted "$VM-clone")
	[[ $p =~ ^[a-z]+$ ]] && vm_state_is "$p" protected &&
		unpromoted "$VM-clone" "$(peer_of "$p")"
}

# Pacemaker moves the guest of a host that it fenced; a client notices nothing
case_cluster() {
	# shellcheck disable=SC2034 # for lib.sh
	local XEN_CLOCK=real
	hosts alpha beta
	pair_define "source = alpha"
	on_exit cluster_story
	cluster_start alpha beta
	on alpha pcs resource create "$VM" ocf:remus:vm \
		"config=/etc/remus/$VM.conf" \
		op start timeout=300s op stop timeout=300s \
		op promote timeout=300s op demote timeout=300s \
		op notify timeout=120s \
		op monitor role=Promoted interval=20s timeout=120s \
		op monitor role=Unpromoted interval=21s timeout=120s \
		promotable notify=true interleave=true
	wait_for 120 "$VM protected" xen_protected
	client_knows "$XEN_VM_IP" 0
	client_works
	pacemaker_fails_over
}

pacemaker_fails_over() {
	host_kill alpha
	wait_for 120 "$VM promoted on beta" promoted "$VM-clone" beta
	client_has_all
	has " off alpha: off" <"$POWER_DIR/log"
	disk_has_all beta
}

# adopt leaves a domain with xl if a step fails, and then takes it with its disk and its connections
case_adopt() {
	# shellcheck disable=SC2034 # for lib.sh
	local XEN_CLOCK=real said
	hosts alpha beta
	xen_create alpha
	on_exit cluster_story
	cluster_start alpha beta
	client_knows "$XEN_VM_IP" 0
	xen_on alpha rm /usr/sbin/pcs </dev/null # each call takes half a minute here; adopt then uses cibadmin
	# The generated configuration, with the patience that emulated hosts need.
	{
		ctl alpha adopt "$VM" --dry-run --json | jq -r .configuration
		printf '%s\n' "link_timeout = 30s" "output_timeout = 0"
	} | xen_on alpha tee /root/vm.conf
	# remusd cannot gate a vif that has an ingress qdisc, and finds that out after its restore.
	xen_on alpha sed -i.orig '$a [ "$command" != online ] || tc qdisc add dev "$dev" ingress' \
		/etc/xen/scripts/vif-bridge </dev/null
	client_works
	! said=$(ctl alpha adopt "$VM" /root/vm.conf 2>&1) || die "adopt succeeds without a gate"
	has 'ingress qdisc.*stays with xl' <<<"$said" || die "$said"
	client_goes_on
	xen_on alpha mv /etc/xen/scripts/vif-bridge{.orig,} </dev/null
	must alpha adopt "$VM" /root/vm.conf
	xen_on alpha test ! -e "/var/lib/remus/$VM.xl-save" </dev/null
	client_goes_on
	pacemaker_fails_over
}

# shellcheck disable=SC2154 # run_cleanups' rc
cluster_story() {
	local n
	for n in alpha beta; do
		host_running "$n" || continue
		say "--- $n"
		[ "$rc" -eq 0 ] || xen_on "$n" sh -c 'crm_mon -1AfrnL
			grep -E " (error|warning|crit): " /var/log/pacemaker/pacemaker.log |
				tail -n 30
			tail -n 40 /var/log/syslog' </dev/null || :
	done
	cat "$POWER_DIR/log" || :
	# What they left is not for the next case.
	xen_off
}
