# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# ocf:remus:vm under a real corosync, pacemaker and pcs; hosts fail
# when: all
# runs: beside
# pieces: 36

# Other parts have these.
others=()
for name in host_crash adopt 'upgrade*' 'systemd*' 'debian*' five_nodes many_guests 'soak*' overload; do
	others+=(--except "$name")
done
t_reference t_cases "$SRC/tests/cluster/run" --asked ${CHECK_LONG:+--all --long} "${others[@]}"
