#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# QEMU and the UEFI firmware are replaced under a running guest.  Move and takeover work, protection
# returns, and the guest keeps its firmware.  OTHER_QEMU may name a real successor.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

# Like QEMU 10.0, it has no -runas.
upgrade() { # NODE
	printf '%s\n' '#!/bin/bash' \
		"[[ \" \$* \" != *' -runas '* ]] || { echo '-runas: invalid option' >&2; exit 1; }" \
		"UPGRADED=1 exec ${OTHER_QEMU:-$qemu} \"\$@\"" >"$dir/$1/new"
	chmod 755 "$dir/$1/new"
	mv "$dir/$1/new" "$dir/$1/qemu"
}
emulator() { pgrep -P "${pid[$1]}" -f share=on; }
is_upgraded() { grep -qsz UPGRADED=1 "/proc/$(emulator "$1")/environ"; }

echo "- QEMU"
define tcg
pair
wait_for a state protected
upgrade a
upgrade b
eventually "the waiting QEMU is the new one" is_upgraded b
wait_for a state protected
exits 0 ctl a move vm1 --wait
counts b
is_upgraded a || fail "the new backup has the old QEMU"
crash b
exits 0 ctl a activate vm1 --peer-is-dead
counts a
finish

echo "- one that does not start leaves the waiting QEMU alone"
define tcg
pair
wait_for a state protected
waiting=$(emulator b)
printf '%s\n' '#!/bin/sh' 'echo "error while loading shared libraries" >&2; exit 127' >"$dir/b/qemu"
wait_for a unfit "b: qemu: a new one cannot be started: error while loading*"
[ "$(emulator b)" = "$waiting" ] || fail "the waiting QEMU was replaced"
crash a
exits 0 ctl b activate vm1 --peer-is-dead
counts b
finish

echo "- UEFI firmware: this one writes a mark of its build to the memory at each start"
export REMUS_STORE_PLUGIN=$build/src/remus-store.so
firmware_of() { # NODE MARK
	{
		head -c $((0x3f0000)) /dev/urandom
		head -c $((0xfe00)) "$dir/firmware"
		printf '\x31\xc0\x8e\xd8\xc6\x06\x00\x20%b\xe9\xf4\x00' "\x0$2" # movb $MARK, 0x2000; jmp ff00
		head -c $((0x100 - 12)) /dev/zero
		tail -c 256 "$dir/firmware" | sed 's/\xea\x00\xff/\xea\x00\xfe/'
	} >"$dir/$1/new"
	mv "$dir/$1/new" "$dir/$1/code.fd"
}
has_mark() { [ "$(peek "$1" 0x2000)" != 0 ]; }
reboots_with() { # NODE MARK
	head -c 4096 /dev/zero | put "$1" 2
	exits 0 ctl "$1" reset vm1
	eventually "a reboot" has_mark "$1"
	[ "$(peek "$1" 0x2000)" = "$2" ] || fail "$1 has run the firmware $(peek "$1" 0x2000), not $2"
}
export LC_ALL=C
define tcg "disk = a:$dir/a/vars b:$dir/b/vars bus=flash"
for n in a b; do
	sed -i "s|^qemu_arg = -bios.*|firmware = $dir/$n/code.fd|" "$dir/$n/vm1.conf"
	truncate -s 528K "$dir/$n/vars"
done
firmware_of a 1
firmware_of b 2
both_up
eventually "a boot" ctl a start vm1 >/dev/null 2>&1
exits 0 ctl a protect vm1 --wait
firmware_of a 3
mark
for _ in 1 2 3 4 5; do
	exits 0 ctl a checkpoint vm1
done
! has_carried 2 || fail "the firmware goes with every checkpoint"

exits 0 ctl b keep vm1
wait "${pid[b]}"
up b
wait_for b state standby
wait_for a state protected
exits 0 ctl a move vm1 --wait
reboots_with b 1
crash b
exits 0 ctl a activate vm1 --peer-is-dead
reboots_with a 1
exits 0 ctl a keep vm1
wait "${pid[a]}"
up a
wait_for a role primary
eventually "the guest runs again" has a state '@(alone|active)'
reboots_with a 1

echo "- a cold boot takes the host's"
exits 0 ctl a demote vm1 --end
eventually "a boot" ctl a start vm1 --peer-is-dead >/dev/null 2>&1
reboots_with a 3
