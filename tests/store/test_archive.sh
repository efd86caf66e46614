#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Nightly archives: each point of a chain restores bit for bit, and a broken chain restores nothing.
[ -n "${TEST_HOSTNAME:-}" ] || ! unshare -u true 2>/dev/null ||
	TEST_HOSTNAME=1 exec unshare -u "$BASH" "$0"
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"
[ -n "${TEST_HOSTNAME:-}" ] || cannot_run "no host name of our own"
export TMPDIR=$dir/tmp
mkdir "$TMPDIR" "$dir/nights"
night=$dir/nights

as() { # NODE CMD WORD...
	hostname "$1"
	run "$@"
}
guest_disk() { echo "nbd+unix:///disk$2?socket=$dir/$1/run/vm1.nbd"; }
# 1 % of the raw disk, in scattered blocks, and a block of the qcow2 one.
guest_writes() { # NODE NIGHT
	seq 0 80 | awk -v n="$2" '{ printf "write -q -P %d %dk 4k\n", n, ($1 * 100 + n) * 4 } END { print "flush" }' |
		qemu-io -f raw "$(guest_disk "$1" 0)" >/dev/null
	qemu-io -f qcow2 -c "write -q -P $2 ${2}00k 4k" -c "write -q -z $(($2 - 1))00k 2k" "$(guest_disk "$1" 1)"
	run "$1" checkpoint
	qemu-img convert -f raw "$(guest_disk "$1" 0)" "$dir/raw.$2"
	qemu-img convert -f qcow2 "$(guest_disk "$1" 1)" "$dir/qcow2.$2"
}
is_as_in() { # NIGHT
	cmp "$dir/a/disk" "$dir/raw.$1" && qemu-img compare -qU -f qcow2 -F raw "$dir/a/second" "$dir/qcow2.$1" ||
		fail "$step: night $1 is not restored"
}
nothing_is_left() { [ -z "$(find "$dir" -name '*.part-*')" ]; }
bytes_of() { stat -c %s "$night/$1/vm1.disk0"; }

begin "a chain of seven, from both nodes, with a failover"
fresh
for n in a b; do echo "disk = $dir/$n/second format=qcow2" >>"$dir/$n/vm1.conf"; done
head -c 32M /dev/urandom >"$dir/a/disk"
qemu-img create -q -f qcow2 "$dir/a/second" 4M
echo "source = a" | tee -a "$dir"/?/vm1.conf >/dev/null
pair
guest_writes a 1
echo secret >"$dir/b/vm1.vnc"
as a snapshot "$night/1" --full
for i in 2 3; do
	guest_writes a $i
	as b snapshot "$night/$i/" --since "$night/$((i - 1))"
done
crash a
run b activate --peer-is-dead
up a
protects b
for i in 4 5 6 7; do
	guest_writes b $i
	as b snapshot "$night/$i" --since "$night/$((i - 1))"
done
(($(bytes_of 7) * 50 < $(bytes_of 1))) || fail "1 % of $(bytes_of 1) bytes takes $(bytes_of 7)"
cmp "$night/7/vm1.conf" "$dir/b/vm1.conf"
[ "$(stat -c %a "$night/7")" = 700 ] || fail "others can read the archive"
hostname b
ctl b --config-dir "$dir/b" snapshot vm1 - >"$dir/stream" 2>/dev/null
if command -v restic >/dev/null; then
	export RESTIC_REPOSITORY=$dir/restic RESTIC_PASSWORD=test RESTIC_CACHE_DIR=$dir/restic-cache
	restic -q init
	ctl b --config-dir "$dir/b" snapshot vm1 - | restic -q backup --stdin --stdin-filename vm1.tar
	restic -q dump latest vm1.tar >"$dir/stream"
else
	echo "skipped restic: it is not installed"
fi

# The store is the same under Xen, so only remusctl has to take the VM for a domain.
mkdir "$dir/xen"
echo 'name = "vm1"' >"$dir/xen/xl.cfg"
sed "s,^driver.*,driver = xen\nxl = $dir/xen/xl.cfg,; /^ram_dir/d; s/ format=qcow2//" "$dir/b/vm1.conf" \
	>"$dir/xen/vm1.conf"
gives 0 "done.*as of 2" ctl b --config-dir "$dir/xen" snapshot vm1 "$night/xen" --full

begin "wrong words cost nothing"
refuses "exists: name a new directory" b snapshot "$night/7" --full
refuses "archive.json: No such file" b snapshot "$night/8" --since "$night"
refuses "only one of" b snapshot "$night/8" --full --since "$night/7"
refuses "runs here" b restore "$night/7"

if strace -o /dev/null true 2>/dev/null; then
	begin "a snapshot is not done until its name is durable"
	mkdir "$dir/images"
	ASAN_OPTIONS=detect_leaks=0 gives 1 "cannot sync the directory" \
		ip netns exec "$other" strace -f -o /dev/null -P "$dir/images" -e inject=fsync:error=EIO \
		"$build/src/remusctl" --config-dir "$dir/b" snapshot vm1 "$dir/images"
else
	echo "skipped a failing sync: strace is missing, or may not trace"
fi

begin "a kill in the middle leaves nothing"
mkdir "$dir/bin"
printf '#!/bin/sh\nkill -KILL $PPID\n' >"$dir/bin/qemu-img"
chmod +x "$dir/bin/qemu-img"
PATH=$dir/bin:$PATH refuses "" b snapshot "$night/8" --since "$night/7"
eventually "the unfinished files are gone" nothing_is_left
[ ! -e "$night/8" ] || fail "an unfinished archive has its name"

begin "the chain is moved; qemu-img reads it, and each point restores"
run b demote --end
hostname a
mv "$night" "$dir/moved"
night=$dir/moved
qemu-img compare -q -f qcow2 -F raw "$night/5/vm1.disk0" "$dir/raw.5"
for i in 7 1 4 2 6 3 5; do
	run a restore "$night/$i"
	is_as_in $i
done
ctl a --config-dir "$dir/a" restore vm1 - <"$dir/stream" >/dev/null
is_as_in 7
idle a
boots a
run a demote --end

begin "a broken chain overwrites nothing"
head -c 9M "$dir/stream" >"$dir/cut"
refuses "tar has failed" a restore - <"$dir/cut"
mv "$night/2" "$night/away"
refuses "3 needs the archive ../2" a restore "$night/4"
cp -a "$night/1" "$night/2"
refuses "is not the archive that" a restore "$night/4"
rm -r "$night/2"
mv "$night/away" "$night/2"
printf X | dd of="$night/3/vm1.disk0" bs=1 seek=100000 conv=notrunc status=none
refuses "3/vm1.disk0: it has changed" a restore "$night/4"
refuses "3/vm1.disk0: it has changed" a snapshot "$night/8" --since "$night/7"
truncate -s -512 "$night/3/vm1.disk0"
touch "$night/3/archive.json" # so an increment does not read the data
refuses "3/vm1.disk0: it has changed" a snapshot "$night/8" --since "$night/7"
gives 1 "an archive of the VM vm1, not of vm2" admin a restore vm2 "$night/2"
is_as_in 7

begin "a new cluster gets the disks and the configuration"
down a b
mkdir "$dir/new"
gives 1 "a/disk exists" ctl a --config-dir "$dir/new" restore vm1 "$night/1"
rm "$dir"/?/{disk,second}
mkdir "$dir/a/disk"
gives 1 "a/disk exists, and its comparison with the archive has failed: .*directory" \
	ctl a --config-dir "$dir/new" restore vm1 "$night/1"
rmdir "$dir/a/disk"
# Another program makes the second disk while the first is copied.
printf '#!/bin/sh\necho other >"%s"\nexec %s "$@"\n' "$dir/a/second" "$(command -v cp)" |
	install -D /dev/stdin "$dir/late/cp"
PATH=$dir/late:$PATH gives 1 "a/second: File exists" ctl a --config-dir "$dir/new" restore vm1 "$night/1"
[ "$(<"$dir/a/second")" = other ] || fail "$step: the other file is overwritten"
rm "$dir"/a/{disk,second}
gives 0 "remusctl adopt vm1" ctl a --config-dir "$dir/new" restore vm1 "$night/2"
mv "$dir"/b/{disk,second} "$dir/a/" # night 2 was taken on b
is_as_in 2
cmp "$dir"/{b,new}/vm1.vnc
grep -q "^disk = $dir/b/disk" "$dir/new/vm1.conf" && ! grep -E '^(node|key_file|source)' "$dir/new/vm1.conf" ||
	fail "the configuration is: $(<"$dir/new/vm1.conf")"

begin "a restore that was interrupted between two disks is repeated"
for i in 1 2; do # whole images that a has taken, and overlays that b has
	node=$([ $i = 1 ] && echo a || echo b)
	rm -f "$dir"/?/{disk,second} "$dir/new/vm1.conf"
	gives 0 "done" ctl a --config-dir "$dir/new" restore vm1 "$night/$i"
	rm "$dir/$node/second" "$dir/new/vm1.conf"
	gives 0 "done" ctl a --config-dir "$dir/new" restore vm1 "$night/$i"
	[ "$node" = a ] || mv "$dir"/b/{disk,second} "$dir/a/"
	is_as_in $i
done

begin "a Xen VM gets its xl.cfg back"
rm -f "$dir"/xen/* "$dir"/?/{disk,second}
gives 0 "done" ctl a --config-dir "$dir/xen" restore vm1 "$night/xen"
[ "$(<"$dir/xen/xl.cfg")" = 'name = "vm1"' ] || fail "xl.cfg is not restored"
nothing_is_left || fail "unfinished files are left"
