#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The fencing of shared disks is taken away while the VM runs: the guest keeps running without the
# word "protected", and the backup does not take over from a node that may still write.
set -eu
# shellcheck source=tests/agents/stage.sh
. "${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}/tests/agents/stage.sh"

command -v nbdkit >/dev/null && [ -e "$programs/remus-store.so" ] || skip "needs nbdkit and its plugin"
fences_by() { echo "<primitive id=\"f\" class=\"stonith\" type=\"$1\"/>" >"$STUBS/resources"; }
monitors() {
	expect $PROMOTED alpha monitor
	expect $OK beta monitor
}

truncate -s 4M "$LAB_DIR/disk"
fences_by fence_ipmilan
for host in $HOSTS; do
	echo "disk = $LAB_DIR/disk shared" >>"$(host_dir "$host" etc)/$VM.conf"
	expect $OK "$host" start "REMUS_STORE_PLUGIN=$programs/remus-store.so"
done
expect $OK alpha promote
wait_told alpha "primary protected"

begin "the monitor notices it, and its repair"
fences_by fence_clientprobe
monitors
wait_told alpha "primary syncing"
[[ $(status alpha unfit) == "alpha: fencing: no fence device"* ]] || wrong "unfit: $(status alpha unfit)"
is "the obstacle to a switchover" "$(status alpha demote_obstacle)" ""
fences_by fence_ipmilan
monitors
wait_told alpha "primary protected"

begin "the primary is lost before a monitor has noticed"
fences_by fence_clientprobe
host_kill alpha
forget_node alpha
echo beta >"$STUBS/members"
expect $ERROR beta promote
said "alpha may still write to the shared disks"

begin "a later repair does not cut it off"
fences_by fence_ipmilan
expect $OK beta monitor
is "beta's score" "$(stub_score beta)" -INFINITY
expect $ERROR beta promote
is "beta's state" "$(status beta state)" standby

begin "its return does"
both_see_each_other
expect $OK beta promote
wait_state beta active
log ok
