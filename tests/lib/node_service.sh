# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# node_service.sh - "${AS_NODE_SERVICE[@]}" CMD... runs CMD with no more capabilities than
# remus-node.service has.  Tests start `remusctl serve` so, or it would see more than it does on a host.

node_service_capabilities() {
	sed -n 's/^CapabilityBoundingSet=/ /p' "${BASH_SOURCE[0]%/*}/../../src/service/remus-node.service.in" |
		tr -d '\n' | sed 's/ CAP_/,+/g'
}

# shellcheck disable=SC2034 # for those who source this
AS_NODE_SERVICE=(setpriv --no-new-privs "--bounding-set=-all$(node_service_capabilities)")
