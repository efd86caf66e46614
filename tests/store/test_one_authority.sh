#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The register decides which disks boot (S12).  Witnesses that go one after the other stop no guest,
# and the command that the status names works (S13).
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"
# shellcheck source=tests/pair/witnesses.sh
. "$(dirname "$0")/../pair/witnesses.sh"

seats() { # NODE NAME...
	[ "$(ctl "$1" witness vm1 --json |
		jq -r 'select(.settled) | [.witnesses[] | select(.seated).name] | sort | join(" ")')" = "${*:2}" ]
}
leaves() {
	kill -TERM "${pid[$1]}"
	wait "${pid[$1]}"
	unset "pid[$1]"
}
obeys_status() { # NODE COMMAND RISK
	until_matches "$1" reason "remusctl $2 vm1 --accept-data-loss"
	gives 0 "$3.*two guests may run" ctl "$1" "$2" vm1 --accept-data-loss
	is "$1" ticket "alone.$1." || fail "$1 has not got the ticket"
}
needs_majority() { # NODE COMMAND
	local before
	until_matches "$1" reason "waits for a majority"
	before=$(value "$1" ticket)
	gives 1 "needs a majority.*--accept-data-loss" ctl "$1" "$2" vm1 --peer-is-dead
	[ "$(value "$1" ticket)" = "$before" ] || fail "the refused $2 has moved $1's ticket"
}
has_byte() { qemu-io -r -U -f raw -c "read -q -P $2 20040k 4k" "$dir/$1/disk" >/dev/null; }

fresh
image "$dir/a/disk" 1
image "$dir/b/disk" 0
use_node_witnesses
idle a b
boots a
protects a
await votes a a b w3

echo "the witnesses and the backup go, one after the other"
crash w3
await seats a a b
down b
await is a ticket "alone.a."
leaves w2
await seats a a
writes a 2
await has_byte a 2
witness_up w2 w3
await votes a a b w3

echo "older disks do not boot unattended"
crash w1
crash a
idle b
await is b ticket_allows no
refuses "a has the newest disks" b start --peer-is-dead --unattended
witness_up w1
idle a
exits 0 ctl a start vm1 --peer-is-dead --unattended
protects a
await has_byte b 2
await votes a a b w3

echo "a takeover with one witness of three"
crash w1
crash w3
crash a
needs_majority b activate
obeys_status b activate "no majority of the witnesses has agreed"
witness_up w1 w3
await votes b a b w3

echo "a boot from older disks"
crash w2
crash b
idle a
await is a ticket_allows no
obeys_status a start "another node ran the VM last"

echo "a guest without any witness"
crash w1
crash w3
obeys_status a alone "no majority of the witnesses has agreed"
writes a 3
await has_byte a 3
