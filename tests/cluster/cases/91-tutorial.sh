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

# A host's /etc does not survive a boot in the lab, so the caller names the enabled units.
tutorial_boot() { # NODE [UNIT...]
	local unit
	NODE_DIRS="$NODE_DIRS /boot" node_boot "$1"
	quiet "$1" ip addr replace "192.0.2.${NODE_ID[$1]}/24" dev repl0
	quiet "$1" ip addr replace "198.51.100.${NODE_ID[$1]}/24" dev br0
	printf '%s\n' "127.0.0.1 localhost" 198.51.100.{"1 alpha","2 beta","3 gamma"} |
		quiet "$1" sh -c 'cat >/etc/hosts'
	tutorial_fence_agent | quiet "$1" install /dev/stdin /usr/sbin/fence_ipmilan
	quiet "$1" mkdir -p /var/log/{pcsd,corosync}
	for unit in pcsd.service pcsd-ruby.service; do
		systemd_unit "$1" "$unit" <"/usr/lib/systemd/system/$unit"
	done
	# See wt_witness_host.  The fakes are in /tmp, so that cannot be covered here.
	systemd_unit "$1" remus-node-witness.service.d/lab.conf <<<$'[Service]\nPrivateTmp=no'
	quiet "$1" ln -s pts/ptmx /dev/ptmx
	quiet "$1" systemctl daemon-reload
	[ $# -gt 1 ] || return 0
	quiet "$1" timeout 180 systemctl start "${@:2}"
	wait_for 60 "$1 online" online "$1"
}

# remus-tutorial(7): from three bare hosts to a failover, under one connection (fresh)
case_tutorial() {
	local TUTORIAL_INPUT=$'tutorial\ntutorial' enabled n
	NODES=(alpha beta gamma) VMS=(web)
	nodes_with_systemd
	tutorial_begin
	quiet client ip addr replace 198.51.100.100/24 dev svc0
	for n in alpha beta gamma; do
		node_prepare "$n" # for `pcs cluster destroy` to delete
		tutorial_boot "$n"
	done
	tutorial_type host alpha beta gamma
	tutorial_type cluster_software alpha beta gamma
	tutorial_type cluster_setup alpha
	quiet alpha pcs status nodes | has "Online: alpha beta gamma"
	mapfile -t enabled < <(quiet beta ls "$TUTORIAL_WANTS")
	tutorial_type cluster_fencing alpha
	not host_running beta
	tutorial_boot beta "${enabled[@]}"

	tutorial_vm
	tutorial_type cluster_create alpha
	all_protected
	grep "node = gamma 192.0.2.3" "$(host_dir beta etc)/web.conf"
	promoted web-clone alpha
	on gamma systemctl is-active remus-node-witness
	tutorial_type doctor alpha beta
	tutorial_connect

	cord_pull alpha
	tutorial_client_is_served
	wait_for 60 "a failed fencing" eval "power_log | has 'off alpha: the switch is broken'"
	tutorial_type cluster_confirm beta
	wait_for 120 "web promoted on beta" promoted web-clone beta
	wait_for 120 "a backup on gamma" unpromoted web-clone gamma
	wait_for 120 "the end of all fencing" no_fencing_pending
	tutorial_boot alpha "${enabled[@]}"
	on beta remusctl protect web --wait
	tutorial_type cluster_watch beta
	tutorial_type cluster_move beta
	promoted web-clone alpha
	tutorial_client_is_served
	tutorial_type cluster_recipe alpha
	[[ $(quiet beta corosync-cmapctl -g runtime.config.totem.token) == *"= 1650" ]]

	tutorial_type cluster_remove alpha
	not quiet beta test -e /etc/remus/web.conf
	tutorial_end plain_
}
