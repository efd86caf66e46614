# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The network of both hosts is reconfigured under a protected guest.  The primary's TAP is deleted,
# and the backup's bridge is removed and created again.  The client keeps its connection through
# all of it, and through the failover that follows.
export WITNESSED= # the lab's only way to them is this bridge

pair_up
client_begin

host_exec alpha ip link del "$VM_TAP"
host_exec beta ip link del br0
soon alpha .unfit "beta: there is no bridge br0: create it" 30
soon alpha .state syncing
soon beta .state standby
client_goes_on 60

host_exec beta sh -c 'ip link add br0 up type bridge && ip link set svc0 master br0'
protected_soon alpha
get_is alpha .resyncs 0 || die "replication was interrupted"

loses_host alpha
client_goes_on 60
client_end
