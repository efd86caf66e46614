# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# In each short pause of a server with a SCSI disk, QEMU also saves the devices in its own way, and
# gets the same: through traffic, disk load, reloaded drivers, hot-plug and a reboot.  SAVES is their
# least number.  If SAVES_ROUNDS of all that give too few, the rest have only traffic and disk writes.
# seconds: 1500
# shellcheck source=tests/e2e/hotplug.sh
. "$TESTS_DIR/e2e/hotplug.sh"
# shellcheck source=tests/lib/server.sh
. "$TESTS_DIR/lib/server.sh"

# By a static shell, which the preloaded library cannot take for QEMU.
prepare() {
	server_hosts
	images
	truncate -s 16M {"$(host_dir alpha lib)","$(host_dir beta lib)"}/scsi.img
	install /dev/stdin "$E2E_TMP/qemu" <<-END
	#!/bin/busybox sh
	REMUS_COMPARE_SAVES=1 exec ${OTHER_QEMU:-qemu-system-x86_64} "\$@"
	END
}

last_words() { host_exec alpha grep libremus-track "/run/remus/$VM.qemu.log" | tail -n 1; }
counts_to() { [[ $2 =~ ([0-9]+)\ saves\ were\ equal ]] && ((BASH_REMATCH[1] >= $1)); } # N LINE
compared() { counts_to "$1" "$(last_words)"; }
none_differed() {
	get_is alpha '.pause_by + .pause_by_reason' library ||
		die "$(vm_get alpha .pause_by_reason): $(last_words)"
}

exercise() {
	local boot
	guest_soon "ls /dev/sda" /dev/sda
	# shellcheck disable=SC2016 # expands in the guest
	guest_soon 'for d in vda vdb sda; do dd if=/dev/urandom of=/dev/$d bs=4k count=300 oflag=direct & done
		head -c 4096 /dev/hwrng >/dev/null; wait; echo write through >/sys/block/vdc/cache_type
		ip link set eth1 promisc on; ip link set eth1 address 52:54:00:00:00:09; echo done' "done"
	# shellcheck disable=SC2016 # likewise
	guest_soon 'for d in $(ls -d /sys/bus/virtio/drivers/*/virtio[1-9]); do
		echo ${d##*/} >${d%/*}/unbind; echo ${d##*/} >${d%/*}/bind; done; ls /dev/vd? | wc -l' 4
	must alpha attach "$VM" "disk=$LIB/data.img" readonly
	label_is vde data.img
	must alpha detach "$VM" "disk=$LIB/data.img" --timeout 120
	boot=$(in_guest "cat /proc/sys/kernel/random/boot_id")
	must alpha reset "$VM"
	wait_until 600 guest_says "grep -vc $boot /proc/sys/kernel/random/boot_id" 1 || die "no reboot"
	wait_until 60 vm_answers || die "redis does not start" # it comes after the shell
	none_differed
}

# Each reply becomes a sector.
steady_load() {
	local d line
	for d in vda sda; do
		guest_soon "[ -b /dev/$d ] && { ping $CLIENT_IP |
			dd of=/dev/$d seek=8 conv=sync oflag=direct >/dev/null & echo ok; }" ok
	done
	for d in idle0 scsi; do
		wait_until 60 grep -q "bytes from" "$(host_dir beta lib)/$d.img" || die "no load has reached $d.img"
	done
	# On an emulated host, polling would cost as much as the pauses.
	while read -r -t 120 line; do
		echo "$line"
		! counts_to "$SAVES" "$line" || break
	done < <(host_exec alpha tail -n 1 -f "/run/remus/$VM.qemu.log" 2>&1)
	none_differed
	compared "$SAVES" || die "the count has stopped: $(last_words)"
}

server_image "${SCSI_DRIVERS[@]}"
# With less memory the initramfs does not hold all drivers of Debian 12.  Each pause is long, for
# QEMU saves twice.
VM_MEMORY=192M PAIR_PREPARE=prepare pair_up "${SERVER_LINES[@]}" "spare_ports = 1" \
	"link_timeout = 20s" "disk = $LIB/scsi.img bus=scsi" "output_timeout = 0" \
	"qemu_binary = $E2E_TMP/qemu"
node_service alpha
node_service beta
[ -z "${SAVES:-}" ] || must alpha set "$VM" interval=5
SAVES=${SAVES:-100} rounds=1
exercise
until compared "$SAVES"; do
	if ((rounds++ == ${SAVES_ROUNDS:-0})); then steady_load; else exercise; fi
done
[[ $(last_words) != *" 0 reused"* ]] || die "no section was reused"
fact "$(last_words)"

client_begin
for d in vda sda; do
	guest_soon "[ -b /dev/$d ] && echo survives | dd of=/dev/$d bs=4k conv=sync oflag=direct && echo ok" ok
done
client_goes_on 60
host_kill alpha
take_over
label_is vda survives
label_is sda survives
client_end
