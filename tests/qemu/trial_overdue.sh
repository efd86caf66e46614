#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A check that never answers takes "protected" away at its greatest age (S11): 180 s for the trial.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

define tcg
sed -i "2i [[ \$* != *share=off* || ! -e $dir/hang ]] || kill -STOP \$\$" "$dir/b/qemu"
pair
eventually "the first trial" grep -q "trial succeeded" "$dir/b.log"
wait_for a state protected

touch "$dir/hang"
PATIENCE_S=185 wait_for a state syncing
has a unfit "b: *" || fail "a says: $(value a unfit)"
echo "after $SECONDS s: $(value a unfit)"
counts a

rm "$dir/hang"
wait_for a state protected
finish
