# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153,SC2154 # set here for those who source it, and there

create_vm1() { # [OPTION-OF-PCS...]
	on alpha pcs "$@" resource create vm1 ocf:remus:vm config=/etc/remus/vm1.conf \
		promotable notify=true
}

# The first copy is over for the maps too.
little_differs() {
	[ "$(vm_value vm1 "$B" .disks_differ_bytes)" -lt $((8 << 20)) ]
}

# Zeroes that take room, in a part of the disk that the guest never uses: only a whole copy makes a
# hole of them.  Neither the content nor the mtime changes, so the disk stays a known one.
CANARY_AT=$((63 << 20))
put_canary() {
	touch -r "$(vm_image "$1")" "$LAB_DIR/mtime"
	dd if=/dev/zero of="$(vm_image "$1")" bs=4k seek=$((CANARY_AT >> 12)) count=1 conv=notrunc,fsync \
		status=none
	touch -r "$LAB_DIR/mtime" "$(vm_image "$1")"
}
has_canary() {
	qemu-img map -U -f raw --output=json --start-offset "$CANARY_AT" --max-length 4096 \
		"$(vm_image "$1")" | jq -e '.[0].data' >/dev/null
}

# A cluster of three, and vm1 on two of them; with a client.
any_node_begin() { # HOW-IT-STARTS [LINE...]
	VMS=(vm1)
	"$1" alpha beta gamma
	vm_files vm1 "${@:2}"
	vm_on_all vm1
	"${CREATE:-create_vm1}"
	wait_for 120 "vm1 protected" protected_without none
	wait_for 60 "rest in the cluster" idle
	on alpha crm_mon -1A
	watch_start
}

# The nodes are not the witnesses where one stays down: two of them would not count as protection.
lost_in_turn() { # as any_node_begin
	local VM_DISK=64M first lost n
	any_node_begin "$@"
	first=$P

	# The copy's host: another node gets a copy.
	lost=$B
	wait_for 60 "maps with few marks" little_differs
	node_crash "$lost"
	for n in "${NODES[@]}"; do
		[ "$n" = "$P" ] || put_canary "$n"
	done
	wait_for 120 "vm1 protected without $lost" protected_without "$lost"
	not has_canary "$B"
	[ "$P" = "$first" ]
	watch_goes_on
	node_rejoin "$lost"
	wait_for 60 "rest in the cluster" idle

	# The guest's host: the new copy goes on, and gets one itself, on the node that has
	# kept its disk.
	wait_for 60 "maps with few marks" little_differs
	node_crash "$P"
	wait_for 120 "vm1 protected without $first" protected_without "$first"
	has_canary "$lost"
	watch_goes_on
	node_rejoin "$first"
	wait_for 60 "rest in the cluster" idle
	wait_for 90 "a vote to spare" has_pair vm1

	quiet "$first" remusctl list --cluster --json |
		jq -e --arg p "$P" --arg b "$B" '.vms == [{vm: "vm1", primary: $p, backup: $b,
			state: "protected", copy: "standby", unprotected_s: 0}]'
	watch_end vm1 "$first $P"
}

# Two of three nodes are lost in turn, and protection heals by itself (fresh)
case_any_node() { lost_in_turn cluster_start; }

# witnesses: the same where the clients hold the ticket, fence, and have it taken over (fresh)
case_w_any_node() { WITNESSED=1 lost_in_turn witnessed_cluster "takeover = clients"; }

# A node is drained, and the machine shut down: it boots where its newest disk is (fresh)
case_any_node_drained() {
	local VM_DISK=64M first lost boot
	any_node_begin trio_cluster "witness = nodes"

	# For an update.
	first=$B
	lost=$P
	on "$first" pcs node standby "$lost"
	wait_for 120 "vm1 protected without $lost" protected_without "$lost"
	watch_goes_on
	on "$first" pcs node unstandby "$lost"
	wait_for 60 "rest in the cluster" idle
	wait_for 90 "cluster without a failure" no_failures
	on "$first" crm_mon -1A
	watch_end vm1 "$lost $first"

	# Shut down, and an instance may come to the node that has an older disk.
	client_redis vm1 set last word
	boot=$(vm_boot_id vm1)
	on "$first" pcs resource disable vm1-clone
	wait_for 60 "vm1 stopped" stopped vm1
	on "$first" crm_mon -1A
	on "$first" pcs resource enable vm1-clone
	wait_for 120 "vm1 protected" protected_without none
	wait_for 60 "an answer of vm1" vm_ping vm1
	[ "$(client_redis vm1 get last)" = word ]
	[ "$(vm_boot_id vm1)" != "$boot" ]
	[ "$(vm_last_shutdown vm1)" = clean ]
	on "$first" remusctl list --cluster
}

# As in ocf_remus_vm(7), "Placement"; but the nodes have too little of `cpu` for all resources.
create_placed() {
	local n pcs=(on alpha pcs -f /run/next.xml)
	on alpha pcs cluster cib /run/next.xml
	create_vm1 -f /run/next.xml
	"${pcs[@]}" resource meta vm1-clone clone-max=2
	"${pcs[@]}" property set placement-strategy=balanced
	"${pcs[@]}" resource utilization vm1 memory=128 cpu=2
	"${pcs[@]}" resource meta vm1 failure-timeout=10s
	for n in "${NODES[@]}"; do
		"${pcs[@]}" node utilization "$n" memory=1000 cpu=3
	done
	"${pcs[@]}" constraint location vm1-clone prefers alpha=100 gamma=100
	"${pcs[@]}" resource create other ocf:pacemaker:Dummy --disabled
	"${pcs[@]}" resource utilization other memory=128 cpu=2
	"${pcs[@]}" resource create helper ocf:pacemaker:Dummy
	"${pcs[@]}" constraint colocation add helper with Promoted vm1-clone INFINITY influence=false
	on alpha pcs cluster cib-push /run/next.xml --config
}

helper_is_on() { quiet "$1" crm_resource --locate -r helper | has "on: $1"; }

# Constraints and utilization; a node without room gets the copy when it has some (fresh)
case_any_node_placed() {
	local VM_DISK=64M first second
	CREATE=create_placed any_node_begin cluster_start
	first=$P second=$B
	[[ $P != beta && $B != beta ]]
	helper_is_on "$P"

	on beta mount -o remount,size=200M /dev/shm
	on beta fallocate -l 100M /dev/shm/others
	node_crash "$first"
	wait_for 120 "the helper beside the guest" helper_is_on "$second"
	wait_for 60 "a start that is refused" grep -q "Result of start operation for vm1.*/dev/shm" \
		"$(host_dir beta disk)/var/log/syslog"
	watch_goes_on
	on beta crm_mon -1A

	on beta mount -o remount,size=2G /dev/shm
	wait_for 120 "vm1 protected without $first" protected_without "$first"
	watch_end vm1 "$first $second"
}
