#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A restart of remusd@.service ends no guest and drops no checkpoint, whatever fails on the way out
# or back (S10).  The test plays systemd: ExecStop=, then SIGTERM, then the next remusd.
# shellcheck source=tests/store/store_nbdkit.sh
. "$(dirname "$0")/store_nbdkit.sh"

step() { echo "$SECONDS s: $*"; }
mkdir "$dir/bin"
# shellcheck disable=SC2016 # for the stand-in
printf '#!/bin/sh\necho "7 remusd@vm1.service $(cat %q) running"\n' "$dir/job" >"$dir/bin/systemctl"
chmod +x "$dir/bin/systemctl"
for n in a b; do
	printf '%s\n' "shutdown_timeout = 0" "link_timeout = 10s" >>"$dir/$n/vm1.conf"
	cp "$dir/$n/vm1.conf" "$dir/$n/base"
	for d in run ram; do
		mount -t tmpfs -o size=16M tmpfs "$dir/$n/$d"
		mounts+=("$dir/$n/$d")
	done
done

stop_begins() { # NODE JOB
	local host=()
	[ "$1" = a ] || host=(ip netns exec "$other")
	echo "$2" >"$dir/job"
	: >"$dir/unit.log"
	PATH=$dir/bin:$PATH MAINPID=${pid[$1]} "${host[@]}" \
		sh "$(dirname "$0")/../../src/remusd-unit" stop vm1 "$build/src/remusctl" \
		>>"$dir/unit.log" 2>&1 &
	pid[unit]=$!
}
has_exited() { ! kill -0 "${pid[$1]}" 2>/dev/null; }
stop_ends() { # NODE
	comes_true has_exited unit || fail "the unit's stop does not end"
	kill -TERM "${pid[$1]}" 2>/dev/null || :
	wait "${pid[$1]}" || :
	unset "pid[$1]" "pid[unit]"
}
stop_waits() { comes_true grep -q "waits, and is tried again.*$1" "$dir/unit.log" || fail "no wait"; }
restart() { stop_begins "$1" restart; stop_ends "$1"; up "$1"; }
fill() { cat /dev/zero >"$1/filler" 2>/dev/null || :; }
logged() { comes_true grep -q "$2" "$dir/$1.log" || fail "$1 does not log: $2"; }
# Nothing boots a guest here, so one that runs is the one that was preserved.
resumes() { becomes "$1" role primary; comes_true nothing_stays "$1" || fail "$1: files are left"; }
nothing_stays() { [ -z "$(find "$dir/$1" -name '*.kept*' -o -name '*.re[st][ua]*')" ]; }
afresh() {
	local n
	for n in "${!pid[@]}"; do crash "$n"; done
	for n in a b; do
		find "$dir/$n"/{state,run,ram} -mindepth 1 -delete
		cp "$dir/$n/base" "$dir/$n/vm1.conf"
	done
}
protected() {
	runs_alone
	up b
	ctl a protect vm1 >/dev/null
	becomes a state protected
}
writes() { qemu-io -f raw -c "write -q -P $2 $3 4k" "nbd+unix:///disk0?socket=$dir/$1/run/vm1.nbd"; }
reads() { qemu-io -r -f raw -c "read -q -P $2 $3 4k" "nbd+unix:///disk0?socket=$dir/$1/run/vm1.nbd"; }
on_disk() { qemu-io -r -U -f raw -c "read -q -P $2 $3 4k" "$dir/$1" >/dev/null; }
command -v qemu-io >/dev/null || { echo "no qemu-io"; exit 77; }

step "a full run_dir"
up a
becomes a state syncing
ctl a start vm1 >/dev/null
fill "$dir/a/run"
! ctl a keep vm1 2>/dev/null || fail "a plain keep needs no space"
restart a
resumes a
rm "$dir/a/run/filler"

step "a full ram_dir: the restart waits"
fill "$dir/a/ram"
stop_begins a restart
stop_waits "No space"
is a role primary || fail "the guest is gone"
rm "$dir/a/ram/filler"
stop_ends a

step "a start that fails, a missing ticket, and a guest that cannot be marked as resumed"
ip addr del 192.0.2.1/24 dev va
mv "$dir/a/state/vm1.ticket" "$dir/ticket"
mkdir -p "$dir/a/run/vm1.resumed/obstacle"
up a
logged a "cannot start yet"
ip addr add 192.0.2.1/24 dev va
logged a "vm1.ticket is missing"
mv "$dir/ticket" "$dir/a/state/vm1.ticket"
until_says a "waits for run_dir*"
rm -r "$dir/a/run/vm1.resumed"
resumes a

step "a stop ends the wait, and the guest"
fill "$dir/a/ram"
stop_begins a restart
stop_waits "No space"
echo stop >"$dir/job"
stop_ends a
nothing_stays a || fail "a stop has preserved the guest"

step "a guest that cannot be preserved moves to its backup"
afresh
up a
becomes a state syncing
ctl a start vm1 >/dev/null
up b
ctl a protect vm1 >/dev/null
becomes a state protected
fill "$dir/a/ram"
stop_begins a restart
becomes b role primary
rm "$dir/a/ram/filler"
stop_ends a

step "replicated disks that cannot take the held writes"
afresh
pool small tmpfs size=1M
truncate -s 4M "$dir/small/a.img" "$dir/b.img"
disk "$dir/small/a.img" "$dir/b.img"
protected
crash b
becomes a link_up false
writes a 1 1M
fill "$dir/small"
stop_begins a restart
# The reason says so only until the store's next status has the disks' own error.
becomes a disks failing
waits_for_disks() { [[ $(value a waits_for) == "the disks, to be preserved"* ]]; }
await waits_for_disks
[ ! -e "$dir/a/run/vm1.kept" ] || fail "the guest is preserved without its writes"
rm "$dir/small/filler"
stop_ends a
up a
resumes a
reads a 1 1M || fail "the guest has lost a write"

step "a guest that waits to be resumed is preserved again"
stop_begins a restart
stop_ends a
mv "$dir/small/a.img" "$dir/small/right.img"
truncate -s 4M "$dir/small/a.img"
up a
comes_true test -e "$dir/a/run/vm1.resumed" || fail "it does not try to resume"
until_says a "*disks*"
stop_begins a restart
stop_ends a
[ -e "$dir/a/run/vm1.kept" ] || fail "the guest is gone"

afresh
truncate -s 4M "$dir/shared.img"
dd if="$dir/shared.img" of=/dev/null count=8 iflag=direct 2>/dev/null || {
	echo "no O_DIRECT in $dir"
	exit 77
}
disk "$dir/shared.img" "$dir/shared.img" shared
protected

step "shared disks: a primary without its backup"
crash b
becomes a link_up false
writes a 2 1M
restart a
resumes a
reads a 2 1M || fail "the guest has lost a write"
! on_disk shared.img 2 1M || fail "an unacknowledged write is on the shared disk"
up b
becomes a state protected
comes_true on_disk shared.img 2 1M || fail "the write does not reach the disk"

step "shared disks: the last checkpoint, whose writes the disk lacks"
restart a
resumes a
becomes a state protected
ctl a set vm1 interval=10s >/dev/null
ctl a checkpoint vm1 >/dev/null
writes a 3 2M
ctl a checkpoint vm1 >/dev/null
crash a
becomes b link_up false
dd if=/dev/zero of="$dir/shared.img" bs=4k seek=512 count=1 conv=notrunc,fsync status=none
fill "$dir/b/run"
restart b
becomes b state standby
rm "$dir/b/run/filler"
restart b
becomes b state standby
ctl b activate vm1 --peer-is-dead >/dev/null || fail "the last checkpoint is gone"
on_disk shared.img 3 2M || fail "the checkpoint has lost a write"
resumes b
