# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# make check under AddressSanitizer and UndefinedBehaviorSanitizer, built with -Werror

# shellcheck source=/dev/null
. "$SRC/tests/lib/archive.sh"

# Other projects' checkers of our formats.  Installed, xen-utils would start daemons.  Without a
# download the tests that need these are skipped.
xen=$(pkg-config --modversion xenlight | cut -d . -f 1,2)
! dir=$(archive_unpacked "xen-utils-$xen") || export REMUS_XEN_LIB=$dir/usr/lib/xen-$xen
! dir=$(archive_unpacked "$PACKAGE_FENCE_SCHEMA") ||
	export REMUS_FENCE_SCHEMA=$dir/usr/share/cluster/relaxng/metadata.rng

t_sanitized_build
# The part distcheck has the long simulations, and the rules that are broken on purpose.
export REMUS_SIM_SHORT=1
t_make_check "$SANITIZED_BUILD" check BROKEN_SH=
