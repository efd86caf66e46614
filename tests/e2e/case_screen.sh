# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# A guest with a screen: who looks at it by VNC sees after a takeover what was shown
# before.  Only the guest that runs has one.  Its memory is of huge pages.

# shot HOST: $LAB_DIR/HOST.ppm
shot() {
	host_exec "$1" timeout 20 python3 "$TESTS_DIR/lib/vncshot.py" 127.0.0.1 5901 \
		"$LAB_DIR/$1.ppm" 2>"$LAB_DIR/shot.err"
}

# Lines of text, which stay as they are.
settled() {
	local before
	shot "$1" || return 1
	before=$(cksum <"$LAB_DIR/$1.ppm")
	shot "$1" && [ "$(cksum <"$LAB_DIR/$1.ppm")" = "$before" ] &&
		[ "$(tail -c +16 "$LAB_DIR/$1.ppm" | tr -d '\0' | wc -c)" -gt 20000 ]
}

huge_ram_dir() {
	for h in alpha beta; do
		host_exec "$h" sh -ec "mkdir /run/huge && mount -t tmpfs -o huge=always tmpfs /run/huge"
	done
}
huge_kib() { sed -n 's/^ShmemPmdMapped: *\([0-9]*\) kB/\1/p' /proc/meminfo; }

# Its kernel writes to the screen only when the firmware has started it.
GUEST_KERNEL=$GUEST_VMLINUZ VM_WORDS="console=tty0 loglevel=7 vt.global_cursor_default=0" \
	PAIR_PREPARE=huge_ram_dir pair_up "display = vnc:127.0.0.1:1" "ram_dir = /run/huge"
fact "mapped by huge pages: $(huge_kib) KiB"
[ "$(huge_kib)" -gt 0 ] || die "the guests' memory has no huge pages"
wait_until 60 settled alpha || die "the guest's screen shows nothing at alpha"
! shot beta || die "a backup has a screen"
must alpha checkpoint "$VM"
loses_host alpha
wait_until 20 shot beta || die "no screen at beta: $(cat "$LAB_DIR/shot.err")"
cmp "$LAB_DIR/alpha.ppm" "$LAB_DIR/beta.ppm" || die "beta shows something else"
