# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the KVM of Debian 13's kernel, in emulation: trackers, and the takeover of Linux with a disk
# when: all
# runs: beside

# These hosts are the dearest lab.  Without --long each tracker runs once; the part kvm-more has
# the other kernel, huge pages, and hosts that lack memory or cannot lock it.
t_cases "$SRC/tests/kvm/run" swap_6.12 readspagemap_6.12 linux_6.12
