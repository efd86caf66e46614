#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A refusal sets on-fail=block, and afterwards the operations are as the administrator wrote them.
# Pacemaker's own cibadmin works on a file.
# shellcheck disable=SC2034 # for the agent's part
set -u
top=${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}
# shellcheck source=tests/lib/common.sh
. "$top/tests/lib/common.sh"
PATH=$PATH:/usr/sbin
command -v cibadmin >/dev/null || skip "needs cibadmin (package pacemaker-cli-utils)"

CIB_file=$(mktemp)
export CIB_file
on_exit rm -f "$CIB_file"
NAME=vm1 RESOURCE=vm1 STATE_DIR=/nowhere
ocf_log() { die "$*"; }
# shellcheck source=agents/vm-cluster.sh
. "$top/agents/vm-cluster.sh"
# shellcheck source=agents/vm-on-fail.sh
. "$top/agents/vm-on-fail.sh"

with() { # OPERATIONS [HISTORY]
	cibadmin --empty | sed "s|<resources/>|<resources><clone id='c'><primitive id='vm1' \
		class='ocf' provider='remus' type='vm'>$1</primitive></clone></resources>|
		s|<status/>|<status><node_state id='1' uname='alpha'><lrm><lrm_resources><lrm_resource \
		id='vm1'>${2:-}</lrm_resource></lrm_resources></lrm></node_state></status>|" >"$CIB_file"
}
blocks() { cibadmin --query --xpath "//clone//op[@name='$1'][@on-fail='block']" >/dev/null 2>&1; }
ops() { cibadmin --query --xpath //op 2>/dev/null || :; }

for op in "" "<op id='d' name='demote' interval='0s' timeout='2min'/>" \
	"<op id='s' name='stop' interval='0' on-fail='fence'><meta_attributes id='m'>\
	<nvpair id='n' name='timeout' value='9s'/></meta_attributes></op>"; do
	with "${op:+<operations>$op</operations>}"
	before=$(ops)
	for action in demote stop stop; do
		block_on_failure "$action" || die "$action with '$op': $out"
		blocks "$action" || die "$action with '$op' does not block"
	done
	unblock
	[ "$(ops)" = "$before" ] || die "'$op' has become: $(ops)"
done

log "-- an administrator's own on-fail=block stays"
with "<operations><op id='d' name='demote' interval='0' on-fail='block'/></operations>"
block_on_failure demote
unblock
blocks demote || die "it was removed"

log "-- a stop that is still listed as failed would have its node fenced"
with "" "<lrm_rsc_op id='vm1_last_0' operation='stop' rc-code='1'/>"
block_on_failure stop
unblock
blocks stop || die "it does not block any more"
log ok
