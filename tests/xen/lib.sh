# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# lib.sh - Xen hosts under QEMU, on the cables of tests/lib/hosts.sh.
#
#                 control       repl0        br0/svc0       ring0
#     alpha     10.77.9.1     10.77.1.1     10.77.2.1     10.77.3.1
#     beta      10.77.9.2     10.77.1.2     10.77.2.2     10.77.3.2
#     client        -             -        10.77.2.100        -
#
# The control cable is ssh's and is never cut; it ends in the switch.
#
#   xen_lab                   the switch, a client, the guest's files
#   xen_join DIR              a lab that another process started, by its LAB_DIR
#   xen_power NAME [SNAPSHOT] a host is switched on, or resumes (snapshot.sh)
#   xen_wait NAME             ... and has come up
#   xen_kill NAME             the power fails
#   hosts NAME...             these are up, as they were after their boot
#   xen_on NAME CMD...        run a command in its dom0, with its exit code;
#                             standard input and output go through
#   xen_put NAME FILE PATH    copy there (keeps the mode)
#   xen_get NAME PATH FILE    copy back
#
# On these hosts also host_exec, host_spawn, host_signal, host_alive, host_kill,
# host_running, link_cut and link_heal of hosts.sh, and so what is built on them.
#
# XEN_ROOT names a DESTDIR to be laid over each host's own files when it comes
# up: the product.  The hypervisor is Debian's own, except for XEN_TYPE=pv.
#
# Needs packages, common, guest, hosts and image.

# shellcheck source=tests/lib/svm_qemu.sh
. "$TESTS_DIR/lib/svm_qemu.sh"

XEN_DIR=$TESTS_DIR/xen
# shellcheck source=tests/xen/domain.sh
. "$XEN_DIR/domain.sh"
# shellcheck source=tests/xen/snapshot.sh
. "$XEN_DIR/snapshot.sh"

XEN_TYPE=${XEN_TYPE:-pvh}
XEN_DISK_SIZE=16M
XEN_HOST_MB=${XEN_HOST_MB:-1600}
XEN_DOM0_MB=${XEN_DOM0_MB:-1024}
XEN_PATIENCE=${XEN_PATIENCE:-10}
# What time is to a host: `real`; or `work`, where a host that gets no processor
# has no time pass either.  libxl gives a hotplug script 10 s, which on a machine
# that others keep busy is nothing.
XEN_CLOCK=${XEN_CLOCK:-work}
XEN_ICOUNT_SHIFT=${XEN_ICOUNT_SHIFT:-0}
XEN_VM=${XEN_VM:-vm1}
XEN_VM_IP=${XEN_VM_IP:-10.77.2.10}
XEN_CLIENT_IP=10.77.2.100
XEN_BOOT_DISK=/var/lib/remus/boot.img
XEN_BOOT_DISK_SIZE=24M
declare -A XEN_ID=([alpha]=1 [beta]=2)

# ---- what all hosts share ----

xen_lab() {
	xen_image
	svm_qemu
	guest_image
	lab_start
	on_exit xen_off
	lab_bridge brx
	ip -n "$LAB_SWITCH" addr add 10.77.9.254/24 dev brx
	host_start client - "$XEN_CLIENT_IP"
	# To the client a takeover lasts ten times as long as to the hosts, and TCP's backoff would add as
	# much again.  Linux has tcp_rto_max_ms from 6.15 on.  With the default retries it would end a
	# connect() after 13 s.
	host_exec client sysctl -q -e net.ipv4.tcp_{rto_max_ms=2000,retries2=255,syn_retries=127}
	printf 'LAB_ID=%q\nLAB_SWITCH=%q\n' "$LAB_ID" "$LAB_SWITCH" \
		>"$LAB_DIR/names"
	xen_keys
	xen_make_initrd >"$LAB_DIR/initrd"
	xen_make_disk
}

# A lab that another process has started, by its LAB_DIR.
xen_join() {
	svm_qemu
	LAB_DIR=$(readlink -f "$1")
	# shellcheck source=/dev/null
	. "$LAB_DIR/names"
}

xen_keys() {
	ssh-keygen -q -t ed25519 -N '' -C lab -f "$LAB_DIR/key"
	cat >"$LAB_DIR/ssh_config" <<-END
	Host *
	    User root
	    IdentityFile $LAB_DIR/key
	    IdentitiesOnly yes
	    BatchMode yes
	    KexAlgorithms curve25519-sha256
	    StrictHostKeyChecking no
	    UserKnownHostsFile /dev/null
	    LogLevel ERROR
	    ConnectTimeout 30
	    ServerAliveInterval 10
	    ServerAliveCountMax 30
	    ControlMaster auto
	    ControlPersist yes
	    ControlPath $LAB_DIR/%h.mux
	Host alpha
	    HostName 10.77.9.1
	Host beta
	    HostName 10.77.9.2
	END
}

xen_cpio() {
	(cd "$1" && find . -print0 | sort -z |
		cpio --null --quiet --reproducible -o -H newc -R 0:0)
}

# What finds the root file system and the lab's disk; nothing else.
xen_make_initrd() {
	local root=$LAB_DIR/initrd.d m
	mkdir -p "$root"/{bin,dev,proc,sys,root,modules}
	cp /bin/busybox "$root/bin/"
	for m in $XEN_INITRD_MODULES; do
		# Some are built in.
		[ ! -e "$XEN_MODULES/$m.ko" ] ||
			cp "$XEN_MODULES/$m.ko" "$root/modules/"
	done
	cat >"$root/init" <<-END
	#!/bin/busybox sh
	/bin/busybox --install -s /bin
	mount -t proc proc /proc
	mount -t sysfs sys /sys
	mount -t devtmpfs dev /dev
	for m in ${XEN_INITRD_MODULES//[[:space:]]/ }; do
		[ ! -e /modules/\$m.ko ] || insmod /modules/\$m.ko
	done
	mount -t ext4 -o noatime /dev/vda /root || exec sh
	mkdir -p /root/lab /root/proc /root/sys /root/dev
	mount -t ext4 -o ro /dev/vdb /root/lab || exec sh
	for d in proc sys dev; do mount --move /\$d /root/\$d; done
	exec switch_root /root /lab/init
	END
	chmod 755 "$root/init"
	xen_cpio "$root"
}

# The lab's disk: what changes from lab to lab.
xen_make_disk() {
	local root=$LAB_DIR/disk.d mb
	mkdir -p "$root/guest"
	install -m 755 "$XEN_DIR/dom0-init.sh" "$root/init"
	install -m 644 "$LAB_DIR/key.pub" "$root/key.pub"
	cp "$XEN_GUEST_DIR/vmlinux" "$root/guest/vmlinux"
	xen_guest_initrd | tee "$LAB_DIR/guest-initrd" >"$root/guest/initrd"
	[ -z "${XEN_ROOT:-}" ] || cp -a "$XEN_ROOT" "$root/root"
	mb=$(du -sm "$root" | cut -f 1)
	truncate -s $((mb + mb / 8 + 16))M "$LAB_DIR/disk"
	mke2fs -q -t ext4 -O ^has_journal -d "$root" "$LAB_DIR/disk"
	rm -rf "$root"
}

# The guest of all labs, or XEN_GUEST_INITRD, with drivers for Xen's network card and disks in
# front of it.
xen_guest_initrd() {
	local root=$LAB_DIR/guest.d
	mkdir -p "$root/modules"
	cp "$XEN_GUEST_DIR"/{xen-netfront,xen-blkfront,e1000,nbd}.ko "$root/modules/"
	install -m 755 "$XEN_DIR/guest-front.sh" "$root/init-xen"
	cat "${XEN_GUEST_INITRD:-$GUEST_INITRD}"
	xen_cpio "$root"
	rm -rf "$root"
}

# ---- hosts ----

xen_tap() {
	ip -n "$LAB_SWITCH" tuntap add dev "$1" mode tap 2>/dev/null || :
	ip -n "$LAB_SWITCH" link set "$1" master "$2" up
}

xen_nic() { # NAME INDEX TAP BRIDGE
	xen_tap "$3" "$4"
	XEN_ARGS+=(-netdev "tap,id=n$2,ifname=$3,script=no,downscript=no"
		-device "virtio-net-pci,netdev=n$2,romfile=,mac=52:54:00:77:0${XEN_ID[$1]}:0$2")
}

# One processor: with two, guests that use SVM often die of a triple fault.  With norandmaps the
# emulator need not translate each process anew.
xen_power() {
	local name=$1 id=${XEN_ID[$1]} xen=$XEN_HYPERVISOR disk=$LAB_DIR/$1.qcow2
	[ "$XEN_TYPE" != pv ] || xen=$(xen_shadow_hypervisor)
	# shellcheck disable=SC2054 # QEMU's commas
	XEN_ARGS=(-nodefaults -no-user-config -display none -no-reboot
		-cpu "$SVM_CPU" -m "$XEN_HOST_MB"
		-kernel "$xen"
		-initrd "$XEN_KERNEL console=hvc0 quiet ${GUEST_QUICK//,/,,} cryptomgr.notests norandmaps lab.name=$name lab.id=$id,$LAB_DIR/initrd"
		-append "console=com1 com1=115200,8n1 dom0_mem=${XEN_DOM0_MB}M,max:${XEN_DOM0_MB}M bootscrub=0 sched_ratelimit_us=0 spec-ctrl=no"
		-serial "file:$LAB_DIR/$name-console.log"
		-monitor "pipe:$LAB_DIR/$name.monitor" -accel tcg,thread=single -smp 1)
	[ "$XEN_CLOCK" = real ] || XEN_ARGS+=(-icount "shift=$XEN_ICOUNT_SHIFT,align=off,sleep=on")
	rm -f "$disk" "$LAB_DIR/$name.monitor".{in,out}
	mkfifo "$LAB_DIR/$name.monitor".{in,out}
	if [ $# -gt 1 ]; then
		cp "$(snapshot_file "$2" "$name")" "$disk"
		XEN_ARGS+=(-loadvm lab)
	else
		qemu-img create -q -f qcow2 -F raw -b "$XEN_DISK" "$disk"
	fi
	xen_drive vda "$disk" format=qcow2,cache=unsafe
	xen_drive vdb "$LAB_DIR/disk" format=raw,readonly=on
	xen_nic "$name" 1 "x-$name" brx
	xen_nic "$name" 2 "r-$name" brr
	xen_nic "$name" 3 "s-$name" brs
	xen_nic "$name" 4 "c-$name" brc
	ip netns exec "$LAB_SWITCH" "${SVM_QEMU[@]}" \
		-name "$LAB_ID-$name" "${XEN_ARGS[@]}" \
		</dev/null >"$LAB_DIR/$name-qemu.log" 2>&1 &
	echo $! >"$LAB_DIR/$name.pid"
}

xen_drive() {
	XEN_ARGS+=(-drive "file=$2,if=none,id=$1,$3"
		-device "virtio-blk-pci,drive=$1")
}

xen_wait() {
	local name=$1 begin now
	up_cs begin
	until xen_on "$name" test -e /run/lab/up.ok </dev/null 2>/dev/null; do
		up_cs now
		xen_pid "$name" >/dev/null &&
			[ "$now" -lt $((begin + 9000 * XEN_PATIENCE)) ] || {
			tail -n 30 "$LAB_DIR/$name-console.log" \
				"$LAB_DIR/$name-qemu.log" >&2
			die "host $name did not come up"
		}
		sleep 0.5
	done
	up_cs now
	warn "$name is up, after $(((now - begin) / 100)) s"
}

xen_boot() { # NAME...
	local h
	xen_off
	for h; do xen_power "$h"; done
	for h; do xen_wait "$h"; done
}

hosts() {
	local h
	snapshot_or "booted $XEN_CLOCK $([ "$XEN_TYPE" != pv ] || echo shadow)" xen_boot alpha beta
	for h in alpha beta; do
		[[ " $* " == *" $h "* ]] || xen_kill "$h"
	done
}

xen_ssh() { ip netns exec "$LAB_SWITCH" ssh -F "$LAB_DIR/ssh_config" "$@"; }

# ssh hands the other side a line for its shell: the words are quoted for it.
xen_on() {
	local name=$1
	shift
	xen_ssh "$name" -- "$(printf '%q ' "$@")"
}

xen_put() {
	xen_on "$1" sh -c 'cat >"$1" && chmod "$2" "$1"' - "$3" \
		"$(stat -L -c %a "$2")" <"$2"
}

# Not by ssh: an emulated processor is slow at ciphers, and streams are long.
xen_get() {
	local size
	xen_listen "$3"
	# shellcheck disable=SC2016
	xen_on "$1" bash -c 'cat "$1" >/dev/tcp/10.77.9.254/5001' - "$2" \
		</dev/null
	wait "$XEN_LISTEN"
	size=$(xen_on "$1" stat -L -c %s "$2" </dev/null)
	[ "$size" = "$(stat -c %s "$3")" ] || die "$1: $2 did not come whole"
}

xen_send() { # NAME FILE PATH
	local pid
	ip netns exec "$LAB_SWITCH" timeout 3600 busybox nc -l -p 5001 <"$2" >/dev/null &
	pid=$!
	echo "$pid" >"$LAB_DIR/listen.pid"
	wait_until 10 xen_listens
	# shellcheck disable=SC2016
	xen_on "$1" bash -c 'cat </dev/tcp/10.77.9.254/5001 >"$1"' - "$3" </dev/null
	wait "$pid"
}

# xen_listen FILE: what one dom0 sends to 10.77.9.254, port 5001, next; ended
# when process XEN_LISTEN has.  At the end of its input nc would tell the other
# side to stop: its input never ends.
xen_listen() {
	[ -e "$LAB_DIR/never" ] || mkfifo "$LAB_DIR/never"
	ip netns exec "$LAB_SWITCH" timeout 3600 busybox nc -l -p 5001 \
		0<>"$LAB_DIR/never" >"$1" &
	XEN_LISTEN=$!
	echo "$XEN_LISTEN" >"$LAB_DIR/listen.pid"
	wait_until 10 xen_listens
}

# End one that nobody came to, so that it does not outlive the lab: timeout ends
# what it runs.
xen_deaf() {
	local pid
	! pid=$(pid_in "$LAB_DIR/listen.pid" 5001) || kill_pid "$pid"
}

xen_listens() {
	ip netns exec "$LAB_SWITCH" ss -Htln 'sport = :5001' | has LISTEN
}

# FILE WORD: the number in FILE, if that is still a process of which WORD is an
# argument.
pid_in() {
	local pid=
	{ read -r pid <"$1"; } 2>/dev/null || return 1
	tr '\0' '\n' 2>/dev/null <"/proc/$pid/cmdline" | has -xF -- "$2" ||
		return 1
	echo "$pid"
}

# By the file, so that another process than the one that switched it on may ask
# and kill.
xen_pid() { pid_in "$LAB_DIR/$1.pid" "$LAB_ID-$1"; }

xen_kill() {
	local pid
	if pid=$(xen_pid "$1"); then
		kill -s KILL "$pid" 2>/dev/null || :
		wait "$pid" 2>/dev/null || : # when it is ours
		wait_pid_end "$pid" 30 || die "host $1 does not die"
	fi
	xen_hang_up "$1"
	rm -f "$LAB_DIR/$1.pid"
}

xen_hang_up() {
	xen_ssh -O exit "$1" 2>/dev/null || :
	rm -f "$LAB_DIR/10.77.9.${XEN_ID[$1]}.mux"
}

xen_off() {
	local name
	for name in "${!XEN_ID[@]}"; do
		xen_kill "$name"
	done
	xen_deaf
}

# ---- what works on hosts of tests/lib/hosts.sh, works on these ----

# name_of_old FUNCTION NEW: the same function under another name.
name_of_old() { eval "$2()$(declare -f "$1" | tail -n +2)"; }
name_of_old host_exec namespace_exec
name_of_old host_running namespace_running
name_of_old host_kill namespace_kill
name_of_old host_spawn namespace_spawn

is_xen() { [ -n "${XEN_ID[$1]:-}" ]; }
host_exec() { if is_xen "$1"; then xen_on "$@"; else namespace_exec "$@"; fi; }

host_running() {
	if is_xen "$1"; then xen_pid "$1" >/dev/null; else namespace_running "$1"; fi
}

host_kill() {
	is_xen "$1" || { namespace_kill "$1"; return; }
	xen_kill "$1"
	link_cut "$1" repl
	link_cut "$1" svc
	link_cut "$1" ring
}

# Logs stay in the host, as on a machine of its own.
host_spawn() {
	local name=$1 tag=$2
	is_xen "$name" || { namespace_spawn "$@"; return; }
	shift 2
	# shellcheck disable=SC2016 # expands in the host
	host_exec "$name" bash -c 'rm -f "/run/lab/$0.pid"
		setsid bash -c '\''echo $$ >"/run/lab/$0.pid"; exec "$@"'\'' \
			"$0" "$@" </dev/null >>"/var/log/lab-$0.log" 2>&1 &' \
		"$tag" "$@" </dev/null
	wait_until 60 host_exec "$name" test -s "/run/lab/$tag.pid" </dev/null ||
		die "host $name: $tag did not start"
}

# Deadlines are made for hosts that are not emulated.  A look takes the host's only processor.
wait_until() {
	local begin now end
	up_cs end
	end=$((end + $1 * 100 * XEN_PATIENCE))
	while up_cs begin; ! "${@:2}" >/dev/null 2>&1; do
		up_cs now
		[ "$now" -lt "$end" ] || return 1
		sleep "$((now - begin > 300 ? 900 : 20 + 3 * (now - begin)))e-2"
	done
}
ctl() { host_exec "$1" remusctl -t 600 "${@:2}" </dev/null; }
