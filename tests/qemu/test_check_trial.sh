#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# remusctl check: "good" means that QEMU starts, and --print reads back the same.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

# check CODE [OPTION...]: of node a's file, on a host of that name; the output is in $out.
check() {
	local code=0
	out=$(unshare -u sh -c 'hostname a && exec "$@"' - "$build/src/remusctl" check "${@:2}" \
		--config-dir "$dir/a" "$dir/a/vm1.conf" 2>&1) || code=$?
	[ "$code" = "$1" ] || fail "check ends with $code, not $1: $out"
}

echo "- QEMU's refusal is reported, behind its warnings"
define tcg "cpu = Skylake-Server" "qemu_arg = -device pvpanic-pci,bus=pci.7"
check 1
says_text "QEMU does not start with this configuration: -device pvpanic-pci,bus=pci.7: "
[[ $out != *good* ]] || fail "it is called good: $out"
check 0 --print

echo "- a large guest's memory is neither allocated nor locked"
define tcg "qemu_arg = -overcommit mem-lock=on"
sed -i 's/^memory.*/memory = 64G/' "$dir/a/vm1.conf"
# shellcheck disable=SC2016 # for the wrapper
printf '%s\n' '#!/usr/bin/env python3' 'import resource, subprocess, sys' \
	"code = subprocess.call(['$qemu'] + sys.argv[1:])" \
	"print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss, file=open('$dir/kib', 'w'))" \
	'sys.exit(code)' >"$dir/a/qemu"
check 0
says_text ": good"
(($(<"$dir/kib") < 512 * 1024)) || fail "QEMU took $(<"$dir/kib") KiB"

echo "- Hyper-V's features start without KVM, and the running guest keeps what is its own"
define tcg "cpu = qemu64,hv-vpindex=on,hv-time=on" "console = $dir/console" "guest_agent = on" \
	"display = vnc:127.0.0.1:1" "disk = $dir/firmware readonly"
ip link set lo up
up a
eventually "a is ready" is_ready a
ctl a start vm1 --peer-is-dead >/dev/null || fail "the guest does not start"
counts a
files() { stat -c '%n %i %s' "$dir/console" "$dir"/a/run/vm1.{console,qga,qemu.log}; }
before=$(files)
check 0
says_text ": good"
[ "$(files)" = "$before" ] || fail "the trial has replaced a file of the guest"
counts a
finish

echo "- what --print prints means the same"
text="type=1,manufacturer=\"Co\" 'KG' #1,product=x"
# shellcheck disable=SC1111 # the only quotes that hold these texts
define tcg "qemu_arg = -smbios “$text”" "source = a" "disk = “$dir/a\" b' #c”"
check 0 --print
grep -v '^remusctl: ' <<<"$out" >"$dir/a/vm1.conf"
check 0 --print
says_text "$text"
says_text "$dir/a\" b' #c"
