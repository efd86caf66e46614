#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A build carries the commit of its own sources, and the versions sort as the history does.
# The rules of src/version.mk run here in a project of one program.
set -eu
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
src=$(cd "${top_srcdir:-$(dirname "$0")/../..}" && pwd)
for tool in git autoreconf; do
	command -v "$tool" >/dev/null || { echo "no $tool"; exit 77; }
done
dir=$(mktemp -d)
trap 'chmod -R u+w "$dir"; rm -rf "$dir"' EXIT
unset MAKEFLAGS MAKELEVEL "${!GIT_@}"
export GIT_CONFIG_GLOBAL=/dev/null GIT_CONFIG_NOSYSTEM=1 TZ=Asia/Tokyo
export GIT_{AUTHOR,COMMITTER}_NAME=test GIT_{AUTHOR,COMMITTER}_EMAIL=test@example.org

is() { [ "$2" = "$3" ] || fail "$1: '$2', not '$3'"; }
suffix() { "$src/src/version-suffix" "$1"; }
name() { git rev-parse HEAD | cut -c 1-7; }
commit() { GIT_COMMITTER_DATE="$1 +0000" git commit -q --allow-empty -m "$RANDOM"; }
built() { make -C build >make.log 2>&1 || cat make.log; build/program; }

mkdir -p "$dir/top/src/lib" "$dir/top/build"
cd "$dir/top"
cp "$src/src/version.mk" "$src/src/version-suffix" src/
cp "$src/src/lib/version.h" src/lib/
cat >configure.ac <<'END'
AC_INIT([project], [0.2.0])
AM_INIT_AUTOMAKE([foreign subdir-objects])
AC_PROG_CC
AC_CONFIG_FILES([Makefile])
AC_OUTPUT
END
cat >Makefile.am <<'END'
EXTRA_DIST =
CLEANFILES =
AM_CPPFLAGS = -I$(top_srcdir)/src/lib
bin_PROGRAMS = program
program_SOURCES = main.c src/lib/version.h
nodist_program_SOURCES = src/lib/version.c
include src/version.mk
END
cat >main.c <<'END'
#include <stdio.h>
#include "version.h"
int main(void) { return puts(remus_version) < 0; }
END
autoreconf --install 2>/dev/null
(cd build && ../configure -q)
is "without git's history" "$(built)" 0.2.0

git init -q
is "before the first commit" "$(suffix . 2>/dev/null)" ""
git add main.c
commit 2027-01-02T03:04:05
is "a commit" "$(built)" "0.2.0+git20270102030405.$(name)"
touch "$dir/before"
built >/dev/null
is "written by a make without a change" "$(find build -newer "$dir/before")" ""

commit 2027-01-02T04:00:00
clean=+git20270102040000.$(name)
is "a new commit" "$(built)" "0.2.0$clean"
is "compiled for it" "$(find build -name '*.o' -newer "$dir/before")" build/src/lib/version.o
echo >>main.c
is "a changed file" "$(built)" "0.2.0$clean.dirty"
git checkout -q main.c

git clone -q --depth 1 "file://$PWD" "$dir/shallow"
is "a shallow clone" "$(suffix "$dir/shallow")" "$clean"
git worktree add -q --detach "$dir/a worktree" HEAD
is "a worktree" "$(suffix "$dir/a worktree")" "$clean"
is "in a hook of another repository" \
	"$(GIT_DIR=/nonexistent GIT_INDEX_FILE=/nonexistent suffix .)" "$clean"
mkdir inside
is "sources inside another repository" "$(suffix inside)" ""
mkdir "$dir/bin"
ln -s "$(command -v awk)" "$dir/bin/"
is "without git" "$(PATH=$dir/bin suffix . 2>"$dir/said")" ""
grep -q "git is not installed" "$dir/said" || fail "a missing git is not reported"
if chown -R 65534 "$dir/shallow" 2>/dev/null; then
	touch -d yesterday "$dir/shallow/main.c" # git would refresh its index
	is "a checkout of another user" "$(suffix "$dir/shallow")" "$clean"
	is "left in it" "$(find "$dir/shallow" ! -user 65534)" ""
fi

make -C build distcheck >make.log 2>&1 || fail "make distcheck: $(tail -n 20 make.log)"
tar -C inside -xzf build/project-0.2.0.tar.gz
commit 2027-01-02T05:00:00
(
	cd inside/project-0.2.0
	git init -q
	git add .
	commit 2028-01-01T00:00:00
	mkdir build
	(cd build && ../configure -q)
	is "an archive that was put into another repository" "$(built)" "0.2.0$clean"
	echo '"' >.commit
	[[ $(built) == *"invalid version suffix"* ]] || fail "a damaged .commit is compiled"
)

command -v dpkg >/dev/null || { echo "skipped the order of versions: no dpkg"; exit 0; }
previous=0.1.0
follows() {
	dpkg --validate-version "$1"
	dpkg --compare-versions "$previous" lt "$1" || fail "$1 does not sort after $previous"
	previous=$1
}
follows 0.2.0
# Many in one second, as by a rebase; then by a clock that is behind.
for when in 2027-02-01T00:00:00{,,,,,,,} 2026-01-01T00:00:00 2027-03-01T00:00:00; do
	commit "$when"
	follows "0.2.0$(suffix .)"
	echo >>main.c
	follows "0.2.0$(suffix .)"
	git checkout -q main.c
done
follows 0.2.1~rc1
follows 0.2.1
