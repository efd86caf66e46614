#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# An ordinary resync is no conflict, at any moment and on either node.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"

is_protected_without_conflict() { # PRIMARY
	local n said
	for n in a b; do
		said=$(ctl "$n" status vm1 --json 2>&1 | grep -E 'may hold|"disks_conflict": "[^"]' || :)
		[ -z "$said" ] || fail "$step: $n says $said"
	done
	[ "$(value "$1" state)" = protected ]
}
resyncs() { # PRIMARY BACKUP
	writes "$1" $((++byte))
	up "$2"
	run "$1" protect
	POLL_S=0.01 eventually "$1 is protected" is_protected_without_conflict "$1"
}

pair_of_files
byte=1
for round in "a b" "b a"; do
	read -r primary backup <<<"$round"
	begin "$backup returns after a crash"
	crash "$backup"
	goes_alone "$primary"
	resyncs "$primary" "$backup"
	begin "$primary returns after a failover"
	crash "$primary"
	eventually "$backup takes over" ctl "$backup" activate vm1 --peer-is-dead >/dev/null 2>&1
	resyncs "$backup" "$primary"
done
