#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Hundreds of failovers of two whole daemons in a simulated world, crashed at random
# points: no output is lost, no epoch torn, no second copy seen (S1 to S5), a disk is of
# one epoch with the memory and has what was flushed (S9), and the pair always recovers.
# In every other schedule three real witnesses decide the failovers, and not the operator.
set -eu
# shellcheck source=tests/sim/lib.sh
. "$(dirname "$0")/lib.sh"

sim failover_sim
failovers=650
[ -z "${REMUS_SIM_SHORT:-}" ] || failovers=250
holds --failovers "$failovers" --schedules 100 --seed "${REMUS_SIM_SEED:-1}"
happened crashes handovers resyncs_partial resyncs_full disk_boots disk_takeovers \
	store_deaths moves moves_failed witness_takeovers witness_crashes wrong_deaths
holds --schedules 1 --seed 910001208 # the backup learns of alone(primary) before the primary does
