#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A hung remusd is killed only if the peer has the VM, or on an order; never for a timeout (S10).
set -eu
# shellcheck source=tests/agents/stage.sh
. "${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}/tests/agents/stage.sh"

NOTIFY=OCF_RESKEY_CRM_meta_notify
recovered() { # CODE HOST ACTION [NAME=VALUE...]: as after a failed monitor
	expect "$1" "$2" "$3" "OCF_RESKEY_CRM_meta_on_node=$2" OCF_RESKEY_CRM_meta_promoted_max=1 \
		OCF_RESKEY_CRM_meta_timeout=4000 "${NOTIFY}_"{stop,start}"_uname=$2" "${@:4}"
}
hang() {
	hung=$(pid_of "$1")
	host_exec "$1" kill -s STOP "$hung"
}
blocks() { grep -q "name='$1' interval='0s' on-fail='block'" "$STUBS/calls" || wrong "$1 is not blocked"; }
survives() { host_exec "$1" kill -s CONT "$hung" && state_is "$1" "$2" || wrong "$1 has lost its copy"; }

: >"$STUBS/primitive"
expect $OK alpha start
expect $OK beta start
expect $OK alpha promote
wait_told alpha "primary protected"
wait_told beta "backup standby"

begin "a hung primary whose backup has the VM is killed"
hang alpha
recovered $NOT_RUNNING alpha demote "${NOTIFY}_active_uname=alpha beta" "${NOTIFY}_"{promoted,demote}_uname=alpha
recovered $OK alpha stop

begin "a hung backup without a primary stays"
hang beta
recovered $ERROR beta stop "${NOTIFY}_active_uname=beta"
said "is not killed"
blocks stop
survives beta standby

begin "so does a hung guest without a backup"
expect $OK beta promote
hang beta
recovered $ERROR beta demote "${NOTIFY}_"{active,promoted,demote}_uname=beta
said "is not killed"
blocks demote
[[ $(stub_attr beta "remus-$VM-waits") == *"pcs resource disable"* ]] || wrong "the wait is not reported"
survives beta active

begin "until the VM is disabled"
hang beta
echo Stopped >"$STUBS/located"
recovered $OK beta stop OCF_RESKEY_CRM_meta_timeout=8000
probe $NOT_RUNNING beta
log ok
