# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# make distcheck
# when: all
# runs: idle

# The other tests run in the parts sanitize and valgrind.  They find their files in the tarball
# too, since it lacks none.
is_complete() {
	local tarball=("$build"/remus-ha-*.tar.gz)
	! comm -23 <(release_git ls-files | grep -vx '\.gitignore' | sort) \
		<(tar -tzf "${tarball[0]}" | cut -d / -f 2- | sort) | sed 's/^/it lacks /' | grep .
}

# The path of distcheck's installation is compiled in, so the compiler's cache needs the same each time.
build=$(cache_dir)/distcheck
exec {lock}>"$build.lock"
flock "$lock"
rm -rf "$build"
mkdir "$build"
on_exit rm -rf "$build"
t_run configure env -C "$build" "$SRC/configure" --quiet --disable-dependency-tracking
# shellcheck disable=SC2034 # for t_make_check; they compute
T_TESTS_AT_ONCE=$(nproc)
CCACHE_BASEDIR=$build t_make_check "$build" distcheck \
	DISTCHECK_CONFIGURE_FLAGS="--enable-werror ${BUILD_ONCE:+--disable-dependency-tracking} CFLAGS=-O0" \
	check_PROGRAMS=tests/unit/link/test_wire TESTS="tests/unit/link/test_wire tests/source/test_docs.sh"
if release_git rev-parse --git-dir >/dev/null 2>&1; then
	t_run "the tarball has every file of git's" is_complete
else
	t_skip "the tarball has every file of git's" "no git here"
fi
