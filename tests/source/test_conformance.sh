#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The conformance run has each device that a configuration can ask for.  The run itself fails for a
# device on QEMU's command line that the exerciser does not drive.
set -euf
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
cd "${top_srcdir:-$(dirname "$0")/../..}"
dir=
# shellcheck source=tests/qemu/all_devices.sh
. tests/qemu/all_devices.sh
# Any use of isa-debug-exit ends QEMU.
lines=$(lines_of_q35; lines_of_pc; device isa-debug-exit)

covers() { # REGEX-BEFORE FILE ARRAY
	local name names
	names=$(awk "/ $3\\[[A-Z_]*\\] = /, /;/" "src/config/$2" | grep -oP '"\K[a-z][^" ,]*(?=")') ||
		fail "src/config/$2 has no array $3"
	for name in $names; do
		grep -qE -- "$1${name/\*/[a-z-]*}([, ]|$)" <<<"$lines" ||
			complain "add $name to tests/qemu/all_devices.sh, and a driver to src/qualify/exerciser"
	done
}
covers "-device " qemu_args.c devices
covers "-object " qemu_args.c objects
covers "^nic .* model=" vm_config_nics.c models
covers "^disk .* bus=" vm_config_disks.c buses
covers "^disk .* format=" vm_config_disks.c formats

# Those that remusd adds by itself.
for name in $(grep -rohP '"\K[A-Za-z][A-Za-z0-9-]+(?=,(id|tpmdev)=)' src/guest/qemu --include=*.c | sort -u); do
	case $name in
	socket | null | file | tap | hubport | dgram | emulator | memory-backend-*) ;; # no devices
	*) grep -rqF "\"$name\"" src/qualify/exerciser || complain "src/qualify/exerciser has no driver for $name" ;;
	esac
done
exit "$failed"
