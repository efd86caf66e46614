#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A checkpoint with a flushed write is committed, and so its output released, only when the backup's
# drive has that write; with durable = memory, as soon as the backup's store has it.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/two_disks.sh"

# The primary dies while b's drive hangs in the first sync of the guest's write.  b then resumes from
# the last committed checkpoint.
fails_over_in_a_sync() { # [LINE]
	fresh "$@"
	image "$dir/a/disk" 7
	truncate -s 32M "$dir/b/disk"
	touch "$dir/hang"
	up_with_preload b <<-END
	#include <string.h>
	#include <sys/syscall.h>
	#include <unistd.h>
	static bool has_write(int fd)
	{
		static thread_local char bytes[4 << 20];
		ssize_t n = pread(fd, bytes, sizeof(bytes), 0);

		return n > 0 && memmem(bytes, n, "ZZZZZZZZZZZZZZZZ", 16) != nullptr;
	}
	int fdatasync(int fd)
	{
		while (access("$dir/hang", F_OK) == 0 && has_write(fd))
			usleep(100000);
		return syscall(SYS_fdatasync, fd);
	}
	END
	idle a b
	boots a
	protects a
	writes a 90
	until_matches b reason "waits for a disk"
	crash a
	until_matches b link_up '^(0|false|no)$'
	rm "$dir/hang"
	run b activate --peer-is-dead
}

guest_reads() { # BYTE
	qemu-io -r -f raw -c "read -q -P $1 20040k 4k" "nbd+unix:///disk0?socket=$dir/b/run/vm1.nbd" ||
		fail "$step: the guest does not read $1"
}

begin "by default the checkpoint waits for the drive"
fails_over_in_a_sync
guest_reads 0

begin "with durable = memory it does not"
fails_over_in_a_sync "durable = memory"
guest_reads 90
