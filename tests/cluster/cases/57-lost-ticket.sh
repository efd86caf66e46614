# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153,SC2154 # set here for those who source it, and there

cib_dir() { echo "$(host_dir "$1" disk)/var/lib/pacemaker/cib"; }

holds_alone() { [ "$(vm_value vm1 "$1" .ticket)" = "alone($1)" ]; }

# Copies the node's cib.xml, once that has this ticket.
save_cib() { # NODE TICKET
	cp -p "$(cib_dir "$1")/cib.xml" "$LAB_DIR/older-cib.xml" &&
		grep -qF "value=\"$2\"" "$LAB_DIR/older-cib.xml"
}

# All lose power before a takeover is in cib.xml: it boots where it ran last (fresh)
case_lost_ticket() {
	local first heir n
	VMS=(vm1)
	cluster_start alpha beta
	# Without a disk, whose own history would decide as well.
	vm_files vm1
	create_vm1
	wait_for 180 "vm1 protected" protected_without none
	first=$P heir=$B
	wait_for 60 "the ticket in cib.xml" save_cib "$heir" \
		"$(vm_value vm1 "$P" .generation) protected($P,$B)"
	node_crash "$first"
	wait_for 120 "the takeover on $heir" holds_alone "$heir"
	node_crash "$heir"

	for n in "${NODES[@]}"; do
		rm -f "$(cib_dir "$n")"/cib*
		cp -p "$LAB_DIR/older-cib.xml" "$(cib_dir "$n")/cib.xml"
		node_boot "$n"
		node_join "$n"
	done
	wait_for 240 "vm1 protected" protected_without none
	on "$P" attrd_updater -Q -A -n remus-vm1-own-ticket
	[ "$P" = "$heir" ]
	no_failures
}
