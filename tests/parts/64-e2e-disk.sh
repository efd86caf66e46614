# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# real guests with disks: what was acknowledged is on them
# when: all
# runs: beside

# The part takeover has the case disk.
t_reference t_lab e2e ${CHECK_LONG:+--asked} 'disk?*'
