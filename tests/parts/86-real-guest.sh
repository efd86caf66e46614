# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a Debian server with UEFI is adopted from libvirt, loses its host, reboots, and is given back
# when: all

# It runs alone, for beside other labs it would outlast a slice.
t_reference t_cases "$SRC/tests/cluster/run" debian_adopted
