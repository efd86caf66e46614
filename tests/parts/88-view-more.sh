# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# libvirt's view beside other domains, killed, and after a failover
# when: long

t_reference t_run "remus-libvirt" "$SRC/tests/libvirt/run" --long
