# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153,SC2154 # set here for those who source it, and there
#
# What administrators do to disks, as remus-disks(7) tells it.

shows() { quiet "$(any)" crm_mon -1Af | has -E "$1"; }
guest_has() { [ "$(client_redis vm1 get "$1")" = "$2" ]; }
guest_stores() { [ "$(client_redis vm1 set "$1" "$2")" = OK ]; }
is_protected() { wait_for 120 "vm1 protected" protected_without none; }

disabled() {
	on "$P" pcs resource disable vm1-clone
	wait_for 60 "vm1 stopped" stopped vm1
}

enabled() {
	on "$P" pcs resource enable vm1-clone
	is_protected
	wait_for 90 "an answer of vm1" vm_ping vm1
}

# Two disks without an order, a changed backup, a restore and a new drive (fresh)
case_disks() {
	local VM_DISK=64M good before
	VMS=(vm1)
	cluster_start alpha beta
	vm_files vm1
	sed -i '/^source/d' "$(host_dir alpha etc)/vm1.conf" "$(host_dir beta etc)/vm1.conf"
	guest_disk "$(vm_image beta)" "$VM_DISK" 4
	before=$(sha256sum "$(vm_image alpha)" "$(vm_image beta)")
	create_vm1
	wait_for 60 "both disks in crm_mon" shows \
		"remus-vm1-disks.*alpha: 64 MiB, last change 2.*beta: 64 MiB, last change 2.*remusctl source vm1"
	wait_for 60 "rest in the cluster" idle
	on alpha crm_mon -1A
	[ -z "$(where_promoted vm1-clone)" ]
	[ "$(sha256sum "$(vm_image alpha)" "$(vm_image beta)")" = "$before" ]
	on beta remusctl source vm1
	is_protected
	[ "$P" = beta ]
	wait_for 90 "a value in the guest" guest_stores day monday
	wait_for 30 "crm_mon without the conflict" not shows "remus-vm1-disks[[:blank:]]"
	no_failures

	on "$P" remusctl snapshot vm1 /var/lib/remus/night.img
	guest_stores day tuesday

	say "another program writes to the backup's disk: the guest's clients are not kept waiting"
	echo other | dd of="$(vm_image "$B")" bs=1 seek=$((60 << 20)) conv=notrunc status=none
	wait_for 90 "the changed disk in crm_mon" shows "remus-vm1-disks.*changed by another program"
	wait_for 60 "an answer of vm1" guest_has day tuesday
	[ "$(vm_value vm1 "$P" .state)" != protected ]
	on "$P" remusctl source vm1
	is_protected
	wait_for 60 "a current backup" vm_state_is "$B" standby

	disabled
	cmp "$(vm_image alpha)" "$(vm_image beta)"
	on "$P" remusctl restore vm1 /var/lib/remus/night.img
	enabled
	guest_has day monday
	guest_stores day friday

	say "the node that had the guest last gets a new drive"
	good=$B
	on "$P" pcs node standby "$B"
	wait_for 60 "vm1 without a backup" vm_state_is "$P" alone
	disabled
	on "$P" pcs node unstandby "$B"
	on "$P" rm /var/lib/remus/vm1.img
	on "$P" truncate -s 64K /var/lib/remus/vm1.img
	on "$P" pcs resource enable vm1-clone
	wait_for 90 "the lost disks in crm_mon" shows \
		"remus-vm1-disks.*$P has lost its disks.*remusctl source vm1' on $good"
	wait_for 60 "rest in the cluster" idle
	[ -z "$(where_promoted vm1-clone)" ]
	on "$good" remusctl source vm1
	enabled
	[ "$P" = "$good" ]
	guest_has day friday
}

restore_says() { # NODE REGEX
	local said
	if said=$(quiet "$1" remusctl restore vm1 /var/lib/remus/night.img 2>&1); then
		die "$1 has restored it: $said"
	fi
	[[ $said =~ $2 ]] || die "$1 does not say '$2': $said"
}

# Of three nodes, a restore on the spare is done where the guest will boot (fresh)
case_disks_restored() {
	local VM_DISK=64M n last
	VMS=(vm1)
	trio_cluster
	trio_vm vm1 "witness = nodes"
	trio_settled
	last=$P
	wait_for 90 "a value in the guest" guest_stores day monday
	for n in "${NODES[@]}"; do
		on "$n" remusctl snapshot vm1 /var/lib/remus/night.img
	done
	guest_stores day tuesday
	restore_says "$SPARE" "the guest runs on $P"

	disabled
	on "$P" pcs node standby "$P"
	restore_says "$P" "in standby"
	restore_says "$B" "$P is in standby"
	on "$P" pcs node unstandby "$P"
	# As a stop leaves it, in which the backup was the last to report its replica.
	on "$P" crm_attribute --node "$P" --lifetime reboot --name master-vm1 --delete
	on "$SPARE" remusctl restore vm1 /var/lib/remus/night.img
	enabled
	[ "$P" = "$last" ]
	guest_has day monday
}
