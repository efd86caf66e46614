# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The real qemu-ga: addresses, a quiesced snapshot, and a shutdown of a guest that ignores its
# power button.  A frozen guest is thawed after each failure, and its client, whose writes wait
# for the disk, loses nothing.  tests/ctl/test_guest_agent.sh has agents that misbehave.
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"
# shellcheck source=tests/e2e/drivers.sh
. "$TESTS_DIR/e2e/drivers.sh"
# shellcheck source=tests/lib/guest_agent.sh
. "$TESTS_DIR/lib/guest_agent.sh"

hook() { [ "$(host_exec client timeout 60 redis-cli -h "$VM_IP" set hook "$1")" = OK ]; }
agent_soon() { soon "$1" .guest_agent "$2" 60; }
has_file() { [ "$(debugfs -R "cat /$2" "$1" 2>/dev/null)" = "$3" ]; } # IMAGE NAME TEXT
snapshot_ended() { ! host_alive "$1" snapshot; }

# remusctl is killed while the guest is in the middle of the freeze request.
freeze_begins() { # HOST SECONDS
	hook wait
	host_spawn "$1" snapshot remusctl snapshot "$VM" /run/lost.img --quiesce --timeout "$2"
	agent_soon "$1" frozen
	host_signal "$1" snapshot KILL
	wait_until 10 snapshot_ended "$1" || die "remusctl does not end"
}

# The backup's disk shows that its checkpoint is one of a frozen guest.
stays_frozen() { # HOST
	freeze_begins "$1" 600
	hook go
	wait_until 60 image_is_clean "$(vm_image "$(peer_of "$1")")" || die "the guest is not frozen"
}

thawed_on() { # HOST WHEN
	agent_soon "$1" responding
	client_goes_on 60
	echo "thawed $2"
}

guest_agent_files "$OVER"
image_over
VM_MEMORY=160M VM_DISK_FILL=2 VM_WORDS=remus.button=deaf pair_up "guest_agent = on" \
	"shutdown_timeout = 200s"
soon alpha '.guest_addresses | join(" ")' "$VM_IP" 60
ctl alpha status "$VM" | grep -x "  addresses  $VM_IP" || die "no address in the text"
[[ $(host_exec alpha stat -c %U:%A "/run/remus/$VM.qga") == root:s????-??-? ]] ||
	die "others than root can use the channel"
client_begin --stall-limit 120

must alpha snapshot "$VM" "$LAB_DIR/plain.img"
! image_is_clean "$LAB_DIR/plain.img" || die "the test cannot tell a quiesced image"
must alpha snapshot "$VM" "$LAB_DIR/quiet.img" --quiesce --timeout 60
image_is_clean "$LAB_DIR/quiet.img" || die "the image needs a replay of its journal"
e2fsck -fn "$LAB_DIR/quiet.img" || die "the image is damaged"
has_file "$LAB_DIR/quiet.img" hook frozen || die "the image lacks what was in the guest's cache"
thawed_on alpha "after a snapshot"
refused beta 1 "only on the node that runs the guest" remusctl snapshot "$VM" /run/b.img --quiesce

host_exec alpha sh -c 'mkdir /run/small && mount -t tmpfs -o size=64k small /run/small'
refused alpha 1 "No space left" remusctl snapshot "$VM" /run/small/a.img --quiesce --timeout 60
thawed_on alpha "after a full target"

stays_frozen alpha
restarts_protected alpha
thawed_on alpha "by the next remusd"

stays_frozen alpha
must alpha move "$VM" --wait
thawed_on beta "after a move"

stays_frozen beta
remusd_dies_whole beta
resumes_on alpha
thawed_on alpha "after a takeover"
remusd_begin beta
protect_from alpha

# The guest freezes only after the takeover, and replies to a remusd that has not asked.
freeze_begins alpha 600
must alpha checkpoint "$VM"
loses_host alpha
agent_soon beta silent # remusd has closed the channel
hook go
thawed_on beta "after a takeover in the middle of the request"
client_end

must beta shutdown "$VM"
! host_exec beta grep "power button" "/run/$VM.console" || die "the button was pressed"
pair_stop beta
has_file "$(vm_image beta)" shutdown clean || die "the guest did not shut down cleanly"
