/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "owner_lock.h"

#include <errno.h>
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
