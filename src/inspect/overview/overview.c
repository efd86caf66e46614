/* SPDX-License-Identifier: GPL-2.0-or-later */
/* overview.c - collects the reports; see overview.h. */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "child_run.h"
#include "corosync_nodes.h"
#include "overview.h"
#include "util.h"

#define HOST_SILENT_MS 2200 /* so that a dead host shows within 3 s */
#define PACEMAKER_SILENT_MS 10000
#define SOURCES_MAX (2 * COROSYNC_NODES_MAX + 1)
#define READ_BYTES 65536

struct source {
	char host[VM_NAME_MAX + 1]; /* "": Pacemaker */
	pid_t pid;
	int fd;
	char *text; /* the beginning of a line */
	size_t bytes;
	json_t *report; /* the newest; NULL: none yet */
	uint64_t silent_at_ms;
	bool is_silent;
};

struct watch {
	const struct ctl *ctl;
	overview_show_fn *show;
	char self[VM_NAME_MAX + 1];
	struct source source[SOURCES_MAX]; /* the first is Pacemaker */
	unsigned int sources;
	bool has_news;
	json_t *shown;
	char *err;
	size_t err_bytes;
};

#define FAIL(w, ...) set_err((w)->err, (w)->err_bytes, __VA_ARGS__)

/* ---- in a source's process ---- */

json_t *overview_error(const char *why)
{
	char clean[2048];

	return json_pack("{s:s}", "error", text_clean(why, clean, sizeof(clean)));
}

int overview_send(int fd, json_t *report, json_t **last)
{
	const bool is_news = !json_equal(report, *last);
	char *text = NULL;
	int rc = 0;

	json_decref(*last);
	*last = report;
	if (is_news) {
		text = json_dumps(report, JSON_COMPACT);
		rc = text != NULL ? write_fully(fd, text, strlen(text)) : -ENOMEM;
	}
	free(text);
	if (rc == 0)
		rc = write_fully(fd, "\n", 1);
	return rc < 0 ? rc : is_news;
}

struct task {
	const struct watch *watch;
	const char *host;
	int fd;
};

static int run_source(void *ctx)
{
	const struct task *t = ctx;

	if (*t->host == '\0')
		overview_watch_pacemaker(t->fd);
	else
		overview_watch_host(t->watch->ctl, t->host, strcmp(t->host, t->watch->self) == 0,
				    t->fd);
	return 1;
}

/* ---- the sources ---- */

static void expect_report(struct source *s)
{
	s->silent_at_ms = now_boot_ms() + (*s->host != '\0' ? HOST_SILENT_MS : PACEMAKER_SILENT_MS);
}

/* Unless it is watched already. */
static int add_source(struct watch *w, const char *host)
{
	struct source *s = w->source;
	int fd[2];

	for (; s < w->source + w->sources; s++)
		if (strncmp(s->host, host, VM_NAME_MAX) == 0)
			return 0;
	if (w->sources == SOURCES_MAX)
		return FAIL(w, -E2BIG, "the cluster has had more than %d nodes", SOURCES_MAX - 1);
	if (pipe2(fd, O_CLOEXEC) < 0)
		return FAIL(w, -errno, "cannot create a pipe: %s", strerror(errno));
	snprintf(s->host, sizeof(s->host), "%s", host);
	s->pid = child_call(run_source, &(struct task){ w, s->host, fd[1] }, SIGKILL);
	close(fd[1]);
	if (s->pid < 0) {
		close(fd[0]);
		return FAIL(w, s->pid, "cannot fork: %s", strerror(-s->pid));
	}
	s->fd = fd[0];
	expect_report(s);
	w->sources++;
	w->has_news = true;
	return 0;
}

static int add_first_sources(struct watch *w)
{
	static struct corosync_nodes all;
	struct utsname u;
	int rc;

	if (uname(&u) < 0)
		return FAIL(w, -errno, "uname: %s", strerror(errno));
	snprintf(w->self, sizeof(w->self), "%s", u.nodename);
	corosync_nodes_read(&all);
	explicit_bzero(all.key, sizeof(all.key));
	for (unsigned int i = 0; i < all.n; i++)
		if (all.node[i].is_self && all.node[i].name[0] != '\0')
			memcpy(w->self, all.node[i].name, sizeof(w->self));
	rc = add_source(w, "");
	if (rc == 0)
		rc = add_source(w, w->self);
	for (unsigned int i = 0; rc == 0 && i < all.n; i++)
		rc = add_source(w, all.node[i].name);
	return rc;
}

static int add_new_hosts(struct watch *w)
{
	json_t *hosts = json_object_get(w->source[0].report, "hosts");
	int rc = 0;

	for (void *at = json_object_iter(hosts); rc == 0 && at != NULL;
	     at = json_object_iter_next(hosts, at))
		rc = add_source(w, json_object_iter_key(at));
	return rc;
}

static int take_line(struct watch *w, struct source *s, size_t bytes)
{
	w->has_news |= bytes > 0 || s->is_silent;
	s->is_silent = false;
	expect_report(s);
	if (bytes == 0)
		return 0;
	json_decref(s->report);
	s->report = json_loadb(s->text, bytes, 0, NULL);
	json_clean(s->report);
	return s->report != NULL ? 0 : FAIL(w, -EBADMSG, "a report is not JSON");
}

static int read_source(struct watch *w, struct source *s)
{
	char *text = realloc(s->text, s->bytes + READ_BYTES), *end;
	ssize_t n;
	int rc = 0;

	if (text == NULL)
		return FAIL(w, -ENOMEM, "out of memory");
	s->text = text;
	n = read(s->fd, text + s->bytes, READ_BYTES);
	if (n < 0 && errno == EINTR)
		return 0;
	if (n <= 0)
		return FAIL(w, -EPIPE, "the process that watches %s has exited",
			    *s->host != '\0' ? s->host : "Pacemaker");
	s->bytes += (size_t)n;
	while (rc == 0 && (end = memchr(text, '\n', s->bytes)) != NULL) {
		rc = take_line(w, s, (size_t)(end - text));
		s->bytes -= (size_t)(end + 1 - text);
		memmove(text, end + 1, s->bytes);
	}
	return rc;
}

/* Until a report comes, a source has been silent for too long, or `end_ms`. */
static int listen_until(struct watch *w, uint64_t end_ms)
{
	struct pollfd p[SOURCES_MAX];
	const unsigned int n = w->sources;
	uint64_t now_ms = now_boot_ms();
	int rc = 0;

	for (unsigned int i = 0; i < n; i++) {
		p[i] = (struct pollfd){ .fd = w->source[i].fd, .events = POLLIN };
		if (!w->source[i].is_silent)
			end_ms = min_u64(end_ms, w->source[i].silent_at_ms);
	}
	if (poll(p, n, end_ms > now_ms ? (int)(end_ms - now_ms) : 0) < 0 && errno != EINTR)
		return FAIL(w, -errno, "poll: %s", strerror(errno));
	now_ms = now_boot_ms();
	for (unsigned int i = 0; rc == 0 && i < n; i++) {
		struct source *s = &w->source[i];

		if (p[i].revents != 0)
			rc = read_source(w, s);
		else if (!s->is_silent && now_ms >= s->silent_at_ms)
			s->is_silent = w->has_news = true;
	}
	return rc < 0 ? rc : add_new_hosts(w);
}

static bool has_heard_all(const struct watch *w)
{
	for (const struct source *s = w->source; s < w->source + w->sources; s++)
		if (s->report == NULL && !s->is_silent)
			return false;
	return true;
}

static void end_sources(struct watch *w)
{
	for (struct source *s = w->source; s < w->source + w->sources; s++) {
		kill(s->pid, SIGKILL);
		(void)waitpid(s->pid, NULL, 0); /* its status says nothing */
		close(s->fd);
		free(s->text);
		json_decref(s->report);
	}
}

/* ---- the overview ---- */

static json_t *report_of(const struct source *s)
{
	if (s->report != NULL && !s->is_silent)
		return json_incref(s->report);
	if (*host_report_of(s->report).error !=
	    '\0') /* each attempt takes longer than the patience */
		return overview_error(host_report_of(s->report).error);
	return overview_error(*s->host != '\0' ? "it does not respond" :
						 "Pacemaker does not respond: see 'pcs status'");
}

/* NULL: out of memory. */
static json_t *judge(const struct watch *w)
{
	struct overview_facts f = { .hosts = json_object(),
				    .pacemaker = report_of(&w->source[0]),
				    .before = w->shown,
				    .self = w->self,
				    .now = (int64_t)time(NULL) };
	const json_t *listed = json_object_get(f.pacemaker, "hosts");
	bool is_complete = f.pacemaker != NULL;
	json_t *overview;

	for (const struct source *s = w->source + 1; s < w->source + w->sources; s++) {
		json_t *report = report_of(s);

		if (listed != NULL && json_object_get(listed, s->host) == NULL &&
		    json_object_get(report, "vms") == NULL) /* it was removed from the cluster */
			json_decref(report);
		else
			is_complete &= json_object_set_new(f.hosts, s->host, report) == 0;
	}
	overview = is_complete ? overview_judge(&f) : NULL;
	json_decref(f.hosts);
	json_decref(f.pacemaker);
	return overview;
}

/* Shows the overview if it has changed. */
static int show_news(struct watch *w)
{
	json_t *overview = judge(w);
	bool has_changed;

	if (overview == NULL)
		return FAIL(w, -ENOMEM, "out of memory");
	has_changed = !json_equal(overview, w->shown);
	json_decref(w->shown);
	w->shown = overview;
	w->has_news = false;
	return has_changed ? w->show(overview, w->err, w->err_bytes) : 0;
}

static int follow(struct watch *w)
{
	uint64_t beat_ms = now_boot_ms() + OVERVIEW_HOST_MS;
	int rc = 0;

	while (rc == 0) {
		rc = listen_until(w, beat_ms);
		if (rc == 0 && w->has_news && has_heard_all(w))
			rc = show_news(w);
		if (now_boot_ms() < beat_ms)
			continue;
		beat_ms = now_boot_ms() + OVERVIEW_HOST_MS;
		if (rc == 0 && !w->has_news)
			rc = w->show(NULL, w->err, w->err_bytes);
	}
	return rc;
}

enum ctl_exit overview_watch(const struct ctl *ctl, bool follows, overview_show_fn *show, char *err,
			     size_t err_bytes)
{
	struct watch w = { .ctl = ctl, .show = show, .err = err, .err_bytes = err_bytes };
	int rc = add_first_sources(&w);

	while (rc == 0 && !has_heard_all(&w))
		rc = listen_until(&w, now_boot_ms() + OVERVIEW_HOST_MS);
	if (rc == 0)
		rc = show_news(&w);
	if (rc == 0 && follows)
		rc = follow(&w);
	end_sources(&w);
	json_decref(w.shown);
	return rc == 0 ? CTL_DONE : CTL_CANNOT_ASK;
}
