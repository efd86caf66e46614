/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_xen_feed.c - the standby domain, and taking over.
 *
 *   committed(), once in FEED_NS    a writer, forked, gives the helper's
 *                                   libxl_domain_create_restore() what changed,
 *                                   as a checkpoint of one long stream
 *   activate()                      the same with the epoch to run from; then
 *                                   the stream is closed, and restore() returns
 *   the helper fails                it is tried again after RETRY_NS; in activate()
 *                                   at once and without end, with a plain
 *                                   stream of all pages
 *
 * What is committed is in the image first of all: the domain may be some epochs
 * behind, or not be there, and nothing depends on it.  The writer has the image
 * as it was in the instant of that call (xen_old.h), so that the next epochs can
 * go on into ours.
 */
#include <errno.h>
#include <fcntl.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "driver_xen_priv.h"
#include "util.h"

#define PIPE_BYTES (1 << 20)
#define FEED_NS ((uint64_t)1000000000)
#define RETRY_NS ((uint64_t)30000000000)
#define REFUSED_MAX 2
#define BUFFERED_PAGES 8192 /* and a quarter of the memory */
/* libxl frees some of what it allocates for a checkpoint only at the end of the restore
 * (write_emulator_blob() in libxl_stream_read.c).  A new standby domain also gets a new trial. */
#define FEEDS_MAX 20000

/* ---- the writer ---- */

struct writing {
	const struct driver *d;
	struct xen_state state;
	bool begins; /* the stream, or it is all of it */
};

struct output {
	const struct driver *d;
	int fd;
};

/* What points into the image is given as it was. */
static int write_all(void *ctx, const void *data, size_t bytes)
{
	static uint8_t old[64 * REMUS_PAGE_SIZE];
	const struct output *o = ctx;
	uintptr_t from = (uintptr_t)data - (uintptr_t)o->d->image->pages;
	gfn_t page = from / REMUS_PAGE_SIZE;
	int rc = 0;

	if (page >= o->d->npages)
		return write_fully(o->fd, data, bytes);
	while (rc == 0 && bytes > 0) {
		size_t n = bytes < sizeof(old) ? bytes : sizeof(old);

		xen_old_read(o->d->old, page, n / REMUS_PAGE_SIZE, old);
		rc = write_fully(o->fd, old, n);
		page += n / REMUS_PAGE_SIZE;
		bytes -= n;
	}
	return rc;
}

static int write_change(const struct writing *w, struct output *out)
{
	const struct driver *d = w->d;
	uint8_t *types = malloc(d->npages);
	struct xen_state fed;
	char err[128];

	if (types == NULL ||
	    xen_state_parse(&fed, d->fed.data, d->fed.bytes, d->npages, err,
			    sizeof(err)) < 0)
		return -ENOMEM;
	xen_state_types(&fed, types, d->npages);
	return xen_state_write_checkpoint(&w->state, d->image->pages,
					  &d->unfed, types, write_all, out);
}

static int run_writer(const void *arg, int words, int out, int in)
{
	const struct writing *w = arg;
	const uint8_t *pages = w->d->image->pages;
	struct output o = { w->d, out };
	int rc;

	(void)words;
	(void)in;
	if (w->d->whole)
		rc = xen_state_write(&w->state, pages, write_all, &o);
	else if (w->begins)
		rc = xen_state_write_checkpoint(&w->state, pages, NULL, NULL,
						write_all, &o);
	else
		rc = write_change(w, &o);
	return rc == 0 ? 0 : 1;
}

static void on_writer_said(void *ctx, const struct xen_say *m,
			   const char *config, size_t config_bytes)
{
	(void)ctx;
	(void)m;
	(void)config;
	(void)config_bytes;
}

static void on_writer_ended(void *ctx, int code)
{
	struct driver *d = ctx;

	xen_child_free(d->writer);
	d->writer = NULL;
	xen_old_end(d->old);
	/* What was begun cannot be gone on with. */
	if (code != 0)
		xen_drop_helper(d);
	xen_next(d);
}

static const struct xen_child_events writer_events = {
	.said = on_writer_said,
	.ended = on_writer_ended,
};

static int start_writer(struct driver *d, const struct writing *w, char *err,
			size_t err_bytes)
{
	struct xen_child_params p = {
		.loop = d->loop,
		.log = d->log,
		.out = d->feed,
		.in = -1,
		.run = run_writer,
		.arg = w,
		.events = &writer_events,
		.ctx = d,
	};
	size_t bytes = d->npages * REMUS_PAGE_SIZE;
	int rc = d->old != NULL ? 0 : xen_old_new(&d->old, d->image->pages, d->npages);

	if (rc < 0)
		return set_err(err, err_bytes, rc, "out of memory");
	xen_old_begin(d->old);
	madvise(d->image->pages, bytes, MADV_DOFORK);
	rc = xen_child_start(&d->writer, &p, err, err_bytes);
	madvise(d->image->pages, bytes, MADV_DONTFORK);
	return rc;
}

void xen_changes(struct driver *d, gfn_t page)
{
	if (d->copy != NULL)
		xen_copy_leave(&d->copy); /* it would be of two epochs */
	if (d->writer == NULL)
		return;
	if (page < d->npages)
		xen_old_keep(d->old, page);
	else
		xen_drop_helper(d); /* and with it the domain that the writer fed */
}

/* ---- the helper ---- */

void xen_feed_hang_up(struct driver *d)
{
	if (d->feed >= 0)
		close(d->feed);
	d->feed = -1;
}

static int start_restore(struct driver *d, const struct xen_state *s)
{
	char *config = strndup(s->config, s->config_bytes);
	struct xen_task t = xen_task_for(d, XEN_RESTORE);
	unsigned int domid;
	int ends[2], rc;

	t.config = config;
	t.checkpoints = !d->whole;
	if (config == NULL || pipe2(ends, O_CLOEXEC) < 0) {
		free(config);
		return set_err(d->error, sizeof(d->error), -ENOMEM, "cannot create a pipe");
	}
	if (sscanf(config, XEN_CONFIG_HEAD, &domid, &t.emulator.major, &t.emulator.minor) != 3)
		t.emulator.major = 0;
	d->model.path[0] = '\0';
	d->feeds = 0;
	fcntl(ends[0], F_SETPIPE_SZ, PIPE_BYTES);
	rc = xen_start_helper(d, &t, ends[0]);
	close(ends[0]);
	free(config);
	if (rc < 0)
		close(ends[1]);
	else
		d->feed = ends[1];
	return rc;
}

/* One checkpoint, or the plain stream.  No writer, no destroyer is at work.  False: d->error says
 * why not, and the helper, if there is one, is dropped. */
static bool give(struct driver *d, const void *state, size_t bytes)
{
	struct writing w = { .d = d, .begins = d->feed < 0 };
	int rc = xen_state_parse(&w.state, state, bytes, d->npages, d->error, sizeof(d->error));

	if (w.begins)
		d->whole = d->state == XEN_ACTIVATING;
	if (rc == 0 && w.begins)
		rc = start_restore(d, &w.state);
	if (rc == 0)
		rc = start_writer(d, &w, d->error, sizeof(d->error));
	d->fed.bytes = 0;
	if (rc == 0 && xen_bytes_add(&d->fed, state, bytes) < 0)
		rc = set_err(d->error, sizeof(d->error), -ENOMEM, "out of memory");
	if (rc < 0) {
		xen_drop_helper(d);
		return false;
	}
	page_bitmap_clear_all(&d->unfed);
	d->feed_ns = now_mono_ns() + FEED_NS;
	return true;
}

/* Each checkpoint but a stream's first is buffered whole in dom0 (buffer_all_records in
 * xg_sr_restore.c), so a large one begins a new stream. */
static bool goes_on(const struct driver *d, const void *state, size_t bytes)
{
	struct xen_state a, b;
	char err[128];

	return page_bitmap_count(&d->unfed) <= (d->cfg->memory_bytes / REMUS_PAGE_SIZE) / 4 +
						       BUFFERED_PAGES &&
	       xen_state_parse(&a, d->fed.data, d->fed.bytes, d->npages, err,
			       sizeof(err)) == 0 &&
	       xen_state_parse(&b, state, bytes, d->npages, err,
			       sizeof(err)) == 0 &&
	       xen_state_goes_on(&a, &b);
}

/* That the writer got rid of it proves nothing: a pipe holds a small guest whole,
 * also after its reader has refused to read. */
static void note_what_was_taken(struct driver *d)
{
	int unread;

	if (d->writer != NULL || d->feed < 0 || ioctl(d->feed, FIONREAD, &unread) < 0 || unread > 0)
		return;
	d->tried = true;
	xen_forgive(d);
}

bool xen_is_tried(struct driver *d, const void *state, size_t bytes)
{
	(void)state;
	(void)bytes;
	if (!d->tried)
		note_what_was_taken(d);
	return d->tried;
}

/* It changes when the file is replaced or removed, or gets another mode. */
static uint64_t stamp_of(const char *path)
{
	struct stat st;

	return stat(path, &st) < 0 ? 0 : st.st_ino ^ ((uint64_t)st.st_ctim.tv_sec << 32) ^
						 (uint64_t)st.st_ctim.tv_nsec;
}

void xen_emulator_tried(struct driver *d, const struct xen_emulator_id *model)
{
	d->model = *model;
	d->model_stamp = stamp_of(model->path);
}

static bool needs_new_trial(struct driver *d)
{
	return d->model.path[0] != '\0' &&
	       (++d->feeds > FEEDS_MAX || stamp_of(d->model.path) != d->model_stamp);
}

void xen_committed(struct driver *d, struct page_bitmap *changed,
		   const void *state, size_t bytes)
{
	if (d->state != XEN_STANDBY || d->domain_kept || d->leaving)
		return;
	page_bitmap_or(&d->unfed, changed);
	page_bitmap_clear_all(changed);
	if (d->writer != NULL || d->destroyer != NULL || d->unswept || d->dropped ||
	    now_mono_ns() < d->feed_ns)
		return;
	note_what_was_taken(d);
	if (d->feed >= 0 && (!goes_on(d, state, bytes) || needs_new_trial(d))) {
		xen_drop_helper(d); /* a new one is begun after it */
		return;
	}
	if (!give(d, state, bytes) && d->helper == NULL) {
		qb_log(LOG_ERR, "%s: cannot create the standby domain: %s", d->cfg->name,
		       d->error);
		d->feed_ns = now_mono_ns() + RETRY_NS;
	}
}

/* ---- what can go wrong with it ---- */

/* What Xen refuses twice it would refuse at a takeover. */
static void note_refusal(struct driver *d)
{
	if (d->error[0] == '\0')
		return;
	if (++d->refused >= REFUSED_MAX)
		snprintf(d->unfit, sizeof(d->unfit), "a takeover would fail: "
			 "%.400s", d->error);
}

void xen_forgive(struct driver *d)
{
	d->refused = 0;
	d->unfit[0] = '\0';
}

const char *xen_unfit(struct driver *d)
{
	return d->unfit;
}

void xen_feed_lost(struct driver *d)
{
	bool by_us = d->error[0] == '\0';

	d->closed = false;
	if (d->state == XEN_ACTIVATING) {
		xen_try_again(d, "the takeover has failed, and the checkpoint is intact");
		return;
	}
	qb_log(by_us ? LOG_INFO : LOG_ERR, "%s: the standby domain is gone%s%s",
	       d->cfg->name, by_us ? "" : ": ", d->error);
	note_refusal(d);
	d->feed_ns = now_mono_ns() +
		     (by_us || d->refused == 1 ? FEED_NS : RETRY_NS);
	xen_next_soon(d);
}

/* ---- taking over ---- */

void xen_feed_next(struct driver *d)
{
	if (d->state != XEN_ACTIVATING || d->takes_up)
		return;
	if (d->closed) {
		xen_run_built(d);
	} else if (d->feed >= 0 && !goes_on(d, d->wanted.data, d->wanted.bytes)) {
		xen_drop_helper(d); /* and from there back here */
	} else if (give(d, d->wanted.data, d->wanted.bytes)) {
		d->closed = true;
		xen_feed_hang_up(d); /* the stream ends where the writer does */
	} else if (d->helper == NULL) {
		xen_feed_lost(d);
	}
}

int xen_activate(struct driver *d, const void *state, size_t bytes, char *err,
		 size_t err_bytes)
{
	struct xen_state s;
	int rc;

	if (d->state != XEN_STANDBY || d->leaving)
		return set_err(err, err_bytes, -EINVAL, "no standby is ready");
	d->since_ns = now_mono_ns();
	rc = d->domain_kept ? 0 : xen_state_parse(&s, state, bytes, d->npages, err, err_bytes);
	if (rc < 0)
		return rc;
	d->wanted.bytes = 0;
	if (xen_bytes_add(&d->wanted, state, bytes) < 0)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	d->takes_up = d->domain_kept;
	d->state = XEN_ACTIVATING;
	xen_next(d);
	return 0;
}

bool xen_cancel_activate(struct driver *d)
{
	if (d->state != XEN_ACTIVATING || d->claim == XEN_CLAIM_GUEST || d->leaving)
		return false;
	d->state = XEN_STANDBY;
	d->takes_up = false;
	xen_succeeded(d);
	xen_drop_helper(d);
	xen_next_soon(d);
	return true;
}

void xen_feed_forget(struct driver *d)
{
	xen_feed_hang_up(d);
	d->whole = d->closed = d->takes_up = d->tried = false;
	xen_forgive(d);
	d->feed_ns = 0;
	if (d->unfed.words != NULL)
		page_bitmap_clear_all(&d->unfed);
	free(d->fed.data);
	free(d->wanted.data);
	memset(&d->fed, 0, sizeof(d->fed));
	memset(&d->wanted, 0, sizeof(d->wanted));
}
