#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The confined process that reads pages on the backup: the initial sync goes past its mapping,
# and its death costs neither the committed epoch nor a full resync.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

MB=32
THREADS=${READER_THREADS:-1}

reader() {
	local child
	for child in $(pgrep -P "${pid[b]}"); do
		pgrep -P "$child" -x remusd-pages || :
	done
}

memory_of() {
	find "/proc/${pid[$1]}/fd" -lname '*remus-guest*' | head -n 1
}

# The fake guest writes nothing into the last word of a page.
marks() {
	python3 - "$(memory_of "$1")" "$2" "$MB" <<-'END'
		import os, sys
		fd, pages = os.open(sys.argv[1], os.O_RDWR), int(sys.argv[3]) * 256
		for page in range(1, pages):
		    mark, at = page.to_bytes(8, "little"), page * 4096 + 4088
		    if sys.argv[2] == "write":
		        os.pwrite(fd, mark, at)
		    elif os.pread(fd, 8, at) != mark:
		        sys.exit(f"page {page} differs")
	END
}

sed -i "s/^memory = .*/memory = ${MB}M/" "$dir"/?/vm1.conf
sed -i "/^memory = /a encode_threads = $THREADS" "$dir"/?/vm1.conf
up a
up b
until_is a state syncing
until_is b state syncing
ctl a start vm1
until_is a state alone
marks a write
ctl a protect vm1
until_is a state protected
marks b read || fail "the backup lacks pages"

first=$(reader)
[ -n "$first" ] || fail "no remusd-pages on the backup"
threads=$(find "/proc/$first/task" -mindepth 1 -maxdepth 1 | wc -l)
[ "$threads" = "$THREADS" ] || fail "remusd-pages has $threads threads"
# AddressSanitizer's own memory faults as well, and further threads write through the mapping.
if [ "$THREADS" = 1 ] && grep -q asan "/proc/$first/maps"; then
	echo "skipped page faults: a sanitizer has faults of its own"
elif [ "$THREADS" = 1 ]; then
	faults=$(cut -d' ' -f10 "/proc/$first/stat")
	[ "$faults" -lt $((MB * 256 / 2)) ] || fail "$faults page faults for $((MB * 256)) pages"
fi

kill -KILL "$first"
for _ in $(seq 400); do
	next=$(reader)
	[ "${next:-$first}" = "$first" ] || break
	sleep 0.05
done
[ "${next:-$first}" != "$first" ] || fail "no other remusd-pages has started"
until_is a state protected
ctl a checkpoint vm1
[ "$(value a resyncs_full)" = 0 ] || fail "a full resync followed"

crash a
until_is b link_up false
ctl b activate vm1 --peer-is-dead
until_is b state active
marks b read || fail "the guest resumed without its pages"
