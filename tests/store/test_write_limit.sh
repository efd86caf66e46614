#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest outruns the primary's storage, then the backup's, then the link.  The status names each, and
# the VM stays protected.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"

# shellcheck disable=SC2119 # no further keys
fresh
image "$dir/a/disk" 7
truncate -s 32M "$dir/b/disk"
# 8 MB/s for each file, while slow.NODE exists.
for n in a b; do
	up_with_preload $n <<END
#include <sys/syscall.h>
#include <unistd.h>
long pwritev(int fd, const void *parts, int n, long at)
{
	long bytes = syscall(SYS_pwritev, fd, parts, n, at, 0L);

	if (bytes > 0 && access("$dir/slow.$n", F_OK) == 0)
		usleep(bytes / 8);
	return bytes;
}
END
done
pair
head -c 128K /dev/urandom >"$dir/random"

keep_writing() {
	local i=0
	while kill -0 "${pid[a]}" && echo "write -q -s $dir/random $((i++ % 256 * 128))k 128k"; do :; done
}

is_slowed_by() {
	local writer
	begin "the limit is the $1"
	qemu-io -f raw -t writeback "nbd+unix:///disk0?socket=$dir/a/run/vm1.nbd" < <(keep_writing) >/dev/null &
	writer=$!
	until_matches a disks_limit "^$1$"
	for _ in 1 2 3; do run a checkpoint; done
	until_matches a disks_limit "^$1$"
	kill $writer
	until_matches a disks_limit '^none$'
	same
}

touch "$dir/slow.a"
is_slowed_by disk
mv "$dir"/slow.{a,b}
is_slowed_by backup
rm "$dir/slow.b"
tc qdisc add dev va root tbf rate 64mbit burst 70k limit 1m
is_slowed_by link
matches a state ^protected || fail "the VM has lost its backup"
