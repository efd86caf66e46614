# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the KVM of Debian's kernels, in emulation: trackers, and the takeover of Linux with a disk
# when: all
# runs: beside

t_cases "$SRC/tests/kvm/run"
