# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it, and there
#
# Hosts come and go under running guests, and `remusctl reconcile` follows.

# vm1 runs on alpha with a disk; the fake guest `web` shows that one command serves all VMs.
hosts_cluster() { # NODE...
	VMS=(vm1)
	trio_cluster "$@"
	VM_DISK=64M trio_adopt vm1 "${HOSTS_EDIT:-}"
	fake_web_conf
	on alpha remusctl adopt web -t 200
	trio_settled
	[ "$P" = alpha ] || die "adopt has started vm1 on $P"
	nodes_are_in_line
	watch_start
}

# What `pcs cluster node add` and `remove` do through pcsd.
members_become() { # NODE...
	local n former=("${NODES[@]}")
	NODES=("$@")
	for n; do
		node_prepare "$n"
		install -m 400 "$LAB_DIR/authkey" "$(host_dir "$n" disk)/etc/corosync/authkey"
	done
	on alpha corosync-cfgtool -R
	for n in "${former[@]}"; do
		[[ " $* " == *" $n "* ]] || on alpha crm_node --force --remove "$n"
	done
	on alpha pcs stonith update power "pcmk_host_list=$*"
}

host_arrives() {
	power_on "$1"
	wait_for 90 "$1 online" online "$1"
	wait_for 90 "rest in the cluster" idle
}

host_is_lost() {
	node_crash "$1"
	wait_for 90 "$1 fenced" node_may_return "$1"
	watch_goes_on vm1 60
	wait_for 90 "rest in the cluster" idle
}

nodes_are_in_line() {
	local said
	said=$(quiet alpha remusctl doctor 2>&1) || :
	! grep -E '^(fail|unknown) +(nodes|cluster|guard)' <<<"$said" || die "doctor finds fault with the nodes"
	ctl_says alpha 0 '^reconcile: dry run' reconcile --dry-run
}

doctor_asks_for_it() { ctl_says alpha 1 "$1.*remusctl reconcile" doctor; } # REGEX

reconcile_as_in_manual() {
	local TO_TYPE TYPED
	mapfile -t TO_TYPE < <(page_commands replace "$TASKS_PAGE")
	types_rest
	[[ $TYPED == *'reconcile: done' ]]
	nodes_are_in_line
}

# alpha fails, with that node as its backup.  A new node has no ear, so the client alone judges.
guest_survives_on() {
	local n
	for n in "${NODES[@]:1}"; do
		[ "$n" = "$1" ] || on alpha pcs resource ban vm1-clone "$n"
	done
	wait_for 120 "a replica on $1" is_protected_by "$1"
	trio_settled
	power_cut alpha
	watch_goes_on vm1 60
	wait_for 120 "vm1 promoted on $1" promoted vm1-clone "$1"
	NODES=(alpha)
	watch_end vm1 alpha
}
is_protected_by() { protected_without none && [ "$B" = "$1" ]; }

host_is_replaced() { # LOST OTHERS...
	host_is_lost "$1"
	members_become alpha "${@:2}"
	members_become alpha "${@:2}" delta
	host_arrives delta
	doctor_asks_for_it "vm1: $1 has left the cluster"
	reconcile_as_in_manual
	cmp "$(host_dir alpha etc)/web.conf" "$(host_dir delta etc)/web.conf"
	guest_survives_on delta
}

# "Replace a host" of remus-tasks(7) on three nodes with systemd; the new one then takes over (fresh)
case_h_replace_of_three() {
	nodes_with_systemd
	hosts_cluster alpha beta gamma
	host_is_replaced "$B" "$SPARE"
}

# The same on two nodes, without witnesses and systemd, and with a disk path for each (fresh)
case_h_replace_of_two() {
	HOSTS_EDIT='s|^disk *= \(.*\)|disk = alpha:\1 beta:\1.other|' hosts_cluster alpha beta
	host_is_replaced beta
	test -s "$(host_dir delta lib)/vm1.img.other"
}

# corosync gets a new key, and the backup's host is installed anew (fresh)
case_h_reinstall() {
	local lost
	nodes_with_systemd
	hosts_cluster alpha beta gamma
	lost=$B
	head -c 256 /dev/urandom >"$LAB_DIR/authkey"
	members_become "${NODES[@]}"
	host_is_lost "$lost"
	ctl_says alpha 1 "$lost is offline: .* --without $lost" reconcile
	find "$(host_dir "$lost" etc)" "$(host_dir "$lost" lib)" -mindepth 1 -delete
	host_arrives "$lost"
	doctor_asks_for_it "vm1: $lost lacks the configuration"
	reconcile_as_in_manual
	guest_survives_on "$lost"
}

# "Changing the witness key" of remus-security(7); the witnesses then decide a failover (fresh)
case_h_new_witness_key() {
	local n
	VMS=(vm1)
	nodes_with_systemd
	trio_cluster
	VM_DISK=64M trio_adopt vm1
	trio_settled
	watch_start
	on alpha remusctl witness vm1 off
	(umask 077 && head -c 32 /dev/urandom >"$LAB_DIR/new.key")
	for n in "${NODES[@]}"; do
		cp -p "$LAB_DIR/new.key" "$(host_dir "$n" etc)/witness.key"
	done
	for n in "${NODES[@]}"; do
		on "$n" systemctl restart remus-node-witness
	done
	on alpha remusctl witness vm1 on
	trio_settled
	cmp "$LAB_DIR/new.key" "$(host_dir "$B" etc)/witness.key"
	cord_pull "$P" # nobody can fence it
	watch_goes_on vm1 60
	watch_end vm1 "$P $B"
	cluster_stop
	power_fail "$P" off
}

# the VM's source is installed anew, and keeps its image: reconcile asks at once what to do (fresh)
case_h_reinstall_with_image() {
	local began
	VMS=(vm1)
	trio_cluster alpha beta
	VM_DISK=64M trio_adopt vm1
	trio_settled
	node_crash alpha
	wait_for 90 "vm1 promoted on beta" promoted vm1-clone beta
	find "$(host_dir alpha etc)" "$(host_dir alpha lib)" -mindepth 1 ! -name vm1.img -delete
	host_arrives alpha
	began=$SECONDS
	ctl_says beta 1 "'remusctl source vm1'" reconcile -t 300
	[ $((SECONDS - began)) -lt 200 ] || die "reconcile has waited for its timeout"
	on beta remusctl source vm1
	ctl_says beta 0 'reconcile: done' reconcile
	trio_settled
}

# a fourth node joins; the command is killed in mid-run, and run again (fresh)
case_h_add_interrupted() {
	local file
	hosts_cluster alpha beta gamma
	members_become "${NODES[@]}" delta
	host_arrives delta
	doctor_asks_for_it "vm1: delta has joined the cluster"
	for file in vm1.key vm1.conf; do
		host_spawn alpha reconcile remusctl reconcile
		wait_for 60 "$file on delta" test -e "$(host_dir delta etc)/$file"
		host_signal alpha reconcile KILL
		watch_goes_on vm1
	done
	reconcile_as_in_manual
	guest_survives_on delta
}

# the backup's replication address changes (fresh)
case_h_new_address() {
	local moved device
	hosts_cluster alpha beta gamma
	moved=$B
	device=$(quiet "$moved" ip -o address show to 10.77.1.0/24 | cut -d ' ' -f 2)
	on "$moved" ip address flush dev "$device" to 10.77.1.0/24
	on "$moved" ip address add 10.77.1.77/24 dev "$device"
	doctor_asks_for_it "vm1: $moved has moved from .* to 10.77.1.77:"
	reconcile_as_in_manual
	guest_survives_on "$moved"
}
