#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Each fuzz target bears its corpus: the kept one, or the seeds that it writes.
set -eu -o pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
targets=0

for target in "${top_builddir:-.}"/tests/fuzz/fuzz_*; do
	[[ -f $target && -x $target ]] || continue
	name=${target##*/fuzz_}
	corpus=$(dirname "$0")/corpus/$name
	if [ ! -d "$corpus" ]; then
		corpus=$dir/$name
		mkdir "$corpus"
		REMUS_FUZZ_SEEDS=$corpus "$target"
	fi
	inputs=("$corpus"/*)
	"$target" "${inputs[@]}" >"$dir/said" || {
		echo "$name fails on $(tail -n 1 "$dir/said")"
		exit 1
	}
	echo "$name: ${#inputs[@]} inputs"
	targets=$((targets + 1))
done
[ "$targets" -gt 0 ] || { echo "no fuzz target is built"; exit 1; }
