# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it, and there
#
# domain.sh - the libvirt domain web on a finished cluster of three nodes with systemd.
#
#   domain_cluster            nothing of remus-ha is configured or enabled
#   domain_install [OPTION...]    by virt-install on alpha; its guest has sshd and the drivers of all
#                             its virtio devices
#                             DOMAIN_NIC has further options of --network; with DOMAIN_BASE=1 its
#                             disk has a backing file
#   session_start             one ssh session from the client
#   session_works             bulk data goes through it in both directions, and arrives whole

DOMAIN_MODULES="virtio_console virtio_balloon virtio-gpu virtio-rng"

domain_cluster() {
	local n
	packages_need systemd libvirt adopt
	NODE_DIRS="$NODE_DIRS /var/lib/libvirt"
	VMS=(web)
	VM_ADDR["web"]=${VM_ADDR["vm1"]}
	for n in alpha beta gamma; do
		mkdir -p "$(host_dir "$n" disk/var/lib/libvirt)"
	done
	nodes_with_systemd
	trio_cluster
	libvirt_start alpha
}

# For archive_cached: the modules with those that they need, and their order.
domain_make_modules() { # TMP PACKAGE
	local x=$1/x version file
	(cd "$1" && packages_apt download "$2") && dpkg -x "$1"/*.deb "$x" || return
	[ -e "$x/lib" ] || ln -s usr/lib "$x/lib"
	version=$(ls "$x/lib/modules")
	depmod -b "$x" "$version" && mkdir "$1/out" || return
	# shellcheck disable=SC2086 # words
	modprobe -d "$x" -S "$version" -a -D $DOMAIN_MODULES | awk '/^insmod/ && !n[$2]++ { print $2 }' |
		while read -r file; do
			xz -dcf "$file" >"$1/out/${file##*/}.ko"
			echo "${file##*/}.ko"
		done >"$1/out/order"
}

domain_initrd() {
	local root=$LAB_DIR/ssh-root package modules
	package=$(guest_kernel_package)
	archive_cached modules domain-modules "$(sha256sum <<<"$package $DOMAIN_MODULES" | cut -c 1-16)" \
		domain_make_modules "$package" >&2
	rm -rf "$root" "$LAB_DIR"/ssh-key*
	mkdir -p "$root"/{serve,etc/dropbear,root/.ssh}
	cp -r "$modules" "$root/more"
	guest_copy_program /usr/sbin/dropbear /bin/dropbear "$root"
	ssh-keygen -q -t ed25519 -N '' -f "$LAB_DIR/ssh-key"
	cp "$LAB_DIR/ssh-key.pub" "$root/root/.ssh/authorized_keys"
	echo root::0:0::/root:/bin/sh >"$root/etc/passwd"
	install /dev/stdin "$root/serve/sshd" <<-'END'
	#!/bin/sh
	while read -r m; do insmod "/more/$m"; done </more/order 2>/dev/null
	sh -i </dev/ttyS0 >/dev/ttyS0 2>&1 &
	exec dropbear -FERs
	END
	cat "$GUEST_INITRD"
	(cd "$root" && find . | cpio --quiet -o -H newc)
}

domain_install() {
	local images append
	images=$(host_dir alpha "disk$LIBVIRT_IMAGES")
	append=$(guest_append "${VM_ADDR[web]}/24" "$CLIENT_IP" "" remus.disk=1 remus.button=0)
	guest_disk "$LAB_DIR/web.img"
	qemu-img convert -O qcow2 "$LAB_DIR/web.img" "$images/web.qcow2"
	if [ -n "${DOMAIN_BASE:-}" ]; then
		mv "$images"/{web,base}.qcow2
		qemu-img create -q -f qcow2 -F qcow2 -b base.qcow2 "$images/web.qcow2"
	fi
	cp "$GUEST_KERNEL" "$images/kernel"
	domain_initrd >"$images/initrd"
	[ $# -gt 0 ] || set -- --graphics vnc
	# One vCPU, for the races of QEMU's emulation: remus-requirements(7).
	on alpha virt-install -q --virt-type qemu --name web --memory 256 --vcpus 1 --osinfo debian11 --import \
		--disk "$LIBVIRT_IMAGES/web.qcow2" --network "bridge=br0${DOMAIN_NIC:-}" --noautoconsole "$@" \
		--boot "kernel=$LIBVIRT_IMAGES/kernel,initrd=$LIBVIRT_IMAGES/initrd,kernel_args='$append'"
	wait_for 180 "an answer of web" vm_ping web
}

session_start() {
	local ssh=(ssh -F none -i "$LAB_DIR/ssh-key" -o StrictHostKeyChecking=no -o BatchMode=yes
		-o UserKnownHostsFile=/dev/null -o ConnectTimeout=20 -S /run/web.ssh "root@${VM_ADDR[web]}")
	quiet client rm -f /run/web.ssh
	wait_for 120 "sshd in the guest" quiet client "${ssh[@]}" -n true
	host_spawn client ssh "${ssh[@]}" -MN
	wait_for 60 "an ssh session" quiet client test -S /run/web.ssh
	head -c 1M /dev/urandom >"$LAB_DIR/bulk"
}

# The proxy keeps ssh from making another connection.
in_session() { quiet client timeout 120 ssh -F none -o ProxyCommand=false -S /run/web.ssh web "$@"; }

session_works() {
	in_session cat <"$LAB_DIR/bulk" >"$LAB_DIR/echoed" || die "the ssh session has broken"
	cmp "$LAB_DIR/bulk" "$LAB_DIR/echoed"
	say "the ssh session works"
}
