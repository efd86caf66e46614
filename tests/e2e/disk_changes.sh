# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# disk_changes.sh - for the cases that change a running guest's disks, on top of disk.sh.
#
#   guest_with_shell         before the pair begins; then: guest_runs COMMAND
#   guest_sees DEV SIZE      waits until /dev/DEV has this size
#   guest_puts DEV MIB TEXT  writes and flushes TEXT at this offset; guest_has reads it from the disk
#   store_asks HOST LINE     a request of remus-store(8), which has to succeed
#   takes_over HOST          its peer's host crashes; comes_back HOST: as the backup
#   lib_file HOST NAME       a file in its /var/lib/remus, from outside
#   same_files NAME...       on both hosts, byte for byte
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"

lib_file() { echo "$(host_dir "$1" lib)/$2"; }
configure() { # LINE...
	local h
	for h in alpha beta; do printf '%s\n' "$@" >>"$(host_dir "$h" etc)/$VM.conf"; done
}

guest_with_shell() {
	local tmp=
	make_tmp tmp
	chmod 755 "$tmp"
	mkdir -p "$tmp/root/serve"
	# shellcheck disable=SC2016 # the guest's argument
	printf '#!/bin/sh\nexec nc -ll -p "$1" -e /bin/sh\n' >"$tmp/root/serve/shell"
	chmod 755 "$tmp/root/serve/shell"
	cp "$GUEST_INITRD" "$tmp/initrd"
	(cd "$tmp/root" && find . | cpio --quiet -o -H newc -R 0:0) >>"$tmp/initrd"
	GUEST_INITRD=$tmp/initrd
}

guest_runs() {
	# shellcheck disable=SC2016 # expands at the client
	host_exec client timeout 60 bash -c \
		'exec 3<>"/dev/tcp/$0/7000" && echo "$1; exit" >&3 && cat <&3' "$VM_IP" "$1"
}

guest_size_is() { [ "$(guest_runs "cat /sys/block/$1/size")" = $(($(numfmt --from=iec "$2") / 512)) ]; }
guest_sees() {
	wait_until 30 guest_size_is "$@" ||
		die "the guest's $1 has $(guest_runs "cat /sys/block/$1/size") sectors, not $2"
}

guest_puts() {
	[ "$(guest_runs "echo $3 | dd of=/dev/$1 bs=4096 seek=$(($2 * 256)) conv=sync,fsync \
		2>/dev/null && echo done")" = "done" ] || die "the guest cannot write to $1 at $2 MiB"
}

guest_has() {
	local found
	found=$(guest_runs "dd if=/dev/$1 bs=4096 skip=$(($2 * 256)) count=1 iflag=direct \
		2>/dev/null | tr -d '\\0'")
	[ "$found" = "$3" ] || die "the guest reads '$found' from $1 at $2 MiB, not '$3'"
}

store_asks() {
	local reply
	reply=$(host_exec "$1" timeout 60 python3 -c '
import socket, sys
s = socket.socket(socket.AF_UNIX)
s.connect(sys.argv[1])
s.sendall(sys.argv[2].encode() + b"\n")
print(s.makefile().readline(), end="")' "/run/remus/$VM.store" "$2")
	[[ $reply == ok* ]] || die "$1: its store answers '$2' with '$reply'"
}

takes_over() {
	host_kill "$(peer_of "$1")"
	must "$1" activate "$VM" --peer-is-dead
	client_goes_on
}

comes_back() {
	host_back "$1"
	protect_from "$(peer_of "$1")"
}

same_files() {
	local name
	for name; do
		cmp "$(lib_file alpha "$name")" "$(lib_file beta "$name")" || die "$name differs"
	done
}
