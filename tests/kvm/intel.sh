# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# intel.sh - a host of the KVM lab with Intel's VMX, EPT and PML, which Bochs emulates.
#
#   intel_boot DIR      as host_boot of run
#   intel_collect DIR   DIR/out gets what the host has reported so far
#
# Bochs has neither virtio nor 9p.  So the host's root is an initramfs with the product, QEMU and the
# programs of inside.sh, and it reports on its second serial port.  APICv is off: Bochs 3.0 loses
# virtual interrupts at EPT violations.

BOCHS_VERSION=3.0
INTEL_PROGRAMS="bash ip nsenter unshare mount umount env grep sed find cmp od head tail tr cat
	mktemp timeout sleep dd xargs stat flock qemu-system-x86_64"

# From Debian 13's archive, on every release: the one in Debian 12 is older.
bochs_make() {
	local apt=(-q -o "Dir::Etc::sourcelist=$1/sources.list" -o "Dir::Etc::sourceparts=$1/src"
		-o "Dir::Cache=$1/cache" -o "Dir::State::lists=$1/lists" -o APT::Sandbox::User=root)
	cd "$1" || return
	mkdir -p out src lists/partial cache/archives/partial
	archive_sources deb-src | sed -nE 's/ [a-z]+ main$/ trixie main/p' >sources.list
	apt-get "${apt[@]}" update
	apt-get "${apt[@]}" source --download-only --tar-only bochs
	tar -xf bochs_"$BOCHS_VERSION"*.tar.* -C src --strip-components=1
	cd "$(dirname "$(find src -name configure.ac | head -n 1)")" || return
	[ -x configure ] || autoconf
	PATH=/usr/bin:/bin # no compiler cache
	CXXFLAGS=-O2 ./configure --enable-x86-64 --enable-vmx=2 --enable-avx --enable-evex --enable-pci \
		--enable-cpu-level=6 --enable-all-optimizations --enable-long-phy-address --with-nogui \
		--disable-docbook --disable-readline --disable-stats --enable-cdrom
	make -j"$(nproc)" bochs
	cp bochs "$1/out/"
}

bochs() {
	local digest dir
	packages_need intel
	digest=$({ echo "$BOCHS_VERSION" && declare -f bochs_make; } | sha256sum)
	archive_cached dir bochs "${digest:0:16}" bochs_make
	BOCHS=$dir/bochs
}

intel_copy() { # ROOT FILE...: at their own paths, with the libraries that they need
	{
		printf '%s\n' "${@:2}"
		ldd "${@:2}" 2>/dev/null | grep -o '[[:space:]]/[^ ]*' | tr -d ' \t' || :
	} | sort -u | while read -r file; do
		install -D "$file" "$1$file"
	done
}

intel_root() { # ROOT DIR
	local root=$1 d program files=()
	mkdir -p "$root"/{usr/{bin,sbin,lib,lib64},proc,sys,dev,run,scratch,etc,lab,boot,var}
	for d in bin sbin lib lib64; do
		ln -s "usr/$d" "$root/$d"
	done
	ln -s ../run "$root/var/run"
	for program in $INTEL_PROGRAMS; do
		files+=("$(PATH=/usr/bin:/usr/sbin type -P "$program")")
	done
	mapfile -t -O ${#files[@]} files < <(find "$PRODUCT_ROOT" -type f -perm -100)
	intel_copy "$root" "${files[@]}" /bin/busybox /usr/share/seabios/bios-256k.bin \
		/usr/share/qemu/{kvmvapic,multiboot_dma}.bin "$TESTS_DIR"/{lib,kvm}/*.sh "$WORK"/{tiny,orders}
	! grep -q ^shell "$2/todo" ||
		intel_copy "$root" "$GUEST_KERNEL" "$GUEST_INITRD" /usr/share/qemu/pvh.bin
	for program in $(/bin/busybox --list); do
		[ -e "$root/usr/bin/$program" ] || [ -e "$root/usr/sbin/$program" ] ||
			ln -s busybox "$root/usr/bin/$program"
	done
	cp /etc/{passwd,group,os-release} "$root/etc/"
	cp "$2"/{env,todo} "$root/lab/"
	cp "$KVM_KERNEL"/modules/{veth,irqbypass,kvm,kvm-intel}.ko "$root/boot/"
	install "$TESTS_DIR/kvm/intel-init.sh" "$root/init"
}

intel_cd() { # DIR
	local cd=$1/cd
	mkdir "$cd"
	mv "$1/root.cpio" "$cd/root"
	cp "$KVM_KERNEL/vmlinuz" "$(archive_unpacked isolinux)/usr/lib/ISOLINUX/isolinux.bin" \
		"$(archive_unpacked syslinux-common)/usr/lib/syslinux/modules/bios/ldlinux.c32" "$cd/"
	printf '%s\n' "default linux" "label linux" "kernel vmlinuz" \
		"append initrd=root panic=-1 reboot=t console=ttyS0,115200 quiet \
mitigations=off tsc=reliable cryptomgr.notests nokaslr no_timer_check init_on_alloc=0" >"$cd/isolinux.cfg"
	genisoimage -quiet -o "$1/cd.iso" -b isolinux.bin -no-emul-boot -boot-load-size 4 \
		-boot-info-table "$cd"
}

# Its clock counts instructions, as that of the AMD host does.
intel_boot() {
	bochs
	cp "$WORK/env" "$1/"
	intel_root "$1/root" "$1"
	(cd "$1/root" && find . | cpio --quiet -o -H newc -R 0:0) >"$1/root.cpio"
	rm -rf "${1:?}/root"
	intel_cd "$1"
	cat >"$1/bochsrc" <<-END
		memory: guest=1536, host=1536
		romimage: file=$(archive_unpacked bochsbios)/usr/share/bochs/BIOS-bochs-latest
		vgaromimage: file=$(archive_unpacked vgabios)/usr/share/vgabios/vgabios.bin
		cpu: model=corei7_icelake_u, ips=1000000000, reset_on_triple_fault=0, ignore_bad_msrs=1
		clock: sync=none, time0=utc
		pci: enabled=1, chipset=i440fx
		ata0-master: type=cdrom, path=$1/cd.iso, status=inserted
		boot: cdrom
		com1: enabled=1, mode=file, dev=$1/host.console
		com2: enabled=1, mode=file, dev=$1/reports
		display_library: nogui
		log: $1/bochs.log
		panic: action=fatal
		error: action=ignore
		info: action=ignore
	END
	"$BOCHS" -q -f "$1/bochsrc" </dev/null >"$1/qemu.log" 2>&1 &
	# shellcheck disable=SC2034 # for run
	HOST=$!
}

# A line is "CASE log TEXT" or "CASE status N".
intel_collect() {
	local name kind text
	[ -e "$1/reports" ] || return 0
	tr -d '\r' <"$1/reports" | while read -r name kind text; do
		[ "$kind" = status ] && [ ! -e "$1/out/$name" ] || continue
		mkdir -p "$1/out/$name"
		tr -d '\r' <"$1/reports" | sed -n "s/^$name log //p" >"$1/out/$name/case.log"
		echo "$text" >"$1/out/$name/status"
	done
}
