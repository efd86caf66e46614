#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A page changes unseen by a tracker that has no successor, as under Xen: the audit finds it, what
# differs is sent again, and "protected" waits for an audit without a difference.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

memory() { find "/proc/${pid[$1]}/fd" -lname '*remus-guest*' | head -n 1; }
used_kb() { du -Lk "$(memory "$1")" | cut -f 1; }
last=$((32 * 1024 * 1024 - 1))
last_byte() { dd if="$(memory "$1")" bs=1 skip="$last" status=none; }
at_least() { [ "$(value "$1" "$2")" -ge "$3" ]; }
has() { [[ $("${@:2}") == *"$1"* ]]; }

# The fake guest works its way up from page 0, by 28 pages a second: it leaves the last one alone.
sed -i 's/^interval = .*/interval = 1s/; s/^memory = .*/memory = 32M/' "$dir"/?/vm1.conf
up a
up b
until_is a state syncing
until_is b state syncing
ctl a start vm1
ctl a protect vm1 --wait
until_is a memory_audit on
await at_least a memory_audit_passes 1
[ "$(value a memory_mismatches)" = 0 ] || fail "a false alarm: $(value a memory_alarm)"
has " completed " ctl a status vm1 || fail "$(ctl a status vm1)"
for n in a b; do
	[ "$(used_kb "$n")" -lt 16384 ] || fail "the audit has populated the memory on $n"
done

printf x | dd of="$(memory a)" bs=1 seek="$last" conv=notrunc status=none
await has "waiting for a complete audit" value a reason
await has protected value a state
[ "$(last_byte b)" = x ] || fail "protected, and b still lacks the write"
[ "$(value a memory_mismatches) $(value a resyncs_full)" = "1 1" ] || fail "$(ctl a status vm1)"

alarm="memory differed on b (1 page, first 0x1fff), unreported by tracker fake; it stays in use"
has "$alarm" cat "$dir/a.log" || fail "not in the log"
has "ALARM      $alarm" ctl a status vm1 || fail "$(ctl a status vm1)"
has "$alarm" ctl a report vm1 || fail "not in the report"
has 'remus_memory_mismatches_total{vm="vm1",node="a"} 1' ctl a metrics --config-dir "$dir/a" ||
	fail "not in the metrics"
has "memory compared with b" cat "$dir/a.log" || fail "all memory was sent"
has "discarded: the memory audit found a difference" cat "$dir/b.log" ||
	fail "b kept an epoch that the guest never had"
