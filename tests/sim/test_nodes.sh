#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A machine that any of several nodes may have, through losses of power: who goes on with it, or
# boots it, knows all that was seen, and somebody may.
set -eu
# shellcheck source=tests/sim/lib.sh
. "$(dirname "$0")/lib.sh"

sim nodes_sim
holds --schedules 20000 --seed "${REMUS_SIM_SEED:-1}"
happened crashes blackouts replaced takeovers boots moves forgotten
replays_alike
