# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the other cases on a real Xen: hours
# when: long

t_cases "$SRC/tests/xen/run"
XEN_TYPE=pv t_cases "$SRC/tests/xen/run" failover
XEN_VERSION=4.20 t_cases "$SRC/tests/xen/run" --except 'equality_*' --except 'stream_*'
for version in 4.17 4.20; do
	XEN_VERSION=$version XEN_TYPE=hvm t_cases "$SRC/tests/xen/run" takeovers switchover reset remusd_killed adopt
done
