# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it, and there
#
# remusctl adopt for other kinds of domains than that of 83-adopt.sh, and what its dry run foresees.

# OPTION...: the domain web on alpha, without an operating system.
bare_install() {
	on alpha virt-install -q --virt-type qemu --name web --memory 128 --osinfo debian11 --import \
		--network bridge=br0 --graphics none --noautoconsole --check all=off "$@"
}

image_on() { quiet "$1" qemu-img create -q -f "${2##*.}" "${@:4}" "$LIBVIRT_IMAGES/$2" "$3"; } # NODE NAME SIZE
forget_replicas() { rm -f "$LAB_DIR"/{beta,gamma}/disk/var/lib/libvirt/{images,qemu/nvram}/web*; }
has_autostart() { virsh_on alpha list --all --autostart | has web; }

# PYTHON: a program on alpha keeps what that has opened, until let_go.
hold() {
	host_spawn alpha holder python3 -c "import os, time; $1; print('holds', flush=True); time.sleep(900)"
	wait_for 20 "the other program" grep -q holds "$LAB_DIR/alpha-holder.log"
}
let_go() {
	host_signal alpha holder KILL
	wait_for 20 "its end" not host_alive alpha holder
	: >"$LAB_DIR/alpha-holder.log"
}

# REGEX: the dry run and the real command refuse alike, and the guest is never paused.
is_foreseen() {
	local command
	for command in "web --dry-run" web; do
		# shellcheck disable=SC2086 # words
		ctl_says alpha 1 "$1" adopt $command
		[[ $SAID != *"fence device"* ]] || die "a refusal speaks of a change"
	done
	virsh_on alpha qemu-monitor-command web '{"execute":"query-migrate"}' | not has '"status"' ||
		die "a migration has begun"
	leaves_no_trace
}

# raw files, UEFI and a backing file: there and back twice, with autostart; a second writer is refused (fresh)
case_adopt_raw() {
	local raw=$LIBVIRT_IMAGES/web.raw
	domain_cluster
	image_on alpha web.raw 16M
	image_on alpha base.raw 16M
	image_on alpha web.qcow2 16M -b base.raw -F raw
	bare_install --boot uefi --tpm none --disk "$raw" --disk "$LIBVIRT_IMAGES/web.qcow2"
	virsh_on alpha autostart web

	say "a writer that comes after the checks"
	virsh_does '*query-status*' "setsid sleep 900 3>>$raw </dev/null >/dev/null 2>&1 & echo \$! >/run/writer
		exec /usr/bin/virsh \"\$@\""
	ctl_says alpha 1 "has $raw open for writing.*stays with libvirt" adopt web
	domain_is alpha web running
	quiet alpha kill "$(quiet alpha cat /run/writer)"

	say "libvirt's QEMU cannot resume beside remusd's"
	virsh_does '*destroy*' "/usr/bin/virsh qemu-monitor-command web '{\"execute\":\"cont\"}' >/run/cont
		exec /usr/bin/virsh \"\$@\""
	ctl_says alpha 0 "runs under remusd.*done: protected" adopt web
	quiet alpha grep -q '"error".*lock' /run/cont
	not quiet alpha test -L /run/remus/web.paused-writer
	ctl_says alpha 0 equal verify web
	ctl_says alpha 0 "libvirt runs the domain" export web --to libvirt
	has_autostart

	say "a guest that remusd has booted has spare ports"
	forget_replicas
	virsh_on alpha autostart --disable web
	virsh_on alpha destroy web
	ctl_says alpha 0 "boots under remusd.*done: protected" adopt web
	ctl_says alpha 0 "libvirt runs the domain" export web --to libvirt
	virsh_on alpha dumpxml web | has "slot='0x1f' function='0x7'"
	not has_autostart
	forget_replicas
	ctl_says alpha 0 "runs under remusd.*done: protected" adopt web
	sed -i '/<?remus-ha/d' "$(host_dir alpha etc)/web.libvirt.xml" # as version 0.4.0 saved it
	ctl_says alpha 0 "does not start with the host.*libvirt runs the domain" export web --to libvirt
	domain_is alpha web running
	cluster_stop
}

# a display on a private socket stays closed, there and back; a hook is lost only by order (fresh)
case_adopt_closed() {
	local port password
	domain_cluster
	image_on alpha web.qcow2 16M
	bare_install --disk "$LIBVIRT_IMAGES/web.qcow2" --xml ./devices/graphics/@type=vnc \
		--xml ./devices/graphics/listen/@type=socket --video vga
	virsh_on alpha dumpxml --inactive --security-info web >"$LAB_DIR/original.xml"
	quiet alpha install -D /bin/true /etc/libvirt/hooks/qemu
	is_foreseen "hook /etc/libvirt/hooks/qemu.*--lose hook"
	ctl_says alpha 2 "lose takes some of" adopt web --lose all
	ctl_says alpha 0 "new password.*runs under remusd.*done: protected" adopt web --lose hook

	password=$(<"$(host_dir beta etc)/web.vnc")
	port=$(sed -n 's/^display.*127.0.0.1:\([0-9]*\).*/\1/p' "$(host_dir alpha etc)/web.conf")
	port=$((5900 + port))
	wait_for 20 "the display" quiet alpha bash -c ": >/dev/tcp/127.0.0.1/$port"
	quiet alpha python3 "$TESTS_DIR/qemu/vnc_login.py" $port "$password" | has admitted
	quiet alpha python3 "$TESTS_DIR/qemu/vnc_login.py" $port guess | has refused

	ctl_says alpha 0 "libvirt runs the domain" export web --to libvirt
	virsh_on alpha dumpxml --inactive --security-info web | diff "$LAB_DIR/original.xml" -
	quiet alpha python3 "$TESTS_DIR/qemu/vnc_login.py" $port guess | has refused
	cluster_stop
}

# remusd crashes while libvirt's QEMU has a raw file open: the same guest is protected (fresh)
case_adopt_raw_crashes() {
	local boots
	# shellcheck disable=SC2317 # for die_at_claim
	domain_install() { image_on alpha web.raw 16M && bare_install --disk "$LIBVIRT_IMAGES/web.raw"; }
	die_at_claim none
	boots=$(syslog_count alpha 'web: booted here')
	ctl_says alpha 0 "done: protected" adopt web
	! syslog_exceeds alpha 'web: booted here' "$boots" || die "the guest was booted again"
	quiet alpha rm /etc/ld.so.preload
	cluster_stop
}

# NODE SED: its QEMU gets other arguments.
qemu_differs() {
	quiet "$1" install /dev/stdin /usr/local/bin/qemu-system-x86_64 <<-END
	#!/bin/bash
	mapfile -d '' words < <(printf '%s\0' "\$@" | sed -z '$2')
	exec /usr/bin/qemu-system-x86_64 "\${words[@]}"
	END
}

# the first dry run checks all nodes, and each refusal comes before the guest is touched (fresh)
case_adopt_foreseen() {
	local raw=$LIBVIRT_IMAGES/web.raw
	domain_cluster
	image_on alpha web.raw 16M
	quiet alpha truncate -s 1M "$LIBVIRT_IMAGES/cd.iso"
	bare_install --cpu Nehalem --disk "$raw" --disk "$LIBVIRT_IMAGES/cd.iso,device=cdrom"

	qemu_differs gamma 's/^Nehalem.*/&,popcnt=off,sse4.2=off/'
	is_foreseen "CPU of gamma lacks features that the guest sees: sse4.2, popcnt"
	quiet gamma rm /usr/local/bin/qemu-system-x86_64
	ctl_says alpha 0 "add fence device.*nothing was changed" adopt web --dry-run
	[[ $SAID != *warning* ]] || die "the dry run warns"

	say "a node that has yet to get the CD"
	rm -f "$LAB_DIR"/{beta,gamma}/disk"$LIBVIRT_IMAGES"/cd.iso
	qemu_differs beta 's/^virtio-blk-pci/no-such-device/'
	is_foreseen "on beta: QEMU does not start"
	quiet beta rm /usr/local/bin/qemu-system-x86_64

	hold "f = open('$raw', 'r+b')"
	is_foreseen "python3 .process [0-9]+. has $raw open for writing"
	let_go
	hold "import ctypes; f = os.open('$raw', os.O_RDWR); ctypes.CDLL(None).mmap(0, 4096, 3, 1, f, 0); os.close(f)"
	is_foreseen "python3 .process [0-9]+. has $raw open for writing"
	let_go

	virsh_on alpha blockcopy web vda "$LIBVIRT_IMAGES/copy.raw" --transient-job
	is_foreseen "has a block job"
	virsh_on alpha blockjob web vda --abort

	quiet gamma systemctl kill --signal=STOP remus-node-witness
	ctl_says alpha 1 "witness on gamma does not respond" adopt web --dry-run
	quiet gamma systemctl kill --signal=CONT remus-node-witness

	quiet alpha ip link set svc0 nomaster
	quiet alpha ip address flush dev br0
	is_foreseen "bridge br0 is local to this host"
	cluster_stop
}

kvm_ram() { # NODE: of libvirt's QEMU, or of remusd's
	local pid
	if pid=$(pgrep -o --ns "$(host_first "$1")" --nslist pid -f 'id=ram0.*share=on'); then
		writer_ram "$pid"
	else
		find "/proc/$(writer_pid "$1")/fd" -lname '/memfd:memory-backend-memfd*' | head -n 1
	fi
}
kvm_runs() { writer_runs "$(kvm_ram "$1")"; }

# NODE WHEN: the guest's writes leave the sum of its memory as it is, unless one is lost.
kvm_is_whole() {
	local ram now
	ram=$(kvm_ram "$1")
	now=$(writer "$ram" sum 200)
	say "$2: the sum is $now"
	[ "$now" = "${SUM:=$now}" ] || die "$2: the guest's memory has lost a write"
	writer "$ram" scatter 200 8 20000 >/dev/null
}

# a KVM guest writes all over its memory while adopt copies it, and loses no write (fresh)
case_adopt_kvm() {
	local images SUM=
	# shellcheck source=tests/lib/writer.sh
	. "$TESTS_DIR/lib/writer.sh"
	images=$(host_dir alpha "disk$LIBVIRT_IMAGES")
	mkdir -p "$images"
	writer_build "$images"
	[ "$(writer_accel)" = kvm ] || skip "/dev/kvm is missing or unusable"
	domain_cluster
	image_on alpha web.raw 16M
	bare_install --virt-type kvm --memory 256 --vcpus 2 --disk "$LIBVIRT_IMAGES/web.raw" \
		--memorybacking source.type=memfd,access.mode=shared --boot "kernel=$LIBVIRT_IMAGES/writer_guest"
	wait_for 180 "the guest" kvm_runs alpha
	kvm_is_whole alpha "under libvirt"
	virsh_does '*"stop"*' false # the guest is not to be paused for the copy
	ctl_says alpha 0 "runs under remusd.*done: protected" adopt web
	kvm_is_whole alpha "after adopt"
	ctl_says alpha 0 "runs on beta" move web --to beta
	kvm_is_whole beta "after a move"
	cluster_stop
}

# a filter that admits only DHCP leases: the dry run asks for a reboot (fresh)
case_adopt_dhcp_filter() {
	local nic=/run/nic.xml
	domain_cluster
	virsh_on alpha nwfilter-define /dev/stdin <<-'END'
	<filter name='own-address' chain='ipv4'><rule action='drop' direction='out'>
	<ip match='no' srcipaddr='$IP'/></rule></filter>
	END
	image_on alpha web.raw 16M
	bare_install --disk "$LIBVIRT_IMAGES/web.raw"
	quiet alpha tee "$nic" <<-END
	<interface type='bridge'><source bridge='br0'/><model type='virtio'/>
	<filterref filter='own-address'><parameter name='CTRL_IP_LEARNING' value='dhcp'/></filterref></interface>
	END
	virsh_on alpha attach-device web "$nic" --live --config
	is_foreseen "NIC 2, whose DHCP lease.*adopt web --reboot"
	cluster_stop
}
