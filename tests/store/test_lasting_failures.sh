#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Failures of the state directories that outlast a connection.
# shellcheck source=tests/store/store_nbdkit.sh
. "$(dirname "$0")/store_nbdkit.sh"

mkdir "$dir/bin"
"${CC:-gcc}" -D_GNU_SOURCE -shared -fPIC -o "$dir/bin/eio.so" "$(dirname "$0")/../lib/eio.c" -ldl
cat >"$dir/bin/nbdkit" <<END
#!/bin/sh
export EIO_WHILE=$dir/failing EIO_JOURNAL=1 LD_PRELOAD="\${LD_PRELOAD:-} $dir/bin/eio.so"
export ASAN_OPTIONS=verify_asan_link_order=0
exec $(command -v nbdkit) "\$@"
END
chmod 755 "$dir" "$dir/bin/nbdkit"
truncate -s 16M "$dir"/{a,b}.img
disk "$dir/a.img" "$dir/b.img"
# The store's files stay writable, in a mount of their own.
mkdir "$dir/a/state/vm1.disks"
mount --bind "$dir/a/state" "$dir/a/state"
mount --bind "$dir/a/state/vm1.disks" "$dir/a/state/vm1.disks"
mounts+=("$dir/a/state")
runs_alone
PATH=$dir/bin:$PATH up b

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

echo "- a backup whose journal has failed a sync protects again, and has the write"
touch "$dir/failing"
io a disk0 'write 7 1M 64k'
io a disk0 flush
await grep -q "epochs cannot be written" "$dir/a.log" "$dir/b.log"
rm "$dir/failing"
becomes a state protected
ctl a checkpoint vm1 >/dev/null
crash a
ctl b activate vm1 --peer-is-dead >/dev/null
io b disk0 'read 7 1M 64k' || fail "the write is missing after a takeover"
