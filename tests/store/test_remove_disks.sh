#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# remusctl remove deletes no journal that the newest disk still needs, and says which disk that is.
# shellcheck source=two_disks.sh
. "$(dirname "$0")/two_disks.sh"

begin "both hosts die while a write is only in the journal"
pair_of_files
run a set interval=10s
run a checkpoint
kill -STOP "${pid[b]}"
writes a 0x51
ctl a checkpoint vm1 >/dev/null 2>&1 & # b does not acknowledge it
# The epoch is complete once the store, which writes its header last, sleeps.
in_journal() {
	head -c 4M "$dir/a/state/vm1.disks/journal" | grep -qa QQQQQQQQ &&
		! ps -L -o stat= --ppid "${pid[a]}" | grep -q '^[RD]'
}
eventually "the write is in the journal" in_journal
mapfile -t children < <(pgrep -P "${pid[a]},${pid[b]}")
kill -KILL "${pid[a]}" "${pid[b]}" "${children[@]}" || :
wait "${pid[a]}" "${pid[b]}" 2>/dev/null || :
pid=()
serve b
refuses 'the disks on [ab] lack writes' a remove

begin "after a boot and a shutdown"
idle a
boots a
down a
if command -v cibadmin >/dev/null; then
	echo '<cib><configuration><crm_config/><nodes/><resources><primitive id="other" class="ocf" provider="remus"
		type="vm"><instance_attributes id="i"><nvpair id="c" name="config" value="/etc/remus/vm1.conf"/>
		</instance_attributes><meta_attributes id="m"><nvpair id="t" name="target-role" value="Stopped"/>
		</meta_attributes></primitive></resources><constraints/></configuration><status/></cib>' |
		sed '1s/<cib>/<cib validate-with="pacemaker-3.0" epoch="1" num_updates="0" admin_epoch="0">/' >"$dir/cib.xml"
	CIB_file=$dir/cib.xml refuses "resource other is the VM of /etc/remus/vm1.conf" a remove
	grep -q 'id="other"' "$dir/cib.xml" || fail "the resource of another VM is gone"
else
	echo "skipped another VM of that name in the cluster: Pacemaker is not installed"
fi
printf left-by-a-crash >"$dir/a/state/vm1.disks/spill"
exec {spill}<"$dir/a/state/vm1.disks/spill"
out=$(admin a remove vm1 2>&1) || fail "$out"
[ -z "$(tr -d '\0' <&"$spill")" ] || fail "the spill file was deleted with its data"
[[ $out == *"Left on b: $dir/b/disk (disk)"*"ran last on a"* ]] || fail "$out"
has a 0x51 || fail "a write is lost"
left=$(find "$dir"/[ab]/*/ -mindepth 1)
[ -z "$left" ] || fail "left: $left"
