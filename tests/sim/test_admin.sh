#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# An administrator restores, repairs, replaces, swaps and blanks disks while hosts fail: no good
# data is overwritten, no difference stays hidden, and no alarm is false (admin_world.h).
set -eu
# shellcheck source=tests/sim/lib.sh
. "$(dirname "$0")/lib.sh"

sim admin_sim
holds --schedules 1000 --seed "${REMUS_SIM_SEED:-1}"
happened undisturbed boots manual_boots takeovers kills power_cuts copies refusals changes \
	noticed unnoticed swaps namings restores compared repairs rollbacks undone
replays_alike
