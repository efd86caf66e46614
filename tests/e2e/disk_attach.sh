# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# disk_attach.sh - for the cases that attach and detach writable disks, on top of disk_changes.sh.
# The disk NAME is the file NAME.img, and has NAME as its serial number.
#
#   attach_up [LINE...]      protected on alpha, with remus-node on both hosts and a client
#   new_file HOST NAME MIB   of noise, which begins with the line NAME
#   attach HOST NAME [WORD...], detach HOST NAME
#   dev NAME                 the guest's name for it
#   unbroken COMMAND...      the nodes stay connected meanwhile
#   unwritten HOST NAME COMMAND...   nothing is written to that disk meanwhile
# shellcheck source=tests/e2e/disk_changes.sh
. "$TESTS_DIR/e2e/disk_changes.sh"

LIB=/var/lib/remus

allow() {
	local h
	for h in alpha beta; do echo "path = $LIB" >"$(host_dir "$h" etc)/allow"; done
}

attach_up() {
	PAIR_PREPARE=allow pair_up "spare_ports = 4" "$@"
	node_service alpha
	node_service beta
	client_begin
}

returns() {
	comes_back "$1"
	node_service "$1"
}

new_file() {
	head -c "$3M" /dev/urandom >"$(lib_file "$1" "$2.img")"
	echo "$2" | dd of="$(lib_file "$1" "$2.img")" bs=4096 conv=sync,notrunc status=none
}

serials() { echo "grep -lx $1 /sys/block/vd*/serial"; }
dev() { in_guest "$(serials "$1")" | cut -d / -f 4; }
attach() {
	must "$1" attach "$VM" "disk=$LIB/$2.img" "serial=$2" "${@:3}"
	guest_soon "$(serials "$2") | wc -l" 1
}
detach() { must "$1" detach "$VM" "disk=$LIB/$2.img"; }

connections() { cat "$LAB_DIR"/{alpha,beta}-remusd.log | grep -c 'connected to'; }
unbroken() {
	local before
	before=$(connections)
	"$@"
	[ "$(connections)" -eq "$before" ] || die "$*: the nodes have connected again"
}

conf_has() { grep -q "$2" "$(host_dir "$1" etc)/$VM.conf"; }
sum_of() { sha256sum <"$(lib_file "$1" "$2")"; }

unwritten() {
	local file before
	file=$(lib_file "$1" "$2.img")
	before=$(stat -c %y "$file")
	"${@:3}"
	[ "$(stat -c %y "$file")" = "$before" ] || die "${*:3}: $2.img was copied to $1"
}
