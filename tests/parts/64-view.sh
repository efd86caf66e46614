# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# libvirt shows a tiny guest, and cannot harm it
# when: all
# runs: beside

t_reference t_run "remus-libvirt" "$SRC/tests/libvirt/run" --long
