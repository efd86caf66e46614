# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the other cases on a real Xen: hours
# when: long

# On a host with one processor a second vCPU is dear.  These have it: a takeover, a move and a reboot.
two_vcpus=(failover_hvm takeovers switchover disk)
# takeovers is failover ten times.
others=()
for name in "${two_vcpus[@]}" failover; do
	others+=(--except "$name")
done

XEN_VCPUS=1 t_cases "$SRC/tests/xen/run" "${others[@]}"
XEN_VCPUS=1 XEN_VERSION=4.20 t_cases "$SRC/tests/xen/run" "${others[@]}" --except 'equality_*' --except 'stream_*'
XEN_TYPE=pv t_cases "$SRC/tests/xen/run" failover
for version in 4.17 4.20; do
	XEN_VERSION=$version t_cases "$SRC/tests/xen/run" "${two_vcpus[@]}"
	XEN_VERSION=$version XEN_TYPE=hvm t_cases "$SRC/tests/xen/run" takeovers switchover reset remusd_killed adopt
done
