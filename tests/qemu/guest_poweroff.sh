#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest (tpm_guest.S) counts in its TPM, writes a UEFI variable and a sector, and powers itself
# off, all within one epoch.  Both nodes' files must have that.  The disk is a qcow2 image, whose
# metadata stays in QEMU's cache until QEMU exits.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

export REMUS_STORE_PLUGIN=${REMUS_STORE_PLUGIN:-$build/src/remus-store.so}
export REMUS_TPM_PROGRAM=${REMUS_TPM_PROGRAM:-$build/src/remus-tpm}
command -v swtpm >/dev/null || cannot_run "no swtpm"
command -v nbdkit >/dev/null || cannot_run "no store"
[ -e "$REMUS_STORE_PLUGIN" ] || cannot_run "no store"
assemble_guest "$dir/firmware" "$(dirname "$0")/tpm_guest.S"

COUNT=0x1004 FIRST=0x1008 ORDER_PAGE=3

must() { out=$(ctl "$1" "$2" vm1 "${@:3}" 2>&1) || fail "$*: $out"; }
has_byte() { qemu-io -r -U -f "$1" -c "read -q -P 42 $3 1" "$2" >/dev/null; } # FORMAT FILE OFFSET

define tcg "firmware = $dir/firmware" "source = a" "disk = a:$dir/a/tpm b:$dir/b/tpm bus=tpm" \
	"disk = a:$dir/a/vars b:$dir/b/vars bus=flash" "machine = pc" \
	"disk = a:$dir/a/disk b:$dir/b/disk bus=ide format=qcow2"
sed -i -e '/-bios/d' -e 's/^interval.*/interval = 10s/' "$dir"/?/vm1.conf
for n in a b; do
	(umask 077 && truncate -s 1M "$dir/$n/tpm")
	truncate -s 64K "$dir/$n/vars"
	qemu-img create -q -f qcow2 "$dir/$n/disk" 1M
	truncate -s 4M "$dir/$n/disk"
done
pair
wait_for a state protected

echo "- it powers off"
counts a
counts a
seen=$(peek a $COUNT)
printf '\x2a' | put a $ORDER_PAGE
wait_for a state failed
[[ $(value a reason) == *"powered off"* ]] || fail "the reason is: $(value a reason)"
is_excused() { [[ $(ctl a report vm1) == *"Failed; the VM is shut down"* ]]; }
await is_excused
for n in a b; do
	has_byte raw "$dir/$n/vars" 0 || fail "$n lacks the variable"
	has_byte qcow2 "$dir/$n/disk" 512 || fail "$n lacks the sector"
done
for file in tpm vars disk; do
	cmp "$dir"/{a,b}/$file || fail "the nodes' files $file differ"
done

echo "- the other node has the TPM's last count"
crash a
must b start --peer-is-dead
counts b
[ "$(peek b $FIRST)" -gt "$seen" ] || fail "the counter went on at $(peek b $FIRST), after $seen"

echo "- a QEMU that is terminated has not powered off: the checkpoint stays"
up a
must b protect
wait_for b state protected
kill -TERM "$(pgrep -o -P "${pid[b]}" -f 'share=on')"
wait_for b state failed
must a activate --peer-is-dead
counts a
