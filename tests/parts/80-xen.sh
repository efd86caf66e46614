# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# PVH and HVM guests fail over on Debian's Xen, in emulation
# when: all

# What fits beside all the rest; xen-more has the others.
XEN_VCPUS=1 t_cases "$SRC/tests/xen/run" failover failover_hvm
