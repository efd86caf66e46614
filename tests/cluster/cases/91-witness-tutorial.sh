# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it
#
# remus-witness-tutorial(7), typed on two nodes and three witnesses, all with systemd and the
# product's units.  Addresses become the lab's; scp, IPMI and pcsd have stand-ins.
#
# Commands begin with a prompt, as for types() of 90-tasks.sh.  The display after the comment
# `.\" file: HOST PATH` is appended to that file.

# The commands of step N, each ended by a zero byte.
wt_commands() { # N
	sed 's/198\.51\.100\.10:7/10.77.2.10:6379/; s/198\.51\.100\./10.77.2./g' \
		"$TESTS_DIR/../man/remus-witness-tutorial.7" | awk -v step="$1." '
		/^\.S[hs] / { on = $2 == step }
		!on || /^\.Bd/ { next }
		/^\.\\" file: / { file = 1; printf "%s# cat >>%s <<END\n", $3, $4; next }
		file && /^\.Ed/ { file = 0; printf "END\f" }
		file { print; next }
		more || /^[a-z]+# / { more = sub(/\\e$/, ""); printf "%s%s", $0, more ? "" : "\f" }' |
		tr '\f' '\0'
}

wt_step() { # N
	local command w
	[ ${#TO_TYPE[@]} -eq 0 ] || die "not typed: ${TO_TYPE[0]}"
	say "---- step $1"
	while IFS= read -r -d '' command; do
		if [[ $command == "witness# "* ]]; then
			command=${command#witness}
			for w in "${WITNESSES[@]}"; do
				TO_TYPE+=("$w${command/= w1/= $w}")
			done
		else
			TO_TYPE+=("$command")
		fi
	done < <(wt_commands "$1")
	[ ${#TO_TYPE[@]} -gt 0 ] || die "remus-witness-tutorial(7) has no step $1"
}

wt_unit() { # HOST FILE, below fence/
	local name=${2#*/}
	sed 's|@sbindir@|/usr/sbin|g; s|@confdir@|/etc/remus|g' "$TOP_DIR/fence/$2" |
		systemd_unit "$1" "${name%.in}"
}

wt_witness_host() { # HOST [COMMAND...], which runs while the host still sees the lab's files
	HOST_DIRS=/var/log witness_host "$1"
	systemd_boot "$1"
	wt_unit "$1" witness/remus-witness.service.in
	"${@:2}"
	# PrivateTmp= would leave directories in the machine's /tmp.  PrivateDevices= needs a ptmx in
	# the host's own /dev, and LoadCredential= shared mounts; a container's systemd makes neither.
	quiet "$1" sh -ec 'mount -t tmpfs tmpfs /tmp; mount -t tmpfs tmpfs /var/tmp
		ln -s pts/ptmx /dev/ptmx
		mount --make-rshared /'
}

wt_qdevice_units() {
	local file
	for file in "$TOP_DIR"/fence/qdevice/{*.service.in,*.d/*}; do
		wt_unit "$1" "${file#"$TOP_DIR"/fence/}"
	done
	grep -v ^PrivateTmp= /lib/systemd/system/corosync-qdevice.service |
		systemd_unit "$1" corosync-qdevice.service
}

wt_node_join() {
	wt_qdevice_units "$1"
	quiet "$1" systemctl daemon-reload
	quiet "$1" timeout 120 systemctl start iscsid pacemaker
}

# The cluster as remus-tutorial(7) leaves it.
wt_cluster() {
	local n
	# shellcheck disable=SC2317 # called by lib.sh
	node_join() { wt_node_join "$1"; }
	# shellcheck disable=SC2317
	cluster_fencing() {
		for n in alpha beta; do
			on alpha pcs stonith create "ipmi-$n" fence_lab "pcmk_host_list=$n"
		done
		on alpha pcs property set priority-fencing-delay=5s
	}
	cluster_start alpha beta
	quiet alpha sh -c 'cat >/usr/local/bin/scp; chmod +x /usr/local/bin/scp' <<-END
	#!/bin/sh
	exec cp "\$1" "\$2" "$LAB_DIR/\${3%:/etc/remus/}/etc/"
	END
	VM_DISK=64M vm_make web
	settled
}

# Types the next command, `pcs quorum device add`, and does what pcsd would do for it.
wt_types_without_pcsd() {
	local command="${TO_TYPE[0]#*# } --corosync_conf /etc/corosync/corosync.conf"
	TO_TYPE=({alpha,beta}"# $command" "alpha# corosync-cfgtool -R"
		{alpha,beta}"# systemctl enable --now corosync-qdevice" "${TO_TYPE[@]:1}")
	types 5
}

wt_shows() { # COUNT PATTERN
	[ "$(grep -c -- "$2" <<<"$TYPED")" -eq "$1" ] || die "expected $1 lines with: $2"
}

wt_setup() {
	local n
	on alpha bash -ec "$(tutorial_key_command /etc/remus/witness.key)"
	wt_step 1
	types_rest
	wt_step 2
	types_rest
	for n in "${WITNESSES[@]}"; do
		wait_for 30 "a reply from $n" witness_ready "$n"
	done
	promoted web-clone alpha || on alpha pcs resource move web-clone alpha --promoted
	settled
	watch_start web
	for n in "${NODES[@]}"; do
		quiet "$n" systemctl start remus-node
	done
	wt_step 3
	types 2
	wt_shows 3 ' votes$'

	wt_step 4
	types
	wt_types_without_pcsd
	for n in "${NODES[@]}"; do
		wait_for 60 "three votes on $n" total_votes "$n" 3
	done
	types
	wt_shows 3 'w[123]  *granted'
	types
	wt_shows 2 A,V,NMW
	types
	wt_step 5
	types_rest
	wait_for 60 "the fencing device" started clients
	settled
}

# The commands and files of remus-witness-tutorial(7), up to a failover (fresh)
case_witness_tutorial() {
	local TO_TYPE=() TYPED w
	packages_need systemd qnetd
	VMS=(web)
	VM_ADDR['web']=${VM_ADDR[vm1]} VM_PORT['web']=${VM_PORT[vm1]}
	nodes_with_systemd
	for w in "${WITNESSES[@]}"; do
		wt_witness_host "$w"
	done
	wt_cluster
	wt_setup

	wt_step 6
	TO_TYPE[0]=${TO_TYPE[0]/\# /# ! } # must fail
	types_rest
	# The guard's monitor may have been faster than the command, which then prints nothing.
	TYPED=$(quiet alpha cibadmin --query --scope fencing-topology)
	wt_shows 2 'devices="remus-guard,clients,ipmi-'
	grep -qE 'alpha is (not fenced: .* still|spared.*) .* web' "$(fencer_log beta)" ||
		die "fencing failed, but not because of the witnesses"
	power_untouched alpha
	watch_goes_on web

	wt_step 7
	node_crash alpha
	wait_for 90 "web promoted on beta" promoted web-clone beta
	not power_untouched alpha || die "the power fencing device was not used"
	types
	watch_goes_on web
	node_rejoin alpha
	types_rest
	wait_for 60 "the vote on alpha after its reboot" votes alpha
	settled
	watch_end web "alpha beta"
}
