/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "owner_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <time.h>

#include "util.h"

static int try_once(int fd)
{
	if (flock(fd, LOCK_EX | LOCK_NB) == 0)
		return 0;
	if (errno != EWOULDBLOCK)
		return -errno;
	if (flock(fd, LOCK_SH | LOCK_NB) < 0)
		return errno == EWOULDBLOCK ? -EADDRINUSE : -errno;
	return flock(fd, LOCK_UN) < 0 ? -errno : -EBUSY;
}

/* It polls: a blocking flock() would also wait for an owner that comes meanwhile. */
int owner_lock_take(int fd, unsigned int owner_ms)
{
	static const struct timespec pause = { .tv_nsec = 5 * NS_PER_MS };
	uint64_t deadline_ms = now_boot_ms() + owner_ms;
	int rc;

	while ((rc = try_once(fd)) == -EADDRINUSE || rc == -EBUSY) {
		if (now_boot_ms() >= deadline_ms + (rc == -EBUSY ? OWNER_LOCK_OBSERVERS_MS : 0))
			break;
		nanosleep(&pause, NULL);
	}
	return rc;
}

/* The lock on the first byte ends with the process, and that on the second with the last copy of the
 * descriptor: fcntl(2). */
enum lock_byte { BYTE_OWNER, BYTE_ANY_COPY };

/* The type of lock that `command` leaves or finds, or -errno. */
static int lock_byte(int fd, int command, enum lock_byte byte)
{
	struct flock lock = {
		.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = byte, .l_len = 1
	};

	return fcntl(fd, command, &lock) < 0 ? -errno : lock.l_type;
}

int owner_lock_sign(int fd)
{
	int rc = lock_byte(fd, F_SETLK, BYTE_OWNER);

	if (rc >= 0)
		rc = lock_byte(fd, F_OFD_SETLK, BYTE_ANY_COPY);
	return rc < 0 ? rc : 0;
}

bool owner_lock_is_orphaned(int fd)
{
	return lock_byte(fd, F_OFD_GETLK, BYTE_ANY_COPY) == F_WRLCK &&
	       lock_byte(fd, F_OFD_GETLK, BYTE_OWNER) == F_UNLCK;
}
