# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# installed.sh VARIABLE - before two_nodes.sh: the test gets the installed programs, and in
# RELEASE_ROOT the release that this variable of tests/lib/build.sh names, or RELEASE_COMMIT.
# With an empty VARIABLE no release is built.
set -eu
. "${BASH_SOURCE[0]%/*}/../lib/build.sh"
if [ -z "${TEST_TWO_NODES:-}" ]; then
	for lib in packages common; do
		# shellcheck source=/dev/null
		. "$(dirname "$0")/../lib/$lib.sh"
	done
	packages_need build lab
	[ -z "$1" ] || release_build "${RELEASE_COMMIT:-${!1}}"
	product_build
	top_builddir=$(mktemp -d)
	trap 'rm -rf "$top_builddir"' EXIT
	mkdir "$top_builddir/src"
	find "$PRODUCT_ROOT/usr" \( -path '*/sbin/*' -o -name '*.so' \) \
		-exec ln -s -t "$top_builddir/src" {} +
	ln -s src "$top_builddir/fence"
	chmod 755 "$top_builddir"
	top_builddir=$top_builddir TEST_TWO_NODES=1 unshare -nm "$BASH" "$0"
	exit
fi

with_remusd_of() { # ROOT COMMAND...
	# shellcheck disable=SC2034 # exported for this call alone
	local REMUS_TRACK_LIB REMUS_STORE_PLUGIN REMUS_TPM_PROGRAM
	product_helpers_in "$1"
	remusd=$1/usr/sbin/remusd "${@:2}"
}
