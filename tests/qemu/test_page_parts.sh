#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Of pages that no cache holds, only the changed parts cross the link; several threads encode
# them; and by default remusd takes no more memory than remus.conf(5) says.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

# The guest itself writes only to its first megabyte.
fill() { head -c $((($1 - 1) * MB)) < <(yes) | put a 256; }
is_equal() { cmp -s -i $MB -n $((($1 - 1) * MB)) "$(memory a)" "$(memory b)"; }
protected_with() { # MEGABYTES LINE...
	define tcg "${@:2}"
	sed -i "s/^memory = .*/memory = $1M/; s/^interval = .*/interval = 1s/" "$dir"/?/vm1.conf
	both_up
	ctl a start vm1 >/dev/null || fail "the guest does not start"
	fill "$1"
	ctl a protect vm1 >/dev/null || fail "replication does not start"
	wait_for a state protected
}

echo "a word in each page of a guest that is far larger than the cache"
protected_with 32 "cache = 1M" "encode_threads = 3" "compression = fast" "tracker = compare"
has a encode_threads 3 || fail "$(value a encode_threads) threads"
mark
python3 -c '
import os, sys
fd = os.open(sys.argv[1], os.O_WRONLY)
for page in range(256, 8192):
    os.pwrite(fd, b"changed!", page * 4096 + page * 8 % 4096)' "$(memory a)"
eventually "the backup has the words" is_equal 32
echo "$(($(on_link) - before)) bytes on the link"
! has_carried 4 || fail "more than an eighth of each page was sent"
has a resyncs 0 || fail "the backup has refused an epoch"
finish

echo "remusd's own memory"
protected_with 192
is_equal 192 || fail "protected, and memory differs"
kb=$(awk '$1 == "RssAnon:" { print $2 }' "/proc/${pid[a]}/status")
echo "the primary has $kb kB"
if grep -qa '__[at]san_init' "$build/src/remusd"; then
	echo "skipped the bound on memory: a sanitizer has memory of its own"
elif has a tracker compare; then
	echo "skipped the bound on memory: the compare tracker keeps a copy of the guest"
else
	# 5 % and 200 MB, less the capture's 64 MiB
	((kb * 1024 <= 192 * MB / 20 + 200000000 - 64 * MB)) || fail "that is too much"
fi
