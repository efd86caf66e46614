#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checkpoints, a status and a takeover cost a guest of 16 GB no more than a small one.  The kernel
# counts the memory that remusd touches for them; one walk over one whole bitmap would be 512 kB.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

[ -w /proc/self/clear_refs ] || { echo "no /proc/PID/clear_refs"; exit 77; }
! grep -q __asan_init "$build/src/remusd" || { echo "a sanitizer touches more"; exit 77; }

# One byte of a huge page would count as all of it.  PR_SET_THP_DISABLE is inherited.
small_pages='import ctypes, os, sys
if ctypes.CDLL(None).prctl(41, *map(ctypes.c_ulong, (1, 0, 0, 0))) != 0:
	sys.exit("prctl")
os.execvp(sys.argv[1], sys.argv[1:])'
declare -A kb=()

forget_touched() { echo 1 >"/proc/${pid[$1]}/clear_refs"; }
touched_kb() { # NODE: of mappings without a file
	awk '/^[0-9a-f]+-/ { own = $5 == 0 } own && $1 == "Referenced:" { n += $2 } END { print n }' \
		"/proc/${pid[$1]}/smaps"
}
note_least() { [ "${kb[$1]:-$2}" -lt "$2" ] || kb[$1]=$2; } # WHAT KB
# Of 100 MB, private and in use; "dc" is MADV_DONTFORK.
forks_large() { # NODE
	awk '$1 == "Size:" { size = $2 } $1 == "Anonymous:" { used = $2 }
	     $1 == "VmFlags:" && size > 100000 && used > 0 && !/ dc/ { found = 1 }
	     END { exit !found }' "/proc/${pid[$1]}/smaps"
}
checkpoints() {
	for _ in 1 2; do
		ctl a checkpoint vm1 >/dev/null || fail "no checkpoint"
	done
}

measure() { # SIZE
	sed -i "s/^memory = .*/memory = $1/; s/^interval = .*/interval = 10s/" "$dir"/?/vm1.conf
	wrapper=(python3 -c "$small_pages")
	up a
	up b
	until_is a state syncing
	until_is b state syncing
	ctl a start vm1 >/dev/null
	ctl a protect vm1 --wait >/dev/null || fail "not protected"
	# The guest writes now and then, and the backup fills its reserve in five steps.
	for _ in {1..8}; do
		forget_touched a
		forget_touched b
		checkpoints
		ctl a status vm1 >/dev/null
		ctl b status vm1 >/dev/null
		note_least "primary,$1" "$(touched_kb a)"
		note_least "backup,$1" "$(touched_kb b)"
	done
	! forks_large a || fail "a fork() would copy the page tables of a large mapping"
	crash a
	forget_touched b
	ctl b activate vm1 --peer-is-dead >/dev/null || fail "no takeover"
	note_least "takeover,$1" "$(touched_kb b)"
	crash b
	rm -rf "$dir"/?/{run,state,ram}/*
}

echo "link_timeout = 60s" | tee -a "$dir/a/vm1.conf" >>"$dir/b/vm1.conf"
measure 64M
measure 16G
for what in primary backup takeover; do
	echo "$what: ${kb[$what,64M]} kB with 64M, ${kb[$what,16G]} kB with 16G"
	[ "${kb[$what,16G]}" -lt $((${kb[$what,64M]} + 400)) ] ||
		fail "$what: the cost follows the guest's size"
done
