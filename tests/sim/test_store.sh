#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest's disks on two nodes through random failures and losses of power: reads see
# the newest write, a disk is one epoch, nothing promised is lost, a resync by the maps
# makes both equal.
set -eu
# shellcheck source=tests/sim/lib.sh
. "$(dirname "$0")/lib.sh"

sim store_sim
holds --schedules 500 --seed "${REMUS_SIM_SEED:-1}"
happened reads epochs takeovers cold_boots power_cuts store_deaths resyncs \
	resync_cuts recover_cuts step_cuts returns rollbacks rollbacks_noticed hashes
replays_alike
