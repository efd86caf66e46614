# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it
#
# remus-tutorial(7) with Pacemaker, on hosts with systemd and pcsd that have no cluster yet.

# shellcheck source=tests/lib/tutorial.sh
. "$TESTS_DIR/lib/tutorial.sh"

TUTORIAL_WANTS=/etc/systemd/system/multi-user.target.wants

# fence_lab, which accepts and ignores the parameters of an IPMI device.
tutorial_fence_agent() {
	local parameter='<parameter name="%s"><getopt mixed=""/><content type="string"/></parameter>'
	# shellcheck disable=SC2059 # a format
	sed "s|<parameters>|&$(printf "$parameter" ip lanplus username password)|" \
		"$CLUSTER_DIR/fence_lab"
}

tutorial_ssh() { # HOST ADDRESS
	printf '%s\n' "127.0.0.1 localhost" 198.51.100.{"1 alpha","2 beta","4 delta","201 w1"} |
		quiet "$1" sh -c 'cat >/etc/hosts'
	mkdir -p "$LAB_DIR/ssh"
	printf '#!/bin/sh\nexec %s %s "$@"\n' "$TESTS_DIR/lib/fake_ssh.py" "$LAB_DIR/ssh" |
		quiet "$1" install /dev/stdin /usr/local/bin/ssh
	rm -f "$LAB_DIR/ssh/$2"
	host_spawn "$1" sshd env no_proxy='*' ssh --serve "$1" "$2"
	wait_until 20 test -S "$LAB_DIR/ssh/$2"
}

# A host's /etc does not survive a boot in the lab, so the caller names the enabled units.
tutorial_boot() { # NODE [UNIT...]
	local unit
	NODE_DIRS="$NODE_DIRS /boot" node_boot "$1"
	quiet "$1" ip addr replace "192.0.2.${NODE_ID[$1]}/24" dev repl0
	quiet "$1" ip addr replace "198.51.100.${NODE_ID[$1]}/24" dev br0
	tutorial_ssh "$1" "198.51.100.${NODE_ID[$1]}"
	tutorial_fence_agent | quiet "$1" install /dev/stdin /usr/sbin/fence_ipmilan
	quiet "$1" mkdir -p /var/log/{pcsd,corosync}
	for unit in pcsd.service pcsd-ruby.service; do
		systemd_unit "$1" "$unit" <"/usr/lib/systemd/system/$unit"
	done
	wt_qdevice_units "$1"
	# See wt_witness_host.  The fakes are in /tmp, so that cannot be covered here.
	systemd_unit "$1" remus-node-witness.service.d/lab.conf <<<$'[Service]\nPrivateTmp=no'
	quiet "$1" ln -s pts/ptmx /dev/ptmx
	quiet "$1" systemctl daemon-reload
	[ $# -gt 1 ] || return 0
	quiet "$1" timeout 180 systemctl start "${@:2}"
	wait_for 90 "$1 online" online "$1"
}

# A server as the packages leave it, with the one-node cluster of Debian's corosync.
tutorial_fresh() {
	local NODES=("$1")
	! host_running "$1" || power_cut "$1"
	rm -rf "${LAB_DIR:?}/$1"/{disk/etc,disk/var,etc,lib}
	node_prepare "$1"
	tutorial_boot "$1"
	quiet "$1" ip addr flush to 10.77.0.0/16
}

# Its state outlasts its boots.
tutorial_equip_w1() {
	mkdir -p "$LAB_DIR/w1-state"
	quiet w1 mount --bind "$LAB_DIR/w1-state" /var/lib
	quiet w1 ip addr replace 198.51.100.201/24 dev svc0
	tutorial_ssh w1 198.51.100.201
}

tutorial_third_machine() {
	wt_witness_host w1 tutorial_equip_w1
	quiet w1 systemctl daemon-reload
}

tutorial_hosts() {
	NODES=(alpha beta)
	packages_need systemd qnetd
	nodes_with_systemd
	tutorial_begin
	quiet client ip addr replace 198.51.100.100/24 dev svc0
	tutorial_fresh alpha
	tutorial_fresh beta
	tutorial_third_machine
}

tutorial_has_levels() { # NODE DEVICES
	[ "$(quiet "$1" cibadmin --query --scope fencing-topology |
		sed -n '/target="alpha"/s/.*devices="\([^"]*\)".*/\1/p' | xargs)" = "$2" ]
}

# remus-tutorial(7): from bare hosts without a BMC to a failover, under one connection (fresh)
case_tutorial() {
	local enabled
	VMS=(web)
	tutorial_hosts
	tutorial_type host alpha beta
	tutorial_type cluster_software alpha beta
	ctl_says alpha 0 "alpha# pcs cluster setup .*pcs quorum device add.*nothing was changed" \
		site setup alpha beta witness=w1 --dry-run
	not quiet beta test -e /etc/corosync/authkey
	tutorial_type cluster_setup alpha
	quiet alpha pcs status nodes | has "Online: alpha beta"
	quiet beta corosync-quorumtool -s | has "Total votes: *3"
	tutorial_type cluster_setup beta
	[[ $TYPED == *"nothing had to change" ]]
	mapfile -t enabled < <(quiet beta ls "$TUTORIAL_WANTS")

	tutorial_vm
	tutorial_type cluster_create alpha
	all_protected
	grep "node = beta 192.0.2.2" "$(host_dir beta etc)/web.conf"
	quiet alpha remusctl witness web | has "^w1 .* votes"
	promoted web-clone alpha
	tutorial_type doctor alpha beta
	tutorial_connect

	power_cut alpha
	tutorial_client_is_served
	wait_for 120 "alpha fenced" offline alpha
	wait_for 120 "web promoted on beta" promoted web-clone beta
	tutorial_boot alpha "${enabled[@]}"
	on beta remusctl protect web --wait
	tutorial_type cluster_watch beta
	tutorial_type cluster_move beta
	promoted web-clone alpha
	tutorial_client_is_served
	tutorial_type cluster_fencing alpha
	wait_for 60 "the BMC before the witnesses" \
		tutorial_has_levels alpha "remus-guard,ipmi-alpha remus-guard-2,remus-fence"
	tutorial_type cluster_recipe alpha
	[[ $(quiet beta corosync-cmapctl -g runtime.config.totem.token) == *"= 1000" ]]

	tutorial_type cluster_remove alpha
	not quiet beta test -e /etc/remus/web.conf
	tutorial_end plain_
}
