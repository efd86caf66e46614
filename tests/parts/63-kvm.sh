# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the KVM of Debian's kernels, in emulation: trackers, and the takeover of Linux with a disk
# when: all
# runs: beside

# These hosts are the dearest lab.  Without --long, a case of both kernels runs on one.
long=(--except '@(takeover_6.12|hugetlbfs_6.12|swap_6.12|unlocked_6.1)')
[ -z "${CHECK_LONG:-}" ] || long=()
t_cases "$SRC/tests/kvm/run" "${long[@]}"
