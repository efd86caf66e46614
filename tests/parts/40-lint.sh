# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# every shell file by shellcheck, every manual page by mandoc, Python by flake8, C by clang-tidy
# runs: idle

# For config.h and the compiler's flags.
tidy() (
	cd "$PART_DIR" && "$SRC/configure" --quiet --disable-dependency-tracking CFLAGS=-O0 &&
		make -s tidy
)

# Debian 13 lacks version 14 of clang's tools.
with() { # PROGRAM CMD...
	command -v "$1" >/dev/null ||
		{ echo "needs $1, as in Debian 12: other versions judge differently"; return 77; }
	"${@:2}"
}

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
	return "$rc"
}

cd "$SRC" || exit
while IFS= read -r f; do
	t_beside "$f" shellcheck -x -P SCRIPTDIR:tests/lib -S warning "$f"
done < <({
	find . -path './build*' -prune -o -name '*.sh' -print
	grep -rlIE '^#!/bin/(ba|da)?sh|^#!.*busybox sh' --exclude-dir='build*' \
		--exclude-dir=autom4te.cache --exclude=configure \
		--exclude='*.sh' --exclude='config*' .
} | sed 's|^\./||' | sort -u)
for f in man/*.[1-8]; do
	[ ! -e "$f" ] || t_beside "$f" mandoc -T lint -W warning "$f"
done
# Older than this check:
OLDER="tests/fence/fake_witness.py,tests/unit/xrle_reference.py"
t_beside flake8 flake8 --max-line-length 100 --extend-exclude "$OLDER" tests src agents fence
t_beside clang-format with "${CLANG_FORMAT:-clang-format-14}" tests/lib/lint_c.sh check-format
t_beside clang-tidy with "${CLANG_TIDY:-clang-tidy-14}" tidy
t_beside "every test is listed" all_listed
t_join
