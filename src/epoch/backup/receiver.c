/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "receiver.h"

#include <errno.h>
#include <poll.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>

#include "intake_apart.h"
#include "page_view.h"
#include "spill_file.h"
#include "sandbox.h"
#include "thread_pool.h"
#include "util.h"

struct receiver {
	uint8_t *image;
	uint64_t npages;
	struct apart *apart;
	unsigned int threads;
	struct thread_pool *pool;   /* of this process; NULL: one thread */
	struct intake_apart *there; /* one of them reads, mostly this */
	struct intake *here;
	struct stage *stage; /* of the one that does */
	uint8_t *device;     /* state of the committed epoch */
	size_t device_bytes, device_cap;
	struct segments *output, *committed_output;
	struct page_bitmap changed;
	struct page_view view; /* of the image, from the first audit on */
	stage_changes_fn *changes;
	void *ctx;
	qb_loop_t *loop; /* NULL: nobody watches */
	void (*news)(void *ctx);
	void *news_ctx;
	bool polls; /* for answers of `there` */
	bool direct;
	int error; /* this process's own, of the open epoch */
	const char *spill_dir; /* NULL: the open epoch gets no file, or has had its chance */
	int spill_fd;	       /* or -1 */
	bool spill_failed;     /* the next attempt at this epoch uses memory */
};

/* ---- an epoch that is too large for memory ---- */

static void begin_spill(struct receiver *r)
{
	size_t bytes = stage_file_bytes(r->npages);
	int fd = spill_file_open(r->spill_dir, &bytes);
	int rc = fd < 0 ? fd : stage_spill(r->stage, fd, bytes);

	r->spill_fd = fd < 0 ? -1 : fd;
	if (rc < 0)
		qb_log(LOG_WARNING,
		       "cannot stage a large checkpoint in %s: %s; it takes up to the guest's size "
		       "in memory instead: see remus-sizing(7)", r->spill_dir,
		       rc == -EMEDIUMTYPE ? "it is not on a disk" : strerror(-rc));
	else
		qb_log(LOG_INFO, "staging the rest of a large checkpoint in %s, up to %zu MiB",
		       r->spill_dir, bytes >> 20);
	if (rc == 0 && r->there != NULL)
		r->error = intake_apart_spill(r->there, fd, bytes);
	r->spill_dir = NULL;
}

static int check_spill(struct receiver *r)
{
	int rc = r->spill_fd < 0 ? 0 : spill_file_error(r->spill_fd);

	if (rc < 0)
		qb_log(LOG_ERR, "cannot write a staged checkpoint: %s: check the disk of state_dir",
		       strerror(-rc));
	return rc;
}

static void end_spill(struct receiver *r, bool idle)
{
	if (r->spill_fd >= 0)
		spill_file_close(r->spill_fd, idle);
	r->spill_fd = -1;
	r->spill_dir = NULL;
}

/* ---- who reads ---- */

static void stop_polling(struct receiver *r)
{
	if (r->polls)
		qb_loop_poll_del(r->loop, intake_apart_fd(r->there));
	r->polls = false;
}

static int32_t on_answer(int32_t fd, int32_t revents, void *data)
{
	struct receiver *r = data;

	(void)fd;
	(void)revents;
	intake_apart_listen(r->there);
	if (intake_apart_lost(r->there))
		stop_polling(r);
	r->news(r->news_ctx);
	return 0;
}

static int start_polling(struct receiver *r)
{
	int rc;

	if (r->loop == NULL || r->there == NULL)
		return 0;
	rc = qb_loop_poll_add(r->loop, QB_LOOP_MED, intake_apart_fd(r->there), POLLIN, r,
			      on_answer);
	r->polls = rc == 0;
	return rc;
}

static void close_intake(struct receiver *r)
{
	stop_polling(r);
	if (r->there == NULL)
		stage_free(r->stage);
	intake_apart_free(r->there);
	intake_free(r->here);
	r->there = NULL;
	r->here = NULL;
	r->stage = NULL;
}

/* A guest is to be protected also where there can be no more threads. */
static void no_threads(const char *job, int rc)
{
	qb_log(LOG_WARNING, "cannot start threads to %s pages: %s; using one thread",
	       job, strerror(-rc));
}

static void start_threads(struct receiver *r, unsigned int asked)
{
	int rc;

	r->threads = thread_pool_size(asked);
	rc = r->threads > 1 ? thread_pool_new(&r->pool, r->threads) : 0;
	if (rc == 0)
		return;
	no_threads("read and commit", rc);
	r->threads = 1;
}

static int open_here(struct receiver *r)
{
	int rc = stage_new(&r->stage, r->image, r->npages);

	if (rc == 0)
		rc = intake_new(&r->here, r->image, r->npages, r->stage, &r->changed);
	if (rc == 0 && r->pool != NULL)
		rc = intake_use_threads(r->here, r->pool);
	if (rc == 0)
		rc = intake_restore(r->here, r->device, r->device_bytes);
	return rc;
}

static int open_there(struct receiver *r)
{
	int rc = intake_apart_new(&r->there, r->apart, r->image, r->npages, r->threads);

	if (rc == 0)
		rc = intake_apart_restore(r->there, r->device, r->device_bytes);
	if (rc == 0)
		rc = start_polling(r);
	if (rc < 0)
		return rc;
	if (intake_apart_threads_error(r->there) < 0)
		no_threads("read", intake_apart_threads_error(r->there));
	r->stage = intake_apart_stage(r->there);
	sandbox_forget(SANDBOX_PAGES);
	return 0;
}

/* Pages are read here only if they never can be read there. */
static int open_one(struct receiver *r)
{
	int rc = r->apart != NULL ? open_there(r) : -EOPNOTSUPP;

	if (rc != -EOPNOTSUPP || r->there != NULL)
		return rc;
	if (r->apart != NULL)
		sandbox_missing(SANDBOX_PAGES, "the guest's memory cannot be shared: put ram_dir on "
					       "a tmpfs");
	return open_here(r);
}

/* S10: a failure costs the epochs that come until a later call succeeds, and nothing else. */
static void open_intake(struct receiver *r)
{
	int rc;

	close_intake(r);
	rc = open_one(r);
	if (rc == 0 && r->pool != NULL)
		rc = stage_use_threads(r->stage, r->pool);
	if (rc == 0) {
		stage_tell(r->stage, r->changes, r->ctx);
		return;
	}
	qb_log(LOG_ERR, "cannot start decoding the peer's pages: %s; the next epoch tries again",
	       strerror(-rc));
	close_intake(r);
}

/* A lost one is replaced when the next epoch begins. */
static void renew(struct receiver *r)
{
	if (r->here != NULL || (r->there != NULL && !intake_apart_lost(r->there)))
		return;
	if (r->there != NULL)
		qb_log(LOG_ERR, "the process that decodes the peer's pages has exited or does not "
		       "respond; starting another");
	if (r->direct) /* which pages it has written is lost with it */
		page_bitmap_set_all(&r->changed);
	open_intake(r);
}

/* ---- the epoch ---- */

int receiver_new(struct receiver **out, uint8_t *image, uint64_t npages,
		 struct apart *apart, unsigned int threads)
{
	struct receiver *r = calloc(1, sizeof(*r));

	if (r == NULL)
		return -ENOMEM;
	r->image = image;
	r->npages = npages;
	r->apart = apart;
	r->spill_fd = -1;
	start_threads(r, threads);
	r->output = segments_new();
	r->committed_output = segments_new();
	if (r->output == NULL || r->committed_output == NULL ||
	    page_bitmap_init(&r->changed, npages) < 0) {
		receiver_free(r);
		return -ENOMEM;
	}
	open_intake(r);
	*out = r;
	return 0;
}

void receiver_free(struct receiver *r)
{
	if (r == NULL)
		return;
	close_intake(r);
	end_spill(r, false);
	thread_pool_free(r->pool);
	segments_free(r->output);
	segments_free(r->committed_output);
	page_view_close(&r->view);
	page_bitmap_free(&r->changed);
	free(r->device);
	free(r);
}

void receiver_tell(struct receiver *r, stage_changes_fn *fn, void *ctx)
{
	r->changes = fn;
	r->ctx = ctx;
	if (r->stage != NULL)
		stage_tell(r->stage, fn, ctx);
}

int receiver_watch(struct receiver *r, qb_loop_t *loop, void (*news)(void *ctx), void *ctx)
{
	r->loop = loop;
	r->news = news;
	r->news_ctx = ctx;
	return start_polling(r);
}

void receiver_begin(struct receiver *r, const struct wire_begin *b)
{
	renew(r);
	r->error = r->stage == NULL ? -EIO : 0;
	segments_clear(r->output);
	r->direct = (b->flags & WIRE_BEGIN_DIRECT) != 0;
	if (r->direct && r->changes != NULL)
		r->changes(r->ctx, r->npages);
	if (r->there != NULL)
		intake_apart_begin(r->there, b);
	else if (r->here != NULL)
		intake_begin(r->here, b);
}

void receiver_may_spill(struct receiver *r, const char *dir)
{
	r->spill_dir = r->direct || r->spill_failed ? NULL : dir;
}

int receiver_pages(struct receiver *r, const uint8_t *payload, size_t len)
{
	if (r->spill_dir != NULL && receiver_records(r) >= spill_after_records(r->npages))
		begin_spill(r);
	if (r->there != NULL)
		return intake_apart_pages(r->there, payload, len);
	return r->here != NULL ? intake_pages(r->here, payload, len) : -EIO;
}

int receiver_device(struct receiver *r, const uint8_t *payload, size_t len)
{
	if (r->there != NULL)
		return intake_apart_device(r->there, payload, len);
	return r->here != NULL ? intake_device(r->here, payload, len) : -EIO;
}

int receiver_error(const struct receiver *r)
{
	return r->error == 0 && r->there != NULL ? intake_apart_error(r->there) : r->error;
}

int receiver_wait(struct receiver *r)
{
	return r->there != NULL ? intake_apart_wait(r->there) : r->error;
}

int receiver_output(struct receiver *r, const uint8_t *payload, size_t len)
{
	const uint8_t *frame;
	size_t at = 0, bytes;
	int more;

	while ((more = wire_get_output_frame(payload, len, &at, &frame,
					     &bytes)) == 1)
		segments_put(r->output, frame, bytes, 0);
	return more;
}

static const void *open_device_state(const struct receiver *r, size_t *bytes)
{
	return r->there != NULL ? intake_apart_device_state(r->there, bytes)
				: intake_device_state(r->here, bytes);
}

/* Room for it is made before anything is committed, which cannot fail. */
static int make_room(struct receiver *r, size_t bytes)
{
	size_t cap = bytes + bytes / 2;
	uint8_t *bigger;

	if (bytes <= r->device_cap)
		return 0;
	bigger = realloc(r->device, cap);
	if (bigger == NULL)
		return -ENOMEM;
	r->device = bigger;
	r->device_cap = cap;
	return 0;
}

bool receiver_matches(struct receiver *r, const struct wire_end *end, char *why,
		      size_t why_bytes)
{
	size_t bytes;

	if (r->there == NULL && r->here == NULL)
		return false;
	if (!(r->there != NULL ? intake_apart_matches(r->there, end, why, why_bytes)
			       : intake_matches(r->here, end, why, why_bytes)))
		return false;
	open_device_state(r, &bytes);
	r->error = make_room(r, bytes);
	if (r->error == 0)
		r->error = check_spill(r);
	if (r->error < 0)
		set_err(why, why_bytes, 0, "cannot store it: %s", strerror(-r->error));
	return r->error == 0;
}

bool receiver_apply(struct receiver *r, uint64_t pages)
{
	return !r->direct && stage_commit_some(r->stage, &r->changed, pages);
}

unsigned int receiver_threads(const struct receiver *r)
{
	return r->threads;
}

int receiver_commit(struct receiver *r)
{
	struct segments *output = r->committed_output;
	const void *state = open_device_state(r, &r->device_bytes);
	int rc;

	if (!r->direct)
		stage_commit(r->stage, &r->changed);
	else if (r->there != NULL) /* what is read here has set the bits itself */
		intake_apart_take_touched(r->there, &r->changed);
	if (r->device_bytes > 0)
		memcpy(r->device, state, r->device_bytes);
	if (r->there != NULL)
		intake_apart_committed(r->there);
	else
		intake_committed(r->here);
	r->committed_output = r->output;
	r->output = output;
	segments_clear(output);
	rc = check_spill(r);
	r->spill_failed = false;
	end_spill(r, true);
	return rc;
}

int receiver_restore(struct receiver *r, const void *device, size_t bytes)
{
	if (make_room(r, bytes) < 0)
		return -ENOMEM;
	if (bytes > 0)
		memcpy(r->device, device, bytes);
	r->device_bytes = bytes;
	page_bitmap_set_all(&r->changed);
	if (r->there == NULL || intake_apart_restore(r->there, device, bytes) < 0)
		open_intake(r);
	return 0;
}

void receiver_seal(struct receiver *r)
{
	stop_polling(r);
	if (r->there != NULL)
		intake_apart_kill(r->there);
}

void receiver_put_output(struct receiver *r, const void *frame, size_t len)
{
	segments_put(r->committed_output, frame, len, 0);
}

void receiver_drop(struct receiver *r)
{
	r->spill_failed |= r->spill_fd >= 0 && receiver_error(r) < 0;
	if (r->there != NULL)
		intake_apart_drop(r->there);
	else if (r->here != NULL)
		intake_drop(r->here);
	end_spill(r, false);
	segments_clear(r->output);
}

uint64_t receiver_records(const struct receiver *r)
{
	if (r->there != NULL)
		return intake_apart_records(r->there);
	return r->here != NULL ? intake_records(r->here) : 0;
}

const void *receiver_device_state(const struct receiver *r, size_t *bytes)
{
	*bytes = r->device_bytes;
	return r->device;
}

int receiver_digests(struct receiver *r, gfn_t first, unsigned int pages, uint32_t *out)
{
	if (r->view.ram == NULL)
		page_view_open(&r->view, r->image);
	return page_view_digests(&r->view, first, pages, out);
}

struct page_bitmap *receiver_changed(struct receiver *r)
{
	return &r->changed;
}

void receiver_drain_output(struct receiver *r, segment_fn *give, void *ctx)
{
	segments_drain(r->committed_output, 0, give, ctx);
}
