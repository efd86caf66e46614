# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A guest of Xen protected by remusd: what the e2e cases ask of QEMU.

restart_on() { # HOST [DIRECTORY of the preserved memory]
	must "$1" keep "$VM"
	wait_until 30 remusd_ended "$1" || die "$1: remusd does not end"
	xen_on "$1" ls "${2:-/dev/shm}" </dev/null | has "^remus-$VM.kept" || die "$1: nothing is preserved"
	remusd_begin "$1"
}

domains_are() { # HOST WORDS
	[ "$(xen_guests "$1" | sort | tr '\n' ' ')" = "$2" ]
}
domains_soon() {
	wait_until 10 domains_are "$1" "$2" ||
		die "domains of $1: $(xen_guests "$1")"
}

# What a domain leaves behind in xenstore when it was not taken away in full.
xenstore_has_none() { # HOST OF
	local all
	all=$(xen_on "$1" xenstore-ls -f </dev/null)
	case $all in
	*"$2"*) die "$1: xenstore has something of $2 still" ;;
	esac
}

moves() { # FROM TO
	must "$1" demote "$VM"
	domains_soon "$1" ""
	must "$2" activate "$VM"
	client_goes_on
	protect_from "$2"
	domains_soon "$2" "$VM "
}

fails_over() { # FROM TO
	host_kill "$1"
	must "$2" activate "$VM" --peer-is-dead
	soon "$2" .state active
	client_has_all
	xen_guests "$2" | grep "^$VM" | diff - <(echo "$VM")
}

# A protected guest outlives its host: the connection holds, and its disk has every acknowledged write
case_failover() {
	pair_start
	domains_soon alpha "$VM "
	domains_soon beta "$VM--standby "
	client_works
	xen_on beta sh -c 'grep -qx remusd-pages /proc/[0-9]*/comm' </dev/null ||
		die "beta: no process without rights reads what alpha sends"
	fails_over alpha beta
	disk_has_all beta
}

# The same for an HVM guest
case_failover_hvm() { XEN_TYPE=hvm case_failover; }

# Ten takeovers from three boots, each after another number of writes
case_takeovers() {
	local i
	for i in {0..9}; do
		XEN_BOOT=$((i * 3 / 10 + 1)) pair_start
		client_works
		writer_goes_on e2e $((i % 4))
		fails_over alpha beta
		disk_has_all beta
	done
}

# A guest moves there and back while a client writes, and then outlives its host
case_switchover() {
	pair_start
	client_works
	moves alpha beta
	moves beta alpha
	fails_over alpha beta
	disk_has_all beta
}

# After a takeover the guest reboots, and later boots from its disk; it has all acknowledged writes each time
case_disk() {
	local found
	pair_start
	client_works
	fails_over alpha beta
	guest_reboots beta
	all_there e2e
	must beta stop "$VM"
	wait_until 20 remusd_ended beta || die "beta: remusd does not end"
	xen_get beta "$XEN_GUEST_DISK" "$LAB_DIR/found"
	found=$(guest_disk_check "$LAB_DIR/found") || die "the disk is damaged: $found"
	remusd_begin beta
	must beta start "$VM" --peer-is-dead
	wait_until 60 xen_answers || die "the guest does not boot from its disk"
	all_there e2e
}

# A host that has lost its power, and its disk, becomes the new backup, and takes over in its turn
case_new_backup() {
	local link
	pair_start
	client_works
	host_kill alpha
	must beta activate "$VM" --peer-is-dead
	client_goes_on
	xen_power alpha
	for link in repl svc ring; do link_heal alpha "$link"; done
	xen_wait alpha
	xen_on beta tar -C / -cf - etc/remus "etc/xen/$VM.cfg" </dev/null | xen_on alpha tar -C / -xmf -
	[ "$XEN_TYPE" != hvm ] || blank_disk alpha "$XEN_BOOT_DISK" "$XEN_BOOT_DISK_SIZE"
	blank_disk alpha "$XEN_GUEST_DISK" "$XEN_DISK_SIZE"
	remusd_begin alpha
	protect_from beta
	fails_over beta alpha
	disk_has_all alpha
}

# remusd is ended and started again: the guest goes on, and so does its copy
case_restart() {
	local h
	pair_start
	domains_soon beta "$VM--standby "
	client_works
	for h in alpha beta; do
		restart_on "$h"
		client_goes_on
		protected_soon alpha
		domains_soon alpha "$VM "
	done
	[ "$(get beta .resyncs_full)" -eq 0 ] || die "all was sent to beta again"
	xen_on beta mount -o remount,size=64M /dev/shm </dev/null
	restart_on beta /var/lib/remus
	soon beta .state standby
	xen_on beta sh -c '! ls /var/lib/remus/remus-*.kept.*' </dev/null
	host_kill alpha
	must beta activate "$VM" --peer-is-dead
	client_goes_on
	restart_on beta
	soon beta .role primary 60
	must beta alone "$VM" --peer-is-dead
	client_has_all
}

# What is discarded leaves no domain and nothing in xenstore
case_discard() {
	local free
	hosts alpha beta
	free=$(xen_on beta xl info free_memory </dev/null)
	pair_start
	domains_soon beta "$VM--standby "
	must beta stop "$VM"
	domains_soon beta ""
	xenstore_has_none beta "$VM"
	[ "$(xen_on beta xl info free_memory </dev/null)" -eq "$free" ]
	must alpha alone "$VM" --peer-is-dead
	wait_until 10 xen_answers
	must alpha stop "$VM"
	domains_soon alpha ""
	xenstore_has_none alpha "$VM"
}

# A standby domain that somebody destroyed does not prevent a takeover
case_standby_destroyed() {
	pair_start
	domains_soon beta "$VM--standby "
	client_works
	xen_on beta xl destroy "$VM--standby" </dev/null
	client_goes_on
	fails_over alpha beta
}
