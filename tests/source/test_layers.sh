#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Each folder below src and fence uses only those before it, and only the files
# that may make a permit can (remus-safety(7), S1).
set -eu
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
cd "${top_srcdir:-$(dirname "$0")/../..}"
# Folders that are joined by a comma do not use each other.  A subfolder that is not named here
# belongs to the folder above it.
layers=(src/lib src/config src/ipc src/link src/pages src/stream src/gate src/standing src/ticket
	src/store src/disks
	src/guest "src/guest/preload,src/guest/dirty,src/guest/tpm" "src/guest/qemu,src/guest/xen"
	src/epoch "src/epoch/primary,src/epoch/backup"
	src/recovery "src/host,src/history,src/alert" src/vm
	src/cluster src/ctl src/import src/metrics src/libvirt
	fence/witness "fence/qdevice,fence/agent")

declare -A layer_of folder_of home_of
for i in "${!layers[@]}"; do
	for folder in ${layers[i]//,/ }; do
		layer_of[$folder]=$i
	done
done
mapfile -t files < <(find src fence -name '*.[ch]' | LC_ALL=C sort)
[ ${#files[@]} -gt 100 ] || complain "only ${#files[@]} files found below $PWD"
for file in "${files[@]}"; do
	folder=${file%/*}
	[ -n "${layer_of[$folder]:-}" ] || folder=${folder%/*}
	[ -n "${layer_of[$folder]:-}" ] ||
		complain "$file is in no layer: give its folder a place in the list here"
	home_of[$file]=$folder
	[[ $file == *.h ]] || continue
	[ -z "${folder_of[${file##*/}]:-}" ] ||
		complain "$file: ${folder_of[${file##*/}]} has a header of that name too"
	folder_of[${file##*/}]=$folder
done
[ "$failed" -eq 0 ] || exit 1

while IFS=: read -r file header; do
	home=${home_of[$file]}
	used=${folder_of[${header##*/}]:-$home} # else one that the build makes
	[ "$used" = "$home" ] || [ "${layer_of[$used]}" -lt "${layer_of[$home]}" ] ||
		complain "$file includes $header of $used"
done < <(grep -o '^# *include "[^"]*' "${files[@]}" | sed 's/:.*"/:/')

makers='src/epoch/primary/epoch.c
src/gate/permit.c
src/ticket/arbiter_operator.c
src/ticket/arbiter_witness.c'
found=$(grep -l '#include ["<]\(.*/\)\?permit_make\.h[">]' "${files[@]}")
[ "$found" = "$makers" ] ||
	complain "permit_make.h is for the epoch engine and the arbiters; it is included by:
$found"

found=$(grep -rlE --include='*.c' --exclude-dir=role 'vm->phase\b' src || :)
[ -z "$found" ] || complain "outside src/vm/role, use the predicates of vm_internal.h: $found"
exit "$failed"
