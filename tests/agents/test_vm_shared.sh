#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# ocf:remus:vm, a machine with shared disks: which fencing is good enough for it, as the
# cluster's configuration has it.
# shellcheck disable=SC2034,SC2317 # for what is sourced, and called by it
set -eu
src=${top_srcdir:-$(cd "$(dirname "$0")/../.." && pwd)}
# shellcheck source=agents/vm-node.sh
. "$src/agents/vm-node.sh"
# shellcheck source=agents/vm-shared.sh
. "$src/agents/vm-shared.sh"

enabled=yes devices='' level='' disks='' why='' failed=0
can_fence() { [ "$enabled" = yes ]; }
definition() { printf '%s\n' "name = web" "$disks"; }
# As cibadmin prints one, or several.
cibadmin() {
	local all
	case $* in
	*--xpath\ //primitive*) all=$devices ;;
	*) all=$level ;;
	esac
	[ -n "$all" ] || return 105
	printf '<xpath-query>\n%s\n</xpath-query>\n' "$all"
}
device() { echo "  <primitive class=\"stonith\" id=\"$1\" type=\"$2\"/>"; }
together() { echo "  <fencing-level devices=\"$1\" id=\"l\" index=\"1\" target=\"a\"/>"; }

good() {
	fencing_cuts_off || {
		echo "$1: refused: $why"
		failed=1
	}
}
bad() { # WHAT TEXT
	if fencing_cuts_off; then
		echo "$1: not refused"
		failed=1
	elif [[ $why != *"$2"* ]]; then
		echo "$1: no '$2' in: $why"
		failed=1
	fi
}

bad "no device" "switches a node off"
devices=$(device probe fence_clientprobe)
bad "the probe alone" "switches a node off"
devices=$(device ipmi fence_ipmilan)
good "a power device"
enabled=no
bad "fencing is off" "stonith-enabled"
enabled=yes
devices=$(device ipmi fence_ipmilan; device probe fence_clientprobe)
bad "either of them" "probe may fence a node by itself"
level=$(together ipmi,probe)
good "both in one level"
level=$(together ipmi,probe; together probe)
bad "a second level of the probe" "probe may fence"
level=$(together ipmi; together probe,sbd)
bad "with a device that there is none of" "probe may fence"

shares() {
	disks=$1
	has_shared_disks || {
		echo "'$1' is not seen as shared"
		failed=1
	}
}
shares "disk = /a format=raw bus=virtio shared"
for disks in "disk = /a" "disk = /srv/shared.img" "disk = /i readonly shared" "# disk = /a shared"; do
	! has_shared_disks || {
		echo "'$disks' is seen as shared"
		failed=1
	}
done
exit "$failed"
