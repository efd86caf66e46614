# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# cluster.sh - corosync and pacemaker on the lab's Xen hosts.
#
# tests/cluster/lib.sh does it, as on hosts made of namespaces; here is what is
# different where a host is a machine of its own: how its files get there, and
# how its fence device gets word out of it.
#
# Then cluster_start with hosts that are up, and on, quiet, wait_for, online,
# promoted, ... of tests/cluster/lib.sh.  Needs lib.sh, and what that one needs.

# A busy host's clock runs ten times slower than its idle peer's (XEN_CLOCK in lib.sh).  So it may
# hold the token only for a small part of the timeout, and the peer waits longer for its actions.
# shellcheck disable=SC2034 # for corosync_conf
TOKEN_MS=${TOKEN_MS:-20000} TOKEN_HOLD_MS=500 TOKEN_ROUNDS=2
# shellcheck source-path=SCRIPTDIR source=../cluster/lib.sh
. "$TESTS_DIR/cluster/lib.sh"

# What `cat` of the fifo brings out is a request; its answer goes back in.
xen_power_serve() {
	local name=$1 id what host answer
	while read -r id what host; do
		answer=$(power_do "$what" "$host") || answer=failed
		[ "$what" = ping ] || echo "${EPOCHREALTIME/,/.} $id $what" \
			"$host: ${answer//$'\n'/ }" >>"$POWER_DIR/log"
		# shellcheck disable=SC2016
		xen_on "$name" sh -c 'cd /run/lab-power && echo "$1" >".$2" &&
			mv ".$2" "answer.$2"' - "$answer" "$id" </dev/null
	done < <(xen_on "$name" sh -c 'cd /run/lab-power
		while :; do cat requests; done' </dev/null)
}

# What power.sh cannot know of hosts that are not namespaces.
power_do() {
	case $1 in
	ping) echo pong ;;
	list) printf '%s\n' "${NODES[@]}" ;;
	status) if host_running "$2"; then echo on; else echo off; fi ;;
	off)
		! host_running "$2" || host_kill "$2"
		echo off
		;;
	*) echo "unknown request" ;;
	esac
}

# Without pcs, which is slow on such a host.
cluster_fencing() {
	on alpha cibadmin --create --scope resources --xml-text "<primitive id='power' class='stonith' type='fence_lab'>
		<instance_attributes id='p'><nvpair id='p-h' name='pcmk_host_list' value='${NODES[*]}'/></instance_attributes>
		</primitive>"
	on alpha crm_attribute --name stonith-action --update off
	on alpha crm_attribute --name cluster-delay --update 600s
	wait_for 60 "the fence device" started power
}

# Nothing of a node is outside of it.
node_prepare() { :; }

node_boot() {
	local n=$1
	POWER_DIR=$LAB_DIR/power
	mkdir -p "$POWER_DIR"
	: >>"$POWER_DIR/log"
	corosync_conf "${NODES[@]}" | xen_on "$n" sh -c '
		mkdir -p /run/lab-power /etc/corosync /var/log/cluster \
			/var/log/pacemaker /run/crm /run/resource-agents
		chown hacluster:haclient /run/crm /var/log/pacemaker
		mkfifo /run/lab-power/requests
		rm -f /var/lib/pacemaker/cib/*
		cat >/etc/corosync/corosync.conf'
	[ -e "$LAB_DIR/authkey" ] || (umask 077 && head -c 256 /dev/urandom >"$LAB_DIR/authkey")
	xen_put "$n" "$LAB_DIR/authkey" /etc/corosync/authkey
	xen_put "$n" "$CLUSTER_DIR/fence_lab" /usr/sbin/fence_lab
	xen_power_serve "$n" </dev/null >/dev/null 2>&1 &
	on_exit kill_pid $!
	node_syslog "$n"
}

node_syslog() { host_spawn "$1" syslog busybox syslogd -n -O /var/log/syslog -S; }
