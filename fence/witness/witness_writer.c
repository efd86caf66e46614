/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "witness_writer.h"

#include <errno.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "loop.h"
#include "thread.h"
#include "util.h"

enum job_kind { JOB_SAVE, JOB_NOTE, JOB_CHECK };

struct job {
	struct job *next;
	const struct writer *writer;
	enum job_kind kind;
	struct ticket_acceptor acceptor;
	json_t *nodes;
	writer_done_fn *done;
	struct worker worker;
	struct writer_result result;
	atomic_bool ended;
};

struct writer {
	const struct store *store;
	void *ctx;
	struct job *jobs;
	int ended_fd;
	struct loop_watch watch;
};

static void run_job(void *ctx)
{
	struct job *j = ctx;
	const struct store *s = j->writer->store;
	struct writer_result *r = &j->result;
	uint64_t began_ms = now_boot_ms();

	if (j->kind == JOB_SAVE)
		r->rc = store_save(s, r->vm, &j->acceptor, r->why, sizeof(r->why));
	else if (j->kind == JOB_NOTE)
		r->rc = store_note(s, r->vm, j->nodes, r->why, sizeof(r->why));
	else
		r->rc = store_check(s, r->why, sizeof(r->why));
	r->took_ms = now_boot_ms() - began_ms;
	j->ended = true;
	(void)eventfd_write(j->writer->ended_fd, 1); /* fails only if it is readable already */
}

static struct writer_result end_job(struct job **at)
{
	struct job *j = *at;
	struct writer_result r;

	*at = j->next;
	worker_stop(&j->worker, WORKER_FOREVER);
	r = j->result;
	json_decref(j->nodes);
	free(j);
	return r;
}

static int32_t on_ended(int32_t fd, int32_t revents, void *data)
{
	struct writer *w = data;
	eventfd_t count;

	(void)revents;
	if (eventfd_read(fd, &count) < 0)
		return 0;
	for (struct job **at = &w->jobs; *at != NULL;) {
		writer_done_fn *done = (*at)->done;
		struct writer_result r;

		if (!(*at)->ended) {
			at = &(*at)->next;
			continue;
		}
		r = end_job(at);
		done(w->ctx, &r);
	}
	return 0;
}

/* Takes what->nodes. */
static int start_job(struct writer *w, const char *vm, const struct job *what, char *err,
		     size_t err_bytes)
{
	struct job *j = malloc(sizeof(*j));

	if (j == NULL) {
		json_decref(what->nodes);
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	}
	*j = *what;
	j->writer = w;
	snprintf(j->result.vm, sizeof(j->result.vm), "%s", vm);
	j->next = w->jobs;
	w->jobs = j;
	/* A blocked loop is better than a lost vote. */
	if (worker_start(&j->worker, run_job, j) < 0)
		run_job(j);
	return -EINPROGRESS;
}

int writer_save(struct writer *w, const char *vm, const struct ticket_acceptor *a,
		writer_done_fn *done, char *err, size_t err_bytes)
{
	const struct job j = { .kind = JOB_SAVE, .acceptor = *a, .done = done };

	return start_job(w, vm, &j, err, err_bytes);
}

int writer_note(struct writer *w, const char *vm, const json_t *nodes, writer_done_fn *done,
		char *err, size_t err_bytes)
{
	const struct job j = { .kind = JOB_NOTE, .nodes = json_deep_copy(nodes), .done = done };

	if (j.nodes == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	return start_job(w, vm, &j, err, err_bytes);
}

int writer_check(struct writer *w, writer_done_fn *done, char *err, size_t err_bytes)
{
	const struct job j = { .kind = JOB_CHECK, .done = done };

	return start_job(w, "", &j, err, err_bytes);
}

bool writer_is_busy_with(const struct writer *w, const char *vm)
{
	for (const struct job *j = w->jobs; j != NULL; j = j->next)
		if (strcmp(j->result.vm, vm) == 0)
			return true;
	return false;
}

int writer_new(struct writer **out, const struct store *s, qb_loop_t *loop, void *ctx, char *err,
	       size_t err_bytes)
{
	int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	struct writer *w;

	if (fd < 0)
		return set_err(err, err_bytes, -errno, "eventfd: %s", strerror(errno));
	w = *out = malloc(sizeof(*w));
	if (w == NULL) {
		close(fd);
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	}
	*w = (struct writer){ .store = s, .ctx = ctx, .ended_fd = fd };
	loop_watch_init(&w->watch, loop, QB_LOOP_HIGH, on_ended, w);
	loop_watch(&w->watch, fd, POLLIN);
	return 0;
}

void writer_free(struct writer *w)
{
	if (w == NULL)
		return;
	while (w->jobs != NULL)
		end_job(&w->jobs);
	loop_watch(&w->watch, w->ended_fd, 0);
	close(w->ended_fd);
	free(w);
}
