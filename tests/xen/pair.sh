# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# pair.sh - a guest of Xen protected by remusd, on alpha and beta.
#
#   pair_define [LINE...]   what an administrator would write, on both hosts;
#                           more lines for the definition
#   pair_start [LINE...]    ... remusd on both, the guest on alpha, protected;
#                           both are ended with the process that asked for it
#
# XEN_INTERVAL is the interval of checkpoints: 500ms.  With XEN_GUEST_DISK, a file there,
# the guest has a disk.
#
# Needs lib.sh and ../e2e/lib.sh.

XEN_DISK_SIZE=32M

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
	memory       = ${XEN_MEMORY:-128}M
	interval     = ${XEN_INTERVAL:-500ms}
	link_timeout = 20s
	node         = alpha 10.77.1.1:7070
	node         = beta  10.77.1.2:7070
	key_file     = /etc/remus/$VM.key
	END
	[ $# -eq 0 ] || printf '%s\n' "$@" >>"$dir/$VM.conf"
	# The clocks of such hosts count their own work, and differ widely.
	[ "$(xen_host_kind)" = pv ] || echo "output_timeout = 0" >>"$dir/$VM.conf"
	if [ "${XEN_TYPE:-}" = hvm ]; then
		echo "disk = $XEN_BOOT_DISK" >>"$dir/$VM.conf"
		xen_boot_disk alpha
		xen_on beta sh -c 'mkdir -p "${1%/*}" && truncate -s 24M "$1"' - "$XEN_BOOT_DISK" </dev/null
	fi
	[ -z "${XEN_GUEST_DISK:-}" ] || pair_disks "$dir"
	xen_config >"$dir/$VM.cfg"
	for h in alpha beta; do
		host_exec "$h" mkdir -p /etc/remus </dev/null
		xen_put "$h" "$dir/$VM.key" "/etc/remus/$VM.key"
		xen_put "$h" "$dir/$VM.conf" "/etc/remus/$VM.conf"
		xen_put "$h" "$dir/$VM.cfg" "/etc/xen/$VM.cfg"
	done
}

# With a file system on alpha, and with nothing on beta.
pair_disks() { # DIR
	local h
	echo "disk = $XEN_GUEST_DISK" >>"$1/$VM.conf"
	guest_disk "$1/disk" "$XEN_DISK_SIZE"
	for h in alpha beta; do
		host_exec "$h" mkdir -p "${XEN_GUEST_DISK%/*}" </dev/null
		host_exec "$h" truncate -s "$XEN_DISK_SIZE" "$XEN_GUEST_DISK" </dev/null
	done
	gzip -c "$1/disk" | xen_on alpha sh -c 'gunzip -c >"$1"' - "$XEN_GUEST_DISK"
}

# shellcheck disable=SC2120 # lines for the definition
pair_start() {
	local h
	hosts alpha beta
	for h in alpha beta; do
		xen_on "$h" sh -c 'rm -rf /var/lib/remus/*' </dev/null # of the case before
	done
	pair_define "$@"
	on_exit pair_end
	for h in alpha beta; do
		remusd_begin "$h"
	done
	must alpha start "$VM"
	wait_until 60 xen_answers || die "the guest does not answer"
	client_knows "$XEN_VM_IP" 0
	protect_from alpha
}

# ADDRESS VIF: a reply to ARP may be held for longer than the client waits for it.
client_knows() {
	host_exec client ip neigh replace "$1" lladdr "00:16:3e:77:02:1$2" dev "$(client_device)"
}
client_device() { host_exec client ip -o address show to "$XEN_CLIENT_IP" | cut -d ' ' -f 2; }

# The last lines of both, for when something went wrong, and no guest is left.
pair_end() {
	local h
	for h in alpha beta; do
		host_running "$h" || continue
		echo "--- $h"
		xen_on "$h" sh -c 'tail -n 20 /var/log/lab-remusd.log
			tail -n 8 /run/remus/*.xen.log; xl list' </dev/null
		host_alive "$h" remusd </dev/null || continue
		host_signal "$h" remusd TERM </dev/null || :
		wait_until 10 remusd_ended "$h" || :
	done
}
