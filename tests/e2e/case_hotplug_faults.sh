# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A host dies at each step of attach and detach, the nodes' configurations are a step apart, and
# the guest has its own mind.  The guest survives, and the same command completes the change.
# when: asked
# seconds: 1800
export WITNESSED= # the case has to know when each takeover begins
# shellcheck source=tests/e2e/hotplug.sh
. "$TESTS_DIR/e2e/hotplug.sh"

NIC=("${VM}t1" bridge=br0 mac=52:54:00:77:00:02 at=f0:00.0)
DISK="disk=$LIB/data.img"

conf() { echo "$(host_dir "$1" etc)/$VM.conf"; }
add_nic() { echo "nic = ${NIC[*]}" >>"$(conf "$1")"; }
drop_nic() { sed -i "/^nic *= ${VM}t1/d" "$(conf "$1")"; }
nics_are() { guest_soon "ls -d /sys/class/net/eth* | wc -l" "$1"; }
disks_are() { guest_soon "ls -d /sys/block/vd* | wc -l" "$1"; }
reason_has() { [[ $(vm_get "$1" .reason) == *$2* ]]; }
logged_since() { tail -n "+$(($2 + 1))" "$LAB_DIR/$1-remusd.log" | grep -q "$3"; }

# The backup runs the command.  The primary's host dies when HOST logs PATTERN.
dies_during() { # HOST PATTERN COMMAND...
	local lines command
	lines=$(wc -l <"$LAB_DIR/$1-remusd.log")
	ctl "$backup" "${@:3}" --timeout 20 &
	command=$!
	wait_until 60 logged_since "$1" "$lines" "$2" || die "$1 does not log '$2'"
	host_kill "$primary"
	take_over
	wait "$command" || :
	backup_returns
}

hotplug_up

add_nic "$backup"
must "$backup" reload "$VM"
fail_over
nics_are 1
absent_is nic || die "status does not show the NIC that is half attached"
fact "a backup that is a step ahead takes over, and pairs with a node that is not"

add_nic "$backup"
must "$backup" reload "$VM"
fail_over
must "$backup" attach "$VM" "nic=${NIC[0]}" "${NIC[@]:1}"
nics_are 2
absent_is "" || die "status still shows a device that is half attached"
fact "attach completes the change after a failover"

drop_nic "$backup"
refused "$backup" 1 "still has nic .* detach" remusctl reload "$VM"
must "$backup" keep "$VM"
wait_until 20 remusd_ended "$backup" || die "remusd does not end"
remusd_begin "$backup"
wait_until 60 reason_has "$primary" "at=f0:00.0 is missing" || die "the missing NIC is not reported"
[ "$(get "$primary" .state)" = syncing ] || die "protected by a node that lacks the NIC"
host_kill "$primary"
ctl "$backup" activate "$VM" --peer-is-dead &
activation=$!
wait_until 60 grep -q 'no waiting QEMU here' "$LAB_DIR/$backup-remusd.log" ||
	die "the takeover does not wait"
add_nic "$backup"
wait_until 60 ctl "$backup" reload "$VM" || die "no reload during the takeover"
wait "$activation" || die "the takeover fails"
swap_roles
backup_returns
nics_are 2
fact "a backup that is a step behind says so, and takes over when it has the line"

# shellcheck disable=SC2016 # expands in the guest
in_guest 'at=$(basename "$(readlink -f /sys/class/net/eth1/device/..)" .0)
	echo 0 >"$(dirname "$(grep -l "$at" /sys/bus/pci/slots/*/address)")/power"'
wait_until 60 absent_is nic || die "status does not show the NIC that the guest has ejected"
must "$primary" keep "$VM"
wait_until 20 remusd_ended "$primary" || die "remusd does not end"
remusd_begin "$primary"
all_is_well
absent_is nic || die "the NIC is back after keep"
must "$primary" detach "$VM" "nic=${NIC[0]}"
fact "a NIC that the guest has ejected stays away after keep, and detach completes that"

dies_during "$backup" "reloaded, 1 change" attach "$VM" "$DISK" readonly
must "$primary" attach "$VM" "$DISK" readonly
label_is vda data.img
dies_during "$primary" "has released disk" detach "$VM" "$DISK"
! grep -q data.img "$(conf alpha)" "$(conf beta)" || must "$primary" detach "$VM" "$DISK"
disks_are 0
fact "the primary died during attach and during detach"

must "$primary" insert "$VM" $LIB/one.iso
label_is sr0 one.iso
in_guest 'sleep 600 </dev/sr0 >/dev/null & echo $! >/tmp/reader'
guest_soon 'ls -l /proc/$(cat /tmp/reader)/fd/0 | grep -c sr0' 1
refused "$primary" 1 "has not released .* unmount it" remusctl eject "$VM" --timeout 5
fail_over
label_is sr0 one.iso
in_guest 'kill $(cat /tmp/reader)'
must "$primary" eject "$VM"
fact "a CD that the guest has locked stays"
all_is_well
client_end
