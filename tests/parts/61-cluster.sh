# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# ocf:remus:vm under a real corosync, pacemaker and pcs; hosts fail
# when: all
# runs: beside

# Other parts have these.
others=(--except 'w_*' --except 't_*' --except 'qdevice_*' --except 'fence_*' --except host_crash --except adopt
	--except 'systemd*' --except 'debian*' --except five_nodes --except many_guests)
for name in "${LAST_COPY_CASES[@]}"; do
	others+=(--except "$name")
done
t_reference t_lab cluster ${CHECK_LONG:+--all} "${others[@]}" --except 'upgrade*'
