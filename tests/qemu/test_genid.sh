#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The VM generation ID stays the same over a move and a takeover, and changes with a restore.  The guest
# is SeaBIOS, which tells QEMU where to write the ID.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

export REMUS_STORE_PLUGIN=$build/src/remus-store.so
{ command -v nbdkit >/dev/null && [ -e "$REMUS_STORE_PLUGIN" ]; } || cannot_run "no disk store"

# It has a page of its own, at the offset 40 (docs/specs/vmgenid.rst).
find_id() { # NODE
	id=$(python3 -Sc 'import sys, uuid
ram = open(sys.argv[1], "rb").read()
pages = (ram[at:at + 4096] for at in range(len(ram) - (1 << 20), len(ram), 4096))
print(*(uuid.UUID(bytes_le=p[40:56]) for p in pages
        if p[40:56].count(0) < 8 and not any(p[:40] + p[56:])))' "$(memory "$1")")
	[ -n "$id" ]
}
read_id() { eventually "an ID on $1" find_id "$1"; }
still() { # NODE
	read_id "$1"
	[ "$id" = "$first" ] || fail "the ID on $1 is $id, and was $first"
}
boots() { # NODE
	eventually "a boot" ctl "$1" start vm1 --peer-is-dead >/dev/null 2>&1
	exits 0 ctl "$1" protect vm1 --wait
	read_id "$1"
}
with() { # GUID
	define tcg "qemu_arg = -device vmgenid,guid=$1" "disk = a:$dir/a/disk b:$dir/b/disk"
	sed -i '/-bios/d' "$dir"/?/vm1.conf
	rm -f "$dir"/?/disk
	truncate -s 1M "$dir"/{a,b}/disk
	both_up
	boots a
	first=$id
}

echo "- an ID that QEMU would choose"
with auto
exits 0 ctl a move vm1 --wait
still b
crash b
exits 0 ctl a activate vm1 --peer-is-dead
still a
finish

echo "- a given one"
with 5b1c0d3e-1111-4000-8000-222233334444
[ "$id" = 5b1c0d3e-1111-4000-8000-222233334444 ] || fail "the ID is $id"
exits 0 ctl a demote vm1 --end
yes | head -c 1M >"$dir/image"
eventually "a restore" admin a restore vm1 "$dir/image" >/dev/null
boots a
[ "$id" != "$first" ] || fail "a restore has kept the ID"
first=$id
exits 0 ctl a move vm1 --wait
still b

echo "- the next boot keeps it, on the other node too"
exits 0 ctl b demote vm1 --end
boots b
still b
