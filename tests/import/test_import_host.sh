#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# import keeps what confines a VM, or refuses.  With --domain that includes what the domain gets from its
# host: networks, qemu.conf, hooks and the headers of its images.  virsh is a stand-in.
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
	exits 0 "$ctl" import --domain web
	says "$@"
}
has_nic() { keeps "^nic += web0 bridge=br0 ${1:+$1 }mac=[^ ]* model=e1000${2:+ $2}\$"; }
loses() { # KINDS REGEX [SOURCE...]
	local source=("${@:3}")
	[ $# -gt 2 ] || source=(--domain web)
	rm -f "$dir/undefined" /etc/remus/web.*
	gives 2 "no longer in force: $2.*nothing was changed.* --lose $1\$" "$ctl" import "${source[@]}"
	[[ ! -e $dir/undefined && -z $(ls /etc/remus) ]] || fail "something has changed in spite of: $out"
	gives 0 "warning: no longer in force: $2" "$ctl" import "${source[@]}" --lose "$1"
}
proxmox_loses() { # KINDS REGEX LINE...
	printf '%s\n' "name: web" "memory: 64" "${@:3}" >"$dir/pve"
	loses "$1" "$2" "$dir/pve"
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
loses vlan 'the VLAN trunk of NIC 1 \(5, 6\).*all VLANs'
nic "$OVS<vlan trunk='yes'><tag id='5'/><tag id='6' nativeMode='untagged'/></vlan>"
loses vlan 'the VLAN trunk.*only in the untagged one'; says '^nic.* vlan=6 '
nic "$OVS$(tag 0)"; loses vlan 'VLAN 0'
nic "$BRIDGE$(rate in 128)"; loses limit 'the common rate limit'
nic "<bridge name='br0' macTableManager='libvirt'/>"; loses filter macTableManager
nic "$OVS<port isolated='yes'/>"; has_nic; says 'note: .*the isolation of NIC 1'
nic "$BRIDGE<virtualport type='openvswitch'><parameters profileid='a'/></virtualport>"
loses filter 'the VLAN and rules that a network controller'
nic "$BRIDGE<portgroup name='a' default='yes' trustGuestRxFilters='yes'/>"; keeps trustGuestRxFilters
nic "<forward mode='nat'/><bridge name='br0'/><mtu size='9000'/>"; keeps 'MTU 9000' 'br0, a host-local'
nic "<forward mode='vepa'><interface dev='eth0'/></forward>"; loses isolation 'the isolation of NIC 1.*macvtap'
nic "<forward mode='hostdev'/>"; gives 2 'NIC 1 is a device of the host' "$ctl" import --domain web

echo "- a network that cannot be read"
nic "$BRIDGE"
loses network "any VLAN.*network 'lan'.*--domain" "$dir/domain"
echo '<network' >"$dir/network"; loses network 'any VLAN.*prints no XML'
rm "$dir/network"; loses network "any VLAN.*'virsh net-dumpxml' failed"
domain "<interface type='network'><source network='default' portgroup='slow'/></interface>"
loses network "any VLAN.*portgroup slow" "$dir/domain"

echo "- the domain's own settings"
interface() { domain "<interface type='$1'><source $2/>${3:-}</interface>"; }
beside_devices() { domain ""; sed -i "s|</domain>|$1&|" "$dir/domain"; }
interface direct "dev='eth0' mode='private'"; loses isolation 'the isolation of NIC 1'
interface ethernet "" "<link state='down'/>"; loses filter 'the filter, isolation or unplugged'
interface bridge "bridge='br-int'" "<virtualport type='openvswitch'/>"; loses filter 'the VLAN and rules'
interface bridge "bridge='br0'" "<virtualport type='openvswitch'><parameters interfaceid='1'/></virtualport>
	<model type='virtio-net'/>"
keeps '^nic.* model=virtio '
beside_devices "<seclabel type='static' model='selinux'><label>a</label></seclabel>"; loses label 'the security label'
beside_devices "<seclabel type='dynamic' model='apparmor'><label>a</label></seclabel>"; keeps '^name'
beside_devices "<launchSecurity type='sev'/>"; loses encryption '<launchSecurity>'
beside_devices "<commandline><arg value='-snapshot'/></commandline>"; loses read-only '.* -snapshot'
beside_devices "<override><device><frontend><property name='readonly'/></frontend></device></override>"
loses read-only 'the write protection'
domain "<lease/>"; loses lock '<lease>'
domain "<disk type='block'><source dev='/dev/drbd0'/><target dev='vda'/></disk>"
loses drbd "DRBD's mirror of /dev/drbd0"

echo "- Proxmox"
proxmox_loses vlan 'trunks of net0' 'net0: virtio,bridge=vmbr0,trunks=2;3'
proxmox_loses filter 'firewall of net0' 'net0: virtio,bridge=vmbr0,firewall=1'
proxmox_loses filter 'link_down of net0' 'net0: virtio,link_down=1'
proxmox_loses network 'the VLAN and isolation of dmz' 'net0: virtio,bridge=dmz'
proxmox_loses hook hookscript 'hookscript: local:snippets/a'
proxmox_loses encryption amd-sev 'amd-sev: std'
proxmox_loses secure-boot 'Secure Boot' 'bios: ovmf' 'efidisk0: /e.raw,efitype=4m,pre-enrolled-keys=1'
proxmox_loses drbd DRBD 'scsi0: /dev/drbd/by-res/web/0'

echo "- an order covers only what it names"
proxmox_loses filter,limit cpulimit 'cpulimit: 1' 'net0: virtio,bridge=vmbr0,firewall=1'
for order in --lose=filter --lose=vlan,limit --keep-guards; do
	gives 2 'nothing was changed.* --lose filter,limit$' "$ctl" import "$dir/pve" "$order"
done
for order in all "" "filter," filter,limits; do
	gives 2 "lose takes some of vlan,.*,drbd, not '$order'" "$ctl" import "$dir/pve" --lose "$order"
done

echo "- displays"
is_locked() { # REGEX
	rm -f /etc/remus/web.vnc
	keeps '^display.* password_file=/etc/remus/web.vnc' "new password.*because it .*$1"
	[[ $(stat -c %a /etc/remus/web.vnc) = 600 && $(</etc/remus/web.vnc) =~ ^[[:graph:]]{8}$ &&
		$(</etc/remus/web.vnc) != "${password:-}" ]] || fail "the password is $(</etc/remus/web.vnc)"
	password=$(</etc/remus/web.vnc)
	[[ $out != *"$password"* ]] || fail "the password is printed"
}
domain "<video><model type='vga'/></video>"; is_locked 'no network port'
keeps password_file
[ "$(</etc/remus/web.vnc)" = "$password" ] || fail "a repeated import has changed the password"
for graphics in "type='vnc' socket='/a'>" "type='vnc' passwd='known'><listen type='socket'/>" \
	"type='spice' autoport='yes'><listen type='none'/>" "type='spice'>" "type='sdl'>" "type='dbus'>"; do
	domain "<graphics $graphics</graphics>"; is_locked 'network port'
done
domain "<graphics type='spice' port='5901' defaultMode='secure'/>"; is_locked TLS
domain "<graphics type='spice' port='5901' passwd='more than eight'/>"; is_locked 'longer password'
domain "<graphics type='vnc' passwd=''/>"; is_locked empty
domain "<graphics type='vnc' passwd='old' passwdValidTo='2016-01-01T00:00:00'/>"; is_locked expires
for graphics in "type='spice' autoport='yes'>" "type='vnc'><listen type='address' address='0.0.0.0'/>"; do
	domain "<graphics $graphics</graphics>"; keeps '^display += vnc:127.0.0.1:[0-9]+$'
done
printf '%s\n' "name: web" "memory: 64" >"$dir/pve"
for file in "$dir/domain" "$dir/pve"; do # virsh dumpxml leaves the password out
	exits 0 "$ctl" import "$file"
	says '^display.* password_file=/etc/remus/web.vnc' 'stays closed until'
done

echo "- hooks"
nic "$BRIDGE"
touch /etc/libvirt/hooks/{qemu,network.d/forward}
has_nic
[[ $out != *hook* ]] || fail "a file that libvirt does not run is named: $out"
chmod +x /etc/libvirt/hooks/{qemu,network.d/forward}
loses hook ".*hooks/qemu,.*hooks/network.d/forward,"
rm -r /etc/libvirt/hooks

echo "- qemu.conf"
conf() { printf '%s\n' "$@" >/etc/libvirt/qemu.conf; }
conf 'mac_filter = 1'; loses filter mac_filter
conf 'lock_manager = "lockd"'; loses lock 'lock_manager lockd'
domain "<graphics type='vnc'/>"
conf 'vnc_tls=1'; is_locked TLS
conf 'vnc_sasl = 1 # by Kerberos'; is_locked SASL
conf 'vnc_auto_unix_socket = 1'; is_locked socket
conf '#vnc_password = "no"' 'vnc_tls = 0' 'vnc_tls_x509_verify = 1' 'spice_tls = 1' \
	' vnc_password = "a #b"' 'vnc_listen = "0.0.0.0"'
keeps '^display.*password_file=/etc/remus/web.vnc' 'vnc_listen 0.0.0.0'
[ "$(</etc/remus/web.vnc)" = 'a #b' ] || fail "the password is $(</etc/remus/web.vnc)"
domain "<graphics type='vnc' passwd='own'/>"; keeps password_file
[ "$(</etc/remus/web.vnc)" = own ] || fail "the password is $(</etc/remus/web.vnc)"
rm /etc/libvirt/qemu.conf
mkdir /etc/libvirt/qemu.conf
loses filter 'any filter or lock'; says 'new password.*may have had one'
rmdir /etc/libvirt/qemu.conf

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
