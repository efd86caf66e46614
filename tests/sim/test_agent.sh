#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The whole cluster: no write or guest is lost, none runs twice, each serves when it can, orders are
# obeyed, and each rule that is broken on purpose is found (agent/cluster_world.h).  Other resources
# come to no harm (agent/neighbours.h).
set -eu
# shellcheck source=tests/sim/lib.sh
. "$(dirname "$0")/lib.sh"

PATH=$PATH:/usr/sbin
if ! command -v crm_simulate >/dev/null; then
	echo "needs crm_simulate (package pacemaker-cli-utils)"
	exit 77
fi
if [ -z "${REMUS_SIM_PLANS:-}" ]; then
	REMUS_SIM_PLANS=$(mktemp)
	export REMUS_SIM_PLANS
	trap 'rm -f "$REMUS_SIM_PLANS"' EXIT
fi

sim agent_sim
[ -x "$SIM_PATH" ] || { echo "remus-witness is not built"; exit 77; }
holds --schedules 250 --seed 1
happened events faults boots handovers takeovers refusals shutdowns fenced vetoes commands promises
happened resyncs partial_resyncs rescues reinstalls rollbacks renewals
happened revocations nights maintenances spares_refused
REMUS_SIM_SLOW_TICKETS=1 holds --schedules 60 --seed 1
holds --neighbours --schedules 250 --seed 1 # each cluster once
happened outages comparisons refusals named last_copy
holds --neighbours --replay 22749 # migration-threshold=1, and a backup that is restarted as it connects
# A host is rolled back, and other nodes than its peer can show it: the agent has to ask them.
for seed in 1799 8961 17131; do
	holds --replay "$seed"
done
holds --replay 77 # the next two find their plans in the file
replays_alike
# A search skips most seeds, and ends at the first find.
REMUS_SIM_SEED=1 finds_broken_rules 50000
