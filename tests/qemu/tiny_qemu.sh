# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# tiny_qemu.sh - two_nodes.sh with the real QEMU.  The guest is a firmware of a few instructions
# that counts in memory, and writes beside the count what CPUID leaf 1 says in ECX.  TINY_QEMU may
# name another QEMU than the machine's.
#
#   needs_kvm; define ACCEL [LINE...]; qemu_of NODE [ARG...]; pair; counts NODE; sees NODE BIT; finish
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/../pair/two_nodes.sh"

qemu=$(command -v "${TINY_QEMU:-qemu-system-x86_64}") || { echo "no qemu-system-x86_64"; exit 77; }
export REMUS_TRACK_LIB=$build/src/libremus-track.so
chmod 755 "$dir"

needs_kvm() {
	printf '{"execute": "%s"}' qmp_capabilities quit |
		timeout 60 "$qemu" -accel kvm -cpu host -nodefaults -display none -S \
			-qmp stdio &>/dev/null ||
		cannot_run "/dev/kvm is missing or unusable"
}

# 64 KiB of real-mode code.  A timer wakes it 18 times a second.
write_firmware() {
	head -c $((0xff00)) /dev/zero
	printf '\x31\xc0\x8e\xd8\x8e\xd0\xbc\x00\x80' # xor ax, ax; ds, ss = 0; sp = 0x8000
	printf '\x66\xc7\x06\x20\x00\x80\xff\x00\xf0' # vector 8 = f000:ff80
	# TCG wants the APIC's LINT0 opened.  KVM faults on that address, and wants the APIC off.
	printf '\x66\xc7\x06\x34\x00\x27\xff\x00\xf0' # vector 13 = f000:ff27, after the next
	printf '\x67\x66\xc7\x05\x50\x03\xe0\xfe\x00\x07\x00\x00' # [0xfee00350] = 0x700
	printf '\x66\xb9\x1b\x00\x00\x00\x0f\x32\x80\xe4\xf7\x0f\x30' # the APIC is off
	printf '\xb0\x11\xe6\x20\xb0\x08\xe6\x21\xb0\x04\xe6\x21' # the PIC
	printf '\xb0\x01\xe6\x21\xb0\xfe\xe6\x21'
	printf '\xb0\x34\xe6\x43\xb0\x00\xe6\x40\xe6\x40' # the PIT
	printf '\x66\xb8\x01\x00\x00\x00\x0f\xa2'	  # 1: mov eax, 1; cpuid
	printf '\x66\x89\x0e\x04\x10\x66\xff\x06\x00\x10' # mov [0x1004], ecx; incl [0x1000]
	printf '\xfb\xf4\xeb\xea'			  # sti; hlt; jmp 1b
	head -c $((0x80 - 104)) /dev/zero
	printf '\x50\xb0\x20\xe6\x20\x58\xcf' # ff80: acknowledge the interrupt; iret
	head -c $((0x70 - 7)) /dev/zero
	printf '\xea\x00\xff\x00\xf0' # the reset vector: jmp f000:ff00
	head -c 11 /dev/zero
}
write_firmware >"$dir/firmware"

# shellcheck disable=SC2053 # a pattern
has() { [[ $(value "$1" "$2") == $3 ]]; }
wait_for() { eventually "$1: $2 is $3" has "$@"; } # NODE KEY PATTERN

# The node's QEMU gets these arguments after remusd's, as if its host were another one.
qemu_of() { # NODE [ARG...]
	printf '%s\n' '#!/bin/bash' "[[ \$* != *-accel* ]] || set -- \"\$@\" ${*:2}" \
		"exec $qemu \"\$@\"" >"$dir/$1/qemu"
	chmod 755 "$dir/$1/qemu"
}

define() { # ACCEL [LINE...]
	local n
	for n in a b; do
		[ -e "$dir/$n/base" ] ||
			grep -v '^driver\|^memory\|^interval' "$dir/$n/vm1.conf" >"$dir/$n/base"
		printf '%s\n' "$(<"$dir/$n/base")" "memory = 16M" "nic = none" "interval = auto" \
			"link_timeout = 60s" "qemu_binary = $dir/$n/qemu" "shutdown_timeout = 0" \
			"qemu_arg = -bios $dir/firmware" "accel = $1" "${@:2}" >"$dir/$n/vm1.conf"
		qemu_of $n
	done
}

both_up() {
	up a
	up b
	eventually "a is ready" is_ready a
	eventually "b is ready" is_ready b
}
is_ready() { grep -q -- '-> backup' "$dir/$1.log" 2>/dev/null; }

# The guest runs at a, and b has its epochs.
pair() {
	both_up
	ctl a start vm1 >/dev/null || fail "the guest does not start"
	ctl a protect vm1 >/dev/null || fail "replication does not start"
	wait_for a ticket "protected(a,b)"
}

# The word at ADDRESS of the guest's memory, from the descriptor that its QEMU has.
peek() { # NODE ADDRESS
	local p
	for p in $(cat /proc/"${pid[$1]}"/task/*/children); do
		! grep -qs 'share=on' "/proc/$p/cmdline" || od -An -tu4 -j $(($2)) -N 4 "/proc/$p/fd/4"
	done | tr -d ' '
}
counted_past() { [ "$(peek "$1" 0x1000)" -gt "$2" ]; }
counts() { eventually "the guest counts at $1" counted_past "$1" $(($(peek "$1" 0x1000) + 1)); }
sees() { counts "$1" && (($(peek "$1" 0x1004) >> $2 & 1)); } # NODE BIT

# The node's memory, from outside; and the bytes that the link has carried since `mark`.
MB=$((1024 * 1024))
memory() { find "/proc/${pid[$1]}/fd" -lname "$dir/$1/ram/*" 2>/dev/null | head -n 1; }
put() { dd of="$(memory "$1")" bs=4096 seek="$2" conv=notrunc status=none; } # NODE PAGE <DATA
on_link() { awk '$1 == "va:" { print $2 + $10 }' /proc/net/dev; }
mark() { before=$(on_link); }
has_carried() { (($(on_link) - before >= $1 * MB)); }

pauses_are_short() {
	[ "$(value a pause_by)$(value a pause_by_reason)" = library ] ||
		fail "$(value a pause_by_reason): $(cat "$dir"/a/run/*.qemu.log)"
}

never_protected() {
	ctl a checkpoint vm1 >/dev/null || fail "replication has stopped"
	[ "$(value a state)" = syncing ] || fail "a is $(value a state)"
	! grep "protected by" "$dir/a.log" || fail "a has logged protection"
	! ctl a move vm1 2>/dev/null || fail "the guest was moved"
	counts a
}

finish() {
	local n
	for n in "${!pid[@]}"; do
		crash "$n"
	done
	rm -rf "$dir"/?/{run,state,ram}/* "$dir"/?.log
}

# A multiboot guest from a source file of this folder, and a definition that boots it under TCG.
bare_guest() { # FILE
	gcc -m32 -O1 -ffreestanding -fno-pic -fno-stack-protector -fno-toplevel-reorder -mno-sse \
		-Wa,-mx86-used-note=no -c -o "$dir/guest.o" "$(dirname "${BASH_SOURCE[0]}")/$1"
	ld -m elf_i386 -n -z noexecstack -Ttext=0x100000 -o "$dir/guest" "$dir/guest.o"
}
define_bare() { # [LINE...]
	define tcg "kernel = $dir/guest" "$@"
	sed -i '/-bios/d' "$dir"/?/vm1.conf
}
