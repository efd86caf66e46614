#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checkpoints leave the journals of an idle disk alone.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"

journals() { stat -c %y "$dir"/{a,b}/state/vm1.disks/journal; }
is_past() { [ "$(value a epochs)" -gt "$1" ]; }
# The stores are checked once a minute, and the eraser follows that, so only shorter times are quiet.
rests() {
	local before
	before=$(journals) || fail "no journals"
	eventually "checkpoints go on" is_past $(($(value a epochs) + 20))
	[ "$(journals)" = "$before" ]
}

begin "the journals come to rest, with clear bitmaps"
# shellcheck disable=SC2119 # no further keys
fresh
image "$dir/a/disk" 7
truncate -s 32M "$dir/b/disk"
pair
deadline=$((SECONDS + 120))
until rests; do
	((SECONDS < deadline)) || fail "the journals are still written"
done
until_matches a disks_differ_bytes '^0$'

begin "a checkpoint on request reaches them, as a quiesced snapshot needs"
rested=$(journals)
run a checkpoint
run a checkpoint # the first may have been under way
[ "$(journals)" != "$rested" ] || fail "the checkpoint has passed the stores by"

begin "the next write is replicated"
writes a 2
eventually "b has the write" has b 2
same
