# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# pair.sh - a guest of Xen protected by remusd, on alpha and beta.
#
#   pair_define [LINE...]   what an administrator would write, on both hosts;
#                           more lines for the definition
#   pair_start [LINE...]    ... remusd on both, the guest on alpha, protected;
#                           from a snapshot, unless the guest, the lines or XEN_BOOT differ
#   client_works            ... a client counts over one TCP connection
#
# XEN_INTERVAL is the interval of checkpoints: 100ms.  With XEN_GUEST_DISK, a file there,
# the guest has a disk.
#
# Needs lib.sh and ../e2e/lib.sh.

pair_define() {
	local h dir
	dir=$(host_dir pair etc)
	mkdir -p "$dir"
	[ -s "$dir/$VM.key" ] ||
		(umask 077; head -c 32 /dev/urandom >"$dir/$VM.key")
	cat >"$dir/$VM.conf" <<-END
	name         = $VM
	driver       = xen
	xl           = /etc/xen/$VM.cfg
	memory       = $(xen_memory)M
	interval     = ${XEN_INTERVAL:-100ms}
	link_timeout = $(if [ "$XEN_CLOCK" = real ]; then echo 20s; else echo 60s; fi)
	node         = alpha 10.77.1.1:7070
	node         = beta  10.77.1.2:7070
	key_file     = /etc/remus/$VM.key
	END
	[ $# -eq 0 ] || printf '%s\n' "$@" >>"$dir/$VM.conf"
	# The clocks of such hosts count their own work, and differ widely.
	[[ $* == *output_timeout* ]] || echo "output_timeout = 0" >>"$dir/$VM.conf"
	if [ "$XEN_TYPE" = hvm ]; then
		echo "disk = $XEN_BOOT_DISK" >>"$dir/$VM.conf"
		xen_boot_disk alpha
		blank_disk beta "$XEN_BOOT_DISK" "$XEN_BOOT_DISK_SIZE"
	fi
	[ -z "${XEN_GUEST_DISK:-}" ] || pair_disks "$dir"
	xen_config >"$dir/$VM.cfg"
	[ ! -e "$LAB_DIR/witness.key" ] || cp "$LAB_DIR/witness.key" "$dir/"
	for h in alpha beta; do
		tar -C "$dir" -cf - . | xen_on "$h" sh -c 'mkdir -p /etc/remus && cd /etc/remus && tar -xmf - && mv ./*.cfg /etc/xen'
	done
}

# With a file system on alpha, and with nothing on beta.
pair_disks() { # DIR
	echo "disk = $XEN_GUEST_DISK" >>"$1/$VM.conf"
	xen_data_disk alpha
	blank_disk beta "$XEN_GUEST_DISK" "$XEN_DISK_SIZE"
}

blank_disk() { # HOST PATH SIZE
	xen_on "$1" sh -c 'mkdir -p "${1%/*}" && truncate -s "$2" "$1"' - "$2" "$3" </dev/null
}

pair_boot() {
	hosts alpha beta
	pair_define "$@"
	remusd_begin alpha
	remusd_begin beta
	must alpha start "$VM"
	wait_until 60 xen_answers || die "the guest does not answer: $(xen_guest_log alpha)"
	echo "the guest answers"
	protect_from alpha
}

# shellcheck disable=SC2120 # lines for the definition
pair_start() {
	on_exit pair_end
	client_knows "$XEN_VM_IP" 0
	snapshot_or "$(xen_config; xen_append) $* $XEN_CLOCK ${XEN_INTERVAL:-} ${XEN_BOOT:-1}" pair_boot "$@"
	protected_soon alpha
}

# By the client's own count: another connection would take several checkpoints.
client_goes_on() { writer_goes_on e2e 3; }

# shellcheck disable=SC2120
client_works() { # [TAG]
	local tag=${1:-e2e}
	: >"$(answers_of "$tag")"
	host_spawn client ack "$E2E_TMP/ackclient" --host "$VM_IP" --tag "$tag" --rate 10 --stall-limit 86400 \
		--answers "$(answers_of "$tag")"
	ln -sf client-ack.log "$LAB_DIR/client-$tag.log" # for writer_goes_on
	on_exit client_abandon
	writer_goes_on "$tag" 3
}

client_abandon() { ! host_alive client ack || host_signal client ack KILL; }

client_has_all() {
	client_goes_on
	wait_until 60 acked_above e2e 20 || die "the client is too slow"
	client_end
}

# HOST.  The client has ended, and a guest that runs alone has flushed all that it acknowledged.
disk_has_all() {
	local found writes
	xen_on "$1" xl pause "$VM" </dev/null
	xen_get "$1" "$XEN_GUEST_DISK" "$LAB_DIR/found"
	xen_on "$1" xl unpause "$VM" </dev/null
	found=$(guest_disk_check "$LAB_DIR/found") || die "the disk is damaged: $found"
	guest_fs_is_whole "$LAB_DIR/found" >/dev/null 2>&1
	writes=$(debugfs -R 'cat appendonlydir/appendonly.aof.1.incr.aof' "$LAB_DIR/found" 2>/dev/null |
		grep -c -e '^SET' -e '^INCR')
	[ "$writes" -ge "$(acked e2e)" ] || die "the disk has $writes of $(acked e2e) writes"
}

# ADDRESS VIF: a reply to ARP may be held for longer than the client waits for it.
client_knows() {
	host_exec client ip neigh replace "$1" lladdr "00:16:3e:77:02:1$2" dev "$(client_device)"
}
client_device() { host_exec client ip -o address show to "$XEN_CLIENT_IP" | cut -d ' ' -f 2; }

# shellcheck disable=SC2154 # run_cleanups' rc
pair_end() {
	local h
	for h in alpha beta; do
		[ "$rc" -ne 0 ] && host_running "$h" || continue
		echo "--- $h"
		xen_on "$h" sh -c 'tail -n 30 /var/log/lab-remusd.log; xl list; xl dmesg | tail -n 5
			tail -n 12 /run/remus/*.xen.log /var/log/xen/qemu-dm-*.log /var/log/xen/console/*' </dev/null || :
	done
}
