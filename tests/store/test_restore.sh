#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The walks of remus-disks(7): snapshot, restore, and a repair, with and without a remusd.
[ -n "${TEST_HOSTNAME:-}" ] || ! unshare -u true 2>/dev/null ||
	TEST_HOSTNAME=1 exec unshare -u "$BASH" "$0"
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"
[ -n "${TEST_HOSTNAME:-}" ] || { echo "no host name of our own"; exit 77; }
hostname a

begin "a snapshot on the backup says of which moment it is"
pair_of_files
before=$(date +%s)
out=$(ctl b --config-dir "$dir/b" snapshot vm1 "$dir/night.img" 2>&1)
[[ $out =~ "snapshot: as of 2"[-0-9]+\ [:0-9]+" UTC"$ ]] || fail "$out"
[ "$(stat -c %Y "$dir/night.img")" -ge "$before" ]
cmp "$dir/night.img" "$dir/b/disk"

begin "a snapshot gets its name on a file system like NFS"
"${CC:-gcc}" -shared -fPIC -o "$dir/nfs.so" -x c - <<END || fail "cannot compile"
#include <errno.h>
#include <linux/fcntl.h>
#include <sys/syscall.h>
long syscall(long, ...);
int open(const char *path, int flags, int mode)
{
	if ((flags & O_TMPFILE) != O_TMPFILE)
		return syscall(SYS_openat, AT_FDCWD, path, flags, mode);
	errno = EOPNOTSUPP;
	return -1;
}
int open64(const char *, int, int) __attribute__((alias("open")));
int renameat2(int a, const char *from, int b, const char *to, unsigned int flags)
{
	errno = EINVAL;
	return -1;
}
END
ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$dir/nfs.so \
	run b snapshot "$dir/nfs.img"
cmp "$dir/nfs.img" "$dir/b/disk"
[ ! -e "$dir/nfs.img.part" ]
mv "$dir"/nfs.img{,.part} # as after a kill
ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$dir/nfs.so \
	refuses "nfs.img.part is an unfinished snapshot: remove it" b snapshot "$dir/nfs.img"

begin "a backup that was left behind gives one only when asked for it"
down b
goes_alone a
hostname b
refuses "remusd on a may run the guest.*restore it on a" b restore "$dir/night.img"
hostname a
writes a 2
down a
idle b
refuses "may be stale.*--stale" b snapshot "$dir/old.img"
[ ! -e "$dir/old.img" ]
ctl b --config-dir "$dir/b" snapshot vm1 "$dir/old.img" --stale --json | grep -q '"current": false'
for form in "" --full; do
	out=$(ctl b --config-dir "$dir/b" snapshot vm1 "$dir/behind$form" --stale $form 2>&1)
	[[ $out == *" UTC, and stale" && $out != *stale*stale* ]] || fail "snapshot $form: $out"
done
idle a
refuses "may be stale" b snapshot "$dir/older.img"
run a snapshot "$dir/idle.img"

begin "nothing is restored under a guest, nor from what is no image of the disk"
boots a
protects a
before=$(sum a)
refuses "runs here" a restore "$dir/night.img"
refuses "runs on a" b restore "$dir/night.img"
run a demote --end
gzip -c "$dir/night.img" | head -c 1000 >"$dir/cut.gz"
refuses "not a disk image" a restore "$dir/cut.gz"
qemu-img convert -O qcow2 "$dir/night.img" "$dir/night.qcow2"
refuses "qemu-img convert -O raw" a restore "$dir/night.qcow2"
refuses "No such file" a restore "$dir/none.img"
refuses "the disk itself" a restore "$dir/a/disk"
[ "$(sum a)" = "$before" ] || fail "a refused restore has written"

begin "restored while remusd runs"
run a restore "$dir/night.img"
cmp "$dir/night.img" "$dir/a/disk"
[ "$(du -k "$dir/a/disk" | cut -f 1)" -lt 4096 ] || fail "the disk is not sparse any more"
until_matches a disks_boot only-here
run a start --peer-is-dead --unattended
protects a
same
has b 1

begin "restored without a remusd, on the node with the older disk, from a larger image"
run a demote
until_matches b link_up false
before=$(sum b)
refuses "may be the last copy" b restore "$dir/night.img"
[ "$(sum b)" = "$before" ] || fail "a refused restore has written"
run b activate
down a
goes_alone b
writes b 3
down b
mkdir "$dir/all"
cp "$dir/idle.img" "$dir/all/vm1.disk0"
truncate -s 40M "$dir/all/vm1.disk0"
run a restore "$dir/all"
idle a b
refuses "start it on a" b start --peer-is-dead
run a start --peer-is-dead --unattended
protects a
same
has b 2

begin "a restore that is cut short boots nothing, and leaves the other node's disk"
down b a
before=$(sum b)
truncate -s 64M "$dir/large.img"
! (ulimit -f $((50 << 10)) && trap '' XFSZ && ctl a --config-dir "$dir/a" restore vm1 "$dir/large.img") \
	2>"$dir/said" || fail "it is called done"
grep -q "nothing boots" "$dir/said" || fail "$(cat "$dir/said")"
idle a b
refuses "in the middle" a start --peer-is-dead
[ "$(sum b)" = "$before" ]
down a b
run a restore "$dir/all"

begin "repaired in place, and named without a remusd"
qemu-io -f raw -c "write -q -P 8 10320k 4k" "$dir/a/disk"
run a source
idle a b
run a start --peer-is-dead --unattended
protects a
same
has b 8 10320k

# ---- two disks: what is done to one must not make the other one a source ----

pair_of_two() {
	local n
	fresh
	for n in a b; do
		echo "disk = $dir/$n/second" >>"$dir/$n/vm1.conf"
		rm -f "$dir/$n/second"
	done
	image "$dir/a/disk" 7
	image "$dir/a/second" 9
	truncate -s 32M "$dir/b/disk" "$dir/b/second"
	pair
}
blank() { truncate -s 0 "$1" && truncate -s 32M "$1"; }
second_has_data() { cmp "$dir/second.img" "$dir/$1/second" || fail "$step: $1 has lost its second disk"; }
image "$dir/second.img" 9

begin "one disk is not restored on the node whose other disk is older"
pair_of_two
down b
goes_alone a
writes a 2
down a
idle a b
refuses "may be older than a's" b restore "$dir/second.img" --disk "$dir/b/second"
run a restore "$dir/second.img" --disk "$dir/a/second"
idle a
run a start --peer-is-dead --unattended
protects a
has b 2

begin "a blank second disk does not become the source beside a repaired or restored first one"
down b a
blank "$dir/a/second"
qemu-io -f raw -c "write -q -P 8 10320k 4k" "$dir/a/disk"
refuses "not as the guest left them" a restore "$dir/night.img" --disk "$dir/a/disk"
refuses "a disk here is blank" a source
idle a b
refuses "a disk here is blank" a source
refuses "remusctl source" a start --peer-is-dead
second_has_data b

begin "nor does a second disk that the guest has never had"
down a b
find "$dir/a/state" -mindepth 1 -delete
refuses "not as the guest left them" a restore "$dir/night.img" --disk "$dir/a/disk"
idle a b
refuses "a disk here is blank" a source

begin "a restore that was cut short is repeated for the same disks"
down a b
! (ulimit -f $((50 << 10)) && trap '' XFSZ &&
	ctl b --config-dir "$dir/b" restore vm1 "$dir/large.img" --disk "$dir/b/disk") 2>"$dir/said" ||
	fail "it is called done"
refuses "not as the guest left them" b restore "$dir/second.img" --disk "$dir/b/second"
run b restore "$dir/night.img" --disk "$dir/b/disk"
idle a b
run b start --peer-is-dead --unattended
protects b
same
second_has_data a
