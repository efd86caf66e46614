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

moves() { # FROM TO
	must "$1" demote "$VM"
	must "$2" activate "$VM"
	client_goes_on
	protect_from "$2"
}

fails_over() { # FROM TO
	host_kill "$1"
	must "$2" activate "$VM" --peer-is-dead
	client_has_all
}

# A protected guest outlives its host: the connection holds, and its disk has every acknowledged write
case_failover() {
	pair_start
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

# A guest moves while a client writes; its former host becomes its backup, and takes over
case_switchover() {
	pair_start
	client_works
	moves alpha beta
	domains_soon beta "$VM "
	fails_over beta alpha
	disk_has_all alpha
}

# remusd is ended and started again: the guest goes on, and so does its copy
case_restart() {
	local h
	pair_start
	client_works
	for h in alpha beta; do
		restart_on "$h"
		client_goes_on
		protected_soon alpha
		domains_soon alpha "$VM "
	done
	[ "$(get beta .resyncs_full)" -eq 0 ] || die "all was sent to beta again"
	restart_on beta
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
