/* SPDX-License-Identifier: GPL-2.0-or-later */
/* config_file.c - see config_file.h. */
#include "config_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config_text.h"
#include "config_value.h"
#include "util.h"

struct reading {
	const char *path;
	int fd;
	unsigned int *line;
	config_file_fn *give;
	void *ctx;
	char *err;
	size_t err_bytes;
};

static int bad(const struct reading *r, int rc, const char *why)
{
	return set_err(r->err, r->err_bytes, rc, "%s:%u: %s", r->path, *r->line,
		       why);
}

static int check_owner(const struct reading *r)
{
	char why[128];
	struct stat st;

	if (fstat(r->fd, &st) < 0 || !S_ISREG(st.st_mode))
		return bad(r, -EINVAL, "not a regular file");
	if (st.st_uid != 0 && st.st_uid != geteuid()) {
		snprintf(why, sizeof(why), "the file belongs to user %u; it "
					   "must belong to root",
			 (unsigned int)st.st_uid);
		return bad(r, -EINVAL, why);
	}
	if ((st.st_mode & S_IWOTH) != 0)
		return bad(r, -EINVAL, "the file is world-writable: chmod o-w it");
	return 0;
}

static int take_line(const struct reading *r, char *text, size_t len)
{
	char *key, *value, why[128];
	int rc = config_line(text, len, &key, &value, why, sizeof(why));

	if (rc < 0)
		return bad(r, rc, why);
	return rc == 0 ? 0 : r->give(r->ctx, key, value);
}

static int take_lines(const struct reading *r)
{
	const struct text_file file = { r->path, CONFIG_FILE_BYTES_MAX, TEXT_COMMENTED };
	char *text, *at, *line;
	size_t bytes, len;
	int rc = config_text_read_fd(&file, r->fd, &text, &bytes, r->err, r->err_bytes);

	at = text;
	for (unsigned int n = 1; rc == 0; n++) {
		line = config_text_line(&at, text + bytes, &len);
		if (line == NULL)
			break;
		*r->line = n;
		rc = take_line(r, line, len);
	}
	free(text);
	return rc;
}

int config_file_read(const char *path, unsigned int *line, config_file_fn *give,
		     void *ctx, char *err, size_t err_bytes)
{
	struct reading r = {
		.path = path, .fd = open(path, O_RDONLY | O_CLOEXEC), .line = line,
		.give = give, .ctx = ctx, .err = err, .err_bytes = err_bytes,
	};
	int rc;

	*line = 1;
	if (r.fd < 0) {
		rc = -errno;
		return set_err(err, err_bytes, rc, "%s: %s", path,
			       strerror(-rc));
	}
	rc = check_owner(&r);
	if (rc == 0)
		rc = take_lines(&r);
	close(r.fd);
	return rc;
}
