#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The witnesses go on from what those of a release (RELEASE_COMMIT) have stored after a takeover.
# RECORD=1 writes that anew from git's history.
export RELEASE_EXTRAS=with
# shellcheck source=tests/pair/installed.sh
. "$(dirname "$0")/installed.sh" "${RECORD:+RELEASE_COMMIT}"
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"
# shellcheck source=tests/pair/witnesses.sh
. "$(dirname "$0")/witnesses.sh"

archive=$(dirname "$0")/../nodes/released/${RELEASE_COMMIT:?}-witnesses.xz

# A witness takes a register in another inode for a copy, so all are in a file system of their own.
stored=$dir/stored
mount_stored() { mount -o loop,X-mount.mkdir "$stored.fs" "$stored"; }
trap 'umount -lq "$stored" || :; end' EXIT

record() {
	local remusd=$RELEASE_ROOT/usr/sbin/remusd witness=$RELEASE_ROOT/usr/sbin/remus-witness name
	mkfs.ext4 -q -O ^has_journal -I 256 "$stored.fs" 2M >/dev/null
	mount_stored
	for name in w1 w2 w3; do
		"$witness" --init -c "$dir/$name.conf"
		witness_up $name
	done
	boot_protected
	crash a
	await ctl b activate vm1
	await is b gate_state open
	value b generation >"$stored/generation"
	for name in b w1 w2 w3; do
		crash $name
	done
	await umount "$stored"
	xz <"$stored.fs" >"$archive"
	rm -rf "$dir"/[ab]/{state,run,ram}/*
}

use_witnesses
sed -i '/^takeover/d' "$dir"/[ab]/vm1.conf # the first release lacks the key
for w in w1 w2 w3; do
	printf '%s\n' "node = a" "node = b" "vm = vm1 a b" >>"$dir/$w.conf"
	sed -i "s|^state_dir.*|state_dir = $stored/$w|" "$dir/$w.conf"
done
[ -z "${RECORD:-}" ] || record
xz -d <"$archive" >"$stored.fs"
mount_stored
witness_up w1 w2 w3

echo "- the nodes have no files: only the witnesses know of the takeover"
up a
up b
await is a role backup
await is b role backup
admin_gives a 1 "the ticket is alone.b. of generation $(<"$stored/generation"):" start vm1

echo "- they decide the next one"
exits 0 ctl b start vm1
exits 0 ctl b protect vm1
await is b state protected
await votes b w1 w2 w3
crash w1
crash b
await ctl a activate vm1
await is a gate_state open
