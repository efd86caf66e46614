/* SPDX-License-Identifier: GPL-2.0-or-later */
/* oom.c - see oom.h. */
#include "oom.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "read_file.h"

#define ADJUSTMENT "/proc/self/oom_score_adj"

static bool is_protected(void)
{
	char first[2];

	return read_file_start(first, sizeof(first), ADJUSTMENT) == 1 && first[0] == '-';
}

/* posix_spawn() has no attribute for this, and a write by the parent could come too late. */
char **oom_ordinary_argv(char *const *argv)
{
	static const char script[] = "echo 0 >" ADJUSTMENT "; exec \"$@\"";
	static const char *const wrapper[] = { "/bin/sh", "-c", script, "sh" };
	size_t before = is_protected() ? sizeof(wrapper) / sizeof(wrapper[0]) : 0, n = 0;
	char **out;

	while (argv[n] != NULL)
		n++;
	out = calloc(before + n + 1, sizeof(*out));
	if (out == NULL)
		return NULL;
	memcpy(out, wrapper, before * sizeof(*out));
	memcpy(out + before, argv, n * sizeof(*out));
	return out;
}

int oom_become_ordinary(void)
{
	int fd, rc;

	if (!is_protected())
		return 0;
	fd = open(ADJUSTMENT, O_WRONLY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	rc = write(fd, "0", 1) == 1 ? 0 : -errno;
	close(fd);
	return rc;
}
