#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A CD whose file is deleted, or whose NAS hangs, stops no backup, takeover, switchover or boot.
# shellcheck source=media_lab.sh
. "$(dirname "$0")/media_lab.sh"

lacks_cd() { # NODE NAME
	gives 0 "cd .*/$2 is configured but not in the guest" ctl "$1" status vm1
}
has_checkpoint() { eventually "$1 has a checkpoint" has_value "$1" state standby; }

echo "- the file is deleted: a new backup starts, and takes over"
services
starts a
eventually "a boot" on a start vm1 --peer-is-dead
rm "$dir"/?/images/one.iso
starts b
does a protect vm1
has_checkpoint b
unfit_for a "would lose the CD $images/one.iso: No such file.*remusctl eject vm1"
crash a
does b activate vm1 --peer-is-dead
until_is b role primary
lacks_cd b one.iso
starts a
does b protect vm1 --wait

echo "- the guest boots without it, and gets it when it is back"
does b demote vm1 --end
eventually "a boot" on b start vm1 --peer-is-dead
lacks_cd b one.iso
does b protect vm1 --wait
for n in a b; do
	cp "$dir/$n/images/"{two,one}.iso
done
does b insert vm1 "$images/one.iso"
does b protect vm1 --wait

echo "- eject brings protection back"
rm "$dir"/?/images/one.iso
unfit_for b "would lose the CD"
does b eject vm1
does b protect vm1 --wait

if ! command -v bindfs >/dev/null || [ ! -w /dev/fuse ]; then
	echo "skipped the NAS: needs the package bindfs, and /dev/fuse"
	exit 0
fi
echo "- the NAS hangs: the guest moves"
# Processes that run already have mount namespaces of their own.
does b demote vm1 --end
for process in a b a-service b-service; do
	crash $process
done
mkdir "$dir/export" "$dir/nas"
cp "$dir/a/images/two.iso" "$dir/export"
bindfs -f -o attr_timeout=1,entry_timeout=1 "$dir/export" "$dir/nas" &
pid[nas]=$!
trap 'kill -KILL "${pid[nas]}"; umount -l "$dir/nas"; end' EXIT
eventually "the NAS" test -e "$dir/nas/two.iso"
sed -i "s|^disk.*none.*|disk = $dir/nas/two.iso readonly|" "$dir"/?/vm1.conf
services
starts a
starts b
nas_hangs_under() { # NODE, which has no guest yet
	eventually "a boot" on "$1" start vm1 --peer-is-dead
	does "$1" protect vm1 --wait
	kill -STOP "${pid[nas]}"
	unfit_for "$1" "would lose the CD $dir/nas/two.iso: Connection timed out"
}
nas_hangs_under b
does b move vm1
until_is a role primary
lacks_cd a two.iso

echo "- remusd starts, and the guest boots"
does a demote vm1 --end
crash a
starts a
eventually "a boot" on a start vm1 --peer-is-dead
lacks_cd a two.iso
does a demote vm1 --end

echo "- the CD is ejected"
kill -CONT "${pid[nas]}"
eventually "the NAS" cmp "$dir"/{export,nas}/two.iso
nas_hangs_under a
does a eject vm1
does a protect vm1 --wait
