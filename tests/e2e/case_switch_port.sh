# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A switch port loses the guests' network, and keeps its carrier.  No gateway is configured.  The
# guest does not go there, leaves such a port, and stays protected between isolated ports.

port() { bridge -n "$LAB_SWITCH" link set dev "s-$1" "${@:2}"; } # HOST SETTING...
blames() { grep -q "on $1: the guest's client .* responds to" "$LAB_DIR/$1-remusd.log"; }

pair_up
client_begin
client_goes_on

port beta state 0
wait_until 30 blames beta || die "beta names no cause"
soon alpha .state syncing
! host_exec alpha remusctl move "$VM" || die "the guest has moved to a dead port"
port beta state 3
protected_soon alpha

port alpha state 0
soon beta .role primary 60
blames alpha || die "alpha names no cause"
client_goes_on 60
soon beta .state syncing

port alpha isolated on
port beta isolated on
port alpha state 3
protected_soon beta
loses_host beta
client_goes_on 60
client_end
