# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# hotplug.sh - a guest with a CD drive, spare ports and a shell, for the cases hotplug*.
#
#   hotplug_up [LINE...]   protected on alpha, with remus-node on both hosts and a client
#   fail_over              the primary's host dies and comes back; $primary and $backup follow
# shellcheck source=tests/e2e/drivers.sh
. "$TESTS_DIR/e2e/drivers.sh"

LIB=/var/lib/remus
primary=alpha backup=beta

drivers_over virtio_blk scsi_common scsi_mod libata ata_generic ata_piix libahci ahci cdrom sr_mod
shell_over
image_over

# From the medium, not from the guest's cache.
label_is() { # DEVICE LABEL
	guest_soon "dd if=/dev/$1 bs=2048 count=1 iflag=direct | head -n 1" "$2"
}

# Each begins with its own name.
images() {
	local h name
	for h in alpha beta; do
		for name in one.iso two.iso 'read only.img' data.img; do
			echo "$name" >"$(host_dir "$h" lib)/$name"
			truncate -s 2M "$(host_dir "$h" lib)/$name"
		done
		echo "path = $LIB" >"$(host_dir "$h" etc)/allow"
	done
}

hotplug_up() {
	PAIR_PREPARE=images pair_up "spare_ports = 3" "disk = none" "$@"
	node_service alpha
	node_service beta
	client_begin
}

all_is_well() {
	protected_soon "$primary"
	client_goes_on 60
}

swap_roles() { primary=$backup backup=$(peer_of "$backup"); }

take_over() {
	resumes_on "$backup"
	swap_roles
	client_goes_on 60
}

backup_returns() {
	host_back "$backup"
	node_service "$backup"
	protect_from "$primary"
}

fail_over() {
	host_kill "$primary"
	take_over
	backup_returns
}

absent_is() { get_is "$primary" '[.devices_absent[]?.kind] | join(" ") + "."' "$1."; }
