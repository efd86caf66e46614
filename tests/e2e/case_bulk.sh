# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A guest whose NIC has offloads echoes random bytes over one TCP connection, through a switchover
# and a failover.  On each host, packets beyond the MTU go both ways.
# shellcheck source=tests/e2e/drivers.sh
. "$TESTS_DIR/e2e/drivers.sh"

echoed() { stat -c %s "$E2E_TMP/echo"; }
echoed_more() { (($(echoed) > $1)); }
received() { in_guest 'cd /sys/class/net/eth0/statistics; cat rx_bytes rx_packets' | xargs; }
stream_ended() { ! host_alive client stream; }

goes_on() { # HOST
	local bytes packets more_bytes more_packets mean sent
	wait_until 60 vm_answers || die "the guest does not answer on $1"
	read -r bytes packets < <(received)
	wait_until 60 echoed_more $(($(echoed) + 8000000)) || die "the stream stands on $1"
	read -r more_bytes more_packets < <(received)
	mean=$(((more_bytes - bytes) / (more_packets - packets)))
	((mean > 1600)) || die "the guest's packets have $mean bytes on $1"
	sent=$(host_exec "$1" ip -j -s link show type tun |
		jq '[.[].stats64.rx | values][0] | .bytes / .packets | floor')
	((sent > 1600)) || die "the TAP's packets have $sent bytes on $1"
	fact "bytes a packet on $1: $mean in, $sent out"
}

shell_over
image_over
VM_NIC=offload=on pair_up
: >"$E2E_TMP/echo"
# shellcheck disable=SC2016 # expands at the client
host_spawn client stream bash -ec 'cd "$1"; exec 3<>"/dev/tcp/$0/7000"
	echo "echo; exec dd bs=64k" >&3; read -r <&3
	cat <&3 >echo &
	until [ -e enough ]; do head -c 1M /dev/urandom; done | tee sent >&3' "$VM_IP" "$E2E_TMP"
goes_on alpha
must alpha move "$VM" --wait
protected_soon beta
goes_on beta
loses_host beta
goes_on alpha
touch "$E2E_TMP/enough"
wait_until 60 stream_ended || die "the sender does not end"
wait_until 60 cmp -s "$E2E_TMP"/{sent,echo} || die "$(cmp "$E2E_TMP"/{sent,echo} 2>&1)"
fact "$(echoed) bytes came back unchanged"
