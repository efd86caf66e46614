# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A guest with a multiqueue NIC sends more than the smallest gate holds.  The NIC stops.
# After a failover, each of its queues sends again.  FLOOD_NIC has other options for the NIC.
# shellcheck source=tests/e2e/drivers.sh
. "$TESTS_DIR/e2e/drivers.sh"

socket_is_full() { host_exec alpha ss -Hx -A unix_dgram | awk '$(NF - 4) > 8e6 { n++ } END { exit !n }'; }

shell_over
"${CC:-gcc}" -O2 -static -o "$OVER/flood" "$TESTS_DIR/e2e/flood.c"
image_over
VM_NIC=${FLOOD_NIC:-offload=on queues=2} pair_up "cpus = 2" "gate_queue = 64K"
[ -n "${FLOOD_NIC:-}" ] || guest_soon 'cd /sys/class/net/eth0/queues; echo tx-*' "tx-0 tx-1"
client_begin
# Once the command's own connection is closed.
# shellcheck disable=SC2016 # expands in the guest
in_guest 'for cpu in 1 2; do setsid sh -c "while kill -0 $$; do :; done
	exec taskset $cpu /flood '"$CLIENT_IP"'" >/dev/null & echo $! >>/tmp/floods; done'
wait_until 60 socket_is_full || die "the NIC does not stop"
wait_until 60 get_above alpha .epochs $(($(vm_get alpha .epochs) + 20)) || die "checkpoints stop too"
loses_host alpha
guest_soon 'xargs kill </tmp/floods; echo ended' ended
for cpu in 1 2; do
	guest_soon "taskset $cpu ping -c 1 -W 5 $CLIENT_IP >/dev/null && echo sends" sends
done
client_goes_on
client_end
