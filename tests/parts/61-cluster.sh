# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# ocf:remus:vm under a real corosync, pacemaker and pcs; hosts fail
# when: all
# runs: beside

# Other parts have these.
others=(--except 'w_*' --except 't_*' --except 'qdevice_*' --except 'fence_*' --except host_crash
	--except 'systemd*' --except debian --except five_nodes --except many_guests)
for name in "${LAST_COPY_CASES[@]}"; do
	others+=(--except "$name")
done
long=(--except any_node_drained --except lost_ticket --except shutdown_time
	--except upgrade_and_back --except quorum_fences --except n_third_machine
	--except 'adopt_*' --except import)
[ -z "${CHECK_LONG:-}" ] || long=(--all)
t_cases "$SRC/tests/cluster/run" "${long[@]}" "${others[@]}"
