# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it, and there
#
# lab.sh - a cluster of alpha and beta with libvirt, Open vSwitch and libvirt's networks.
#
#   domains_lab            once: the cables that probe.py describes, and the guest's disk
#   domains_cluster        a new cluster
#   disks_make NAME        that domain's, on alpha; a block device on beta too

BLOCKS= # a directory: NODE.NAME has the number of a loop device

guest_make() { # DIR: gets the disks 1.img and 2.img
	local from=$TESTS_DIR/domains/guest key=/usr/share/ovmf/PkKek-1-snakeoil
	local cc=$TESTS_DIR/lib/flat-cc
	"$cc" -Wl,-Ttext=0x7c00,-e0 -o "$1/boot.bin" "$from/boot.S"
	"$cc" -std=gnu23 -Os -Wall -Wextra -Werror -ffreestanding -fpie -fno-stack-protector \
		-fno-strict-aliasing -fno-jump-tables -fcf-protection=none -mno-red-zone \
		-mgeneral-regs-only --param=min-pagesize=0 -T "$from/guest.ld" -o "$1/guest.bin" \
		"$from/start.S" "$from"/*.c
	# The password is in the package's README.Debian.
	openssl pkey -in "$key.key" -passin pass:snakeoil -out "$1/key"
	sbsign --key "$1/key" --cert "$key.pem" --output "$1/guest.efi" "$1/guest.bin" 2>"$1/sbsign.log" ||
		die "sbsign: $(<"$1/sbsign.log")"
	{ cat "$1/boot.bin"; printf disk1; } >"$1/1.img"
	dd if="$1/guest.bin" of="$1/1.img" seek=2 status=none
	truncate -s 4M "$1/1.img"
	mformat -i "$1/1.img@@1M" -T 6144 ::
	mmd -i "$1/1.img@@1M" ::EFI ::EFI/BOOT
	mcopy -i "$1/1.img@@1M" "$1/guest.efi" ::EFI/BOOT/BOOTX64.EFI
	printf disk2 | dd of="$1/2.img" seek=1 status=none
	truncate -s 2M "$1/2.img"
}

# libvirt limits a rate with these (virnetdevbandwidth.c), and starts no domain if that fails.
kernel_limits_rates() {
	unshare -n sh -ec 'tc qdisc add dev lo root sfq; tc qdisc add dev lo ingress
		tc filter add dev lo parent ffff: u32 match u32 0 0 police rate 1mbit burst 9k drop' \
		2>/dev/null
}

cable() { ip -n "$LAB_SWITCH" link add "$2-$1" up type veth peer name "$3" netns "$(host_ns "$1")"; }

blocks_detach() {
	local file
	for file in "$BLOCKS"/*.loop; do
		[ ! -e "$file" ] || losetup -d "$(<"$file")"
		rm -f "$file"
	done
}

domains_lab() {
	local n
	cluster_lab
	cluster_hub on
	NODE_DIRS="$NODE_DIRS /var/lib/libvirt"
	BLOCKS=$LAB_DIR/blocks
	mkdir "$BLOCKS" "$LAB_DIR/guest"
	on_exit blocks_detach
	guest_make "$LAB_DIR/guest"
	lab_bridge brt
	for n in alpha beta; do
		cable "$n" o trunk0
		cable "$n" n tenant0
		ip -n "$LAB_SWITCH" link set "o-$n" master brt
		ip -n "$(host_ns "$n")" -batch - <<-END
		link set trunk0 up
		link set tenant0 master br0 up
		link set tenant0 type bridge_slave isolated on
		END
	done
	RATES_ARE_STATED=
	kernel_limits_rates || RATES_ARE_STATED=1
	[ -z "$RATES_ARE_STATED" ] ||
		echo "# this kernel cannot limit a rate for libvirt: the rate that libvirt states is the oracle"
	nodes_with_systemd
	node_join() {
		node_equip "$1"
		quiet "$1" timeout 120 systemctl start pacemaker
	}
}

network() { # NODE NAME BRIDGE XML
	local dir
	dir=$(host_dir "$1" disk/etc/libvirt/qemu/networks)
	mkdir -p "$dir/autostart"
	echo "<network><name>$2</name><forward mode='bridge'/><bridge name='$3'/>$4</network>" >"$dir/$2.xml"
	ln -s "../$2.xml" "$dir/autostart"
}

libvirt_configure() { # NODE
	local ovs="<virtualport type='openvswitch'/>" vlan="<vlan><tag id='193'/></vlan>" rate
	rate="average='32' peak='32' burst='32'"
	rate="<bandwidth><inbound $rate/><outbound $rate/></bandwidth>"
	mkdir -p "$(host_dir "$1" disk/var/lib/libvirt)"
	network "$1" vlan ovsbr0 "$ovs$vlan"
	network "$1" isolated br0 "<port isolated='yes'/>"
	# A network's own <bandwidth> is that of its bridge, not of each port.
	network "$1" rate br0 "<portgroup name='usual' default='yes'>$rate</portgroup>"
	network "$1" vlan-groups ovsbr0 "$ovs<portgroup name='usual' default='yes'>${vlan/193/31}</portgroup>
		<portgroup name='chosen'>$vlan</portgroup>"
	network "$1" rate-groups br0 "<portgroup name='usual' default='yes'/>
		<portgroup name='chosen'>$rate</portgroup>"
	cp -r /usr/share/libvirt/nwfilter "$(host_dir "$1" disk/etc/libvirt)"
}

block_appears() { # NODE NAME
	local loop
	loop=$(<"$BLOCKS/$1.$2.loop")
	quiet "$1" sh -ec "mkdir -p /dev/vg0; mknod -m 660 $loop b $(stat -c '%Hr %Lr' "$loop")
		ln -s ../${loop##*/} /dev/vg0/$2"
}

# After each boot.  Without /dev/kvm, both libvirt and remusd emulate the CPU.  A host's network
# namespace outlives it, with the rules of its filters.  libvirt isolates a port through sysfs, where
# virtual/net has only the host's own interfaces.
node_equip() {
	local file
	quiet "$1" sh -ec 'rm -f /dev/kvm; ebtables -t nat -F; ebtables -t nat -X
		net=/sys/devices/virtual/net; mount --bind $net $net; mount -o remount,bind,rw $net
		mkdir -p /run/openvswitch; ovsdb-tool create /run/openvswitch/db'
	[ -z "$RATES_ARE_STATED" ] || quiet "$1" mount --bind /bin/true /usr/sbin/tc
	host_spawn "$1" ovsdb ovsdb-server /run/openvswitch/db --remote=punix:/run/openvswitch/db.sock
	wait_for 30 "ovsdb on $1" quiet "$1" ovs-vsctl --no-wait init
	host_spawn "$1" ovs ovs-vswitchd
	quiet "$1" ovs-vsctl --timeout=60 add-br ovsbr0 -- set bridge ovsbr0 datapath_type=netdev \
		-- add-port ovsbr0 trunk0
	quiet "$1" ip link set ovsbr0 up
	for file in "$BLOCKS/$1".*.loop; do
		[ ! -e "$file" ] || block_appears "$1" "$(basename "${file#"$BLOCKS/$1".}" .loop)"
	done
	libvirt_start "$1"
}

domains_cluster() {
	cluster_wipe
	blocks_detach
	libvirt_configure alpha
	libvirt_configure beta
	trio_cluster alpha beta
}

disks_make() {
	local i kind path from to n
	while read -r i kind path; do
		from=$LAB_DIR/guest/$i.img to=$(host_dir alpha "disk$path")
		case $kind in
		raw | qcow2) qemu-img convert -f raw -O "$kind" "$from" "$to" ;;
		backing)
			qemu-img convert -f raw -O qcow2 "$from" "$to.base"
			qemu-img create -q -f qcow2 -F qcow2 -b "${to##*/}.base" "$to"
			;;
		block)
			cp "$from" "$BLOCKS/alpha.$1-$i"
			truncate -r "$from" "$BLOCKS/beta.$1-$i"
			for n in alpha beta; do
				losetup --find --show "$BLOCKS/$n.$1-$i" >"$BLOCKS/$n.$1-$i.loop"
				block_appears "$n" "$1-$i"
			done
			;;
		esac
	done <"$DOMAINS/$1/disks"
}
