#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The status and the log report what a guest that writes too fast has to bear: output that is held
# while its first checkpoint is put off, and a throttle that does not work.  See outrun.c.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"
remusd=$build/tests/store/remusd-outrun
export OUTRUN_DIR=$dir

above() { [ "$(value a "$1")" -gt "$2" ]; } # KEY NUMBER
shows() { ctl a status vm1 | grep -q "$1" || fail "$step: no '$1' in: $(ctl a status vm1)"; }
is_put_off() {
	until_matches a output_held 'first checkpoint for b was postponed'
	eventually "the time counts across pauses" above output_held_ms 300
	shows 'output  *held for [0-9]* ms: the first checkpoint'
}

begin "the first pause is put off, and the backup is lost"
fresh
image "$dir/a/disk" 7
truncate -s 32M "$dir/b/disk"
idle a b
boots a
until_matches a output_held_ms '^0$'
touch "$dir/burst"
run a protect
is_put_off
crash b
until_matches a output_held_ms '^0$'

begin "it is put off, and then made"
idle b
is_put_off
rm "$dir/burst"
until_matches a state '^protected$'
until_matches a output_held_ms '^0$'

begin "the guest cannot be throttled"
touch "$dir/refuse"
until_matches a throttle_refused '^false$'
touch "$dir/fast"
until_matches a throttle_refused '^true$'
shows 'the guest cannot be throttled'
eventually "more checkpoints" above epochs $(($(value a epochs) + 5))
[ "$(grep -c 'cannot throttle the guest' "$dir/a.log")" = 1 ] || fail "$step: not logged once"

begin "now it can"
rm "$dir/refuse"
until_matches a throttle_refused '^false$'
eventually "it is throttled" above throttle_ppm 0
