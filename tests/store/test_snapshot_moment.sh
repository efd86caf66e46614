#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A snapshot has every write that was complete before it, also on a host that is slow.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"

snapshot_has() { # NODE BYTE
	run "$1" snapshot "$dir/snapshot.$2"
	qemu-io -r -f raw -c "read -q -P $2 20040k 4k" "$dir/snapshot.$2" ||
		fail "$step: the snapshot on $1 lacks the write"
}

fresh
image "$dir/a/disk" 7
truncate -s 32M "$dir/b/disk"
for n in a b; do
	up_with_preload $n <<-'END'
	#include <dlfcn.h>
	#include <poll.h>
	#include <string.h>
	#include <sys/socket.h>

	ssize_t recvmsg(int fd, struct msghdr *m, int flags)
	{
		ssize_t (*real)(int, struct msghdr *, int) = dlsym(RTLD_NEXT, "recvmsg");
		const ssize_t n = real(fd, m, flags);

		if (n > 7 && memcmp(m->msg_iov->iov_base, "commit ", 7) == 0)
			poll(NULL, 0, 500);
		return n;
	}
	END
done
pair
run a set interval=10s

begin "the backup cannot ask for a checkpoint, and its store's thread for remusd is late"
writes a 1
run a checkpoint
snapshot_has b 1
serve a
serve b

begin "the store's thread for remusd is late"
writes a 2
snapshot_has a 2
writes a 3
snapshot_has b 3

begin "the checkpoint takes 3 s"
writes a 4
kill -STOP "${pid[b]}"
{ sleep 3 && kill -CONT "${pid[b]}"; } &
snapshot_has a 4

begin "the checkpoint is refused"
comes_true value_equals a state protected || fail "$step: a is not protected"
kill -STOP "${pid[b]}"
admin_gives a 4 . checkpoint vm1 --timeout 100ms
admin_gives a 0 'of the last checkpoint.*another checkpoint is under way' snapshot vm1 "$dir/refused"
kill -CONT "${pid[b]}"
qemu-io -r -f raw -c "read -q -P 4 20040k 4k" "$dir/refused" || fail "$step: it lacks a committed write"
