# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# real guests, real failures, one TCP connection that counts
# when: all
# runs: beside
# pieces: 16

[ -z "${CHECK_LONG:-}" ] || export SAVES=2000
# The part takeover has the case disk, and the part kvm has crash_disk.
SEED=$CHECK_SEED CLOCK_SECONDS=120 \
	t_reference t_cases "$SRC/tests/e2e/run" --asked --except disk --except crash_disk
