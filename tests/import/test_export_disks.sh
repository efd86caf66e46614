#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# remusctl export prints a domain only where the newest disks are, and nothing uses them.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/../store/two_disks.sh"

# The fake guest writes to the disks; export wants QEMU's.
driver() { sed -i "s/^driver = .*/driver = $1/" "$dir"/?/vm1.conf; }
exports() { # NODE [OPTION...]
	out=$(admin "$1" export vm1 "${@:2}" 2>&1) && [[ $out == *"<source file='$dir/$1/disk'/>"* ]] ||
		fail "$step: $out"
}

begin "a VM that has never run"
fresh "source = a" "nic = none"
image "$dir/a/disk" 7
serve a
serve b
refuses 'only QEMU VMs' a export
driver qemu
exports a
[[ $out == *"settings of remusd: node key_file"*" interval "* ]] || fail "a key vanishes: $out"
refuses 'the disks on a are newer' b export

begin "it runs"
driver fake
pair
driver qemu
refuses 'the guest runs on a' b export
exports a --dry-run
[[ $out == *"<!-- A dry run"* ]] || fail "no warning: $out"

begin "a note cannot clear the screen"
ln -s a "$dir/"$'\e[2J'
: >"$dir/a/vm1.conf.next"
exports a --dry-run --config-dir "$dir/"$'\e[2J'
says_text "the changes in $dir/\\x1b[2J/vm1.conf.next"
rm "$dir/a/vm1.conf.next"

begin "a replica that has missed writes"
down b
goes_alone a
writes a 2
down a
refuses 'the disks on a are newer' b export
refuses 'ran last on a' b export --without a
exports a

begin "the disk is in use, and then changed"
qemu-io -f raw -c 'write -P 3 0 4k' -c 'sleep 600000' "$dir/a/disk" >/dev/null &
pid[writer]=$!
eventually "qemu-io has written" has a 3 0
refuses "$dir/a/disk" a export
crash writer
refuses 'remusctl source vm1' a export
refuses 'remusctl source vm1' b export

begin "remusd can still boot it"
driver fake
idle a b
run a source
boots a
protects a

begin "both hosts die while a write is only in the journal"
run a set interval=10s
run a checkpoint
kill -STOP "${pid[b]}"
writes a 0x51
ctl a checkpoint vm1 >/dev/null 2>&1 &
in_journal() {
	head -c 4M "$dir/a/state/vm1.disks/journal" | grep -qa QQQQQQQQ &&
		! ps -L -o stat= --ppid "${pid[a]}" | grep -q '^[RD]'
}
eventually "the write is in the journal" in_journal
mapfile -t children < <(pgrep -P "${pid[a]},${pid[b]}")
kill -KILL "${pid[a]}" "${pid[b]}" "${children[@]}" || :
wait "${pid[a]}" "${pid[b]}" 2>/dev/null || :
unset 'pid[a]' 'pid[b]'
are_gone() { ! ps -L -o stat= -p "${children[*]}" | grep -qv '^Z'; }
eventually "the stores have exited" are_gone
! has a 0x51 || fail "the write is on the disk already"
driver qemu
exports a
has a 0x51 || fail "the journal was not applied"

begin "a half-attached disk is named, and spared"
half=$dir/a/run/vm1.data
truncate -s 1M "$half"
printf '%s\n' "spare_ports = 1" "new_disk = $half at=f0:00.0 number=1" >>"$dir/a/vm1.conf"
exports a
[[ $out == *"not carried over: new_disk $half"* ]] || fail "$out"
out=$(admin a remove vm1 2>&1) && [[ -s $half && $out == *"Left on a: $half (disk)"* ]] || fail "$out"
