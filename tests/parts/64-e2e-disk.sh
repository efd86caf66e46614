# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# real guests with disks: what was acknowledged is on them
# when: all
# runs: beside

# The part takeover has the case disk.  disk_random mixes failures that have cases of their own.
long=(--except disk_random)
[ -z "${CHECK_LONG:-}" ] || long=(--asked)
t_cases "$SRC/tests/e2e/run" 'disk?*' "${long[@]}"
