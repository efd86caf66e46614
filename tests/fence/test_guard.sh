#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The guard, from `remusctl witness on` to `off`: real remusd and witnesses, and a CIB in a file.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/../pair/two_nodes.sh"
# shellcheck source=tests/pair/witnesses.sh
. "$(dirname "$0")/../pair/witnesses.sh"
command -v cibadmin >/dev/null || cannot_run "needs the package pacemaker-cli-utils"

mkdir "$dir/bin"
export CIB_file=$dir/cib.xml PATH=$dir/bin:$PATH
program() { printf '#!/bin/sh\n%s\n' "$2" >"$dir/bin/$1" && chmod +x "$dir/bin/$1"; }
member() { program corosync-cmapctl "echo \$1'join_count (u32) = $1'; echo \$1'status (str) = $2'"; }
create() { cibadmin --create --scope "$1" --xml-text "$2"; }
delete() { cibadmin --delete --xpath "//*[@id='$1']"; }
property() { crm_attribute --type crm_config --name "$1" --update "$2"; }
pair() { echo "<instance_attributes id='$1-i'><nvpair id='$1-p' name='$2' value='$3'/></instance_attributes>"; }
device() { create resources "<primitive id='$1' class='stonith' type='fence_x'>$(pair "$1" pcmk_host_list "$2")</primitive>"; }
meta() { crm_resource --resource "$1" --meta --set-parameter "$2" --parameter-value "$3" >/dev/null; }
levels_are() {
	local found
	found=$(sed -n 's/.*<fencing-level.* devices="\([^"]*\)".*/\1/p' "$CIB_file" | LC_ALL=C sort | xargs)
	[ "$found" = "$*" ] || fail "the levels are '$found', not '$*'"
}
on() { admin_gives a 0 "$1" witness vm1 on w1=198.51.100.11; }
guard() { # SELF TARGET [KEY=VALUE...]
	printf '%s\n' action=off "self=$1" "port=$2" "${@:3}" mode=guard-fallback "run_dir=$dir/$1/run" |
		"$build/fence/fence_clientprobe"
}
# On a busy machine even cibadmin on a file can take longer than the status waits for it.
has_heard_pacemaker() { status=$(ctl a status vm1) && [[ $status != *"Pacemaker has not responded"* ]]; }
status_says() { # REGEX
	await has_heard_pacemaker
	gives 0 "$1" echo "$status"
}
vetoes() { local said; ! said=$(guard "$1" "$2" 2>&1) && [[ $said =~ $3 ]]; }

cibadmin --empty >"$CIB_file"
create nodes '<node id="1" uname="a"/>'
create nodes '<node id="2" uname="b"/>'
create resources "<clone id='vm1-clone'><primitive id='vm1' class='ocf' provider='remus' type='vm'>
	$(pair vm1 config "$dir/a/vm1.conf")</primitive></clone>"
device ipmi a
device pdu "a b"
member 1 left
configure "witness_key = $dir/wkey" "link_timeout = 5s" "heartbeat = 200ms" "output_timeout = 0"
serve a
serve b
witness_up w1
boot_protected

echo "status in maintenance, and while Pacemaker hangs"
property maintenance-mode true
status_says 'failover +no: it needs Pacemaker'
program cibadmin 'exec sleep 600'
gives 0 'primary, protected.*Pacemaker has not responded' ctl a status vm1
rm "$dir/bin/cibadmin"

echo "the status has the agent's advice"
cibadmin --create --scope status --xml-text "<node_state id='2' uname='b'><transient_attributes id='t'>
	$(pair advice remus-vm1-disks 'waits for a')</transient_attributes></node_state>"
has_advice() { status=$(ctl b status vm1) && [[ $status =~ cluster\ +waits\ for\ a ]]; }
await has_advice
cibadmin --delete --xpath //node_state

echo "no guard beside a watchdog, or with a node that may lack it"
property stonith-watchdog-timeout 10
on "no guard.*watchdog"
property stonith-watchdog-timeout 0
create nodes '<node id="3" uname="c"/>'
on "no guard.*c is left out"
cibadmin --delete --xpath "//node[@id='3']"
levels_are
gives 1 'cannot fence b by itself' guard a b

echo "each device gets a level, once"
on "cluster: add fencing level 2 of a: remus-guard-2,pdu"
levels_are remus-guard,ipmi remus-guard,pdu remus-guard-2,pdu
on '^vm1: witness: done'
await eval "ctl a status vm1 | grep -q 'failover  *yes'"

echo "it spares the primary, and a node that has rejoined"
property priority-fencing-delay 60s
await vetoes a b 'of 70 s so far: b has a copy of vm1'
await vetoes b a 'of 200 s so far: a has a copy of vm1'
gives 1 'cannot fence b by itself' guard a b action=reboot
member 2 joined
program attrd_updater "echo \"\$*\" >'$dir/attribute'"
gives 1 'rejoined' guard b a
gives 0 'remus-guard-spared --update a .* --delay 10' cat "$dir/attribute"
rm "$dir/bin/attrd_updater"
member 2 left

echo "its own faults do not prevent fencing"
admin_gives a 0 "" protect vm1 --off # b has no copy to spare
await guard a b hold=soon
find "$dir" -name b.passed | grep -q . || fail "the resource agent is not told of the pass"
mv "$dir/wkey" "$dir/hidden"
gives 0 'vm1 is not guarded' guard b a
mv "$dir/hidden" "$dir/wkey"
meta remus-guard target-role Stopped
status_says "fencing fails.*'remusctl witness vm1 on'"
gives 1 'fail +guard' unshare -u sh -c 'hostname a && "$@"' - "$build/src/remusctl" --config-dir "$dir/a" doctor
on "remove disabled fence device"

echo "it does not fence in the place of a deleted device"
delete pdu
sed -i 's/,pdu"/"/' "$CIB_file" # as pcs does
gives 1 'devices of b have changed' guard a b
levels_are

echo "the administrator's levels outlast it"
device pdu1 b
device pdu2 b
create fencing-topology '<fencing-level id="both" target-pattern="^b" index="3" devices="pdu1,pdu2"/>'
status_says "does not match.*'remusctl witness vm1 on'"
on "remus-guard for all nodes"
levels_are remus-guard,ipmi remus-guard,pdu1,pdu2
await guard a b
# pcs adds a level beside one with the same index, and Pacemaker uses the later one.
create fencing-topology '<fencing-level id="again" target-pattern="^b" index="3" devices="pdu2"/>'
on "add fencing level 3 of regexp%.b: remus-guard,pdu2"
delete again
meta vm1-clone requires nothing
meta vm1-clone remus-follows-ticket true
admin_gives a 0 "remove the clone's requires.*remove fence device" witness vm1 off
levels_are pdu1,pdu2
! grep -E 'remus-guard|requires|follows' "$CIB_file" || fail "off has left that"

echo "a cluster of version 0.3.0 is told the command"
configure "witness = nodes"
status_says "only copy.*'remusctl witness vm1 on'"
