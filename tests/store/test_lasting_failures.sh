#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Failures of the state directories that outlast a connection.
# shellcheck source=tests/store/store_nbdkit.sh
. "$(dirname "$0")/store_nbdkit.sh"

# Each write has to reach the backup before the next step, and no client's reply asks for a checkpoint.
sed -i 's/^interval.*/interval = 10ms/' "$dir"/[ab]/vm1.conf
mkdir "$dir/bin"
"${CC:-gcc}" -D_GNU_SOURCE -shared -fPIC -o "$dir/bin/eio.so" "$(dirname "$0")/../lib/eio.c" -ldl
for n in a b; do
	mkdir "$dir/bin/$n"
	cat >"$dir/bin/$n/nbdkit" <<-END
	#!/bin/sh
	export EIO_WHILE=$dir/$n.fails EIO_JOURNAL=1 LD_PRELOAD="\${LD_PRELOAD:-} $dir/bin/eio.so"
	export ASAN_OPTIONS=verify_asan_link_order=0
	exec $(command -v nbdkit) "\$@"
	END
done
chmod 755 "$dir" "$dir"/bin/?/nbdkit
truncate -s 16M "$dir"/{a,b}.img
disk "$dir/a.img" "$dir/b.img"
# The store's files stay writable, in a mount of their own.
mkdir "$dir/a/state/vm1.disks"
mount --bind "$dir/a/state" "$dir/a/state"
mount --bind "$dir/a/state/vm1.disks" "$dir/a/state/vm1.disks"
mounts+=("$dir/a/state")
PATH=$dir/bin/a:$PATH runs_alone
PATH=$dir/bin/b:$PATH up b

echo "- a primary that cannot store its ticket says so, and resyncs less and less often"
tries() { grep -c "connected to b at" "$dir/a.log"; }
has_tried() { [ "$(tries)" -ge "$1" ]; }
mount -o remount,bind,ro "$dir/a/state"
ctl a protect vm1 >/dev/null
until_says a "*Read-only file system*"
await has_tried 5
! PATIENCE_S=3 comes_true has_tried $(($(tries) + 6)) || fail "a resyncs without a pause"
mount -o remount,bind,rw "$dir/a/state"
becomes a state protected

fail_a_flush() { # NODE PATTERN OFFSET
	touch "$dir/$1.fails"
	io a disk0 "write $2 $3 64k"
	io a disk0 flush
	await journal_fails "$1"
}
journal_fails() { [[ $(ctl "$1" status vm1) == *"Input/output error (the journal, $dir/$1/"* ]]; }

echo "- a primary whose journal has failed a sync releases its output again"
fail_a_flush a 5 2M
rm "$dir/a.fails"
ctl a checkpoint vm1 >/dev/null || fail "no checkpoint is committed"
becomes a disks good

echo "- also when its backup has gone meanwhile"
fail_a_flush a 6 3M
ctl a protect vm1 --off >/dev/null
rm "$dir/a.fails"
becomes a gate_state open
ctl a protect vm1 --on >/dev/null
becomes a state protected

echo "- a backup whose journal has failed a sync protects again"
fail_a_flush b 7 1M
rm "$dir/b.fails"
becomes b disks good
becomes a state protected
ctl a checkpoint vm1 >/dev/null

echo "- a takeover waits for the journal, and has all writes"
fail_a_flush b 8 4M
crash a
ctl b -t 120 activate vm1 --peer-is-dead >/dev/null &
pid[activate]=$!
await grep -q "the takeover waits for the disks" "$dir/b.log"
rm "$dir/b.fails"
wait "${pid[activate]}" || fail "no takeover"
unset 'pid[activate]'
for write in "5 2M" "6 3M" "7 1M"; do
	io b disk0 "read $write 64k" || fail "the write '$write' is missing after a takeover"
done
