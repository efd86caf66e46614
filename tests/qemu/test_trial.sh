#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The backup repeats its trial, so what breaks after the first one takes "protected" away (S11).
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

define tcg
# What the trial's QEMU does is up to another file, so that remusd sees no upgrade.
sed -i "2i [[ \$* != *share=off* ]] || . $dir/trial" "$dir/b/qemu"
# A host without room for the guest's memory a second time.
grep -qx 2 /proc/sys/vm/overcommit_memory ||
	echo '[[ $* == *,reserve=off* ]] || exit 1' >"$dir/trial"
touch "$dir/trial"
pair
eventually "the first trial" grep -q "trial succeeded" "$dir/b.log"
wait_for a state protected

echo "- trial: a new QEMU refuses the state"
echo 'set -- "$@" -machine hpet=off' >"$dir/trial"
wait_for a unfit "b: a takeover would fail: *hpet*"
wait_for a state syncing

echo "- qemu: a new one does not start"
echo 'set -- "$@" -no-such-option' >"$dir/trial"
wait_for b checks_qemu_passes false
grep -q "b: qemu: a new one cannot be started: .*no-such-option" "$dir/b.log" || fail "b does not say why"

echo "- both are mended"
: >"$dir/trial"
wait_for a state protected
counts a
