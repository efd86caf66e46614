# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# make distcheck, with the simulations at full length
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
# shellcheck disable=SC2016 # make's variables
t_make_check "$GCC_BUILD" distcheck DISTCHECK_CONFIGURE_FLAGS=--enable-werror \
	TESTS='tests/sim/test_failovers.sh tests/qdevice/test_qdevice_world $(BROKEN_SH)'
if release_git rev-parse --git-dir >/dev/null 2>&1; then
	t_run "the tarball has every file of git's" is_complete
else
	t_skip "the tarball has every file of git's" "no git here"
fi
