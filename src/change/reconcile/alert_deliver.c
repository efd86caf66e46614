/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert_deliver.c - the process of remusctl that empties a queue; see alert_queue.h. */
#include <fcntl.h>
#include <poll.h>
#include <qb/qblog.h>
#include <sys/file.h>
#include <unistd.h>

#include "alert_queue.h"
#include "alert_record.h"
#include "alert_send.h"
#include "cluster_fencing.h"
#include "cluster_tool.h"
#include "recipients.h"
#include "util.h"

#define RETRY_MS 5000
#define GIVE_UP_MS UINT64_C(86400000)
#define CRM_MON_S 3 /* a Pacemaker that hangs delays a message by this much */

/* remusd does not know the cluster.  A failover is told before the cluster has noticed the loss. */
static void add_fencing(json_t *message)
{
	const char *event, *text;
	struct fencing_wait w;
	struct cluster c;

	if (json_unpack(message, "{s:s, s:s}", "event", &event, "text", &text) < 0 ||
	    !(same(event, alert_to_str(ALERT_LOST)) || same(event, alert_to_str(ALERT_SILENT)) ||
	      same(event, alert_to_str(ALERT_REGAINED))))
		return;
	cluster_open(&c);
	w = cluster_fencing_wait(&c, CRM_MON_S);
	if (w.what != NULL) /* without memory the text stays as it is */
		(void)json_object_set_new(message, "text",
					  json_sprintf("%s; %s: %s", text, w.what, w.advice));
	cluster_close(&c);
}

struct sender {
	const char *config_dir;
	bool logged, logged_record; /* only the first failure of each kind is logged */
};

static void record(struct sender *s, const char *to, const json_t *message,
		   const struct alert_failure *f)
{
	int rc = alert_record_attempt(s->config_dir, to, message, f);

	if (rc < 0 && !s->logged_record)
		qb_log(LOG_ERR, "cannot record the result for 'remusctl doctor' in %s: %s",
		       s->config_dir, strerror(-rc));
	s->logged_record |= rc < 0;
}

/* The pause before the next attempt; 0: the message is done with. */
static uint64_t attempt(struct sender *s, const char *path, const char *to, const json_t *message)
{
	const char *text = json_string_value(json_object_get(message, "text"));
	char buffer[RECIPIENT_BYTES];
	const char *name = recipient_name(to, buffer);
	struct alert_failure f;

	if (alert_send(to, message, &f) == 0) {
		qb_log(LOG_INFO, "sent to %s: %s", name, text);
		record(s, to, message, NULL);
		return 0;
	}
	if (f.is_final) {
		qb_log(LOG_ERR, "%s refuses an alert: %s", name, f.why);
		qb_log(LOG_ERR, "not sent to %s, and given up: %s", name, text);
	} else if (alert_queue_age_ms(path) > GIVE_UP_MS) {
		qb_log(LOG_ERR, "not sent to %s for a day, and given up: %s", name, text);
		f.is_final = true;
	} else if (!s->logged) {
		qb_log(LOG_ERR, "cannot send an alert to %s: %s; it is tried again", name, f.why);
		s->logged = true;
	}
	record(s, to, message, &f);
	return f.is_final ? 0 : max_u64(RETRY_MS, f.wait_s * UINT64_C(1000));
}

/* As attempt(). */
static uint64_t try_message(struct sender *s, const char *path)
{
	json_t *j = json_load_file(path, 0, NULL), *message = NULL;
	const char *to = "", *text = "";
	uint64_t pause_ms = 0;

	add_fencing(json_object_get(j, "message"));
	if (j == NULL || json_unpack(j, "{s:s, s:o}", "to", &to, "message", &message) < 0 ||
	    json_unpack(message, "{s:s}", "text", &text) < 0)
		qb_log(LOG_ERR, "cannot read %s: that alert is lost", path);
	else
		pause_ms = attempt(s, path, to, message);
	json_decref(j);
	return pause_ms;
}

static int send_all(const char *queue, const char *config_dir)
{
	struct sender s = { .config_dir = config_dir };
	char path[PATH_MAX];
	int rc = 0;

	while (rc == 0 && alert_queue_oldest(queue, path)) {
		const uint64_t pause_ms = try_message(&s, path);

		if (pause_ms > 0)
			(void)poll(NULL, 0, (int)pause_ms);
		else if (unlink(path) < 0 && errno != ENOENT)
			rc = -errno;
	}
	return rc;
}

/* The process for a message that came just before the lock was released has found it taken. */
int alert_queue_send(const char *queue, const char *config_dir)
{
	char path[PATH_MAX];
	int rc = 0;

	while (rc == 0 && alert_queue_oldest(queue, path)) {
		int lock = open(queue, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

		if (lock < 0 || flock(lock, LOCK_EX | LOCK_NB) < 0)
			rc = -errno;
		else
			rc = send_all(queue, config_dir);
		if (lock >= 0)
			close(lock);
	}
	return rc == -EWOULDBLOCK ? 0 : rc;
}
