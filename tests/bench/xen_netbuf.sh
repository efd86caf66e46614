# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# xen_netbuf.sh - lets `xl remus` buffer the network.  Debian builds libxenlight without libnl, and so
# without that.  Needs tests/xen/lib.sh.
#
#   xen_netbuf            builds the library from Debian's source, once
#   xen_netbuf_on HOST    installs it in /opt/netbuf, with the tools of xl's script

xen_netbuf_make() { # TMP
	local deb
	archive_source "$1" xen "$XEN_VERSION."
	cd "$1/src" || return
	PATH=/usr/bin:/bin # Debian's python
	cp /usr/share/misc/config.{guess,sub} .
	./autogen.sh
	./configure --prefix=/usr --sysconfdir=/etc --localstatedir=/var --with-libexec-leaf-dir="xen-$XEN_VERSION" \
		--disable-{stubdom,docs,qemu-traditional,rombios,ocamltools,golang,systemd,ipxe,seabios} --with-system-qemu
	make -C tools/include
	make -C tools/libs -j"$(nproc)" debug=n
	mkdir -p "$1/root/opt/netbuf" "$1/out"
	cp "tools/libs/light/libxenlight.so.$XEN_VERSION" "$1/root/opt/netbuf/"
	install -D -t "$1/root/etc/xen/scripts" tools/hotplug/Linux/remus-netbuf-setup
	cd "$1" || return
	packages_apt download libnl-utils libnl-{cli,genl,nf}-3-200 net-tools
	for deb in *.deb; do dpkg -x "$deb" root; done
	ln -s libnl-3 root/usr/lib/x86_64-linux-gnu/libnl # where nl-qdisc-add looks for its modules
	tar -C root --exclude=share -cf out/files.tar .
}

xen_netbuf() {
	packages_need libxl
	archive_cached XEN_NETBUF xen-netbuf "$(xen_digest_hypervisor)" xen_netbuf_make
}

xen_netbuf_on() {
	xen_send "$1" "$XEN_NETBUF/files.tar" /tmp/files.tar
	xen_on "$1" sh -c 'tar -C / --keep-directory-symlink -xf /tmp/files.tar && ip link add ifb0 type ifb' </dev/null
}
