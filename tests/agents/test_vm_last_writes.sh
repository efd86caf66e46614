#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The resource is disabled: both disks get the guest's last writes, or the cluster knows that only one
# node has them.
set -eu
# shellcheck source=tests/agents/stage.sh
. "${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}/tests/agents/stage.sh"

for tool in nbdkit qemu-io; do
	command -v "$tool" >/dev/null || skip "needs $tool"
done
[ -e "$programs/remus-store.so" ] || skip "needs the store"
STOPS="OCF_RESKEY_CRM_meta_notify_stop_uname=alpha beta"

starts() {
	local host
	for host in "$@"; do
		expect $OK "$host" start "REMUS_STORE_PLUGIN=$programs/remus-store.so"
	done
}
protected_with() { # DISK
	local host
	for host in $HOSTS; do
		sed -i '/^\(disk\|interval\) /d' "$(host_dir "$host" etc)/$VM.conf"
		printf '%s\n' "disk = $1" "interval = 10s" >>"$(host_dir "$host" etc)/$VM.conf"
	done
	starts alpha beta
	expect $OK alpha promote
	wait_told alpha "primary protected"
}
writes() {
	host_exec alpha qemu-io -f raw -c "write -q -P $1 2M 4k" \
		"nbd+unix:///disk0?socket=/run/remus/$VM.nbd"
}
has() { qemu-io -r -U -f raw -c "read -q -P $2 2M 4k" "$LAB_DIR/$1" || wrong "$1 lacks the write"; }
loses_beta() {
	expect $OK beta stop "$STOPS"
	wait_link_down alpha
}
disabled() {
	expect $OK alpha demote "$STOPS"
	expect $OK alpha stop "$STOPS"
}

truncate -s 4M "$LAB_DIR"/{alpha,beta,shared}.img
OWN="alpha:$LAB_DIR/alpha.img beta:$LAB_DIR/beta.img"

begin "the backup is there"
protected_with "$OWN"
writes 1
disabled
expect $OK beta stop "$STOPS"
has alpha.img 1
has beta.img 1

begin "it is lost before it can learn of the end"
protected_with "$OWN"
loses_beta
writes 2
disabled
has alpha.img 2
starts beta
expect $ERROR beta promote
said "another node had $VM last"
expect $OK beta stop

begin "the same with shared disks"
echo '<primitive id="f" class="stonith" type="fence_ipmilan"/>' >"$STUBS/resources"
protected_with "$LAB_DIR/shared.img shared"
loses_beta
writes 3
disabled
has shared.img 3
log ok
