#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The resource agent under Pacemaker's scheduler: no guest is ended or runs twice, orders are
# obeyed, and each rule that is broken on purpose is found (agent/cluster_world.h).
set -eu
# shellcheck source=tests/sim/lib.sh
. "$(dirname "$0")/lib.sh"

PATH=$PATH:/usr/sbin
if ! command -v crm_simulate >/dev/null; then
	echo "needs crm_simulate (package pacemaker-cli-utils)"
	exit 77
fi
REMUS_SIM_PLANS=$(mktemp)
export REMUS_SIM_PLANS
trap 'rm -f "$REMUS_SIM_PLANS"' EXIT

sim agent_sim
holds --schedules 15
happened events faults boots handovers takeovers refusals shutdowns fenced
holds --replay 1248 # remusd dies during a refused stop
holds --replay 3610 # a ban, while a node without an instance is preferred
holds --replay 26691 # a disable is taken back while its node is cut off
holds --replay 53037 # a blocked guest leaves its node while the backup is stopped
holds --replay 54411 # a backup hangs before it has said that its replica is complete
holds --replay 56589 # a promotion ahead of the probe of the guest's node, over a cut link
holds --replay 77 # the next two find their plans in the file
replays_alike
REMUS_SIM_SEED=1 finds_broken_rules 100
