# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# make distcheck
# when: all
# runs: idle

# The other tests run in the parts sanitize and valgrind.  They find their files in the tarball
# too, since it lacks none.
is_complete() {
	local tarball=("$GCC_BUILD"/remus-ha-*.tar.gz)
	! comm -23 <(release_git ls-files | grep -vx '\.gitignore' | sort) \
		<(tar -tzf "${tarball[0]}" | cut -d / -f 2- | sort) | sed 's/^/it lacks /' | grep .
}

t_gcc_build
# shellcheck disable=SC2034 # for t_make_check; they compute
T_TESTS_AT_ONCE=$(nproc)
# At -O0 the compiler is about as quick as its cache.
CCACHE_DISABLE=1 t_make_check "$GCC_BUILD" distcheck \
	DISTCHECK_CONFIGURE_FLAGS="--enable-werror --disable-dependency-tracking CFLAGS=-O0" \
	check_PROGRAMS=tests/unit/link/test_wire TESTS="tests/unit/link/test_wire tests/source/test_docs.sh"
if release_git rev-parse --git-dir >/dev/null 2>&1; then
	t_run "the tarball has every file of git's" is_complete
else
	t_skip "the tarball has every file of git's" "no git here"
fi
