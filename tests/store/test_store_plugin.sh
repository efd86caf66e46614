#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# remus-store as a guest and remusd use it: nbdkit in front, QEMU's own tools as the
# guest, and two disks on files of this test.
set -eu
# shellcheck source=tests/lib/assert.sh
. "$(dirname "${BASH_SOURCE[0]}")/../lib/assert.sh"
build=${top_builddir:-.}
plugin=$build/src/remus-store.so
for tool in nbdkit qemu-io qemu-img python3; do
	command -v "$tool" >/dev/null || { echo "no $tool"; exit 77; }
done
[ -e "$plugin" ] || { echo "built without remus-store"; exit 77; }
# One disk is on a small file system, which no other process sees.
if [ -z "${TEST_APART:-}" ] && unshare -m true 2>/dev/null; then
	export TEST_APART=1
	exec unshare -m "$BASH" "$0"
fi
dir=$(mktemp -d "${TMPDIR:-/tmp}/test_store_plugin.XXXXXX")
nbdkit=
trap 'stop; kill "$CLIENT_PID"; umount "$dir/small" 2>/dev/null; rm -rf "$dir"' EXIT

start() { # PARAMETER...
	nbdkit -f -U "$dir/nbd" "$plugin" disk=vda:"$dir/a.img" disk=vdb:"$dir/b.img" \
		state="$dir/state" control="$dir/control" memory=4M spill=4M "$@" 2>>"$dir/log" &
	nbdkit=$!
	until [ -S "$dir/nbd" ] && [ -S "$dir/control" ]; do
		kill -0 "$nbdkit" 2>/dev/null || { cat "$dir/log"; exit 1; }
		read -rt 0.02 <> <(:) || :
	done
}

stop() { # SIGNAL
	[ -z "$nbdkit" ] || { kill -"${1:-KILL}" "$nbdkit" && wait "$nbdkit" || :; } \
		2>/dev/null
	nbdkit=
	rm -f "$dir/nbd"
}

# One client for all: lines in, answers out.  "until WORD": the status that has it.
coproc CLIENT { exec python3 -uS -c '
import socket, sys, time
s = None
def ask(line):
    global s
    while True:
        if s is None:
            s = socket.socket(socket.AF_UNIX)
            s.settimeout(60)
            s.connect(sys.argv[1])
        try:
            s.sendall(line.encode() + b"\n")
            answer = s.recv(4096).decode()
        except ConnectionError:
            answer = ""
        if answer:
            return answer.strip()
        s = None # another store since then
for line in sys.stdin:
    line = line.strip()
    word, end = line.removeprefix("until "), time.time() + 60
    answer = ask("status" if word != line else line)
    while word != line and word not in answer.split() and time.time() < end:
        time.sleep(0.01)
        answer = ask("status")
    print(answer)
' "$dir/control"; }

ask() { # LINE...: the last answer
	local line answer
	for line; do
		echo "$line" >&"${CLIENT[1]}"
		read -r answer <&"${CLIENT[0]}"
	done
	echo "$answer"
}

expect() { # ANSWER, BEGINNING OF IT
	case $1 in
	"$2"*) ;;
	*) complain "'$1' instead of '$2...'" ;;
	esac
}

until_status() { # WORD
	local status
	status=" $(ask "until $1") "
	[[ $status == *" $1 "* ]] || complain "never '$1': $status"
}

io() { # DISK COMMAND...: as the guest
	local disk=$1 args=() c out
	shift
	for c; do args+=(-c "$c"); done
	out=$(qemu-io -f raw "nbd+unix:///$disk?socket=$dir/nbd" "${args[@]}" 2>&1) &&
		! grep -qi 'fail\|error' <<<"$out" || complain "$disk: $*: $out"
}

on_disk() { # FILE COMMAND...: what is there, whoever has it open
	local file=$1 args=() c
	shift
	for c; do args+=(-c "$c"); done
	! qemu-io -r -U -f raw "$dir/$file" "${args[@]}" 2>&1 | grep -qi 'fail\|error'
}

mkdir "$dir/state"
truncate -s 64M "$dir/a.img"
truncate -s 8M "$dir/b.img"

# Alone: what was written is on the disk at once.
start
io vda 'write -P 1 0 1M' flush
on_disk a.img 'read -P 1 0 1M' || complain "through: not on the disk"
qemu-img info -f raw "nbd+unix:///vdb?socket=$dir/nbd" | grep -q '(8388608 bytes)' ||
	complain "vdb has another size"
grep -q '^CapEff:	0*$' "/proc/$nbdkit/status" || complain "the store has rights"

# Nobody else may have the disks meanwhile.
qemu-io -f raw "$dir/a.img" -c 'read 0 512' 2>&1 | grep -q lock ||
	complain "a QEMU could open the disk"
nbdkit -f -U "$dir/nbd2" "$plugin" disk=x:"$dir/a.img" state="$dir/state" \
	control="$dir/control2" --run true 2>&1 | grep -q 'in use' ||
	complain "a second store could open the disk"

# paused_writer excuses a descriptor, and no lock.
second_store() { # IMAGE PARAMETER...
	rm -f "$dir/nbd2" "$dir/control2"
	mkdir -p "$dir/state2"
	nbdkit -f -U "$dir/nbd2" "$plugin" disk=x:"$1" state="$dir/state2" memory=4M spill=0 \
		control="$dir/control2" "${@:2}" --run 'echo opened' 2>&1
}
truncate -s 1M "$dir/open.img"
exec {writer}>>"$dir/open.img"
[[ $(second_store "$dir/open.img") == *"open for writing"* ]] || complain "a writer was overlooked"
[[ $(second_store "$dir/open.img" paused_writer=yes) == *opened* ]] || complain "a paused writer is refused"
exec {writer}>&-
[[ $(second_store "$dir/a.img" paused_writer=yes) == *"in use"* ]] || complain "locks are ignored"

# Held: the guest sees it, the disks only after the commit, both of them.
expect "$(ask hold)" ok
io vda 'write -P 2 4k 64k' 'write -z 512k 4k' 'read -P 1 0 4k' 'read -P 2 4k 64k' \
	'read -P 0 512k 4k' 'read -P 1 516k 4k' flush
io vdb 'write -P 3 1k 512' 'read -P 3 1k 512' 'read -P 0 0 1k'
expect "$(ask 'seal 1')" 'ok extents=3 bytes=66048 flushed=1'
io vda 'write -P 4 8k 4k' 'discard 1M 1M' 'read -P 4 8k 4k' 'read -P 2 12k 4k'
expect "$(ask 'seal 1')" 'error the number'
expect "$(ask 'seal 2')" 'ok extents=2 bytes=4096 '
until_status journalled=2
on_disk a.img 'read -P 1 0 1M' || complain "held: on the disk before its epoch"
expect "$(ask 'commit 3')" 'error no such epoch'
expect "$(ask 'commit 1')" ok
until_status settled=1
on_disk a.img 'read -P 2 4k 64k' 'read -P 0 512k 4k' ||
	complain "committed: not on the disk"
on_disk b.img 'read -P 3 1k 512' || complain "committed: not on the second disk"
io vda 'read -P 4 8k 4k' 'read -P 2 12k 4k'

# The store dies.  Where the other node went on, the disks get no further epoch; else all
# that was journalled is there, and the open epoch is not.
io vda 'write -P 5 8k 4k'
stop KILL
cp -a "$dir/state/journal" "$dir/journal"
start stale=yes
io vda 'read -P 2 4k 64k'
stop KILL
mv "$dir/journal" "$dir/state/journal"
start
expect "$(ask status)" 'ok mode=through room=open valve=closed memory_bytes=0'
expect "$(ask waits)" 'ok disk_ms=0'
until_status epoch=2
io vda 'read -P 4 8k 4k' 'read -P 2 12k 4k'

# A discard takes back what was not committed.
ask hold >/dev/null
io vda 'write -P 6 0 4k'
expect "$(ask 'seal 3')" ok
io vda 'write -P 7 0 8k'
expect "$(ask discard)" 'ok epochs=2'
io vda 'read -P 1 0 4k' 'read -P 2 4k 4k'

# More than memory and spill file can hold: the guest waits, and the valve lets it go.
io vda 'write -P 8 0 5M' 'read -P 8 0 5M'
expect "$(ask status)" 'ok mode=held room=spill'
io vda 'write -P 9 0 12M' 'read -P 9 0 12M' &
guest=$!
until_status waiting=1
expect "$(ask 'valve open')" ok
wait "$guest" || complain "the valve was open, and the guest failed"
expect "$(ask 'valve close' 'seal 4' 'commit 4')" ok
until_status settled=4
on_disk a.img 'read -P 9 0 12M' || complain "a long epoch is not on the disk"

# Alone again: all that is held goes first.
io vda 'write -P 10 0 4k'
expect "$(ask through)" ok
on_disk a.img 'read -P 10 0 4k' || complain "through: held writes stayed behind"
io vda 'write -P 11 0 4k' 'discard 16M 8M' flush
stop TERM
on_disk a.img 'read -P 11 0 4k' 'read -P 0 16M 8M' 'read -P 9 4k 4k' ||
	complain "the end of nbdkit lost something"

# Alone on a disk without space: the guest's write waits until there is some, and does not
# keep the guest from being stopped.
full_disk() {
	local guest status
	mkdir "$dir/small"
	mount -t tmpfs -o size=6M tmpfs "$dir/small"
	truncate -s 8M "$dir/small/b.img"
	head -c 4M /dev/zero >"$dir/small/other"
	rm -r "$dir/b.img" "$dir/state"
	mkdir "$dir/state"
	ln -s small/b.img "$dir/b.img"
	start
	io vdb 'write -P 12 0 4M' &
	guest=$!
	until_status disks=failing
	status=$(ask status)
	[[ $status == *" why=No space left"* ]] || complain "a full disk: $status"
	rm "$dir/small/other"
	wait "$guest"
	on_disk b.img 'read -P 12 0 4M' || complain "what waited for space is not on the disk"
	until_status disks=good

	head -c 2M /dev/zero >"$dir/small/other" 2>/dev/null || :
	expect "$(ask 'valve open')" ok
	qemu-io -f raw "nbd+unix:///vdb?socket=$dir/nbd" -c 'write 4M 4M' 2>&1 |
		grep -q 'No space left' || complain "a guest that is stopped waits for space"
	stop TERM
}
[ -z "${TEST_APART:-}" ] || full_disk

# Wrong words are refused by name.
refused() { # WORD PARAMETER...
	local word=$1
	shift
	nbdkit -f -U "$dir/nbd2" "$plugin" "$@" --run true 2>&1 | grep -q -- "$word" ||
		complain "$*: not refused with '$word'"
}
refused 'disk=NAME:PATH' disk="$dir/a.img"
refused 'needs disk=' state="$dir/state"
refused 'No such file' disk=x:"$dir/none" state="$dir/state" control="$dir/c"
printf x >"$dir/odd"
refused 'multiple of 512' disk=x:"$dir/odd" state="$dir/state" control="$dir/c"
refused 'File exists' disk=x:"$dir/b.img" state="$dir/state" control="$dir/odd"
[ "$(cat "$dir/odd")" = x ] || complain "a file in the socket's place was removed"
[ "$failed" -eq 0 ] || cat "$dir/log"
exit "$failed"
