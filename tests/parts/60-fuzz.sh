# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# the fuzz targets, two at a time, on a copy of the kept corpus or on seeds of their own
# when: all
# runs: idle

packages_need fuzz
build=$PART_DIR/build
# -O1 more than doubles the build's time, which only longer fuzzing repays.
level=1
[[ -n ${CHECK_LONG:-} || $FUZZ_SECONDS -gt 10 ]] || level=0

build_targets() (
	mkdir "$build" && cd "$build" &&
		"$SRC/configure" --quiet --disable-dependency-tracking --enable-fuzzers CC=clang-22 \
			CFLAGS="-O$level -g1" &&
		t_make_words "$build" FUZZERS_ALL | xargs make -s -j"$(nproc)"
)
t_run "the targets build" build_targets

export UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1

# -timeout: of one input, by the wall's clock, on a machine that others use too.
fuzz_one() { # PROGRAM NAME SECONDS
	local bin=$1 out=$PART_DIR/$2 rc=0 f
	mkdir -p "$out/corpus" "$out/found"
	if [ -d "$SRC/tests/fuzz/corpus/$2" ]; then
		cp -r "$SRC/tests/fuzz/corpus/$2/." "$out/corpus/"
	else
		REMUS_FUZZ_SEEDS=$out/corpus "$bin" -runs=0 || return 1
		[ -e "$out/corpus/seed-1" ] || { echo "no seeds: see fuzz_input.h"; return 1; }
	fi
	"$bin" -seed="${REMUS_FUZZ_SEED:-$CHECK_SEED}" -max_total_time="$3" -timeout=30 -rss_limit_mb=2048 \
		-print_final_stats=1 -artifact_prefix="$out/found/" \
		"$out/corpus" || rc=1 # libFuzzer's own status of a finding is 77, our skip
	for f in "$out/found"/*; do
		[ ! -e "$f" ] || { echo "${f##*/}:"; base64 "$f"; }
	done
	return "$rc"
}

for bin in "$build"/tests/fuzz/fuzz_*; do
	[[ -f $bin && -x $bin ]] || continue
	name=${bin##*/fuzz_}
	seconds=$FUZZ_SECONDS
	# The many small ones.  libFuzzer stops in the second after its time.
	[ -d "$SRC/tests/fuzz/corpus/$name" ] || seconds=$(((FUZZ_SECONDS + 2) / 3))
	t_beside "$name for $seconds s" fuzz_one "$bin" "$name" "$seconds"
done
t_join
