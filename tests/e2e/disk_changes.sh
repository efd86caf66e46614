# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# disk_changes.sh - for the cases that change a running guest's disks, on top of disk.sh.
#
#   guest_sees DEV SIZE      waits until /dev/DEV has this size
#   guest_puts DEV MIB TEXT  writes and flushes TEXT at this offset; guest_has reads it from the disk
#   store_asks HOST LINE     a request of remus-store(8), which has to succeed
#   takes_over HOST          its peer's host crashes; comes_back HOST: as the backup
#   lib_file HOST NAME       a file in its /var/lib/remus, from outside
#   same_files NAME...       on both hosts, byte for byte
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"
# shellcheck source=tests/e2e/drivers.sh
. "$TESTS_DIR/e2e/drivers.sh"

OVER=$E2E_TMP/over-disks # without the drivers of other cases
if [ -n "${NO_DISK_AT_BOOT:-}" ]; then
	VM_DISK='' OVER=$OVER-first
	drivers_over virtio_blk
fi
shell_over
image_over

lib_file() { echo "$(host_dir "$1" lib)/$2"; }
configure() { # LINE...
	local h
	for h in alpha beta; do printf '%s\n' "$@" >>"$(host_dir "$h" etc)/$VM.conf"; done
}

guest_sees() { guest_soon "cat /sys/block/$1/size" $(($(numfmt --from=iec "$2") / 512)); }

guest_puts() {
	guest_says "echo $3 | dd of=/dev/$1 bs=4096 seek=$(($2 * 256)) conv=sync,fsync && echo ok" ok ||
		die "the guest cannot write to $1 at $2 MiB"
}

guest_has() {
	guest_soon "dd if=/dev/$1 bs=4096 skip=$(($2 * 256)) count=1 iflag=direct | tr -d '\\0'" "$3"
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
	loses_host "$(peer_of "$1")"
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
