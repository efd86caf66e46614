/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert_mark.c - see alert_mark.h. */
#include "alert_mark.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "durable_file.h"
#include "util.h"

const char *alert_mark_path(char path[PATH_MAX], const char *state_dir, const char *vm,
			    enum alert_mark which)
{
	static const char *const endings[] = { [MARK_LOST] = "",
					       [MARK_DOWN] = ".down",
					       [MARK_GUEST] = ".guest" };

	snprintf(path, PATH_MAX, "%s/%s.alerted%s", state_dir, vm, endings[which]);
	return path;
}

static int create(const char *path, const char *text)
{
	const int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	int rc = fd < 0 ? -errno : write_fully(fd, text, strlen(text));

	if (rc == 0 && fsync(fd) < 0)
		rc = -errno;
	if (fd >= 0)
		close(fd);
	return rc;
}

int alert_mark_set(const char *path, const char *text, char *err, size_t err_bytes)
{
	int rc = 0;

	if (text != nullptr)
		rc = create(path, text);
	else if (unlink(path) < 0)
		rc = -errno;
	if (text == nullptr && rc == -ENOENT)
		return 0;
	if (rc == 0)
		rc = durable_file_sync_dir(path);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s: %s; an alert may be repeated or omitted",
			       path, strerror(-rc));
	return 0;
}
