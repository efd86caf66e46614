# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# An administrator restores, repairs, replaces, swaps and blanks the volumes of a real guest, as
# remus-disks(7) says or by mistake: ROUNDS of that, drawn from SEED.  After each the guest has
# every write that it should, and is protected again; then it is taken over, and the volumes are
# compared.  For more than a look:
# CASE_SECONDS=1500 ROUNDS=50 SEED=$RANDOM tests/e2e/run disk_admin
export WITNESSED= # the administrator decides here
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"

RANDOM=${SEED:-1}
P=alpha B=beta
day=0 drives=0
declare -A device=()

swap() { local h=$P; P=$B; B=$h; }
redis() { host_exec client timeout 20 redis-cli -h "$VM_IP" "$@"; }
sum() { sha256sum <"$1"; }
has_condition() { [[ $(vm_get "$1" .disks_condition) =~ $2 ]]; }

# A new loop device, into $drive: blank, or a copy of FILE.
new_drive() { # [FILE]
	local file=$LAB_DIR/drive$((++drives))
	truncate -s "$VM_DISK" "$file"
	[ $# -eq 0 ] || cp --sparse=always "$1" "$file"
	drive=$(losetup -f --show "$file") || skip "no loop device"
	on_exit losetup -d "$drive"
}
plug() { # HOST DEVICE
	device[$1]=$2
	ln -sfn "$2" "$(vm_image "$1")"
}
volumes() {
	guest_disk "$LAB_DIR/other.img" "$VM_DISK" 8
	new_drive "$(vm_image alpha)"
	plug alpha "$drive"
	new_drive
	plug beta "$drive"
}

work() {
	day=$((day + 1))
	[ "$(redis set day "$day")" = OK ] || die "the guest does not answer"
}
remembers() { [ "$(redis get day)" = "$day" ] || die "day $(redis get day) in the guest, not $day"; }

backup_off() {
	host_kill "$B"
	goes_alone "$P"
	work
}
backup_on() {
	host_back "$B"
	must "$P" protect "$VM"
}
# restore and source tell the other node through its remus-node.
all_off() {
	local h
	pair_stop "$P" "$B"
	for h in alpha beta; do
		host_alive "$h" remus-node || node_service "$h"
	done
}
all_on() {
	remusd_begin alpha
	remusd_begin beta
	wait_until 60 has_condition alpha 'known|lost|replaced'
	wait_until 60 has_condition beta 'known|lost|replaced'
}
boots_on_primary() {
	boots "$P"
	must "$P" protect "$VM"
}

# The backup's volume is neither written to nor called a protection.
is_spared() {
	local before
	before=$(sum "${device[$B]}")
	wait_until 60 has_condition "$B" 'changed|replaced' || die "$B: its disk is $(get "$B" .disks_condition)"
	wait_until 60 get_is "$P" '.reason | test("not overwritten")' true || die "$P: $(vm_get "$P" .reason)"
	[ "$(get "$P" .state)" != protected ] || die "it is called protected"
	[ "$(sum "${device[$B]}")" = "$before" ] || die "the volume at $B was written to"
}

is_verified() { # SINCE
	get_is "$P" ".verify | .state == \"idle\" and .completed_at >= $1 and .unrepaired_bytes == 0" true
}

# ---- what the administrator does ----

backup_gets_new_drive() {
	backup_off
	new_drive
	plug "$B" "$drive"
	backup_on
}

backup_is_blanked() {
	backup_off
	blkdiscard -fz "${device[$B]}" 2>/dev/null
	backup_on
}

backup_drives_swapped() {
	local right=${device[$B]}
	backup_off
	new_drive "$LAB_DIR/other.img"
	plug "$B" "$drive"
	backup_on
	is_spared
	if ((RANDOM % 2)); then
		plug "$B" "$right"
	else
		must "$P" source "$VM"
	fi
}

backup_overwritten() {
	backup_off
	dd if="$LAB_DIR/other.img" of="${device[$B]}" bs=1M conv=fsync status=none
	backup_on
	is_spared
	must "$P" source "$VM"
}

is_found() { get_above "$P" .verify.repaired_bytes "$1" || get_is "$P" .verify.awaits_order true; }

# Between the samples, while it protects the guest: only verification finds it.
backup_scribbled_on() {
	local before
	before=$(get "$P" .verify.repaired_bytes)
	echo "day $day" | dd of="${device[$B]}" bs=1 seek=$((62 << 20 | 65 << 10)) conv=fsync status=none
	wait_until 120 is_found "$before" || die "it is not found"
	! get_is "$P" .verify.awaits_order true || must "$P" source "$VM" # the place had no hash
	wait_until 120 get_above "$P" .verify.repaired_bytes "$before" || die "it is not repaired"
}

restored() {
	local image=$LAB_DIR/night.img
	rm -f "$image"
	must "$P" snapshot "$VM" "$image"
	redis set day ruined >/dev/null
	all_off
	((RANDOM % 2)) || swap
	must "$P" restore "$VM" "$image"
	all_on
	boots_on_primary
}

repaired() {
	all_off
	e2fsck -fy "${device[$P]}" >/dev/null 2>&1 || [ $? -eq 1 ] || die "e2fsck fails"
	must "$P" source "$VM"
	all_on
	boots_on_primary
}

primary_gets_new_drive() {
	all_off
	new_drive
	plug "$P" "$drive"
	all_on
	refused "$P" 1 "blank.*start it on $B" remusctl start "$VM" --peer-is-dead
	swap
	boots_on_primary
}

primary_drives_swapped() {
	local right=${device[$P]} before
	all_off
	new_drive "$LAB_DIR/other.img"
	plug "$P" "$drive"
	all_on
	before=$(sum "$drive")
	refused "$P" 1 "was replaced" remusctl start "$VM" --peer-is-dead
	[ "$(sum "$drive")" = "$before" ] || die "the other drive was written to"
	plug "$P" "$right"
	boots_on_primary
}

DEEDS=(backup_gets_new_drive backup_drives_swapped backup_scribbled_on restored
	primary_gets_new_drive backup_is_blanked backup_overwritten repaired primary_drives_swapped)

PAIR_PREPARE=volumes pair_up "verify_rate = unlimited"
work
for ((round = 1; round <= ${ROUNDS:-4}; round++)); do
	deed=${DEEDS[round - 1]:-}
	[ -z "${SEED:-}" ] && [ -n "$deed" ] || deed=${DEEDS[RANDOM % ${#DEEDS[@]}]}
	echo "round $round: $deed"
	"$deed"
	protected_soon "$P"
	remembers
	work
	host_kill "$P"
	must "$B" activate "$VM" --peer-is-dead
	swap
	wait_until 60 vm_answers || die "the guest does not survive the takeover"
	remembers
	# Before any verification could repair it: the new primary's own volume is in order.
	must "$P" snapshot "$VM" "$LAB_DIR/round.img"
	found=$(guest_disk_check "$LAB_DIR/round.img") || die "after $deed the disk is damaged: $found"
	rm "$LAB_DIR/round.img"
	repaired_before=$(get "$P" .verify.repaired_bytes) since=$EPOCHSECONDS
	backup_on
	protected_soon "$P"
	wait_until 120 is_verified "$since" || die "no verification after $B was off"
	[ "$(get "$P" .verify.repaired_bytes)" = "$repaired_before" ] ||
		die "after $deed the volumes differed where no dirty bitmap knew it"
done
must "$P" demote "$VM"
pair_stop "$P" "$B"
same_disks
whole "$B"
fact "$((round - 1)) rounds, each with a takeover; the volumes are equal"
