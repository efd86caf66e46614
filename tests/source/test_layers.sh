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
	src/cluster src/command src/node "src/archive,src/qualify" src/change src/inspect
	"src/import,src/metrics,src/service" src/ctl src/libvirt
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

# The rooms of remusctl and remus-node.  Only the listed files have a process of their own to end, or pass on
# what their child has printed.
rooms=(src/{command,node,archive,qualify,change,inspect,import,metrics})
found=$(grep -rlE --include='*.c' --exclude-dir=exerciser \
	'\b(v?printf|puts|putchar|perror|_?exit)\(|\bstd(out|err)\b[,)]' "${rooms[@]}" | LC_ALL=C sort | xargs)
[ "$found" = "src/archive/copy_job.c src/inspect/doctor/doctor.c" ] ||
	complain "a room neither prints nor exits; use ctl_tell(), or return it: $found"
found=$(grep -rlF --include='*.[ch]' '"op"' "${rooms[@]}" src/service src/ctl | grep -v '^src/qualify/' || :)
[ -z "$found" ] || complain "declare a node's request by NODE_DECLARE(): $found"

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
