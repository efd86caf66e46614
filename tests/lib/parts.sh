# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# parts.sh - what a part of tests/check (tests/parts/NN-NAME.sh) has at hand.
#
# A part is sourced in a process of its own, with `set -eu`, in an empty
# directory $PART_DIR; $SRC is a copy of the sources with ./configure made,
# $GCC_BUILD where t_gcc_build has built it.  It counts with
#
#   t_run NAME CMD...   run CMD, its output kept in a log: exit 0 passes, 77 is
#                       skipped (the last line of output is the reason), all
#                       else fails and the log is shown
#   t_beside NAME CMD...   the same, but the part goes on at once: as many run
#                       beside each other as there are processors
#   t_join              waits for those, and fails when one of them has
#   t_skip NAME WHY
#   t_last_line         show the last line of what t_run ran last
#   t_build DIR [CONFIGURE-ARG...]    configure and make in DIR, as one count
#   t_gcc_build         see to it that $GCC_BUILD is there
#   t_gcc_tests         the same, with the tests' programs
#   t_sanitized_build   the same of $SANITIZED_BUILD, with the tests' programs
#   t_product           the labs of this part get that build with --all, or else $GCC_BUILD
#   t_cases CMD...      run CMD, which prints "ok CASE ...", "not ok CASE: why" or
#                       "skipped CASE: why" for each of its cases
#   t_slow_scripts      the scripts in slow_tests, a line each
#   t_reference CMD...  t_run or t_cases on Debian 13; see reference.sh
#   t_make_check DIR TARGET [ARG...]  `make TARGET`; every test in it counts
#   t_make_words DIR VARIABLE         the words of a variable of the Makefile, a line each
#   t_longest_first     sorts the tests that it reads by their times in the last run
#
# A section that a test skips is counted too: see skips.sh.
#
# A part that ends with an error without having counted one, counts as failed.
# The first comment line after the licence is its title.  A line `# when: core` leaves it to --core
# and --all, `# when: all` to the slices and --all, and `# when: long` to --long; `# when: everyday`
# keeps it out of --all.  $CHECK_ALL (also set in a slice), $CHECK_LONG and $CHECK_ONLY tell of those
# options, and $CHECK_AS_CLONED of an everyday run in an unchanged clone.  A search for faults begins
# at $CHECK_SEED, which is new in each slice and 1 otherwise.
# `# runs:` and `# pieces:` are explained in schedule.sh.

. "${BASH_SOURCE[0]%/*}/progress.sh"
. "${BASH_SOURCE[0]%/*}/skips.sh"
. "${BASH_SOURCE[0]%/*}/reference.sh"

t_log_seq=0
T_JOBS=() # of t_beside: "PID LOG NAME", the oldest first
# Of t_make_check: those that take long wait most of the time.
T_TESTS_AT_ONCE=$((2 * $(nproc)))

# T_TEST is the name that a test has in every part, if it can run in several.  t_cases sets T_PROGRESS
# and T_SETTINGS (progress.sh).  T_THERE runs a command on Debian 13 (reference.sh).
t_count() { # pass|fail|skip NAME MILLISECONDS [WHY [SECTION]]
	local name=$2${T_THERE:+ on Debian 13}${5:+: $5} why=${4:-} line
	printf -v line '%s\t%s\t%s\t%s\t%s\t%s' "$1" "$PART: $name" "${why//$'\t'/ }" "$3" \
		"${T_TEST:-$PART: $2}" "${5:-}"
	echo "$line" >>"$RESULTS"
	[[ $1 != pass || -z ${T_PROGRESS:-} ]] || echo "$line" >>"$T_PROGRESS"
	[ "$1" != pass ] || progress_passed "$PART: $name${T_SETTINGS:+ ($T_SETTINGS)}"
	printf '    %-5s %3d.%d s  %s%s\n' "$1" $(($3 / 1000)) \
		$(($3 % 1000 / 100)) "$name" "${why:+: $why}"
}

t_passed() { # NAME MILLISECONDS LOG
	local section why
	t_count pass "$1" "$2"
	while IFS=$'\t' read -r section why; do
		t_count skip "$1" 0 "$why" "$section"
	done < <(skips_in "$3")
}

# The seconds of a processor that all took which the part has run and waited for, by
# cutime and cstime (proc(5)).  A busy machine does not change them much.
t_worked() {
	local stat
	read -r stat </proc/$$/stat
	read -ra stat <<<"${stat##*) }"
	echo $(((stat[13] + stat[14]) / 100)) >"$CHECK_DIR/$PART.worked"
}

t_skip() { t_count skip "$1" 0 "$2"; }

# Said again at the very end, by results.sh.
t_again() { tee -a "$CHECK_DIR/$PART.failures"; }

t_show() { # NAME LOG
	local kept
	[ -s "$2" ] || return 0
	kept=$(logs_dir "$1")/output.log
	cp "$2" "$kept"
	{
		echo "    ---- $1: the last of $(wc -l <"$2") lines of $kept"
		tail -n "${T_LINES:-60}" "$2" | sed 's/^/    | /'
	} | t_again
	echo "    ----"
}

t_verdict() { # NAME EXIT MILLISECONDS LOG
	case $2 in
	0) t_passed "$1" "$3" "$4" ;;
	77) t_count skip "$1" "$3" "$(tail -n 1 "$4")" ;;
	*)
		t_count fail "$1" "$3" "exit $2"
		t_show "$1" "$4"
		return 1
		;;
	esac
}

t_run() {
	local name=$1 log rc=0 begin
	shift
	t_log_seq=$((t_log_seq + 1))
	log=$PART_DIR/log.$t_log_seq
	begin=$(now_ms)
	${T_THERE:-} "$@" </dev/null >"$log" 2>&1 || rc=$?
	t_verdict "$name" "$rc" $(($(now_ms) - begin)) "$log"
}

t_beside() {
	local name=$1 log
	shift
	[ ${#T_JOBS[@]} -lt "$(nproc)" ] || t_join_one || T_JOIN_RC=1
	t_log_seq=$((t_log_seq + 1))
	log=$PART_DIR/log.$t_log_seq
	{
		begin=$(now_ms)
		rc=0
		"$@" </dev/null >"$log" 2>&1 || rc=$?
		echo "$rc $(($(now_ms) - begin))" >"$log.end"
	} &
	T_JOBS+=("$! $log $name")
}

t_join_one() {
	local pid log name rc=1 took=0
	read -r pid log name <<<"${T_JOBS[0]}"
	T_JOBS=("${T_JOBS[@]:1}")
	wait "$pid" || :
	[ ! -e "$log.end" ] || read -r rc took <"$log.end"
	t_verdict "$name" "$rc" "$took" "$log"
}

t_join() {
	local rc=${T_JOIN_RC:-0}
	T_JOIN_RC=0
	while [ ${#T_JOBS[@]} -gt 0 ]; do
		t_join_one || rc=1
	done
	return "$rc"
}

# What the last t_run ended with.
t_last_line() {
	printf '          %s\n' "$(tail -n 1 "$PART_DIR/log.$t_log_seq")"
}

t_build_run() (
	dir=$1
	shift
	[ -z "${BUILD_ONCE:-}" ] || set -- --disable-dependency-tracking "$@"
	mkdir -p "$dir" && cd "$dir" && { [ -e Makefile ] || "$SRC/configure" --quiet "$@"; } &&
		make -s -j"$(nproc)" &&
		{ [ -z "${T_BUILD_TESTS:-}" ] || make -s -j"$(nproc)" check TESTS=; }
)

t_build() {
	local dir=$1
	shift
	t_run "builds${*:+ with $*}" t_build_run "$dir" "$@"
}

# Once in a run: the directory may be an earlier run's (build_tree.sh).
t_build_once() { # DIR [CONFIGURE-ARG...]
	local dir=$1 built=$CHECK_DIR/${1##*/}.built lock rc=0
	shift
	mkdir -p "${dir%/*}"
	exec {lock}>"$dir.lock"
	flock "$lock"
	[ -e "$built" ] || { t_build "$dir" "$@" && : >"$built"; } || rc=$?
	exec {lock}>&-
	return "$rc"
}
# -g1 is enough for a report's function, file and line, and saves a quarter of the time.  -Og saves a
# third more, but gcc then warns of other things.
t_gcc_build() {
	local how=(CFLAGS="-O2 -g1" --enable-werror)
	[ -z "${CHECK_AS_CLONED:-}" ] || how=(CFLAGS=-Og LDFLAGS="$(t_quick_linker)")
	t_build_once "$GCC_BUILD" CC=gcc "${how[@]}" "${PRODUCT_CONFIGURE[@]}"
}
t_gcc_tests() {
	t_gcc_build &&
		t_run "the tests build" flock "$GCC_BUILD.tests.lock" \
			make -s -C "$GCC_BUILD" -j"$(nproc)" check TESTS=
}
# gold links in less than half the time.  $GCC_BUILD has the linker that users have.
t_quick_linker() { ! command -v ld.gold >/dev/null || echo -fuse-ld=gold; }
t_sanitized_build() {
	local T_BUILD_TESTS=1
	t_build_once "$SANITIZED_BUILD" CC=gcc CFLAGS="-O1 -g1" LDFLAGS="$(t_quick_linker)" \
		--enable-werror --enable-sanitizers "${PRODUCT_CONFIGURE[@]}"
}
t_product() {
	local dir=$GCC_BUILD
	if [ -n "${CHECK_ALL:-}" ]; then
		dir=$SANITIZED_BUILD
		t_sanitized_build
	elif [ -e "$CHECK_DIR/product.ok" ]; then
		return 0
	else
		t_gcc_build
	fi
	export REMUS_PRODUCT=$PART_DIR/product
	t_run "make install" flock "$dir.lock" make -s -C "$dir" install DESTDIR="$REMUS_PRODUCT"
}

# A runner that ends without having told of a case, or after a death of its
# own, has failed too.
t_cases() {
	local log rc=0 line before now took verdict rest why counted="" failed="" T_TEST
	local passed="" T_PROGRESS T_SETTINGS
	T_PROGRESS=$(progress_cases "$@") T_SETTINGS=$(progress_settings)
	if [ -s "$T_PROGRESS" ]; then
		cat "$T_PROGRESS" >>"$RESULTS"
		passed=$(cut -f 2 "$T_PROGRESS" | cut -d ' ' -f 2 | xargs) counted=1
		echo "    | passed in an earlier run: $passed"
	fi
	t_log_seq=$((t_log_seq + 1))
	log=$PART_DIR/log.$t_log_seq
	before=$(now_ms)
	while IFS= read -r line; do
		case $line in
		"ok "* | "not ok "* | "skipped "*) ;;
		*)
			if [ "${verdict:-}" = not ]; then
				echo "    | $line" | t_again
			else
				echo "    | $line"
			fi
			continue
			;;
		esac
		now=$(now_ms)
		took=$((now - before))
		before=$now
		counted=1
		read -r verdict rest <<<"$line"
		T_TEST=${rest#ok }
		T_TEST="${1#"$SRC"/} ${T_TEST%%[ :]*}"
		case $verdict in
		ok)
			why=${rest#* }
			why=${why#(* s)}
			t_count pass "${rest%% *}" "$took" "${why#: }"
			;;
		skipped) t_count skip "${rest%%:*}" "$took" "${rest#*: }" ;;
		not)
			rest=${rest#ok }
			failed=1
			t_count fail "${rest%%:*}" "$took" "${rest#*: }" | t_again
			;;
		esac
	done < <(CASES_PASSED=$passed ${T_THERE:-} "$@" </dev/null 2>"$log.err")
	wait $! || rc=$?
	T_TEST=
	if [ -z "$counted" ] || { [ "$rc" -ne 0 ] && [ -z "$failed" ]; }; then
		t_count fail "${1##*/}" 0 "exit $rc"
	fi
	[ "$rc" -eq 0 ] || t_show "${1##*/}" "$log.err"
	return "$rc"
}

t_slow_scripts() { grep '^tests/.*\.sh$' "$SRC/tests/lib/slow_tests"; }

t_make_words() {
	# shellcheck disable=SC2016 # make's variable
	make -s --no-print-directory -C "$1" -o Makefile -f Makefile -f - words \
		<<<'words: ; @printf "%s\n" $('"$2"')'
}

# A test without a time is a new one, and comes first.
t_longest_first() {
	awk -F '\t' -v last="$BUILD_TREE/last-results" '
		BEGIN { while ((getline <last) > 0) if ($6 == "") ms[$5] = $4 }
		{ print ($0 in ms ? ms[$0] : 999999) "\t" $0 }' | sort -s -k 1,1rn | cut -f 2
}

# Other projects' checkers of our formats.  Installed, xen-utils would start daemons.  Without a
# download the tests that need these are skipped.
t_foreign_checkers() {
	local xen dir
	# shellcheck source=/dev/null
	. "$SRC/tests/lib/archive.sh"
	xen=$(pkg-config --modversion xenlight | cut -d . -f 1,2)
	! dir=$(archive_unpacked "xen-utils-$xen") || export REMUS_XEN_LIB=$dir/usr/lib/xen-$xen
	! dir=$(archive_unpacked "$PACKAGE_FENCE_SCHEMA") ||
		export REMUS_FENCE_SCHEMA=$dir/usr/share/cluster/relaxng/metadata.rng
}

# Where cmocka saw the first failure, or else the last line.
t_why() { # LOG
	local what where
	what=$(sed -n '/^\[  ERROR   \] --- \(.*\)/{s//\1/p;q}' "$1")
	where=$(sed -n '/^\[   LINE   \] --- \(.*\): error.*/{s//\1/p;q}' "$1")
	if [ -n "$what$where" ]; then
		echo "${where##*/}: $what"
	else
		tail -n 1 "$1"
	fi
}

# The lines PASS:, FAIL:, SKIP:, ERROR:, XPASS: that automake prints.
t_make_check() {
	local dir=$1 log kept rc=0 kind test counted=0 why took begin T_TEST
	shift
	t_log_seq=$((t_log_seq + 1))
	log=$PART_DIR/log.$t_log_seq
	begin=$(now_ms)
	# Each test counts as it ends, for a slice may end before make does.
	while read -r kind test _; do
		[[ $kind == @(PASS|FAIL|SKIP|ERROR|XPASS|XFAIL): ]] || continue
		counted=1
		T_TEST=$test
		kept=$log.kept/$test
		wait_until 10 test -s "$kept.ms" || : # kept.sh writes it after the driver's line
		took=$(cat "$kept.ms" 2>/dev/null) || took=0
		case $kind in
		PASS: | XFAIL:) t_passed "$test" "$took" "$kept.log" ;;
		SKIP:)
			why=$(tail -n 2 "$kept.log" 2>/dev/null | head -n 1)
			t_count skip "$test" "$took" "${why:-no reason given}"
			;;
		*)
			t_count fail "$test" "$took" "$(t_why "$kept.log")"
			t_show "$test" "$kept.log"
			;;
		esac
	done < <({
		make -C "$dir" -j"$T_TESTS_AT_ONCE" "$@" </dev/null 2>&1 \
			TESTS_ENVIRONMENT="$BASH $SRC/tests/lib/kept.sh $log.kept" || rc=$?
		echo "$rc" >"$log.rc"
	} | tee "$log")
	rc=$(<"$log.rc")
	T_TEST=
	[ "$rc" -ne 0 ] || [ "$counted" -ne 0 ] || t_skip "make $1" "no tests"
	# A broken build that comes after some passes must not pass.
	[ "$rc" -eq 0 ] || grep -q "^fail"$'\t'"$PART: " "$RESULTS" || {
		t_count fail "make $1" $(($(now_ms) - begin)) "exit $rc"
		t_show "make $1" "$log"
	}
	return "$rc"
}
