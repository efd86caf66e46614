# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# takeover = clients: nobody tells a backup to take over.  The host of the guest
# loses its power, then the next one, while a witness is frozen.  Where both live
# and only their cable is cut, both ask at once: the guest stays where it is, and so it
# does on a busy host.  A remusd that is stopped on purpose is no lost host.
# shellcheck source=tests/e2e/clock.sh
. "$TESTS_DIR/e2e/clock.sh"

takes_over() { # HOST
	local begin=$1
	soon "$2" .state active 5
	fact "$2 has the guest $(($(now_ms) - begin)) ms after its host's end"
	client_goes_on
}

pair_up
clock_begin
client_begin
client_goes_on

host_kill alpha
takes_over "$(now_ms)" beta
host_back alpha
protected_soon beta
client_goes_on

host_freeze w1
host_kill beta
takes_over "$(now_ms)" alpha
host_thaw w1
host_back beta
protected_soon alpha
client_goes_on
clock_kept

for _ in 1 2; do
	link_cut alpha repl
	link_soon alpha false
	soon alpha .gate.state open 5
	client_goes_on
	[ "$(get beta .role)" = backup ] || die "beta took over from alpha, which lives"
	link_heal alpha repl
	protected_soon alpha
done

# At load 20 a host is slow, and not dead.
host_spawn alpha load sh -c 'for i in 0 1 2 3 4 5 6 7 8 9; do
	timeout 5 sh -c "while :; do :; done" & timeout 5 sh -c "while :; do :; done" &
done; wait'
stays 4 primary get alpha .role
client_goes_on
client_end

must alpha stop "$VM"
stays 3 backup get beta .role
must beta activate "$VM"
wait_until 90 vm_answers || die "the guest does not answer on beta"
