#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# What the status says of QEMU's and the store's sandboxes, and a probe that is killed.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

export REMUS_STORE_PLUGIN=${REMUS_STORE_PLUGIN:-$build/src/remus-store.so}
if ! command -v nbdkit >/dev/null || [ ! -e "$REMUS_STORE_PLUGIN" ]; then
	echo "no store"
	exit 77
fi
truncate -s 1M "$dir/a/disk" "$dir/b/disk"
define tcg "disk = a:$dir/a/disk b:$dir/b/disk"

for probe in -sandbox -run-with; do
	echo "- the probe for $probe is killed"
	sed -i "1a [[ \$1 != $probe ]] || kill -KILL \$\$" "$dir/a/qemu"
	up a
	eventually "remusd gives up" grep -q "Interrupted system call" "$dir/a.log"
	! wait "${pid[a]}" || fail "remusd reports success"
	unset "pid[a]"
	: >"$dir/a.log"
	qemu_of a
done

echo "- a has all its sandboxes, and b has no seccomp"
up a
forbidden=seccomp up b
eventually "a is ready" is_ready a
[ "$(value a sandbox)" = on ] || fail "a: $(value a sandbox_reason)"
wait_for b sandbox_reason "*the disk store has no system call filter*QEMU has no system call filter"
crash b

echo "- QEMU stays root"
crash a
echo "qemu_arg = -sandbox on,elevateprivileges=deny" >>"$dir/a/vm1.conf"
up a
wait_for a sandbox_reason "QEMU runs as root"
grep -q "not in force: QEMU runs as root" "$dir/a.log" || fail "it is not logged"
