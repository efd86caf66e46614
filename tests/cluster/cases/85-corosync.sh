# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it, and there
#
# `remusctl adopt` on clusters that were not set up by pcs.  The guest is fake.

fake_web_conf() {
	printf '%s\n' "name = web" "driver = fake" "memory = 2M" >"$(host_dir alpha etc)/web.conf"
}

# SCRIPT...: corosync.conf passes through sed.
corosync_shape() {
	printf '%s\n' "$@" >"$LAB_DIR/corosync.sed"
	eval "plain_$(declare -f corosync_conf)"
	# shellcheck disable=SC2317 # called by lib.sh
	corosync_conf() { plain_corosync_conf "$@" | sed -f "$LAB_DIR/corosync.sed"; }
}
COROSYNC_CRYPTO='s/cipher: none/cipher: aes256/; s/hash: none/hash: sha256/'

on_each() {
	local n
	for n in "${NODES[@]}"; do
		quiet "$n" "$@"
	done
}

web_is_adopted() {
	VMS=(web)
	fake_web_conf
	ctl_says alpha 0 'adopt: done: protected by' adopt web -t 200
	ctl_says beta 0 '^reconcile: done' reconcile # it has seen every vote
}

web_shows() { quiet alpha crm_mon -1A | has "remus-web-$1 "; }

# IPv6, no names, keyfile:, no pcs; the attributes that monitors of 0.2.0 read (fresh)
case_c_nameless() {
	local n
	corosync_shape "$COROSYNC_CRYPTO" '/^ *name:/d' 's/ring0_addr: 10.77.3./ring0_addr: fd77::/' \
		'/version: 2/a keyfile: /etc/corosync/lab.key' '/version: 2/a ip_version: ipv6'
	eval "plain_$(declare -f node_join)"
	# shellcheck disable=SC2317 # called by lib.sh
	node_join() {
		local device
		device=$(quiet "$1" ip -o address show to 10.77.3.0/24 | cut -d ' ' -f 2)
		quiet "$1" sysctl -qw "net.ipv6.conf.$device.disable_ipv6=0" net.ipv6.conf.lo.disable_ipv6=0
		quiet "$1" ip address add "fd77::${NODE_ID[$1]}/64" dev "$device" nodad
		quiet "$1" mv /etc/corosync/authkey /etc/corosync/lab.key
		plain_node_join "$1"
	}
	trio_cluster
	on_each rm /usr/sbin/pcs # from the node's overlay
	web_is_adopted
	grep -q '^node = gamma \[fd77::3\]:' "$(host_dir beta etc)/web.conf"
	not web_shows epoch
	on_each rm -f /usr/sbin/crm
	for n in alpha beta gamma; do
		[ "$(quiet $n remusctl status web --json | jq -r .role)" != primary ] || break
	done
	ctl_says "$n" 1 'neither pcs nor crm is installed' export web --to libvirt

	on alpha crm_resource --resource web --delete-parameter attributes
	wait_for 90 "the statistics in crm_mon" web_shows epoch
	on alpha remusctl protect web --off
	wait_for 60 "remus-web-unprotected in crm_mon" web_shows unprotected
	on alpha crm_resource --resource web --set-parameter attributes --parameter-value brief
	for n in epoch unprotected; do
		wait_for 60 "the end of remus-web-$n" not web_shows "$n"
	done
}

# the only link has the number 3; the key stands in corosync.conf, which has to be private then (fresh)
case_c_inline_key() {
	corosync_shape "$COROSYNC_CRYPTO" s/ring0_addr/ring3_addr/ \
		"/version: 2/a key: $(head -c 120 /dev/urandom | base64 -w 0)"
	cluster_start alpha beta gamma
	on_each rm -f /etc/corosync/authkey
	fake_web_conf
	ctl_says alpha 1 'corosync.conf: .chmod 600' adopt web
	on_each chmod 600 /etc/corosync/corosync.conf
	web_is_adopted
}

# udpu without any secret: adopt says how to make one (fresh)
case_c_no_secret() {
	corosync_shape 's/transport: knet/transport: udpu/'
	cluster_start alpha beta
	on_each rm -f /etc/corosync/authkey
	fake_web_conf
	ctl_says alpha 1 corosync-keygen adopt web
	on alpha corosync-keygen
	cp -p "$(host_dir alpha disk)/etc/corosync/authkey" "$(host_dir beta disk)/etc/corosync/"
	web_is_adopted
}

# reconcile is not done while the promoted instance's remusd is dead (fresh)
case_c_dead_remusd() {
	trio_cluster alpha beta
	web_is_adopted
	property_set maintenance-mode true
	# The agent's watcher has the lock open too, and must not tell Pacemaker before its own end.
	on_each fuser -s -k -STOP /run/remus/web.lock
	on_each fuser -s -k /run/remus/web.lock
	ctl_says alpha 1 'no node reports the guest' reconcile -t 3
}
