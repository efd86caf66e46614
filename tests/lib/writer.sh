# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# writer.sh - a guest that writes to its memory as it is told, fast also in emulation
# (writer_guest.c).
#
#   writer_build DIR             the guest and writer_ctl
#   writer_accel                 prints kvm if this machine's KVM runs it, else tcg;
#                                WRITER_ACCEL overrides
#   writer_lines MB ACCEL        its lines of a configuration file
#   writer_qemu MB ACCEL RAM ARG...   becomes a plain QEMU that runs it, with the RAM file RAM
#   writer_ram PID               prints the RAM file of a QEMU
#   writer RAM VERB...           writer_ctl.c
#
# In the lab, with vm.sh:
#
#   writer_define MB ACCEL [LINE...]   instead of the Linux guest, after vm_define
#   writer_pid HOST              prints its QEMU's pid, as the machine numbers it

# SeaBIOS takes seconds where KVM emulates it.
WRITER_FIRMWARE=qboot.rom

writer_build() {
	WRITER_DIR=$1
	"$TESTS_DIR/lib/flat-cc" -O2 -ffreestanding -fno-pic -fno-stack-protector -fcf-protection=none \
		-fno-asynchronous-unwind-tables -mgeneral-regs-only \
		-Wl,-Ttext=0x100000 -o "$1/writer_guest" \
		"$TESTS_DIR"/lib/writer_{boot.S,guest.c}
	"${CC:-gcc}" -std=c23 -D_GNU_SOURCE -O2 -o "$1/writer_ctl" "$TESTS_DIR/lib/writer_ctl.c"
}

writer() { "$WRITER_DIR/writer_ctl" "$@"; }

writer_lines() {
	printf '%s\n' "memory = $1M" "accel = $2" "kernel = $WRITER_DIR/writer_guest" \
		"qemu_arg = -bios $WRITER_FIRMWARE" "shutdown_timeout = 0"
}

writer_qemu() {
	exec "${WRITER_QEMU:-qemu-system-x86_64}" -nodefaults -display none -no-reboot -accel "$2" \
		-cpu max -M q35,memory-backend=ram0 -m "$1M" -bios "$WRITER_FIRMWARE" \
		-object "memory-backend-file,id=ram0,size=$1M,mem-path=$3,share=on" \
		-kernel "$WRITER_DIR/writer_guest" "${@:4}"
}

writer_runs() { [[ $(writer "$1" watch 20) == [1-9]* ]]; } # RAM
writer_runs_or_never() { pid_ended "$1" || writer_runs "$2"; }

writer_accel() {
	local ram=$WRITER_DIR/probe.ram accel=tcg pid
	if [[ -z ${WRITER_ACCEL:-} && -w /dev/kvm ]]; then
		writer_qemu 16 kvm "$ram" >/dev/null 2>&1 &
		pid=$!
		! { wait_until 10 writer_runs_or_never "$pid" "$ram" && pid_running "$pid"; } || accel=kvm
		kill_pid "$pid" KILL
		rm -f "$ram"
	fi
	echo "${WRITER_ACCEL:-$accel}"
}

writer_ram() {
	local path
	path=$(grep -zoP 'id=ram0,.*mem-path=\K[^,]*' "/proc/$1/cmdline" | tr -d '\0')
	echo "${path/#\/proc\/self//proc/$1}"
}

writer_define() {
	local h file
	for h in alpha beta; do
		file=$(host_dir "$h" etc)/$VM.conf
		sed -i '/^\(memory\|kernel\|initrd\|append\) /d' "$file"
		{ writer_lines "$1" "$2" && printf '%s\n' "${@:3}"; } >>"$file"
	done
}

writer_pid() { pgrep -o --ns "$(host_first "$1")" --nslist pid qemu-system; }
