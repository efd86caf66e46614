# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153,SC2154 # set here for those who source it, and there
#
# Hosts that are reinstalled, cut off, or lose a fence race.  The set-up is that of `remusctl adopt`.
# The guest is the fake one, and the case writes to its disk in its place.

fake_is_settled() {
	local n
	wait_for 240 "vm1 protected" protected_without none
	wait_for 120 "rest in the cluster" idle
	wait_for 60 "vm1 protected" protected_without none
	for n in "${NODES[@]}"; do
		[[ $n == "$P" || $n == "$B" ]] || SPARE=$n
	done
}

fake_adopt() { # OPTION...
	VM_DISK=64M trio_adopt vm1 '/^kernel\|^initrd\|^append\|^console/d
		s/^memory.*/memory = 8M\ndriver = fake\ngate = relay/' "$@"
}

fake_adopted_on() { # NODE...
	VMS=(vm1) NODES=("$@") TOKEN_MS=5000 TOKEN_ROUNDS=2 SPARE=
	trio_cluster "$@"
	fake_adopt
	fake_is_settled
}

fake_io() { quiet "$1" timeout 20 qemu-io -f raw "${@:2}" "nbd+unix:///disk0?socket=/run/remus/vm1.nbd"; }
fake_writes() { fake_io "$1" -c "write -q -P 7 48M 4k" -c flush; }
fake_has_write() { fake_io "$1" -c "read -q -P 7 48M 4k" >/dev/null; }
fake_runs_on() { [ "$(vm_value vm1 "$1" .role)" = primary ]; }
fake_serves_alone() { [ "$(vm_value vm1 "$1" '.ticket + .gate.state')" = "alone($1)open" ]; }
fake_status_says() { [[ $(vm_value vm1 "$1" .reason) == *"$2"* ]]; }
has_the_only_seat() {
	[ "$(quiet "$1" remusctl witness vm1 --json | jq -r '[.witnesses[] | select(.seated).name] | join(" ")')" = "$1" ]
}
fake_boots() { cat "$LAB_DIR"/*/disk/var/log/syslog | grep -c 'booted here'; }

# the host of the only voter is reinstalled: older disks wait for an administrator (fresh)
case_a_reinstalled_voter() {
	fake_adopted_on alpha beta gamma
	node_shutdown "$SPARE"
	wait_for 30 "the only seat on $P" has_the_only_seat "$P"
	power_cut "$B"
	wait_for 60 "the guest alone" fake_serves_alone "$P"
	power_cut "$P"
	find "$(host_dir "$P" lib)" "$(host_dir "$P" etc)" "$(cib_dir "$P")" -mindepth 1 -delete
	power_on "$B"
	power_on "$SPARE"
	QUERY=$B wait_for 240 "$P fenced" offline "$P"
	power_on "$P"
	wait_for 120 "the advice" fake_status_says "$B" "'remusctl start vm1 --accept-data-loss'"
	! wait_until 30 fake_runs_on "$B" || die "older disks have booted"
	on "$B" remusctl start vm1 --accept-data-loss
	wait_for 240 "vm1 protected" protected_without "$P"
}

# the primary loses corosync, and its backup the link: the guard's veto brings another (fresh)
case_a_backup_in_veto() {
	local first boots
	fake_adopted_on alpha beta gamma
	first=$P boots=$(fake_boots)
	unplug "$B" repl
	wait_for 20 "the guest alone" fake_serves_alone "$first" # or the backup may win the ticket
	unplug "$first" ring
	wait_for 300 "the end of $first" not host_running "$first"
	wait_for 60 "the guest on $SPARE" fake_serves_alone "$SPARE"
	[ "$(fake_boots)" = "$boots" ] || die "the guest has rebooted"
}

# NODE: its next record of the ticket `alone` waits while /run/late exists, and creates /run/records.
delay_record() {
	quiet "$1" sh -c 'touch /run/late && cp "$(command -v crm_attribute)" /run/crm_attribute'
	quiet "$1" install /dev/stdin /run/delayed <<-'END'
	#!/bin/sh
	case $* in *"alone("*)
		touch /run/records
		while [ -e /run/late ]; do sleep 0.05; done
	esac
	exec /run/crm_attribute "$@"
	END
	quiet "$1" sh -c 'mount --bind /run/delayed "$(command -v crm_attribute)"'
}

# two nodes split as the backup is restarted, and the primary loses the race: no write is lost (fresh)
case_a_pair_race() {
	local wrote=
	fake_adopted_on alpha beta
	delay_record "$P"
	power_fail "$B" on
	power_hold "$P"
	unplug "$B" repl
	wait_for 120 "the backup's stop" quiet "$P" test -e /run/records
	unplug "$P" ring
	quiet "$P" rm /run/late
	wait_for 120 "an order in the power device" power_is_holding "$P"
	if wait_until 12 fake_serves_alone "$P"; then
		fake_writes "$P"
		wrote=1
	fi
	power_release "$P" || :
	wait_for 60 "the end of $P" not host_running "$P"
	# The device goes on failing for $B: it may still have an order from $P in its queue.
	if [ -z "$wrote" ]; then
		wait_for 120 "a boot from disks that lack no visible write" fake_runs_on "$B"
	elif wait_until 60 fake_runs_on "$B"; then
		fake_has_write "$B" || die "the guest has booted without an acknowledged write"
	fi
}

awaits_peer() { quiet "$1" attrd_updater -Q -n remus-vm1-disks | has "waits for $2.*cold_boot=always"; }
may_have_booted() { fake_runs_on "$1" || awaits_peer "$@"; }

# a fenced node returns without wait_for_all, and fences its peer: it waits for the newest disks (fresh)
case_a_pair_returns_alone() {
	local first second
	fake_adopted_on alpha beta
	first=$P second=$B
	power_cut "$second"
	wait_for 120 "the guest alone" fake_serves_alone "$first"
	fake_writes "$first"
	unplug "$first" ring
	unplug "$first" repl
	power_on "$second"
	wait_for 60 "corosync" quiet "$second" corosync-cmapctl -s quorum.cancel_wait_for_all u8 1
	wait_for 240 "the end of $first" not host_running "$first"
	wait_for 120 "a verdict" may_have_booted "$second" "$first"
	! wait_until 20 fake_runs_on "$second" || die "older disks have booted"
	power_on "$first"
	fake_is_settled
	fake_has_write "$P"
}

# the last holder of a pair is lost, and a restore without it stays when it returns with a later CIB (fresh)
case_a_pair_restored_alone() {
	local first second boots n
	fake_adopted_on alpha beta
	first=$P second=$B
	on "$second" remusctl snapshot vm1 /var/lib/remus/night --full
	power_cut "$second"
	wait_for 120 "the guest alone" fake_serves_alone "$first"
	fake_writes "$first"
	for n in 1 2; do # later generations, of which the other node knows nothing
		on "$first" crm_resource --restart --resource vm1-clone
		wait_for 120 "the guest alone" fake_serves_alone "$first"
	done
	power_cut "$first"
	power_on "$second"
	wait_for 60 "corosync" quiet "$second" corosync-cmapctl -s quorum.cancel_wait_for_all u8 1
	wait_for 240 "a verdict" awaits_peer "$second" "$first"
	ctl_says "$second" 1 "add --without $first" restore vm1 /var/lib/remus/night
	ctl_says "$second" 1 "pcs resource disable" restore vm1 /var/lib/remus/night --without "$first"
	on "$second" pcs resource disable vm1 --wait
	on "$second" remusctl restore vm1 /var/lib/remus/night --without "$first"
	on "$second" pcs resource enable vm1
	wait_for 120 "the restored guest" fake_runs_on "$second"
	boots=$(fake_boots)
	power_on "$first"
	fake_is_settled
	[ "$(fake_boots)" = "$boots" ] || die "the node that has returned has ended the guest"
	! fake_has_write "$P" || die "the guest has the data from before the restore"
}

# the last holder misses the VM's removal, and returns to a new VM of that name (fresh)
case_a_namesake() {
	fake_adopted_on alpha beta gamma
	ctl_says alpha 0 "" move vm1 --to gamma -t 200
	fake_is_settled
	fake_writes gamma
	on alpha pcs resource disable vm1-clone --wait=200
	power_cut gamma
	QUERY=alpha wait_for 240 "gamma fenced" offline gamma
	ctl_says alpha 0 "remove: done" remove vm1 --without gamma
	! fake_adopt --without gamma --timeout 20 || die "protected with two of three witnesses"
	wait_for 120 "the new VM" fake_runs_on alpha
	on alpha pcs resource disable vm1-clone --wait=200
	power_on gamma
	QUERY=alpha wait_for 120 "gamma back" eval "! offline gamma"
	on alpha pcs resource enable vm1-clone
	wait_for 240 "the new VM" eval 'P=$(where_promoted vm1-clone) && [ -n "$P" ] && fake_runs_on "$P"'
	[ "$P" != gamma ] && ! fake_has_write "$P" || die "the removed VM has booted"
	ctl_says gamma 0 "today's vm1 is unchanged" remove vm1 --without alpha,beta
	fake_runs_on "$P" || die "the new VM has ended"
	quiet gamma rm /var/lib/remus/vm1.img
	ctl_says alpha 0 "done" reconcile
	wait_for 240 "the new VM protected" protected_without gamma
}
