#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest (tpm_guest.S) goes on counting in the TPM that a release (RELEASE_COMMIT) has stored.
# RECORD=1 writes that anew from git's history.
export RELEASE_EXTRAS=with
# shellcheck source=tests/pair/installed.sh
. "$(dirname "$0")/../pair/installed.sh" "${RECORD:+RELEASE_COMMIT}"
# shellcheck source=tests/qemu/tpm_guest.sh
. "$(dirname "$0")/tpm_guest.sh"

archive=$(dirname "$0")/../nodes/released/${RELEASE_COMMIT:?}-tpm.xz
STORED_COUNT=20 # at least

counts_past() { (($(peek a $ERROR) != 0 || $(peek a $COUNT) > $1)); }

runs_until() { # ROOT COUNT
	with_remusd_of "$1" up a
	eventually "a is ready" is_ready a
	exits 0 ctl a start vm1 --peer-is-dead
	eventually "the guest counts" counts_past "$2"
	[ "$(peek a $ERROR)" -eq 0 ] || fail "the guest has error $(peek a $ERROR)"
}

define tcg "disk = $dir/tpm bus=tpm"
install -m 600 /dev/null "$dir/tpm"
if [ -n "${RECORD:-}" ]; then
	truncate -s 1M "$dir/tpm"
	runs_until "$RELEASE_ROOT" $STORED_COUNT
	exits 0 ctl a stop vm1
	xz <"$dir/tpm" >"$archive"
	exit
fi
xz -d <"$archive" >"$dir/tpm"
runs_until "$PRODUCT_ROOT" $((2 * STORED_COUNT))
first_is_known() { [ "$(peek a $FIRST)" -gt 0 ]; }
await first_is_known
[ "$(peek a $FIRST)" -gt $STORED_COUNT ] || fail "the counter goes on at $(peek a $FIRST)"
