#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# admin_sim finds each rule that is broken on purpose.
set -eu
# shellcheck source=tests/sim/lib.sh
. "$(dirname "$0")/lib.sh"

sim admin_sim
finds_broken_rules 20000
