# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# An older machine, with a disk on each of the buses that it may have: virtio, IDE, SATA and
# SCSI.  The guest writes to all of them when its host dies, and goes on writing.
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"
# shellcheck source=tests/e2e/drivers.sh
. "$TESTS_DIR/e2e/drivers.sh"

BUSES=(ide sata scsi)

image_on() { echo "$(host_dir "$1" lib)/$2.img"; } # HOST BUS
images() {
	local h bus
	for h in alpha beta; do
		for bus in "${BUSES[@]}"; do
			truncate -s 8M "$(image_on "$h" "$bus")"
		done
	done
}

drivers_over "${SCSI_DRIVERS[@]}" libata ata_generic ata_piix libahci ahci
mkdir "$OVER/bin"
cat >"$OVER/bin/rounds" <<'END'
#!/bin/busybox sh
# A line in each disk's next sector, again and again.
until [ -b /dev/sda ] && [ -b /dev/sdb ] && [ -b /dev/sdc ]; do sleep 1; done
n=0
while [ $n -lt 16384 ]; do
	for d in a b c; do
		printf '%-511s\n' $n | dd of=/dev/sd$d bs=512 seek=$n conv=notrunc,fsync 2>/dev/null ||
			echo "guest: sd$d fails"
	done
	n=$((n + 1))
done
END
chmod 755 "$OVER/bin/rounds"
init_over 's|^redis-server |rounds \&\n&|'
image_over

# So many rounds a disk has had, each of them there.
rounds() { # HOST BUS
	local n
	n=$(tr -d ' \0' <"$(image_on "$1" "$2")" | tee "$E2E_TMP/rounds" | wc -l)
	seq 0 $((n - 1)) | cmp -s - "$E2E_TMP/rounds" || die "$1: rounds are missing on $2"
	echo "$n"
}
all_above() { # HOST N
	local bus
	for bus in "${BUSES[@]}"; do
		[ "$(rounds "$1" "$bus")" -gt "$2" ] || return 1
	done
}

export PAIR_PREPARE=images
pair_up "machine = pc" "disk = /var/lib/remus/ide.img bus=ide" \
	"disk = /var/lib/remus/sata.img bus=sata" "disk = /var/lib/remus/scsi.img bus=scsi"
client_begin
wait_until 60 all_above beta 5 || die "the backup's disks do not fill:" \
	"$(host_exec alpha grep -a '^guest:' "/run/$VM.console")"
loses_host alpha
client_goes_on
had=$(rounds beta ide)
wait_until 60 all_above beta $((had + 5)) || die "the guest does not write to all disks any more"
client_end
fact "rounds: $had when its host died, on ${BUSES[*]}"
