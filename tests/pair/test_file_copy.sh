#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A file may arrive on a node while its copy is under way, as when two VMs with one kernel are adopted
# at once.  The copy succeeds only if that file has the same content, and never replaces it.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

file=$dir/b/kernel
chunk() { printf '{"op":"file-write","path":"%s","data":"%s"}\n' "$file" "$(base64 -w 0 "$1")"; }
copy() { out=$("$build/tests/pair/node_caller" 192.0.2.2 vm1 <"$dir/requests") || fail "$out"; }
is_accepted() {
	copy
	[[ $out != *error* ]] || fail "$(grep error <<<"$out")"
	cmp "$dir/kernel" "$file"
}
is_refused() {
	local before
	before=$(stat -c '%i %s %y' "$file")
	copy
	says "kernel exists with other content: remove it there"
	[ "$(stat -c '%i %s %y' "$file")" = "$before" ] || fail "the file there has changed"
	rm "$file"
}

# A cluster key of the test's own, seen only in its mount namespace.
mkdir -p "$dir/etc/corosync"
(umask 077; head -c 256 /dev/urandom >"$dir/etc/corosync/authkey")
mount -t overlay -o "ro,lowerdir=$dir/etc:/etc" overlay /etc || cannot_run "needs overlayfs"

# More than the MiB that is compared at a time.
head -c 1100000 /dev/zero >"$dir/kernel"
split -b 45000 "$dir/kernel" "$dir/part."
{
	echo '{"op":"lock"}'
	for part in "$dir"/part.* /dev/null; do chunk "$part"; done
} >"$dir/requests"
serve b

echo "- it is new, and then it is the same"
is_accepted
is_accepted

echo "- its last byte differs; it is shorter, longer, or no regular file"
{ head -c -1 "$dir/kernel"; printf x; } >"$file"
is_refused
head -c 1M "$dir/kernel" >"$file"
is_refused
{ cat "$dir/kernel"; printf x; } >"$file"
is_refused
mkfifo "$file"
is_refused
