# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the KVM of Debian's kernels, in emulation: trackers, and the takeover of Linux with a disk
# when: all
# runs: beside

# These hosts are the dearest lab.  Without --long each tracker runs once; the part kvm-more has
# the other kernel, huge pages, and hosts that lack memory or cannot lock it.
t_cases "$SRC/tests/kvm/run" takeover_6.1 swap_6.1 readspagemap_6.12 linux_6.12
