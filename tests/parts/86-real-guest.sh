# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a Debian server with UEFI is adopted from libvirt, loses its host, reboots, and is given back
# when: long
# runs: beside

# Not in CI yet: on a busy machine, the guest has once not answered within 600 s of its reboot, for an
# unknown cause.  A failure keeps the guest's console as NODE-console.log.
t_reference t_cases "$SRC/tests/cluster/run" debian_adopted
