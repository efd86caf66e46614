#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# import --domain keeps or names what a domain gets from its host: networks, qemu.conf, hooks and the
# headers of its images.  virsh is a stand-in.
set -eu
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
ctl=${top_builddir:-.}/src/remusctl
grep -q 'define HAVE_LIBXML2' "${top_builddir:-.}/config.h" || cannot_run "built without the import of XML"
if [ "${1:-}" != inside ]; then
	unshare -rm true || cannot_run "needs a mount namespace"
	exec unshare -rm "$BASH" "$0" inside
fi
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
mount -t tmpfs none /etc
mkdir -p /etc/remus /etc/libvirt/hooks/network.d "$dir/bin"

uuid=11111111-2222-4333-8444-555555555530
cat >"$dir/bin/virsh" <<END
#!/bin/bash
shift 3
case \$1 in
list) [[ \$* != *--name* ]] || echo "$uuid web" ;;
undefine) touch $dir/undefined ;;
net-dumpxml) cat $dir/network ;;
dumpxml) cat $dir/domain ;;
vol-path) echo /srv/pool/\$5 ;;
esac
END
chmod +x "$dir/bin/virsh"
PATH=$dir/bin:$PATH

domain() { # DEVICES
	echo "<domain type='kvm'><name>web</name><uuid>$uuid</uuid><memory>65536</memory>" \
		"<os><type machine='q35'>hvm</type></os><devices>$1</devices></domain>" >"$dir/domain"
}
nic() { # NETWORK-ELEMENTS [SOURCE-ATTRIBUTES [NIC-ELEMENTS]]
	echo "<network><name>lan</name>$1</network>" >"$dir/network"
	domain "<interface type='network'><mac address='52:54:00:00:06:01'/>
		<source network='lan' ${2:-}/><model type='e1000'/>${3:-}</interface>"
}
keeps() { # REGEX...
	exits 0 "$ctl" import --domain web --keep-guards
	says "$@"
}
has_nic() { keeps "^nic += web0 bridge=br0 ${1:+$1 }mac=[^ ]* model=e1000${2:+ $2}\$"; }
warns() { # REGEX
	rm -f "$dir/undefined"
	gives 2 "no longer in force: $1.*nothing was changed" "$ctl" import --domain web --keep-guards
	[ ! -e "$dir/undefined" ] || fail "the domain is undefined in spite of: $out"
	gives 0 "warning: no longer in force: $1" "$ctl" import --domain web
}
tag() { echo "<vlan><tag id='$1'/></vlan>"; }
rate() { echo "<bandwidth><$1bound average='$2'/></bandwidth>"; }
BRIDGE="<forward mode='bridge'/><bridge name='br0'/>"
OVS="$BRIDGE<virtualport type='openvswitch'/>"
GROUPS_XML="<portgroup name='plain'/><portgroup name='slow'>$(tag 30)$(rate out 64)</portgroup>
	<portgroup name='usual' default='yes'>$(tag 20)$(rate in 128)</portgroup>"

echo "- the NIC comes before its port group, and that before the network"
nic "$BRIDGE"; has_nic
nic "$OVS$(tag 10)"; has_nic vlan=10
nic "$OVS$(tag 10)$GROUPS_XML"; has_nic vlan=20 in_rate=128K
nic "$OVS$(tag 10)$GROUPS_XML" "portgroup='slow'"; has_nic vlan=30 out_rate=64K
nic "$OVS$(tag 10)$GROUPS_XML" "portgroup='plain'"; has_nic vlan=10
nic "$OVS$(tag 10)$GROUPS_XML" "portgroup='gone'"; has_nic vlan=10
nic "$OVS$(tag 10)$GROUPS_XML" "" "$(tag 40)$(rate out 8)"; has_nic vlan=40 out_rate=8K
nic "$BRIDGE<port isolated='yes'/>"; has_nic "" isolated=on
nic "$BRIDGE<port isolated='yes'/>" "" "<port isolated='no'/>"; has_nic
nic "$OVS$(tag 10)" "bridge='br0' portid='1'"; has_nic # it was started without the VLAN

echo "- what a configuration cannot hold"
nic "$OVS<vlan trunk='yes'><tag id='5'/><tag id='6'/></vlan>"
warns 'the VLAN trunk of NIC 1 \(5, 6\).*all VLANs'
nic "$OVS<vlan trunk='yes'><tag id='5'/><tag id='6' nativeMode='untagged'/></vlan>"
warns 'the VLAN trunk.*only in the untagged one'; says '^nic.* vlan=6 '
nic "$OVS$(tag 0)"; warns 'VLAN 0'
nic "$BRIDGE$(rate in 128)"; warns 'the common rate limit'
nic "<bridge name='br0' macTableManager='libvirt'/>"; warns macTableManager
nic "$OVS<port isolated='yes'/>"; has_nic; says 'note: .*the isolation of NIC 1'
nic "$BRIDGE<virtualport type='openvswitch'><parameters profileid='a'/></virtualport>"
keeps 'note: .*<virtualport><parameters>'
nic "$BRIDGE<portgroup name='a' default='yes' trustGuestRxFilters='yes'/>"; keeps trustGuestRxFilters
nic "<forward mode='nat'/><bridge name='br0'/><mtu size='9000'/>"; keeps 'MTU 9000' 'br0, a host-local'
nic "<forward mode='vepa'><interface dev='eth0'/></forward>"; keeps 'uses macvtap'
nic "<forward mode='hostdev'/>"; gives 2 'NIC 1 is a device of the host' "$ctl" import --domain web

echo "- a network that cannot be read"
nic "$BRIDGE"
gives 2 "any VLAN.*network 'lan'.*--domain" "$ctl" import --keep-guards "$dir/domain"
echo '<network' >"$dir/network"; warns 'any VLAN.*prints no XML'
rm "$dir/network"; warns "any VLAN.*'virsh net-dumpxml' failed"
domain "<interface type='network'><source network='default' portgroup='slow'/></interface>"
gives 2 "any VLAN.*portgroup slow" "$ctl" import --keep-guards "$dir/domain"
gives 2 "in force: trunks of net0" "$ctl" import --keep-guards - \
	<<<$'name: a\nmemory: 64\nnet0: virtio,bridge=vmbr0,trunks=2;3'

echo "- hooks"
nic "$BRIDGE"
touch /etc/libvirt/hooks/{qemu,network.d/forward}
has_nic
[[ $out != *hook* ]] || fail "a file that libvirt does not run is named: $out"
chmod +x /etc/libvirt/hooks/{qemu,network.d/forward}
keeps 'hook /etc/libvirt/hooks/qemu:' 'hook /etc/libvirt/hooks/network.d/forward:'

echo "- qemu.conf"
conf() { printf '%s\n' "$@" >/etc/libvirt/qemu.conf; }
conf 'mac_filter = 1'; warns mac_filter
conf 'lock_manager = "lockd"'; warns 'lock_manager lockd'
domain "<graphics type='vnc'/>"
conf 'vnc_tls=1'; warns vnc_tls
conf 'vnc_sasl = 1 # by Kerberos'; warns vnc_sasl
conf '#vnc_password = "no"' 'vnc_tls = 0' 'vnc_tls_x509_verify = 1' 'spice_tls = 1' \
	' vnc_password = "a #b"' 'vnc_listen = "0.0.0.0"'
keeps '^display.*password_file=/etc/remus/web.vnc' 'vnc_listen 0.0.0.0'
[ "$(</etc/remus/web.vnc)" = 'a #b' ] || fail "the password is $(</etc/remus/web.vnc)"
domain "<graphics type='vnc' passwd='own'/>"; keeps password_file
[ "$(</etc/remus/web.vnc)" = own ] || fail "the password is $(</etc/remus/web.vnc)"
rm /etc/libvirt/qemu.conf

echo "- images"
domain "<disk type='volume'><source pool='a' volume='root'/><target dev='vda'/></disk>"
keeps '^disk += /srv/pool/root ' 'is taken for raw'
command -v qemu-img >/dev/null || exit 0
qemu-img create -q -f qcow2 -u -b base -F raw "$dir/top" 1M
disk() { domain "<disk type='file'><driver type='qcow2'/><source file='$dir/top'/>$1<target dev='vda'/></disk>"; }
disk ""; keeps 'disk vda has a backing file'
disk "<backingStore/>"; gives 2 '<backingStore/> hides' "$ctl" import --domain web
qemu-img create -q -f qcow2 "$dir/top" 1M
disk "<backingStore type='file'><source file='/srv/base'/></backingStore>"
keeps 'a backing file only in the XML'
