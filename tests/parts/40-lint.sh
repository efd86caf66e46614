# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# every shell file by shellcheck, every manual page by mandoc, Python by flake8, C by clang-tidy
# runs: idle

if [ -n "$CHECK_AS_CLONED" ]; then
	t_skip "all files" "this clone has no change; --only lint checks them anyway"
	exit 0
fi

packages_need lint

# What has passed is not checked again until one of its inputs changes: tests/lib/lint_keys.py.
LINT_CACHE=$(cache_dir)/lint
LINT_TOOLS=$(tools_digest)
export LINT_CACHE LINT_TOOLS
mkdir -p "$LINT_CACHE"
find "$LINT_CACHE" -type f -mtime +30 -delete

# For config.h and the compiler's flags.
tidy() (
	mkdir -p "$BUILD_TREE/lint-build" && cd "$BUILD_TREE/lint-build" &&
		{ [ -e Makefile ] || "$SRC/configure" --quiet --disable-dependency-tracking CFLAGS=-O0; } &&
		make -s tidy
)

SHELLCHECK=(shellcheck --norc -x -P SCRIPTDIR:tests/lib -S warning)
shell_file() { "${SHELLCHECK[@]}" "$2" && : >"$LINT_CACHE/$1"; } # KEY FILE

# A test that neither a Makefile.inc nor a part names would not even be skipped.  Nor would
# test_x.sh beside test_x.c: automake has one rule for test_x.log, which runs the program.
all_listed() {
	local f rc=0
	for f in tests/*/test_*.{c,sh} tests/unit/*/test_*.c; do
		grep -qwF "${f%.c}" tests/*/Makefile.inc tests/parts/*.sh ||
			{ echo "nothing runs $f: add it to TESTS in a Makefile.inc"; rc=1; }
		[[ $f != *.sh || ! -e ${f%.sh}.c ]] ||
			{ echo "${f%.sh}.c keeps $f from running: rename one"; rc=1; }
	done
	while read -r f; do
		[[ -e $f || -e $f.c ]] || { echo "tests/lib/slow_tests: there is no $f"; rc=1; }
	done < <(grep ^tests/ tests/lib/slow_tests)
	return "$rc"
}

cd "$SRC" || exit
mapfile -t scripts < <({
	find . -path './build*' -prune -o -name '*.sh' -print
	grep -rlIE '^#!/bin/(ba|da)?sh|^#!.*busybox sh' --exclude-dir='build*' \
		--exclude-dir=autom4te.cache --exclude=configure \
		--exclude='*.sh' --exclude='config*' .
} | sed 's|^\./||' | sort -u)
keys=$({
	echo "${SHELLCHECK[*]} ${SHELLCHECK_OPTS:-} $LINT_TOOLS"
	shellcheck --version
	cat tests/lib/lint_keys.py
} | python3 tests/lib/lint_keys.py sh "$SRC" "${scripts[@]}")
while read -r key f; do
	if [ -e "$LINT_CACHE/$key" ]; then
		t_count pass "$f" 0 unchanged
	else
		t_beside "$f" shell_file "$key" "$f"
	fi
done <<<"$keys"
for f in man/*.[1-8]; do
	[ ! -e "$f" ] || t_beside "$f" mandoc -T lint -W warning "$f"
done
# Older than this check:
OLDER="tests/fence/fake_witness.py,tests/unit/xrle_reference.py"
t_beside flake8 flake8 --max-line-length 100 --extend-exclude "$OLDER" tests src agents fence
t_beside clang-format tests/lib/lint_c.sh check-format
t_beside clang-tidy tidy
t_beside "every test is listed" all_listed
t_join
