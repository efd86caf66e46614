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

command -v cibadmin >/dev/null || { echo "no cibadmin (package pacemaker-cli-utils)"; exit 77; }
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
export CIB_file=$dir/cib.xml
effective=$dir/web.conf
printf '%s\n' "node = a 192.0.2.1" "node=b 192.0.2.2" >"$effective"

enabled=yes devices='' topology='' disks='' why='' failed=0
can_fence() { [ "$enabled" = yes ]; }
definition() { printf '%s\n' "name = web" "$disks"; }
device() { # ID TYPE [NAME=VALUE...]
	local pair pairs=
	for pair in "${@:3}"; do
		pairs+="<nvpair id='$1-${pair%%=*}' name='${pair%%=*}' value='${pair#*=}'/>"
	done
	echo "<primitive id='$1' class='stonith' type='$2'>" \
		"${pairs:+<instance_attributes id='$1-a'>$pairs</instance_attributes>}</primitive>"
}
level() { echo "<fencing-level id='l$RANDOM' index='1' $1 devices='$2'/>"; } # TARGET DEVICES
a='target="a"' b='target="b"' all='target-pattern="^[a-c]{1}$"'
rack='target-attribute="rack" target-value="1"' # a's

# The real cibadmin reads it.
judge() {
	cat >"$CIB_file" <<-END
	<cib validate-with="pacemaker-3.0" epoch="1" num_updates="0" admin_epoch="0"><configuration>
	<crm_config/><nodes><node id="1" uname="a"><instance_attributes id="n1">
	<nvpair id="r1" name="rack" value="1"/></instance_attributes></node>
	<node id="2" uname="b"><instance_attributes id="n2">
	<nvpair id="r2" name="rack" value="2"/></instance_attributes></node></nodes>
	<resources>$devices</resources><constraints/>
	<fencing-topology>$topology</fencing-topology></configuration><status/></cib>
	END
	fencing_cuts_off
}

good() {
	judge || {
		echo "$1: refused: $why"
		failed=1
	}
}
bad() { # WHAT TEXT
	if judge; then
		echo "$1: not refused"
		failed=1
	elif [[ $why != *"$2"* ]]; then
		echo "$1: no '$2' in: $why"
		failed=1
	fi
}

probe=$(device probe fence_clientprobe) ipmi=$(device ipmi fence_ipmilan)

# ---- without levels ----

bad "no device" "switches a off"
devices=$probe
bad "the probe alone" "switches a off"
devices=$ipmi
good "a power device"
enabled=no
bad "fencing is off" "stonith-enabled"
enabled=yes
devices=$ipmi$probe
bad "either of them" "probe may fence a by itself"
devices=$ipmi$(device probe fence_clientprobe pcmk_host_list=c,ab)
good "a probe for other nodes"
devices=$ipmi$(device probe fence_clientprobe pcmk_host_list=c pcmk_host_check=none)
bad "a probe whose list is not used" "probe may fence a"
devices=$(device ipmi fence_ipmilan pcmk_host_list=a)
bad "a power device for one node" "switches b off"
devices+=$(device pdu fence_apc 'pcmk_host_map=c:1;B:2,3')
good "a power device for each"

# ---- with levels ----

devices=$ipmi$probe
topology=$(level "$a" ipmi,probe)
bad "a level for one node" "probe may fence b"
topology+=$(level "$b" probe,ipmi)
good "a level for each"
topology+=$(level 'target="c"' probe)
good "the probe alone for a node that is not the VM's"
topology+=$(level "$b" probe)
bad "a second level of the probe" "probe may fence b"
topology=$(level "$a" ipmi; level "$b" ipmi)
good "levels without the probe"
topology=$(level "$a" ipmi; level "$b" probe,sbd)
bad "a device that does not exist" "no fencing level of b can succeed"
topology=$(level "$all" ipmi,probe)
good "a pattern"
topology+=$(level "$rack" probe)
bad "an attribute beside the pattern" "probe may fence a"
topology+=$(level "$a" ipmi)
good "the name replaces both"
topology=$(level "$rack" ipmi,probe; level 'target-pattern="("' ipmi)
bad "another value, and an invalid pattern" "probe may fence b"
topology=$(level "$rack" ipmi,probe; level 'target="B"' ipmi)
good "an attribute, and a name in capitals"
devices=$probe$(device pa fence_apc pcmk_host_list=a; device pb fence_apc pcmk_host_list=b)
topology=$(level "$all" probe,pa)
bad "the other node's power device" "no fencing level of b can succeed"

if CIB_file=$dir/none fencing_cuts_off; then
	echo "no configuration: not refused"
	failed=1
fi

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
