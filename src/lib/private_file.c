/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "private_file.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "durable_file.h"
#include "util.h"

/* swtpm's user has to pass through them, whatever the umask is. */
static int make_parents(char *path)
{
	int rc = 0;

	for (char *slash = path; rc == 0 && (slash = strchr(slash + 1, '/')) != NULL;) {
		*slash = '\0';
		if (mkdir(path, 0700) == 0)
			rc = chmod(path, 0755) == 0 ? durable_file_sync_dir(path) : -errno;
		else if (errno != EEXIST)
			rc = -errno;
		*slash = '/';
	}
	return rc;
}

int private_file_write(const char *path, const void *data, size_t bytes, char *err,
		       size_t err_bytes)
{
	char spare[PATH_MAX + 8];
	int rc;

	snprintf(spare, sizeof(spare), "%s.new", path);
	rc = make_parents(spare);
	if (rc == 0)
		rc = durable_file_write(path, data, bytes);
	if (unlink(spare) < 0 && errno != ENOENT && rc == 0)
		rc = -errno;
	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc, "cannot write %s: %s", path, strerror(-rc));
}
