/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert_queue.c - see alert_queue.h. */
#include "alert_queue.h"

#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <poll.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "alert_send.h"
#include "recipients.h"
#include "util.h"

#define RETRY_MS 5000
#define GIVE_UP_MS UINT64_C(86400000)

/* A message's name is the time since the boot, in digits of equal number. */
static uint64_t age_ms(const char *path)
{
	return now_boot_ms() - strtoull(strrchr(path, '/') + 1, NULL, 10) / NS_PER_MS;
}

/* In order.  `below` is a pattern, and `dir` is none. */
static size_t list(glob_t *out, const char *dir, const char *below)
{
	char pattern[2 * PATH_MAX + 32], *at = pattern;

	for (const char *end = dir + strnlen(dir, PATH_MAX); dir < end; *at++ = *dir++)
		if (strchr("*?[\\", *dir) != NULL)
			*at++ = '\\';
	snprintf(at, 32, "/%s[0-9]*[0-9]", below);
	*out = (glob_t){ .gl_pathc = 0 };
	return glob(pattern, 0, NULL, out) == 0 ? out->gl_pathc : 0;
}

static bool has_messages(const char *queue)
{
	glob_t all;
	bool has = list(&all, queue, "") > 0;

	globfree(&all);
	return has;
}

static int store(const char *queue, const char *to, const json_t *message)
{
	json_t *j = json_pack("{s:s, s:O}", "to", to, "message", message);
	char draft[PATH_MAX + 32], path[PATH_MAX + 32];
	int rc = 0;

	snprintf(draft, sizeof(draft), "%s/draft", queue);
	snprintf(path, sizeof(path), "%s/%020" PRIu64, queue, now_boot_ns());
	errno = ENOMEM; /* jansson sets none */
	if (j == NULL || json_dump_file(j, draft, 0) < 0 || rename(draft, path) < 0)
		rc = -errno;
	json_decref(j);
	return rc;
}

int alert_queue_add(const char *run_dir, const char *vm, const char *to, const json_t *message,
		    char queue[PATH_MAX])
{
	char all[PATH_MAX - 20];
	int rc;

	snprintf(all, sizeof(all), "%s/%s.alerts", run_dir, vm);
	snprintf(queue, PATH_MAX, "%s/%016" PRIx64, all, (uint64_t)XXH64(to, strlen(to), 0));
	if (message == NULL)
		return has_messages(queue);
	if ((mkdir(all, 0700) < 0 && errno != EEXIST) ||
	    (mkdir(queue, 0700) < 0 && errno != EEXIST))
		return -errno;
	rc = store(queue, to, message);
	return rc < 0 ? rc : 1;
}

/* True: it is done with.  Only the first failure is logged. */
static bool try_message(const char *path, bool *logged)
{
	json_t *j = json_load_file(path, 0, NULL), *message = NULL;
	const char *to = "", *text = "";
	char why[512], name[RECIPIENT_BYTES];
	bool done = true;

	if (j == NULL || json_unpack(j, "{s:s, s:o}", "to", &to, "message", &message) < 0 ||
	    json_unpack(message, "{s:s}", "text", &text) < 0) {
		qb_log(LOG_ERR, "cannot read %s: that alert is lost", path);
	} else if (alert_send(to, message, why, sizeof(why)) == 0) {
		qb_log(LOG_INFO, "sent to %s: %s", recipient_name(to, name), text);
	} else if (age_ms(path) > GIVE_UP_MS) {
		qb_log(LOG_ERR, "not sent to %s for a day, and given up: %s",
		       recipient_name(to, name), text);
	} else {
		if (!*logged)
			qb_log(LOG_ERR, "cannot send an alert to %s: %s; it is tried again",
			       recipient_name(to, name), why);
		*logged = true;
		done = false;
	}
	json_decref(j);
	return done;
}

static int send_all(const char *queue)
{
	bool logged = false;
	glob_t all;
	int rc = 0;

	while (rc == 0 && list(&all, queue, "") > 0) {
		if (!try_message(all.gl_pathv[0], &logged))
			(void)poll(NULL, 0, RETRY_MS);
		else if (unlink(all.gl_pathv[0]) < 0 && errno != ENOENT)
			rc = -errno;
		globfree(&all);
	}
	return rc;
}

/* The process for a message that came just before the lock was released has found it taken. */
int alert_queue_send(const char *queue)
{
	int rc = 0;

	while (rc == 0 && has_messages(queue)) {
		int lock = open(queue, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

		rc = lock < 0 || flock(lock, LOCK_EX | LOCK_NB) < 0 ? -errno : send_all(queue);
		if (lock >= 0)
			close(lock);
	}
	return rc == -EWOULDBLOCK ? 0 : rc;
}

unsigned int alert_queue_overdue(const char *run_dir, const char *vm)
{
	char dir[PATH_MAX];
	unsigned int n = 0;
	glob_t all;

	snprintf(dir, sizeof(dir), "%s/%s.alerts", run_dir, vm);
	for (size_t i = list(&all, dir, "*/"); i > 0; i--)
		n += age_ms(all.gl_pathv[i - 1]) > ALERT_SEND_MS;
	globfree(&all);
	return n;
}
