# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# door.sh - a way into the guest, which does what it is told: guest.sh's remus.door=1.
# Sourced by a case before its pair begins.
#
#   comes_again reboot|panic HOST   what it kept in memory is gone, and it answers

export VM_WORDS="${VM_WORDS:-} remus.door=1"

redis() { host_exec client timeout 2 redis-cli -h "$VM_IP" "$@" 2>/dev/null; }
is_new() { [ "$(redis exists before)" = 0 ]; }

comes_again() {
	[ "$(redis set before 1)" = OK ] || die "the guest takes no value"
	echo "$1" | host_exec client busybox nc -w 2 "$VM_IP" 2300 || :
	wait_until 90 is_new || die "not up again after a $1:" \
		"$(host_exec "$2" tail -n 2 "/run/$VM.console")"
	fact "up again at $2 after a $1"
}
