#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# ocf:remus:vm after `remusctl protect --off`.  tests/cluster/tasks/night.sh has the drain and the
# node's shutdown.
set -eu
HOSTS="alpha beta gamma"
# shellcheck source=tests/agents/stage.sh
. "${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}/tests/agents/stage.sh"

NOTIFY=OCF_RESKEY_CRM_meta_notify
expect $OK alpha start "${NOTIFY}_start_uname=alpha beta"
expect $OK beta start "${NOTIFY}_start_uname=alpha beta"
expect $OK alpha promote
wait_told alpha "primary protected"

begin "it is no failure, and the peer stays when the instance moves"
ctl alpha protect $VM --off
wait_told alpha "primary protection-off"
grace_is_over alpha
expect $PROMOTED alpha monitor
expect $OK beta stop
notify alpha post stop beta
expect $OK gamma start "${NOTIFY}_active_uname=alpha"
notify alpha post start gamma
expect $PROMOTED alpha monitor
is "alpha's peer" "$(status alpha peer)" beta
is "alpha's state" "$(status alpha state)" alone

begin "after --on that instance becomes the backup"
ctl alpha protect $VM --on
expect $PROMOTED alpha monitor
wait_told alpha "primary protected"
is "alpha's peer" "$(status alpha peer)" gamma

begin "the host is lost before the cluster has heard of --off: the backup does not boot"
before=$(cat "$STUBS/config/remus-$VM-ticket")
ctl alpha protect $VM --off
host_kill alpha
echo "$before" >"$STUBS/config/remus-$VM-ticket"
forget_node alpha
echo "beta gamma" >"$STUBS/members"
wait_link_down gamma
expect $ERROR gamma promote
said "another node had $VM last"
log ok
