/* SPDX-License-Identifier: GPL-2.0-or-later */
/* job.c - see job.h. */
#include "job.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <qb/qblog.h>
#include <string.h>
#include <sys/eventfd.h>

#include "loop.h"
#include "util.h"

static struct {
	struct loop_watch watch; /* without a loop, jobs run in their caller */
	int bell;		 /* never closed: a thread that was left may still ring it */
	struct job *running;
	bool warned;
} jobs = { .bell = -1 };

static void work_when_woken(void *data)
{
	struct job *j = data;

	while (worker_rest(&j->worker, WORKER_FOREVER)) {
		j->work(j->ctx);
		pthread_mutex_lock(&j->worker.lock);
		j->finished = true;
		pthread_cond_signal(&j->finish);
		pthread_mutex_unlock(&j->worker.lock);
		(void)eventfd_write(jobs.bell, 1); /* only an overflow fails */
	}
}

static void forget(struct job *j)
{
	struct job **at = &jobs.running;

	while (*at != j)
		at = &(*at)->next;
	*at = j->next;
	j->runs = false;
}

bool job_wait(struct job *j, unsigned int ms)
{
	uint64_t until_ns;
	bool finished;

	if (!j->runs)
		return true;
	until_ns = now_mono_ns() + ms * NS_PER_MS;
	pthread_mutex_lock(&j->worker.lock);
	while (!j->finished && ms > 0 && thread_wait_until(&j->finish, &j->worker.lock, until_ns))
		continue;
	finished = j->finished;
	j->finished = false;
	pthread_mutex_unlock(&j->worker.lock);
	if (finished)
		forget(j);
	return finished;
}

static int32_t on_bell(int32_t fd, int32_t events, void *data)
{
	struct job *j = jobs.running;
	eventfd_t rings;

	(void)events;
	(void)data;
	(void)eventfd_read(fd, &rings); /* or the loop calls again */
	while (j != NULL) {
		if (!job_wait(j, 0)) {
			j = j->next;
			continue;
		}
		if (j->done != NULL)
			j->done(j->ctx);
		j = jobs.running; /* done() may have changed the list */
	}
	return 0;
}

static int open_bell(void)
{
	if (jobs.bell < 0)
		jobs.bell = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (jobs.bell < 0)
		return -errno;
	loop_watch(&jobs.watch, jobs.bell, POLLIN);
	return jobs.watch.polled ? 0 : -ENOMEM;
}

void jobs_begin(qb_loop_t *loop)
{
	loop_watch_init(&jobs.watch, loop, QB_LOOP_HIGH, on_bell, NULL);
	(void)open_bell(); /* each job tries again, and logs a failure */
}

void jobs_end(void)
{
	loop_watch(&jobs.watch, -1, 0);
	jobs.watch.loop = NULL;
}

static bool has_thread(struct job *j)
{
	int rc = open_bell();

	if (rc == 0 && !j->worker.started)
		rc = worker_start(&j->worker, work_when_woken, j);
	if (rc < 0 && !jobs.warned)
		qb_log(LOG_WARNING,
		       "cannot start a thread: %s; a slow file system can stall the guest until "
		       "you raise the limits of remusd",
		       strerror(-rc));
	jobs.warned |= rc < 0;
	return rc == 0;
}

void job_run(struct job *j, job_fn *work, job_fn *done, void *ctx)
{
	assert(!j->runs);
	if (jobs.watch.loop == NULL || !has_thread(j)) {
		work(ctx);
		if (done != NULL)
			done(ctx);
		return;
	}
	j->work = work;
	j->done = done;
	j->ctx = ctx;
	j->runs = true;
	j->began_ms = now_boot_ms();
	j->next = jobs.running;
	jobs.running = j;
	worker_wake(&j->worker);
}

uint64_t job_age_ms(const struct job *j)
{
	return j->runs ? now_boot_ms() - j->began_ms : 0;
}

static void release_job(void *data)
{
	struct job *j = data;

	j->release(j->ctx);
}

void job_leave(struct job *j, unsigned int wait_ms, job_fn *release, void *ctx)
{
	if (job_wait(j, wait_ms)) {
		worker_stop(&j->worker, WORKER_FOREVER);
		release(ctx);
		return;
	}
	forget(j);
	j->release = release;
	worker_leave(&j->worker, release_job);
}
