# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# ocf:remus:vm under a real corosync, pacemaker and pcs; hosts fail
# when: all
# runs: beside

long=(--except any_node_drained --except lost_ticket --except all_drained --except last_replica
	--except last_copy_hangs
	--except shutdown_time --except previous_replica)
[ -z "${CHECK_LONG:-}" ] || long=(--all)
t_cases "$SRC/tests/cluster/run" "${long[@]}" \
	--except 'w_*' --except 't_*' --except 'qdevice_*' --except 'fence_*' \
	--except 'systemd*' --except debian --except five_nodes --except many_guests
