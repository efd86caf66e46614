# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A guest of Xen protected by remusd: what the e2e cases ask of QEMU.

restart_on() { # HOST
	must "$1" keep "$VM"
	wait_until 30 remusd_ended "$1" || die "$1: remusd does not end"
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

# An emulated guest is slow to answer: enough for a verdict.
client_works() {
	client_begin --stall-limit 600
	client_goes_on 60
	wait_until 60 client_is_past 25 || die "the client is too slow"
}

# A protected guest outlives its host: no acknowledged write is lost
case_failover() {
	pair_start
	domains_soon alpha "$VM "
	domains_soon beta "$VM--standby "
	xen_on beta sh -c 'grep -qx remusd-pages /proc/[0-9]*/comm' ||
		die "beta: no process without rights reads what alpha sends"
	client_works
	host_kill alpha
	must beta activate "$VM" --peer-is-dead
	soon beta .state active
	client_goes_on 60
	domains_soon beta "$VM "
	client_end
}

# A guest is moved there and back while a client writes
case_switchover() {
	local from=alpha to
	pair_start
	client_works
	for to in beta alpha; do
		client_goes_on 60
		must "$from" demote "$VM"
		domains_soon "$from" ""
		must "$to" activate "$VM"
		client_goes_on 60
		protect_from "$to"
		domains_soon "$to" "$VM "
		from=$to
	done
	client_end
}

# remusd is ended and started again: the guest goes on, and so does its copy
case_restart() {
	local h
	pair_start
	domains_soon beta "$VM--standby "
	client_works
	for h in alpha beta; do
		restart_on "$h"
		client_goes_on 60
		protected_soon alpha
		domains_soon alpha "$VM "
	done
	[ "$(get beta .resyncs_full)" -eq 0 ] || die "all was sent to beta again"
	restart_on beta
	host_kill alpha
	must beta activate "$VM" --peer-is-dead
	client_goes_on 60
	restart_on beta
	soon beta .role primary 60
	must beta alone "$VM" --peer-is-dead
	client_goes_on 60
	client_end
}

disk_outlives_its_host() { # COUNT [WHAT HAPPENS THEN...]
	local found
	# shellcheck source=tests/e2e/disk.sh
	. "$TESTS_DIR/e2e/disk.sh"
	pair_start
	client_begin --answers "$(answers_of e2e)" --stall-limit 600
	client_goes_on 60
	wait_until 60 client_is_past "$1" || die "the client is too slow"
	host_kill alpha
	must beta activate "$VM" --peer-is-dead
	client_goes_on 60
	client_end
	"${@:2}"
	all_there e2e
	must beta stop "$VM"
	wait_until 20 remusd_ended beta || die "beta: remusd does not end"
	xen_get beta "$XEN_GUEST_DISK" "$LAB_DIR/found"
	found=$(guest_disk_check "$LAB_DIR/found") || die "the disk is damaged: $found"
}

# A guest with a disk outlives its host and a reboot, and its disk is in order
case_disk() {
	local XEN_GUEST_DISK=/var/lib/remus/$VM.img
	disk_outlives_its_host 25 guest_reboots beta
}

# ... and all that it acknowledged is there after a boot from it
case_disk_boots() {
	local XEN_GUEST_DISK=/var/lib/remus/$VM.img
	disk_outlives_its_host 25
	remusd_begin beta
	must beta start "$VM" --peer-is-dead
	wait_until 60 xen_answers || die "the guest does not boot from its disk"
	all_there e2e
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

# kill -9 of the primary's remusd: the guest ends with it, and lives on the peer
case_remusd_killed() {
	pair_start
	client_works
	host_signal alpha remusd KILL </dev/null
	domains_soon alpha ""
	must beta activate "$VM" --peer-is-dead
	client_goes_on 60
	domains_soon beta "$VM "
	remusd_begin alpha
	refused alpha 1 'protected\(alpha,beta\)' remusctl start "$VM"
	protect_from beta
	client_end
}

# A standby domain that somebody destroyed: it comes back, and the guest too
case_standby_destroyed() {
	pair_start
	domains_soon beta "$VM--standby "
	client_works
	xen_on beta xl destroy "$VM--standby" </dev/null
	client_goes_on
	host_kill alpha
	must beta activate "$VM" --peer-is-dead
	client_goes_on 60
	client_end
}
