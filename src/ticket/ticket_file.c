/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ticket_file.c - see ticket_file.h.  Stores and checks share one job, for a check may write. */
#include "ticket_file.h"

#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "durable_file.h"
#include "job.h"
#include "ticket_json.h"
#include "util.h"

#define CHECK_EVERY_MS 500
#define HUNG_MS 10000
#define AWAITED_CHECK_NS (2000 * NS_PER_MS) /* a guest is paused meanwhile */
#define LAST_STORE_MS 2000
#define WHY_BYTES 512

struct ticket_file {
	struct job job;
	char path[PATH_MAX];
	struct ticket next;
	int rc;
	char why[WHY_BYTES];
	bool exists; /* at the last check */
	/* the loop's alone */
	struct ticket *known;
	ticket_stored_fn *stored; /* NULL: no store runs, or waits for a check */
	void *ctx;
	bool synced; /* the thread has stored *known, and has not failed since */
	int check_rc;
	uint64_t check_at_ms; /* 0: at once */
	uint64_t checking_ns,
		checked_ns; /* when the last check began, and the last that has ended */
	bool is_overdue;    /* an awaited check has not ended */
	char unfit[PATH_MAX + 128];
};

/* The last check of a replaced arbiter may overlap with its successor's work. */
static pthread_mutex_t writing = PTHREAD_MUTEX_INITIALIZER;
static unsigned int stores;

static int load(struct ticket_file *f, const struct vm_config *cfg, char *err, size_t err_bytes)
{
	int rc;

	pthread_mutex_lock(&writing);
	rc = ticket_load(f->known, f->path, err, err_bytes);
	if (rc == 0)
		f->check_rc = durable_file_keep_room(f->path);
	pthread_mutex_unlock(&writing);
	if (f->check_rc < 0)
		qb_log(LOG_ERR,
		       "%s: %s: cannot reserve space for the ticket: %s; a takeover will fail "
		       "until that is fixed",
		       cfg->name, f->path, strerror(-f->check_rc));
	return rc;
}

int ticket_file_open(struct ticket_file **out, struct ticket *known, const struct ticket *stored,
		     const struct vm_config *cfg, char *err, size_t err_bytes)
{
	struct ticket_file *f = calloc(1, sizeof(*f));
	int rc = 0;

	if (f == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	f->known = known;
	if (snprintf(f->path, PATH_MAX, "%s/%s.ticket", cfg->state_dir, cfg->name) >= PATH_MAX)
		rc = set_err(err, err_bytes, -ENAMETOOLONG, "state_dir is too long");
	else if (stored != NULL)
		*known = *stored;
	else
		rc = load(f, cfg, err, err_bytes);
	if (rc < 0)
		free(f);
	else
		*out = f;
	return rc;
}

void ticket_file_close(struct ticket_file *f)
{
	if (f == NULL)
		return;
	stores -= f->stored != NULL;
	job_leave(&f->job, f->stored != NULL ? LAST_STORE_MS : JOB_EXIT_MS, free, f);
}

/* ---- storing ---- */

static void store(void *ctx)
{
	struct ticket_file *f = ctx;

	f->why[0] = '\0';
	pthread_mutex_lock(&writing);
	f->rc = ticket_store(&f->next, f->path, f->why, sizeof(f->why));
	pthread_mutex_unlock(&writing);
}

static void on_stored(void *ctx)
{
	struct ticket_file *f = ctx;
	ticket_stored_fn *stored = f->stored;
	char why[WHY_BYTES]; /* stored() may begin the next store */

	memcpy(why, f->why, sizeof(why));
	if (f->rc == 0)
		*f->known = f->next;
	f->synced = f->rc == 0 && f->job.worker.started;
	f->check_at_ms = 0;
	f->stored = NULL;
	stores--;
	stored(f->ctx, f->rc, why);
}

void ticket_file_store(struct ticket_file *f, const struct ticket *t, ticket_stored_fn *stored,
		       void *ctx)
{
	/* A primary repeats its TICKET.  A switchover would find the arbiter busy with that. */
	if (f->synced && ticket_equal(t, f->known) && t->witnessed == f->known->witnessed) {
		stored(ctx, 0, "");
		return;
	}
	f->next = *t;
	f->stored = stored;
	f->ctx = ctx;
	stores++;
	if (!f->job.runs)
		job_run(&f->job, store, on_stored, f);
}

bool ticket_file_is_storing(const struct ticket_file *f)
{
	return f->stored != NULL;
}

bool ticket_files_rest(void)
{
	return stores == 0;
}

/* ---- checking ---- */

static void check(void *ctx)
{
	struct ticket_file *f = ctx;

	pthread_mutex_lock(&writing);
	f->rc = durable_file_check(f->path);
	f->exists = access(f->path, F_OK) == 0;
	pthread_mutex_unlock(&writing);
}

static void on_checked(void *ctx)
{
	struct ticket_file *f = ctx;

	f->check_rc = f->rc;
	f->synced &= f->exists;
	f->checked_ns = f->checking_ns;
	f->is_overdue = false;
	if (f->stored != NULL)
		job_run(&f->job, store, on_stored, f);
}

static void start_check(struct ticket_file *f)
{
	f->checking_ns = now_mono_ns();
	job_run(&f->job, check, on_checked, f);
	f->check_at_ms = f->job.runs ? now_boot_ms() + CHECK_EVERY_MS : 0;
}

bool ticket_file_is_checked_since(struct ticket_file *f, uint64_t ns)
{
	if (f->checked_ns < ns && !f->job.runs)
		start_check(f);
	if (f->checked_ns >= ns)
		return true;
	f->is_overdue |= now_mono_ns() - ns > AWAITED_CHECK_NS;
	return f->is_overdue;
}

const char *ticket_file_unfit(struct ticket_file *f)
{
	bool hangs = f->is_overdue || job_age_ms(&f->job) > HUNG_MS;

	if (!f->job.runs && (f->check_at_ms == 0 || now_boot_ms() >= f->check_at_ms))
		start_check(f);
	if (!hangs && f->check_rc == 0)
		return "";
	snprintf(f->unfit, sizeof(f->unfit),
		 "%s cannot be stored: %s; this node could not take over", f->path,
		 hangs ? "its file system does not respond" : strerror(-f->check_rc));
	return f->unfit;
}
