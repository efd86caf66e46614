#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# ocf:remus:vm and `remusctl decide`: when that gives no answer, and when the cluster has lost its
# latest ticket.
set -eu
HOSTS="alpha beta gamma"
# shellcheck source=tests/agents/stage.sh
. "${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}/tests/agents/stage.sh"

# A remusctl that refuses the next so many questions, as that of 0.1.0 refuses all.
mkdir "$LAB_DIR/older"
install /dev/stdin "$LAB_DIR/older/remusctl" <<END
#!/bin/sh
read -r n <"$LAB_DIR/refusals"
[ "\$1" = decide ] && [ "\$n" -gt 0 ] || exec "$programs/remusctl" "\$@"
echo \$((n - 1)) >"$LAB_DIR/refusals"
exit 2
END
refusing() { # COUNT CODE HOST ACTION [NAME=VALUE...]
	echo "$1" >"$LAB_DIR/refusals"
	expect "${@:2}" "PATH=$LAB_DIR/older:$STUBS/bin:$programs:$PATH"
}

begin "without an answer nothing is booted, and no score changes"
expect $OK alpha start
expect $OK beta start OCF_RESKEY_CRM_meta_notify_active_uname=alpha
score=$(stub_score alpha)
refusing 99 $ERROR alpha promote OCF_RESKEY_CRM_meta_timeout=1000
said "remusctl decide failed"
is "alpha's score" "$(stub_score alpha)" "$score"

begin "a promotion waits for the answer"
refusing 2 $OK alpha promote
wait_told alpha "primary protected"
wait_told beta "backup standby"
refusing 99 $PROMOTED alpha monitor OCF_RESKEY_CRM_meta_interval=0
refusing 99 $OK beta monitor
is "the scores" "$(stub_score alpha) $(stub_score beta)" "2000 1000"

begin "an epoch is not discarded for want of an answer"
expect $PROMOTED alpha monitor
on_disk=$(stub_config remus-$VM-ticket)
generation=$(status beta generation)
host_kill alpha
forget_node alpha
refusing 99 $OK beta promote OCF_RESKEY_CRM_meta_timeout=1000
is "beta's ticket" "$(status beta ticket)" "alone(beta)"

begin "all lose power before Pacemaker has written that takeover to disk"
host_kill beta
forget_node beta
echo "$on_disk" >"$STUBS/config/remus-$VM-ticket"
restart_host alpha
restart_host beta
probe $NOT_RUNNING alpha
expect $OK alpha start
is "alpha's score while beta is absent" "$(stub_score alpha)" 910
probe $NOT_RUNNING beta # it has no instance
is "beta's score" "$(stub_score beta)" 900
expect $ERROR alpha promote
said "beta knows alone(beta) of generation $generation"
expect $OK alpha stop
is "alpha's offer" "$(stub_score alpha)" ""
expect $OK beta start
expect $OK beta promote
is "the ticket" "$(stub_config remus-$VM-ticket)" "$((generation + 1)) alone(beta)"
log ok
