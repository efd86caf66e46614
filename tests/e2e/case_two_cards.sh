# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A guest with two network cards of different models, each on a bridge of its own, and a
# connection over each.  The host dies; both connections go on.
#
#	client ring0 10.77.3.100 --- brc --- ring0 - br1 - (TAP) card 2, e1000
#	client svc0  10.77.2.100 --- brs --- svc0  - br0 - (TAP) card 1, virtio
# shellcheck source=tests/e2e/drivers.sh
. "$TESTS_DIR/e2e/drivers.sh"

SECOND_IP=10.77.3.10

second_network() {
	local h ns
	host_wire_ring client "$CLIENT_SECOND_IP"
	for h in alpha beta; do
		ns=$(host_ns "$h")
		host_wire_ring "$h" 10.77.3.1
		ip -n "$ns" addr flush dev ring0
		ip -n "$ns" link add br1 type bridge forward_delay 0 stp_state 0 mcast_snooping 0
		ip -n "$ns" link set ring0 master br1
		ip -n "$ns" link set br1 up
	done
}
CLIENT_SECOND_IP=10.77.3.100
export PAIR_PREPARE=second_network

second_counter() {
	host_exec client timeout 2 redis-cli -h "$SECOND_IP" get second:counter 2>/dev/null |
		grep -x '[0-9]*'
}
second_is_past() { [ "$(second_counter || echo 0)" -gt "$1" ]; }
second_goes_on() {
	wait_until 20 second_is_past 0 || die "the second card's client is not answered"
	wait_until 20 second_is_past $(($(second_counter || echo 0) + 3)) ||
		die "the second card's client does not go on"
}
second_ended() { ! host_alive client second; }
second_end() {
	local got
	host_alive client second || die "the second client ended early"
	host_signal client second TERM
	wait_until 60 second_ended || die "the second client does not end"
	got=$(tail -n 1 "$LAB_DIR/client-second.log")
	[[ " $got " == *" lost=0 duplicated=0 reconnects=0 "* && $got != *error=* ]] ||
		die "the second client: $got"
	fact "by the second card: $got"
}

# Its driver comes behind the first card's, which so stays eth0.
drivers_over e1000
init_over "s|^ip link set eth0 up$|&; ip addr add $SECOND_IP/24 dev eth1; ip link set eth1 up|"
image_over
pair_up "nic = ${VM}t1 bridge=br1 model=e1000 at=00:10.0"
client_begin
host_spawn client second "$E2E_TMP/ackclient" --host "$SECOND_IP" --tag second
client_goes_on
second_goes_on

loses_host alpha
client_goes_on
second_goes_on
client_end
second_end
