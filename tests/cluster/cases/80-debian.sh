# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034,SC2153 # set here for those who source it
#
# The machine that people have: Debian as it was installed, boot loader, file system
# and database on one qcow2 image.  One pcs line protects it, or adopt takes it from libvirt.

DEBIAN_SSH="-q -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null
	-o ConnectTimeout=20"

debian_sh() {
	# shellcheck disable=SC2086 # words
	host_exec client timeout 60 ssh $DEBIAN_SSH -i "$DEBIAN_KEY" \
		"root@${VM_ADDR[vm1]}" "$@" </dev/null 2>/dev/null
}

debian_sql() { debian_sh "runuser -u postgres -- psql -qAt -c '$1'"; }

# One connection, through which row after row is committed: what was answered last is
# in the file.
debian_writer() {
	# shellcheck disable=SC2016 # expands in the client
	host_spawn client db bash -c '
		cd /
		coproc DB { exec ssh $0 -i "$1" "root@$2" \
			"runuser -u postgres -- psql -qAt"; }
		for ((n = 1; ; n++)); do
			echo "insert into rows values ($n) returning n;" >&"${DB[1]}"
			read -r -t 120 got <&"${DB[0]}"
			[ "$got" = "$n" ] || break
			echo "$n" >"$3"
		done
		echo "instead of $n: ${got:-nothing}"' \
		"$DEBIAN_SSH" "$DEBIAN_KEY" "${VM_ADDR[vm1]}" "$LAB_DIR/acked"
	on_exit debian_writer_end
}

debian_writer_end() { host_signal client db KILL 2>/dev/null || :; }
debian_acked() { cat "$LAB_DIR/acked" 2>/dev/null || echo 0; }
debian_acked_above() { [ "$(debian_acked)" -gt "$1" ]; }

debian_goes_on() {
	local n
	host_alive client db || {
		say "the client has ended: $(tail -n 1 "$LAB_DIR/client-db.log")"
		return 1
	}
	n=$(debian_acked)
	wait_for 90 "answers of the database" debian_acked_above $((n + 10))
}

debian_boots() { debian_sh cat /proc/sys/kernel/random/boot_id; }
debian_booted_since() {
	local now
	now=$(debian_boots) && [ -n "$now" ] && [ "$now" != "$1" ]
}

# NODE VM: the guest reboots by its own command.  Its console is kept for the logs of a failure.
debian_reboots() {
	local boot rc=0
	boot=$(debian_boots)
	host_spawn "$1" console sh -c "sleep 900 | remusctl console $2"
	debian_sh 'systemctl reboot 2>&1' || rc=$?
	# ssh exits with 255 if the connection ends first.
	[[ $rc == 0 || $rc == 255 ]] || { say "the guest has not taken the order: exit $rc"; return 1; }
	wait_for 600 "Debian rebooted" debian_booted_since "$boot" && return
	say "its boot ID was $boot, and is $(debian_boots || echo unknown)"
	return 1
}

debian_files() {
	local n
	VM_MEMORY=512M vm_files vm1 \
		"disk = /var/lib/remus/debian.qcow2 format=qcow2"
	for n in alpha beta; do
		sed -i '/^\(kernel\|initrd\|append\) /d' "$(host_dir "$n" etc)/vm1.conf"
	done
	cp "$DEBIAN_DISK" "$(host_dir alpha lib)/debian.qcow2"
	qemu-img create -q -f qcow2 "$(host_dir beta lib)/debian.qcow2" "$DEBIAN_SIZE"
}

# Debian with GRUB and PostgreSQL: protected, killed, gone on, rebooted, shut down (fresh)
case_debian() {
	local acked n
	packages_need debian
	debian_image
	rm -f "$LAB_DIR/acked"
	VMS=(vm1)
	cluster_start alpha beta
	debian_files
	on alpha pcs resource create vm1 ocf:remus:vm config=/etc/remus/vm1.conf \
		promotable notify=true
	wait_for 120 "vm1 protected" all_protected
	look
	wait_for 400 "Debian's answer" debian_sh true
	wait_for 30 "a table" debian_sql "create table rows (n int primary key)"
	debian_writer
	debian_goes_on

	node_crash "$P"
	wait_for 60 "vm1 promoted on $B" promoted vm1-clone "$B"
	debian_goes_on
	node_rejoin "$P"
	wait_for 240 "vm1 protected" all_protected
	debian_goes_on
	debian_writer_end

	acked=$(debian_acked)
	debian_reboots "$B" vm1
	debian_has_rows "$acked"
	wait_for 120 "vm1 protected" all_protected

	on alpha pcs resource disable vm1-clone
	wait_for 180 "vm1 stopped" stopped vm1-clone
	for n in alpha beta; do
		debian_disk_check "$(host_dir "$n" lib)/debian.qcow2" ||
			{ say "the file system of $n is damaged"; return 1; }
	done
}

# NODE PORT COLOUR: most of what VNC shows there is of that primary colour.
screen_is() {
	quiet "$1" timeout 30 python3 "$TESTS_DIR/lib/vncshot.py" 127.0.0.1 "$2" "$LAB_DIR/screen.ppm" &&
		python3 - "$LAB_DIR/screen.ppm" "$3" <<-'END'
	import sys
	rgb = open(sys.argv[1], "rb").read().split(b"\n", 3)[3]
	sums = dict(zip(("red", "green", "blue"), (sum(rgb[c::3]) for c in range(3))))
	wanted = sums.pop(sys.argv[2])
	sys.exit(not (wanted > 100 * len(rgb) / 3 and wanted > 4 * sum(sums.values())))
	END
}

# NODE COLOUR: the guest paints its console, and a viewer on that node sees it.
debian_paints() {
	local -A code=([red]=41 [green]=42 [blue]=44)
	debian_sh "printf '\\033[${code[$2]}m\\033[2J' >/dev/tty1"
	wait_for 60 "a $2 screen on $1" screen_is "$1" 5955 "$2"
}

debian_has_rows() { # ACKNOWLEDGED
	local n
	wait_for 120 "its database" debian_sql "select 1"
	n=$(debian_sql "select count(*) from rows where n <= $1")
	say "$1 rows were committed, $n are there"
	[ "$n" = "$1" ]
}

# virt-install's Debian with UEFI: adopted running, a cord under a session, a reboot, its screen, export (fresh)
case_debian_adopted() {
	local boot acked second
	# shellcheck disable=SC2317 # for trio_settled, which would ask redis
	vm_ping() { quiet client ping -c 1 -W 1 "${VM_ADDR[$1]}"; }
	packages_need debian
	debian_image
	rm -f "$LAB_DIR/acked"
	domain_cluster
	cp --sparse=always "$DEBIAN_DISK" "$(host_dir alpha "disk$LIBVIRT_IMAGES")/web.qcow2"
	# One vCPU: on a busy host, OVMF with SMM can wait for ever for a second one, also under plain
	# QEMU (https://github.com/tianocore/edk2/issues/10293).
	on alpha virt-install -q --virt-type qemu --name web --memory 512 --osinfo debian11 --import \
		--disk "$LIBVIRT_IMAGES/web.qcow2" --network bridge=br0 --noautoconsole \
		--vcpus 1 --boot uefi --tpm none --graphics vnc,port=5955
	wait_for 600 "Debian's answer" debian_sh test -d /sys/firmware/efi
	wait_for 120 "a table" debian_sql "create table rows (n int primary key)"
	boot=$(debian_boots)
	debian_writer
	debian_goes_on

	ctl_says alpha 0 "done: protected" adopt web
	debian_goes_on
	trio_settled
	second=$B
	cord_pull alpha
	debian_goes_on
	debian_paints "$second" green
	cord_plug alpha
	trio_settled
	debian_goes_on
	debian_writer_end
	[ "$(debian_boots)" = "$boot" ]

	acked=$(debian_acked)
	debian_reboots "$P" web
	debian_has_rows "$acked"
	trio_settled
	debian_paints "$P" blue

	boot=$(debian_boots)
	libvirt_start "$P"
	ctl_says "$P" 0 "libvirt runs the domain" export web --to libvirt
	domain_is "$P" web running
	wait_for 60 "Debian's answer" debian_sh true
	[ "$(debian_boots)" = "$boot" ]
	debian_has_rows "$acked"
	debian_paints "$P" red
	cluster_stop
}
