#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A stop for want of quorum preserves the guest.  It resumes, unless it has run elsewhere.
set -eu
HOSTS="alpha beta gamma"
# shellcheck source=tests/agents/stage.sh
. "${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}/tests/agents/stage.sh"

NOTIFY=OCF_RESKEY_CRM_meta_notify
planned() { # HOST ACTION [NAME=VALUE...]
	expect $OK "$1" "$2" "OCF_RESKEY_CRM_meta_on_node=$1" OCF_RESKEY_CRM_meta_promoted_max=1 \
		"${@:3}"
}
stopped_without_quorum() { # HOST
	echo 0 >"$STUBS/quorum"
	[ "$(status "$1" role)" != primary ] || planned "$1" demote "${NOTIFY}_stop_uname=$1"
	planned "$1" stop "${NOTIFY}_stop_uname=$1"
	has_kept "$1" || wrong "$1 has preserved nothing"
	wait_told "$1" "backup standby"
}
has_kept() { host_exec "$1" test -e "/run/remus/$VM.kept"; }
not() { ! "$@"; }

: >"$STUBS/primitive"
expect $OK alpha start "${NOTIFY}_start_uname=alpha beta"
expect $OK beta start "${NOTIFY}_start_uname=alpha beta"
expect $OK alpha promote
wait_told alpha "primary protected"

begin "both nodes lose quorum, and get it back"
epoch=$(status alpha epoch_committed)
stopped_without_quorum alpha
stopped_without_quorum beta
forget_node alpha # as a restart of Pacemaker does
probe $NOT_RUNNING alpha OCF_RESKEY_CRM_meta_on_node=alpha
is "alpha's score" "$(stub_score alpha)" 2000
rm "$STUBS/quorum"
planned alpha start "${NOTIFY}_promote_uname=alpha"
planned beta start "${NOTIFY}_promote_uname=alpha"
is "alpha's role" "$(status alpha role)" primary
planned alpha promote
wait_told alpha "primary protected"
[ "$(status alpha epoch_committed)" -gt "$epoch" ] || wrong "the guest was booted"
is "what alpha waits for" "$(stub_attr alpha "remus-$VM-waits")" ""

begin "the backup is promoted in the transition that starts the preserved guest's node"
stopped_without_quorum alpha
rm "$STUBS/quorum"
planned alpha start "${NOTIFY}_promote_uname=beta"
is "alpha's role" "$(status alpha role)" backup
planned beta promote
wait_told beta "primary protected"

begin "the backup takes over: the preserved guest's memory is freed"
stopped_without_quorum beta
planned alpha promote
rm "$STUBS/quorum"
wait_until 20 not has_kept beta || wrong "beta keeps a guest that runs on alpha"
wait_told beta ""
is "beta's memory" "$(host_exec beta find /dev/shm -name "remus-$VM*")" ""

begin "a preserved replica is the last copy, and the second instance comes to a third node"
planned beta start
wait_told alpha "primary protected"
wait_told beta "backup standby"
host_kill alpha
forget_node alpha
stopped_without_quorum beta
rm "$STUBS/quorum"
planned gamma start "${NOTIFY}_start_uname=beta gamma"
planned beta start "${NOTIFY}_start_uname=beta gamma"
is "beta's score" "$(stub_score beta)" 1000
is "gamma's score" "$(stub_score gamma)" -INFINITY
log ok
