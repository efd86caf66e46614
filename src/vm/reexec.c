/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "reexec.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config_value.h"

#define LOCK_VARIABLE "REMUSD_LOCK_FD"

/* The variables that notify_init() removes. */
static const char *const names[] = { "NOTIFY_SOCKET", "SYSTEMD_EXEC_PID" };
static const char *values[2];
static struct reexec_origin origin;
static char **arguments;
static int inherited = -1;

bool reexec_init(char **argv)
{
	const char *fd = getenv(LOCK_VARIABLE);
	uint64_t n;

	arguments = argv;
	for (int i = 0; i < 2; i++)
		values[i] = getenv(names[i]); /* points into the initial stack */
	/* Now: after an upgrade the link has " (deleted)".  reexec() reports an empty name. */
	if (readlink("/proc/self/exe", origin.program, sizeof(origin.program) - 1) < 0)
		origin.program[0] = '\0';
	if (getcwd(origin.directory, sizeof(origin.directory)) == NULL)
		origin.directory[0] = '\0';
	if (fd != NULL && parse_uint(fd, 0, INT_MAX, &n) == 0 &&
	    fcntl((int)n, F_SETFD, FD_CLOEXEC) == 0)
		inherited = (int)n;
	unsetenv(LOCK_VARIABLE);
	return inherited >= 0;
}

struct reexec_origin *reexec_origin(void)
{
	return &origin;
}

int reexec_lock(int fd)
{
	struct stat old, new;
	bool same;

	if (inherited < 0)
		return fd;
	same = fstat(inherited, &old) == 0 && fstat(fd, &new) == 0 && old.st_dev == new.st_dev &&
	       old.st_ino == new.st_ino;
	close(same ? fd : inherited);
	return same ? inherited : fd;
}

int reexec(int lock_fd)
{
	char number[16];

	snprintf(number, sizeof(number), "%d", lock_fd);
	for (int i = 0; i < 2; i++)
		if (values[i] != NULL && setenv(names[i], values[i], 1) < 0)
			return -errno;
	if (setenv(LOCK_VARIABLE, number, 1) < 0 || fcntl(lock_fd, F_SETFD, 0) < 0)
		return -errno;
	/* Only a relative -c needs the directory, and then the next remusd reports the file. */
	if (chdir(origin.directory) < 0 && chdir("/") < 0)
		return -errno;
	execv(origin.program, arguments);
	return -errno;
}
