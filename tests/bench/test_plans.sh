#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A few of the random clusters of the table plans: no guest ends, and an obedient agent ends some.
set -eu
top=${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}
# shellcheck source=tests/lib/common.sh
. "$top/tests/lib/common.sh"
PATH=$PATH:/usr/sbin
command -v crm_simulate >/dev/null || skip "needs crm_simulate (package pacemaker-cli-utils)"
command -v python3 >/dev/null || skip "needs python3"

plans() {
	python3 -B "$top/tests/bench/random_plans.py" --seed 3 --clusters 1 \
		--remusctl "${top_builddir:-$top}/src/remusctl" "$@"
}
plans || die "a guest was ended, promoted twice, or not moved"
plans --obedient | grep ' ended=[1-9]' || die "these plans endanger no guest"
