#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A bad target costs the archive and nothing else, and an archive costs what has changed.
[ -n "${TEST_HOSTNAME:-}" ] || ! unshare -um true 2>/dev/null ||
	TEST_HOSTNAME=1 exec unshare -um --propagation private "$BASH" "$0"
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"
# shellcheck source=tests/store/old_archive.sh
. "$(dirname "$0")/old_archive.sh"
[ -n "${TEST_HOSTNAME:-}" ] || cannot_run "no host name and mounts of our own"
hostname a
export TMPDIR=$dir/tmp
mkdir "$TMPDIR" "$dir/small"
cd "$dir"
mount -t tmpfs -o size=1M none "$TMPDIR" # no stream fits there
mount -t tmpfs -o size=2M none small
mount -t tmpfs -o size=1500M none a/state
trap 'umount -l "$dir"/{tmp,small,a/state}; end; detach' EXIT

guest() { qemu-io -f raw -c "$1" -c flush "nbd+unix:///disk0?socket=$dir/a/run/vm1.nbd" >/dev/null; }
settled() { run a checkpoint && same; }
kb() { du -sk "$1" | cut -f 1; }
is_equal() { qemu-img compare -qU -F raw "$1" "$2" || fail "$step: $1 differs from $2"; }

# The reader takes one MiB, and then hangs until the stream is drained.
stream_hangs() { # OPTION...
	rm -f pipe
	mkfifo pipe
	admin a snapshot vm1 - "$@" >pipe 2>said &
	job=$!
	exec {reader}<pipe
	dd bs=64k count=16 iflag=fullblock status=none <&"$reader" >stream
}
stream_ends() { # STATUS REGEX
	local rc=0
	cat <&"$reader" >>stream
	exec {reader}<&-
	wait "$job" || rc=$?
	[[ $rc = "$1" && $(<said) =~ $2 ]] || fail "$step: exit status $rc: $(<said)"
}

begin "the guest overwrites and trims its disk while a reader hangs; the stream has the old data"
fresh "source = a"
head -c 24M /dev/urandom >a/disk
truncate -s 32M a/disk
idle a b
boots a
protects a
cp a/disk before
stream_hangs
guest "write -P 5 0 16M"
guest "discard 16M 6M"
guest "write -P 6 30M 1M"
settled
matches a state '^protected$'
stream_ends 0 "the stream is complete"
mkdir unpacked
tar -xf stream -C unpacked
cmp unpacked/vm1.disk0 before
(($(stat -c %s stream) < 26 << 20)) || fail "$step: the stream has the holes"

begin "a reader that hangs for good is named, and the next snapshot works"
stream_hangs --stall-timeout 1
eventually "the end of the command" test -s said
stream_ends 1 "the reader of the stream has not responded for 1 s"
TMPDIR=$dir gives 1 "tar has failed|no archive.json" admin a restore vm1 - --map disk0=new <stream
mkdir cut
tar -xf stream -C cut 2>/dev/null || :
gives 1 "cut short" admin a restore vm1 cut --dry-run
gives 1 "cut short" admin a restore vm1 cut/vm1.disk0 --dry-run
run a snapshot mon --full

# Without the store's hold, Debian 12's nbdkit aborts within a few of these.
begin "a snapshot that is killed in the middle of its reads leaves the store alone"
for i in {1..25}; do
	rm -f pipe
	mkfifo pipe
	"$build/src/remusctl" --config-dir a snapshot vm1 - >pipe 2>said &
	job=$!
	exec {reader}<pipe
	dd bs=64k count=$((i * 4)) iflag=fullblock status=none <&"$reader" >stream
	kill -s KILL "$job"
	wait "$job" 2>/dev/null || :
	exec {reader}<&-
	eventually "the store takes the next snapshot" admin a snapshot vm1 after.$i 2>/dev/null >&2
	rm after.$i
done
guest "write -P 5 0 4k"
settled
! grep 'Assertion\|the disk store is gone' a.log || fail "$step: the store has died"

begin "an archive that its storage has damaged is not done"
"${CC:-gcc}" -shared -fPIC -o rots.so -x c - <<'END'
#define _GNU_SOURCE
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
int fsync(int fd)
{
	char link[32], path[4096] = "";

	sprintf(link, "/proc/self/fd/%d", fd);
	if (readlink(link, path, sizeof(path) - 1) > 0 && strstr(path, "/rotten.part-") &&
	    strstr(path, "json") == NULL && strstr(path, "conf") == NULL)
		(void)!pwrite(fd, "rot", 3, 4096);
	return syscall(SYS_fsync, fd);
}
END
ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 LD_PRELOAD=$dir/rots.so \
	refuses "rotten does not read back.*check its storage" a snapshot rotten --full
! compgen -G 'rotten*' || fail "$step: it is left there"

begin "a target that is full is named, and nothing is left there"
refuses "small/tue.*No space left" a snapshot small/tue --full
guest "write -P 7 0 4M"
settled
refuses "small/tue.*No space left" a snapshot small/tue --since mon
[ -z "$(ls -A small)" ] || fail "$step: $(ls -A small)"

begin "neither the overwritten data nor the archive take the space that the VM needs"
fallocate -l $(($(df --output=avail -k a/state | tail -n 1) - 260 * 1024))k a/state/other
stream_hangs
guest "write -P 8 0 32M"
settled
stream_ends 1 "the guest has overwritten more data than fit"
refuses "the VM needs the rest of the space" a snapshot a/state/tue --full
matches a state '^protected$'
rm a/state/other

begin "an increment reads no disk of its chain, and a trimmed range takes no space"
run a snapshot tue --since mon
guest "discard 2M 29M"
guest "write -P 9 1M 4k"
settled
mv mon/vm1.disk0 kept
truncate -r kept mon/vm1.disk0
touch -r kept mon/vm1.disk0
run a snapshot wed --since tue
mv kept mon/vm1.disk0
(($(kb wed) < 300)) || fail "$step: $(kb wed) kB"
is_equal wed/vm1.disk0 a/disk
printf X | dd of=wed/vm1.disk0.hashes conv=notrunc status=none
refuses "wed/vm1.disk0.hashes: it has changed" a snapshot thu --since wed

begin "a chain of version 0.4.0 is continued, under names that are too long for qemu-img together"
for night in mon tue wed; do as_of_0_4_0 $night; done
last=wed
for i in {1..18}; do
	((i % 6 != 1)) || { guest "write -P $i ${i}M 4k" && settled; }
	night=$(printf '%0230d' "$i")
	run a snapshot "$night" --since "$last"
	last=$night
done
run a restore "$last" --map disk0=joined
cmp joined a/disk

if command -v borg >/dev/null; then
	begin "borg keeps no archive of a snapshot that fails"
	export BORG_REPO=$dir/borg BORG_BASE_DIR=$dir BORG_UNKNOWN_UNENCRYPTED_REPO_ACCESS_IS_OK=yes
	borg init -e none
	save=(borg create --content-from-command --stdin-name vm1.tar)
	"${save[@]}" ::good -- "$build/src/remusctl" --config-dir a snapshot vm1 -
	exits 2 "${save[@]}" ::bad -- "$build/src/remusctl" --config-dir a snapshot vm2 -
	[ "$(borg list --short)" = good ] || fail "$step: $(borg list)"
	borg extract --stdout ::good | TMPDIR=$dir admin a restore vm1 - --map disk0=from-borg
	cmp from-borg a/disk
fi
if restic help backup 2>/dev/null | grep -q -e --stdin-from-command; then
	begin "nor does restic"
	export RESTIC_REPOSITORY=$dir/restic RESTIC_PASSWORD=test RESTIC_CACHE_DIR=$dir/cache
	save=(env "TMPDIR=$dir" restic -q backup --stdin-filename vm1.tar --stdin-from-command --)
	restic -q init
	"${save[@]}" "$build/src/remusctl" --config-dir a snapshot vm1 -
	exits 1 "${save[@]}" "$build/src/remusctl" --config-dir a snapshot vm2 -
	restic -q dump --path /vm1.tar latest vm1.tar | TMPDIR=$dir admin a restore vm1 - --map disk0=from-restic
	cmp from-restic a/disk
fi

begin "a takeover does not wait for a snapshot on the backup"
rm pipe
mkfifo pipe
ctl b --config-dir "$dir/b" snapshot vm1 - >pipe 2>said &
job=$!
exec {reader}<pipe
dd bs=64k count=1 status=none <&"$reader" >stream
crash a
run b activate --peer-is-dead
writes b 3 1M
stream_ends 0 "the stream is complete"

begin "one file comes back by the steps of remus-disks(7)"
fresh "source = a"
mkdir -p tree/etc mnt
echo "the lost line" >tree/etc/hosts
truncate -s 32M a/disk
# A DOS table with one partition, of 30 MiB from 1 MiB on.
printf '\0\0\0\0\x83\0\0\0\0\x08\0\0\0\xf0\0\0' | dd of=a/disk bs=1 seek=446 conv=notrunc status=none
printf '\x55\xaa' | dd of=a/disk bs=1 seek=510 conv=notrunc status=none
mkfs.ext4 -q -d tree -E offset=1048576 a/disk 30M
idle a b
boots a
run a snapshot whole --full
guest "write -z 1M 30M"
run a restore whole --map disk0=whole.img
loops+=("$(losetup --find --show --partscan whole.img)")
if [ -e "${loops[-1]}p1" ]; then
	mount "${loops[-1]}p1" mnt
else # a container's /dev gets no new devices
	mount -o offset=1048576 "${loops[-1]}" mnt
fi
cp mnt/etc/hosts .
umount mnt
cmp hosts tree/etc/hosts

begin "an image that ends before its partitions or its file system is refused"
run a demote --end
mkfs.ext4 -q plain.img 8M
for image in whole.img plain.img; do
	head -c 4M $image >short.img
	refuses "short.img has 4.* cut short" a restore short.img
done
gives 0 "the rest of .* becomes zeroes" admin a restore vm1 plain.img

begin "a restore that cannot fit changes nothing, and one that needs the disk's own space is done"
fresh "source = a"
sed -i "s|^disk = .*|disk = $dir/small/disk|" a/vm1.conf
head -c 3M /dev/urandom >large
{ head -c 1500k /dev/urandom && head -c 2596k /dev/zero; } >fits
truncate -s 4M small/disk
dd if=large of=small/disk bs=1M seek=3 count=1 status=none
cp small/disk before
refuses "the data need 3.*make space" a restore large --dry-run
refuses "the data need 3.*make space" a restore large
cmp small/disk before
run a restore fits
cmp small/disk fits
rm small/disk

begin "a VM that is off is archived, and a boot does not wait for that"
fresh "source = a"
truncate -s 1T a/disk
qemu-io -f raw -c "write -q -P 1 0 8M" -c "write -q -P 2 1000G 4k" a/disk
echo "disk = $dir/a/second format=qcow2" >>a/vm1.conf
qemu-img create -q -f qcow2 -o cluster_size=16k,extended_l2=on,compression_type=zstd,lazy_refcounts=on a/second 4M
refuses "b cannot be asked.*--stale" a snapshot off --full
run a snapshot off --full --stale
qemu-io -c "write -q -P 3 1M 4k" a/second
run a snapshot off2 --since off --stale
(($(kb off2) < 5000)) || fail "$step: $(kb off2) kB"
run a restore off2 --map disk0=none --map disk1=second
qemu-img compare -q second a/second
options() { qemu-img info --output=json "$1" | jq '."cluster-size", ."format-specific"'; }
diff <(options second) <(options a/second) || fail "$step: the image has other options"
truncate -s 32M a/disk
stream_hangs --stale
idle a
boots a
stream_ends 1 "the VM was started"
