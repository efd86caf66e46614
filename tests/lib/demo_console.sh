# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# demo_console.sh - the cluster of demo_cluster.sh, with Cockpit and a libvirt domain on gamma.  It
# takes commands until it is told to stop.  tests/cockpit/lab.js reads what it prints.
# shellcheck disable=SC2034,SC2154 # set for tests/demo, and by it

# shellcheck source=tests/lib/demo_cluster.sh
. "$TESTS_DIR/lib/demo_cluster.sh"
# shellcheck source=tests/lib/libvirt.sh
. "$TESTS_DIR/lib/libvirt.sh"
# shellcheck source=tests/lib/cockpit.sh
. "$TESTS_DIR/lib/cockpit.sh"

demo_packages+=" libvirt cockpit"
NODE_DIRS+=" /var/lib/libvirt"
CONSOLE_HOST=gamma

console_domain() {
	local images
	images=$(host_dir "$CONSOLE_HOST" "disk$LIBVIRT_IMAGES")
	guest_disk "$images/web.img" "$VM_DISK"
	cp "$GUEST_KERNEL" "$images/kernel"
	cp "$GUEST_INITRD" "$images/initrd"
	virsh_on "$CONSOLE_HOST" define /dev/stdin <<-END
	<domain type='qemu'>
	  <name>web</name>
	  <memory unit='MiB'>256</memory>
	  <os>
	    <type machine='q35'>hvm</type>
	    <kernel>$LIBVIRT_IMAGES/kernel</kernel>
	    <initrd>$LIBVIRT_IMAGES/initrd</initrd>
	    <cmdline>$(guest_append "${VM_ADDR[vm2]}/24" "$CLIENT_IP" "" remus.disk=1 remus.button=0)</cmdline>
	  </os>
	  <features><acpi/></features>
	  <devices>
	    <disk type='file'><source file='$LIBVIRT_IMAGES/web.img'/><target dev='vda' bus='virtio'/></disk>
	    <interface type='bridge'><source bridge='br0'/><model type='virtio'/></interface>
	    <serial type='pty'/>
	    <controller type='usb' model='none'/>
	    <memballoon model='none'/>
	  </devices>
	</domain>
	END
	virsh_on "$CONSOLE_HOST" start web
}

demo_start() {
	local h
	step "Starting a cluster of three nodes with Corosync and Pacemaker"
	cluster_lab
	on_exit explain_failure
	cluster_hub on
	for h in alpha beta gamma; do
		mkdir -p "$(host_dir "$h" disk/var/lib/libvirt)"
	done
	trio_cluster

	step "Creating the protected VM $VM, and on $CONSOLE_HOST the libvirt domain web"
	vm_files "$VM" "witness = nodes"
	vm_on_all "$VM"
	as_root alpha pcs resource create "$VM" ocf:remus:vm "config=/etc/remus/$VM.conf" promotable
	cockpit_start "$CONSOLE_HOST"
	cockpit_relay "$CONSOLE_HOST"
	libvirt_start "$CONSOLE_HOST"
	console_domain >/dev/null
	await_protection
	await 30 "an answer of the domain web" vm_ping vm2
}

console_help() {
	say "  pull [HOST]   pull that host's cord; without a name, that of $VM's primary"
	say "  plug          confirm that the dead hosts are off, and power them on"
	say "  quit          stop the demo, and remove everything"
}

console_pull() { # [HOST]
	local host=${1:-$(where_promoted "$VM-clone")}
	if [[ " ${NODES[*]} " != *" $host "* ]] || ! host_running "$host"; then
		say "Name a host that runs: ${NODES[*]}."
	elif [ "$(console_dead_hosts)" ]; then
		say "Three nodes survive one failure at a time: type plug first."
	else
		cord_pull "$host"
		say "$host is dead, and its fence device with it."
		[ "$host" != "$CONSOLE_HOST" ] || say "The console was on $host: log in again after plug."
	fi
}

console_dead_hosts() {
	local h
	for h in "${NODES[@]}"; do
		host_running "$h" || echo "$h"
	done
}

console_plug() {
	local h
	for h in $(console_dead_hosts); do
		cord_plug "$h"
		[ "$h" = "$CONSOLE_HOST" ] || continue
		cockpit_start "$h"
		libvirt_start "$h"
	done
	say "All hosts are on."
}

demo_console() {
	local word host
	step "The console is ready, for a browser on this computer"
	say "  address:  $COCKPIT_URL/remus"
	say "  user:     $COCKPIT_USER"
	say "  password: $COCKPIT_PASSWORD"
	say "Log in, and turn on administrative access in the top bar.  That is root on this computer."
	note "For a shell on $CONSOLE_HOST: $(inside "$CONSOLE_HOST") bash"
	say "Watch the page, and type here:"
	console_help
	while read -rp "> " word host; do
		case $word in
		pull) console_pull "$host" ;;
		plug) console_plug ;;
		quit) return ;;
		*) console_help ;;
		esac
	done
	[ ! -t 0 ] || return 0
	say "There is no more input.  To stop the demo: kill $$"
	while :; do sleep 1; done
}
