#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# When a pause is not short, and when it makes no checkpoint at all.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"
[ -e "$build/src/exerciser.bin" ] || cannot_run "the exerciser is built only on x86_64"

echo "- no checkpoint is taken while the devices find new work"
gcc -shared -fPIC -o "$dir/restless.so" "$(dirname "$0")/restless_preload.c"
define tcg
sed -i "1a export RESTLESS=$dir/restless LD_PRELOAD=\"\$LD_PRELOAD $dir/restless.so\"" "$dir/a/qemu"
pair
wait_for a state protected
touch "$dir/restless"
refused() { (($(grep -c "did not finish their requests" "$dir/a.log") >= $1)); }
await refused 1
epochs=$(value a epochs)
await refused 2
has a epochs "$epochs" || fail "a checkpoint was taken"
! has a state protected || fail "the VM counts as protected"
counts a
rm "$dir/restless"
ctl a protect vm1 --wait
finish

# The guest writes more to the agent's channel than remusd reads.
cp "$build/src/exerciser.bin" "$dir/firmware"
with_busy_channel() {
	define tcg "guest_agent = on"
	sed -i '1a [[ $* != *-version* ]] || { '"$qemu"' "$@" | sed -E "s/version [0-9.]+/version 99.1.0/"; exit; }' \
		"$dir"/?/qemu
	pair
	wait_for a state protected
	wait_for a pause_by library
	echo | put a 4
}

echo "- an unknown series of QEMU tries no short pause"
with_busy_channel
for _ in {1..30}; do
	ctl a checkpoint vm1 >/dev/null
done
gives 0 "pauses stop all devices: QEMU 99.1 is not qualified.*qualify PEER --admit" ctl a status vm1
has a pause_fallbacks 0 || fail "short pauses were tried"
finish

echo "- an admitted one does, and the status names the device that prevents them"
touch "$dir/a/state/qemu-99.1.qualified"
with_busy_channel
wait_for a pause_fallbacks "[1-9]*"
pauses_are_short
gives 0 "pauses stopped all devices, the last one for virtio-serial-pci .qga-bus" ctl a status vm1
ctl a move vm1 --wait || fail "a state with that request does not load"
