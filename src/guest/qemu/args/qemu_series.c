/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_series.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "durable_file.h"
#include "util.h"

#define MARK "%s/qemu-%s.qualified"

static const char *const passed[] = { "7.2", "10.0", "11.1" };

struct qemu_series qemu_series_of(const char *banner)
{
	unsigned int major = 0, minor = 0;
	struct qemu_series s;

	/* NOLINTNEXTLINE(cert-err34-c): what is missing stays 0 */
	(void)sscanf(banner, "QEMU emulator version %3u.%3u", &major, &minor);
	snprintf(s.name, sizeof(s.name), "%u.%u", major, minor);
	return s;
}

bool qemu_series_is_proven(struct qemu_series s, const char *state_dir)
{
	char path[PATH_MAX];

	for (size_t i = 0; i < ARRAY_LEN(passed); i++)
		if (strcmp(passed[i], s.name) == 0)
			return true;
	snprintf(path, sizeof(path), MARK, state_dir, s.name);
	return access(path, F_OK) == 0;
}

int qemu_series_admit(struct qemu_series s, const char *state_dir)
{
	char path[PATH_MAX];
	int fd;

	snprintf(path, sizeof(path), MARK, state_dir, s.name);
	if (mkdir(state_dir, 0700) < 0 && errno != EEXIST)
		return -errno;
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	close(fd);
	return durable_file_sync_dir(path);
}
