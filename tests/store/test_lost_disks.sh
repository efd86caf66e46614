#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The node that ran the guest last has lost its disks.  The other's boot only if they are as new,
# or by an order that names the loss.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"

new_drive() {
	rm "$dir/a/disk"
	truncate -s 64K "$dir/a/disk"
}
reinstalled() {
	find "$dir/a/state" -mindepth 1 -delete
	new_drive
}

begin "a new drive, after a crash with a connected backup"
pair_of_files
crash a
down b
new_drive
idle a b
refuses "blank.*start it on b" a start --peer-is-dead
until_matches b disks_boot only-here

for loss in new_drive reinstalled; do
	begin "$loss, after a shutdown with a connected backup"
	pair_of_files
	run a demote --end
	down a b
	$loss
	idle a b
	run b start --peer-is-dead --unattended
	has b 1

	begin "$loss, after a write without the backup"
	pair_of_files
	crash b
	goes_alone a
	writes a 2
	down a
	$loss
	idle a b
	until_matches b reason "a has lost its disks.*remusctl source vm1 on b.*loses what it wrote"
	[ $loss = reinstalled ] || until_matches a reason "remusctl source vm1 on b"
	refuses "may be older" b start --peer-is-dead --unattended
	refuses "may be older" b start --peer-is-dead
	run b source
	until_matches b disks_boot only-here
	run b start --peer-is-dead --unattended
	protects b
	same
done
