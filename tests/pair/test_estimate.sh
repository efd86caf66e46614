#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# remusctl estimate measures a real QEMU whose guest writes a known set of pages: one that is
# named as libvirt names it, and remusd's.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"
# In a subshell, which keeps its traps to itself.
lab() (
	. "$(dirname "$0")/../lib/common.sh"
	. "$TESTS_DIR/lib/writer.sh"
	export WRITER_DIR=$dir
	"$@"
)

for program in qemu-system-x86_64 jq gcc; do
	command -v $program >/dev/null || { echo "no $program"; exit 77; }
done
CC=gcc lab writer_build "$dir" 2>"$dir/gcc.log" || { echo "gcc cannot make a guest for x86"; exit 77; }
mount -t tmpfs ram /dev/shm
# Beside other tests, estimate would rightly say that the host is too busy, and advise this.
renice -n -15 $$ >/dev/null || { echo "no right to a higher priority"; exit 77; }
name="db $$,x"

writer() { "$dir/writer_ctl" "$ram" "$@" >/dev/null; }
estimate() { ctl a estimate "$@" --json >"$dir/json.log" || fail "estimate $*"; }
holds() { jq -e "$1" "$dir/json.log" >/dev/null || fail "not true: $1"; }
is_ready() { [ "$(value "$1" state)" = syncing ]; }
refused() { # EXIT TEXT NODE ARG...
	local rc=0
	ctl "$3" estimate "${@:4}" >/dev/null 2>"$dir/said.log" || rc=$?
	[ $rc = "$1" ] && grep -qF -- "$2" "$dir/said.log" || fail "${*:4}: exit $rc, not $1 and '$2'"
}
plain() { # KEY MB
	ram=/dev/shm/$1
	lab writer_qemu "$2" tcg "$ram" -name "guest=${name/,/,,},debug-threads=on" \
		-pidfile "$dir/$1.pid" -daemonize || fail "no QEMU"
	pid[$1]=$(<"$dir/$1.pid")
}

echo "- wrong usage"
refused 2 "--interval must be 5 to" a db --interval auto
refused 2 "--link must be a number of Mbit/s" a db --link 10G
refused 2 "--duration must be 1 to" a db --duration 0
refused 1 "no QEMU runs a VM of this name" a "$name"
refused 1 "is not a QEMU with this -name" a "$name" --pid $$

echo "- 2,048 pages of 64 MB are rewritten within each interval"
plain first 64
writer fill 16 512
writer scatter 8 512 0
before=$(stat -c %b "$ram")
estimate "$name" --interval 500ms --duration 1 --link 100
holds '.dirty_pages > 1750 and .dirty_pages < 2350 and (.dirty_pages_per_s - 2 * .dirty_pages | fabs) < 2'
holds '.memory_bytes / 1048576 | . >= 64 and . < 72'
holds '.used_bytes / 1048576 | . > 14 and . < 20'
holds '.bandwidth_mbit / (.dirty_pages_per_s * 4096 * 8 / 1e6) | . > 1 and . < 1.2'
holds '.link_share < 1'
[ "$(stat -c %b "$ram")" = "$before" ] || fail "reading has allocated guest memory"
for member in $(jq -r 'keys[]' "$dir/json.log"); do
	sed -n '/^\.Sh ESTIMATE/,/^\.Sh ENV/p' "$(dirname "$0")/../../man/remusctl.8" |
		grep -qw "$member" || fail "remusctl(8) does not explain $member"
done

echo "- a guest that has halted"
writer halt
ctl a estimate "$name" --interval 500 --duration 500ms >"$dir/text.log" || fail "no text"
grep -q 'dirty pages   0 in 500 ms' "$dir/text.log" && grep -q 'idle or paused' "$dir/text.log" ||
	fail "it is not reported as idle"

echo "- names"
refused 1 "no QEMU runs" a "db $$"
plain second 16
writer halt
refused 1 "choose one with --pid" a "$name"
estimate "$name" --interval 500 --duration 500ms --pid "${pid[second]}"
holds '.memory_bytes < 32e6'

echo "- QEMU exits meanwhile"
"$build/src/remusctl" estimate "$name" --pid "${pid[second]}" --duration 100 2>"$dir/said.log" &
pid[ctl]=$!
until [[ ! -d /proc/${pid[ctl]} || $(readlink "/proc/${pid[ctl]}"/fd/*) == */pagemap* &&
	$(<"/proc/${pid[ctl]}/stat") == *') S '* ]]; do sleep 0.05; done
kill -KILL "${pid[second]}"
! wait "${pid[ctl]}" && grep -q "QEMU has exited" "$dir/said.log" || fail "the exit is not reported"
unset "pid[second]" "pid[ctl]"

echo "- remusd's guest, at remusd's interval"
export REMUS_TRACK_LIB=$build/src/libremus-track.so
for n in a b; do
	sed -i '/^\(driver\|memory\|ram_dir\|interval\) /d' "$dir/$n/vm1.conf"
	lab writer_lines 32 tcg >>"$dir/$n/vm1.conf"
	printf '%s\n' "nic = none" "interval = 400" "link_timeout = 30s" >>"$dir/$n/vm1.conf"
	up $n
done
for n in a b; do
	lab wait_until 60 is_ready $n || fail "remusd on $n is not ready"
done
refused 1 "does not run on this node" b vm1
ctl a start vm1
qemu=$(pgrep -P "${pid[a]}" -f share=on)
ram=$(lab writer_ram "$qemu")
writer scatter 4 16 0
estimate vm1 --duration 800ms --pid "$qemu"
holds '.interval_ms == 400 and .dirty_pages > 850 and .dirty_pages < 1200'
writer halt
ctl a protect vm1 --wait
refused 1 "protected already" a vm1
