/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert_record.c - see alert_record.h. */
#include "alert_record.h"

#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "alert_format.h"
#include "read_file.h"
#include "util.h"

#define PREFIX ".alerts-"
#define HASH_DIGITS 16

static void path_of(char path[PATH_MAX], const char *config_dir, const char *to)
{
	snprintf(path, PATH_MAX, "%s/" PREFIX "%016" PRIx64, config_dir, recipient_hash(to));
}

int alert_record_read(struct alert_record *out, const char *config_dir, const char *to)
{
	char path[PATH_MAX], text[3 * sizeof(*out)];
	ssize_t n;
	json_t *j;

	*out = (struct alert_record){ .is_final = false };
	path_of(path, config_dir, to);
	n = read_file_start(text, sizeof(text), "%s", path);
	if (n < 0)
		return n == -ENOENT ? 0 : (int)n;
	j = json_loads(text, 0, NULL);
	snprintf(out->failure, sizeof(out->failure), "%s",
		 j != NULL ? alert_member(j, "failure") : "the record of the cause is damaged");
	snprintf(out->lost, sizeof(out->lost), "%s", alert_member(j, "lost"));
	out->is_final = json_is_true(json_object_get(j, "is_final"));
	json_decref(j);
	return 0;
}

/* The senders of several VMs may write at once, so each has its own draft. */
static int store(const struct alert_record *r, const char *path)
{
	json_t *j = json_pack("{s:s, s:b, s:s}", "failure", r->failure, "is_final", r->is_final,
			      "lost", r->lost);
	char draft[PATH_MAX + 8];
	int rc = 0, fd;

	if (j == NULL)
		return -ENOMEM;
	snprintf(draft, sizeof(draft), "%s.XXXXXX", path);
	fd = mkostemp(draft, O_CLOEXEC);
	if (fd < 0 || json_dumpfd(j, fd, 0) < 0 || rename(draft, path) < 0)
		rc = -errno;
	if (fd >= 0 && rc < 0)
		(void)unlink(draft); /* the first error counts */
	if (fd >= 0)
		close(fd);
	json_decref(j);
	return rc;
}

int alert_record_attempt(const char *config_dir, const char *to, const json_t *message,
			 const struct alert_failure *f)
{
	const bool is_test = strcmp(alert_member(message, "event"), alert_to_str(ALERT_TEST)) == 0;
	struct alert_record was, is;
	char path[PATH_MAX];
	int rc = alert_record_read(&was, config_dir, to);

	if (rc < 0)
		return rc;
	is = was;
	is.is_final = f != NULL && f->is_final;
	snprintf(is.failure, sizeof(is.failure), "%s", f != NULL ? f->why : "");
	if (is_test && f == NULL)
		is.lost[0] = '\0';
	if (!is_test && is.is_final)
		snprintf(is.lost, sizeof(is.lost), "'%.16s' of %.64s at %.20s: %s",
			 alert_member(message, "event"), alert_member(message, "vm"),
			 alert_member(message, "time"), f->why);
	if (strcmp(is.failure, was.failure) == 0 && strcmp(is.lost, was.lost) == 0 &&
	    is.is_final == was.is_final)
		return 0;
	path_of(path, config_dir, to);
	if (is.failure[0] != '\0' || is.lost[0] != '\0')
		return store(&is, path);
	return unlink(path) < 0 && errno != ENOENT ? -errno : 0;
}

/* A VM may be called alerts-1, and its own hidden files have an ending. */
static bool is_record(const char *name)
{
	return strlen(name) == strlen(PREFIX) + HASH_DIGITS &&
	       strncmp(name, PREFIX, strlen(PREFIX)) == 0 && strchr(name + 1, '.') == NULL;
}

int alert_records_clear(const char *config_dir)
{
	DIR_AUTO DIR *dir = opendir(config_dir);
	const struct dirent *e;
	int rc = 0;

	if (dir == NULL)
		return -errno;
	while (rc == 0 && (e = readdir(dir)) != NULL)
		if (is_record(e->d_name) && unlinkat(dirfd(dir), e->d_name, 0) < 0 &&
		    errno != ENOENT)
			rc = -errno;
	return rc;
}
