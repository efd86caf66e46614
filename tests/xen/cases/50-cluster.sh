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

adopt_is_refused() { # HOST CAUSE ARG...
	local said
	! said=$(ctl "$1" adopt "${@:3}" 2>&1) || die "adopt ${*:3} succeeds on $1"
	has -- "$2" <<<"$said" || die "$said"
}

# A guest of xl on alpha, in a cluster.  /root/vm.conf is the generated configuration, with the
# patience that emulated hosts need.
adopt_prepare() {
	local h
	xen_create alpha
	on_exit cluster_story
	cluster_start alpha beta
	client_knows "$XEN_VM_IP" 0
	for h in alpha beta; do
		xen_on "$h" rm /usr/sbin/pcs </dev/null # each call takes half a minute here; adopt then uses cibadmin
	done
	{
		ctl alpha adopt "$VM" --dry-run --json | jq -r .configuration
		printf '%s\n' "link_timeout = 60s" "output_timeout = 0"
	} | xen_on alpha tee /root/vm.conf
	client_works
	host_signal client ack STOP # it would take most of the host's processor
}

client_is_still_connected() {
	host_signal client ack CONT
	client_goes_on
	host_signal client ack STOP
}

adopt_succeeds() {
	must alpha adopt "$VM" /root/vm.conf
	xen_on alpha test ! -e "/var/lib/remus/$VM.xl-save" </dev/null
	host_signal client ack CONT
	client_goes_on
}

vif_script_does() { # COMMAND
	xen_on alpha sh -c 'cd /etc/xen/scripts && { [ -e vif.orig ] || cp -p vif-bridge vif.orig; } &&
		cat vif.orig - >vif-bridge' <<<"[ \"\$command\" != online ] || { $1; }"
}

# adopt boots no second copy, and leaves a domain with xl if a step fails; then it takes it with its disk and its connections
case_adopt() {
	local mtu
	hosts alpha beta
	adopt_prepare
	XEN_GUEST_DISK='' xen_config | xen_on beta sh -c 'cat >"$1"' - "/etc/xen/$VM.cfg"
	adopt_is_refused beta "alpha has the domain $VM with the same MAC address" "$VM"
	mtu=/libxl/$(domid alpha)/device/vif/0/mtu
	xen_on alpha xenstore-write "$mtu" unreadable </dev/null # libxl then lists no vif
	adopt_is_refused beta "cannot read the devices of Xen's domain" "$VM"
	xen_on alpha xenstore-write "$mtu" 1500 </dev/null
	xen_on beta rm "/etc/xen/$VM.cfg" </dev/null
	adopt_is_refused alpha "alpha has the domain $VM with the same disk" other "/etc/xen/$VM.cfg"
	domains_are beta ""
	# remusd cannot gate a vif that has an ingress qdisc, and finds that out after its restore.
	vif_script_does 'tc qdisc add dev "$dev" ingress'
	adopt_is_refused alpha 'ingress qdisc.*stays with xl' "$VM" /root/vm.conf
	client_is_still_connected
	vif_script_does :
	adopt_succeeds
	pacemaker_fails_over
}

# adopt is killed while the guest is saved, and another domain takes the name: the guest waits, and is restored
case_adopt_interrupted() {
	local saved=/var/lib/remus/$VM.xl-save
	hosts alpha beta
	adopt_prepare
	XEN_TYPE=pvh XEN_VIFS=0 XEN_GUEST_DISK='' xen_config | xen_on alpha sh -c 'cat >/tmp/namesake'
	xen_on alpha sh -c 'cat >/usr/local/sbin/xl && chmod 755 /usr/local/sbin/xl' <<-'END'
		#!/bin/sh
		[ "$1" = save ] || exec /usr/sbin/xl "$@"
		rm "$0"
		/usr/sbin/xl "$@" && /usr/sbin/xl create -e -p /tmp/namesake && kill -KILL $PPID
	END
	host_spawn alpha adopt env PATH=/usr/local/sbin:/usr/sbin:/usr/bin remusctl -t 600 adopt "$VM" /root/vm.conf
	wait_until 60 xen_on alpha grep -q "the guest waits in $saved" /var/log/lab-adopt.log </dev/null ||
		die "$(xen_on alpha cat /var/log/lab-adopt.log </dev/null)"
	adopt_is_refused alpha 'another domain has its name' "$VM" /root/vm.conf
	xen_on alpha test -s "$saved" </dev/null
	xen_destroy alpha
	adopt_succeeds
	client_has_all
	disk_has_all alpha
}

# In a dom0 with systemd and udev, an HVM guest is adopted, outlives a restart of its unit, and is failed over
case_systemd() {
	# shellcheck disable=SC2034 # for lib.sh
	local XEN_TYPE=hvm pid
	hosts_with_systemd
	adopt_prepare
	adopt_succeeds
	pid=$(unit_get alpha "remusd@$VM" MainPID </dev/null)
	[ "$(unit_of alpha "$(device_model_of alpha)" </dev/null)" = "remusd@$VM.service" ]
	xen_on alpha systemctl restart "remusd@$VM" </dev/null
	[ "$(unit_get alpha "remusd@$VM" MainPID </dev/null)" != "$pid" ]
	client_goes_on
	wait_for 120 "$VM protected" xen_protected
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
