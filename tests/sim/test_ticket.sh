#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The ticket's witnesses, nodes and fences through random faults: one holder per
# generation, nothing seen that a later holder does not know of, and after
# healing somebody serves.  (tests/parts runs a million of them.)
set -eu
# shellcheck source=tests/sim/lib.sh
. "$(dirname "$0")/lib.sh"

sim ticket_sim
holds --schedules 8000 --seed "${REMUS_SIM_SEED:-1}"
happened boots takeovers alone protected fences crashes freezes late_frames stays deaths
happened wipes restores rosters refoundings
holds --replay 1799442395 # a late first boot reaches a witness that has lost its state
replays_alike
