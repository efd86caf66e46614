# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it
#
# Nodes whose first process is systemd, with the units of Debian's corosync and Pacemaker.

# shellcheck source=tests/lib/systemd.sh
. "$TESTS_DIR/lib/systemd.sh"

VM1_UNIT=remusd@vm1.service

# In place of the functions of lib.sh, for the rest of this case.  iscsid.service stands for the
# storage, and records what still runs when it is stopped.
# shellcheck disable=SC2317 # called by lib.sh
nodes_with_systemd() {
	systemd_lab
	node_syslog() {
		systemd_boot "$1"
		wt_unit "$1" witness/remus-node-witness.service.in
		systemd_unit "$1" remus-node-witness.service.d/lab.conf \
			<<<$'[Service]\nPrivateTmp=no\nPrivateDevices=no' # see wt_witness_host
		ln -sf "$LAB_DIR/$1-journal.log" "$(host_dir "$1" disk)/var/log/syslog"
		systemd_unit "$1" iscsid.service <<-END
		[Service]
		RemainAfterExit=yes
		ExecStart=true
		ExecStop=sh -c "ps -o comm= -C remusd,nbdkit,pacemakerd; echo stopped"
		StandardOutput=truncate:$LAB_DIR/$1-without-storage.log
		END
	}
	node_join() { quiet "$1" timeout 120 systemctl start iscsid pacemaker; }
}

vm1_units() { # NODE
	local pid
	for pid in $(quiet "$1" pgrep '^(remusd|qemu|nbdkit)'); do
		unit_of "$1" "$pid"
	done 2>/dev/null | sort -u
}
vm1_in_unit() { [ "$(vm1_units "$1")" = $VM1_UNIT ]; }
vm1_remusd() { quiet "$1" cat /run/remus/vm1.lock; }
vm1_remusd_is_not() { [ "$(vm1_remusd "$1")" != "$2" ]; }
vm1_undisturbed() { # NODE
	settled_at "$1"
	watch_goes_on
}

powers_off() { # NODE
	local journal=$LAB_DIR/$1-journal.log stops
	stops=$(grep -c "Stopping $VM1_UNIT" "$journal")
	say "$1 shuts down"
	systemd_poweroff "$1"
	[ "$(grep -c "Stopping $VM1_UNIT" "$journal")" = "$stops" ] ||
		die "systemd stopped the VM before Pacemaker did"
	[ "$(<"$LAB_DIR/$1-without-storage.log")" = stopped ] ||
		die "the storage stopped under: $(cat "$LAB_DIR/$1-without-storage.log")"
}

# Under systemd: an upgrade, systemctl on the VM and on Pacemaker, a host's shutdown (fresh)
case_systemd() {
	local node verb pid
	nodes_with_systemd
	released
	watch_start

	vm1_in_unit "$P" || die "the release runs in: $(vm1_units "$P")"
	for node in "$B" "$P"; do
		replace "$node"
		pid=$(vm1_remusd "$node")
		on "$node" remusctl keep vm1
		wait_for 60 "another remusd on $node" vm1_remusd_is_not "$node" "$pid"
		wait_for 60 "vm1 in its unit on $node" vm1_in_unit "$node"
		vm1_undisturbed "$P"
	done
	on "$P" systemctl status --no-pager $VM1_UNIT

	for verb in restart stop; do
		pid=$(vm1_remusd "$P")
		on "$P" timeout 120 systemctl $verb $VM1_UNIT || [ $verb = stop ] # canceled
		wait_for 60 "another remusd" vm1_remusd_is_not "$P" "$pid"
		vm1_undisturbed "$P"
	done

	pid=$(vm1_remusd "$P")
	on "$B" pcs property set maintenance-mode=true
	wait_for 60 rest idle
	on "$P" timeout 120 systemctl restart pacemaker
	wait_for 90 "$P online" online "$P"
	wait_for 60 "vm1 found on $P" promoted vm1-clone "$P"
	on "$B" pcs property set maintenance-mode=false
	vm1_undisturbed "$P"
	[ "$(vm1_remusd "$P")" = "$pid" ] || die "remusd did not survive the restart of Pacemaker"

	powers_off "$P"
	wait_for 60 "vm1 promoted on $B" promoted vm1-clone "$B"
	wait_for 30 "$P offline" offline "$P"
	no_failures
	node_rejoin "$P"
	vm1_undisturbed "$B"
	vm1_in_unit "$P"
	watch_end vm1 "$P $B"
	! power_log | has -w off || die "a node was fenced: $(power_log)"
}

# Under systemd: a kill of pacemaker.service or of remusd spares the guest; who may start the unit (fresh)
case_systemd_kill() {
	local pid
	nodes_with_systemd
	STAGE_IS_UP='' stage_plain
	vm1_in_unit "$P"
	vm1_in_unit "$B"
	watch_start

	# The other node would fence this one for it.
	on "$B" pcs property set maintenance-mode=true stonith-enabled=false
	wait_for 60 rest idle
	pid=$(vm1_remusd "$P")
	on "$P" systemctl kill --signal=KILL pacemaker
	watch_goes_on
	QUERY=$P wait_for 90 "$P online" online "$P"
	wait_for 60 "vm1 found on $P" promoted vm1-clone "$P"
	on "$B" pcs property set maintenance-mode=false stonith-enabled=true
	vm1_undisturbed "$P"
	[ "$(vm1_remusd "$P")" = "$pid" ] || die "remusd did not survive the kill of Pacemaker"
	kill_in "$P" "$pid"
	wait_for 60 "the next remusd on $P" crashes_are "$P" 1
	vm1_in_unit "$P"
	vm1_undisturbed "$P"
	watch_end vm1 "$P"

	on "$P" pcs resource disable vm1-clone --wait=120
	not on "$P" systemctl start $VM1_UNIT
	on "$P" pcs resource delete vm1-clone
	on "$P" systemctl start $VM1_UNIT
	wait_for 30 "a remusd without Pacemaker" quiet "$P" remusctl status vm1
	wait_for 30 "a boot" quiet "$P" remusctl start vm1 --peer-is-dead
	watch_start
	kill_in "$P" "$(vm1_remusd "$P")"
	wait_for 60 "the unit's next remusd" crashes_are "$P" 1
	watch_goes_on
	watch_end vm1 "$P"
	on "$P" systemctl stop $VM1_UNIT
	wait_for 10 "the end of all its processes" not quiet "$P" pgrep -f '^remus-keeper|^nbdkit|guest=vm1'
}
