/* SPDX-License-Identifier: GPL-2.0-or-later */
/* intake_apart.c - see intake_apart.h: the process, then who asks it. */
#include "intake_apart.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#include "handshake.h"
#include "jailed.h"
#include "page_view.h"
#include "spill_file.h"
#include "thread_pool.h"
#include "util.h"

/* For one payload, or one look at the digest: no machine is so busy. */
#define ANSWER_S 30
/* Payloads fill one of two buffers while the process reads the other.  The questions about
 * both must fit into the socket, and END waits for all of them. */
#define BUFFER_BYTES WIRE_PAYLOAD_MAX
#define BUFFER_PAYLOADS 16u

enum what {
	TAKE_BEGIN = 1, TAKE_PAGES, TAKE_DEVICE, TAKE_END, TAKE_COMMITTED, TAKE_DROP,
	TAKE_RESTORE,
	TAKE_MARK, /* a buffer is full */
	TAKE_WAIT,
	TAKE_SPILL, /* the next message has the file, and its size */
};

struct question {
	uint32_t what;
	uint32_t bytes; /* of payload or device state, in the shared file */
	uint32_t at;	/* of a payload, in the buffers */
	uint64_t number; /* from 1 on */
	struct wire_begin begin;
	struct wire_end end;
};

/* To all but BEGIN, COMMITTED and DROP; to a payload only if there is news. */
struct answer {
	uint64_t number;
	uint32_t what;
	int32_t rc; /* of END: 1, it matches */
	int32_t threads_rc;
	uint32_t device_bytes;
	uint64_t records, staged;
	char why[256];
};

enum { FD_ASK = 0, FD_IMAGE, FD_SHARE, FDS };

struct task {
	uint64_t npages, image_offset, threads;
};

/* The shared file, and behind it the stage's. */
struct share {
	uint8_t *payload;
	uint8_t *device;
	struct page_bitmap touched;
	size_t bytes;
};

static void *map(int fd, uint64_t offset, size_t bytes)
{
	void *p = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_NORESERVE,
		       fd, (off_t)offset);

	return p == MAP_FAILED ? NULL : p;
}

static size_t share_bytes(uint64_t npages)
{
	return 2 * BUFFER_BYTES + WIRE_DEVICE_STATE_MAX +
	       page_blocks(page_bitmap_bytes(npages)) * REMUS_PAGE_SIZE;
}

static int share_map(struct share *s, int fd, uint64_t npages)
{
	s->bytes = share_bytes(npages);
	s->payload = map(fd, 0, s->bytes);
	if (s->payload == NULL)
		return -ENOMEM;
	s->device = s->payload + 2 * BUFFER_BYTES;
	page_bitmap_place(&s->touched, npages, s->device + WIRE_DEVICE_STATE_MAX);
	return 0;
}

/* ---- the process ---- */

struct reader {
	struct intake *in;
	struct stage *stage;
	struct share *share;
	uint64_t told; /* records */
	int error;     /* of the open epoch, whose other payloads are skipped */
	bool has_threads;
	int threads_rc;
	timer_t deadline;
};

/* True: there is news. */
static bool read_payload(struct reader *r, const struct question *q)
{
	const uint8_t *payload = r->share->payload + q->at;

	if (r->error < 0)
		return false;
	r->error = q->what == TAKE_PAGES ? intake_pages(r->in, payload, q->bytes)
					 : intake_device(r->in, payload, q->bytes);
	if (r->error == 0 && intake_records(r->in) - r->told < PACE_TOLD_RECORDS)
		return false;
	r->told = intake_records(r->in);
	return true;
}

static int read_end(struct reader *r, const struct question *q, struct answer *a)
{
	const void *state;
	size_t bytes;

	if (r->error < 0 || !intake_matches(r->in, &q->end, a->why, sizeof(a->why)))
		return r->error;
	state = intake_device_state(r->in, &bytes);
	if (bytes > 0)
		memcpy(r->share->device, state, bytes);
	a->device_bytes = (uint32_t)bytes;
	return 1;
}

static int take_spill_file(struct reader *r, int socket)
{
	size_t bytes;
	int fd = spill_file_receive(socket, &bytes), rc;

	if (fd < 0)
		return fd;
	rc = stage_spill(r->stage, fd, bytes);
	close(fd);
	return rc;
}

/* True: `a` is to be sent. */
static bool answer(struct reader *r, int fd, const struct question *q, struct answer *a)
{
	switch (q->what) {
	case TAKE_BEGIN:
		intake_begin(r->in, &q->begin);
		r->told = 0;
		r->error = 0;
		return false;
	case TAKE_COMMITTED: intake_committed(r->in); return false;
	case TAKE_DROP: intake_drop(r->in); return false;
	case TAKE_PAGES:
	case TAKE_DEVICE:
		if (!read_payload(r, q))
			return false;
		a->rc = r->error;
		break;
	case TAKE_RESTORE: a->rc = intake_restore(r->in, r->share->device, q->bytes); break;
	case TAKE_SPILL: a->rc = take_spill_file(r, fd); break;
	case TAKE_END: a->rc = read_end(r, q, a); break;
	default: a->rc = r->error;
	}
	a->records = intake_records(r->in);
	a->staged = stage_count(r->stage);
	return true;
}

/* The process is killed after so long; 0: never.  Not alarm(): SIGALRM is blocked (signals.h). */
static void set_deadline(const struct reader *r, time_t seconds)
{
	timer_settime(r->deadline, 0, &(struct itimerspec){ .it_value.tv_sec = seconds }, NULL);
}

/* False: nobody listens any more. */
static bool serve_one(struct reader *r, int fd, const struct question *q)
{
	struct answer a = { .number = q->number, .what = q->what, .threads_rc = r->threads_rc };
	bool answers;

	set_deadline(r, ANSWER_S); /* its end, when it never comes to one */
	answers = answer(r, fd, q, &a);
	set_deadline(r, 0);
	return !answers || send(fd, &a, sizeof(a), MSG_NOSIGNAL) == sizeof(a);
}

/* Adds the questions that wait behind q[0], up to the first that is not about pages: the further
 * this process is behind, the more its threads have to share.  Returns how many there are. */
static unsigned int look_ahead(struct reader *r, int fd, struct question q[INTAKE_EXPECT_MAX])
{
	struct intake_payload p[INTAKE_EXPECT_MAX];
	unsigned int n = 1, payloads = 0;

	while (q[n - 1].what == TAKE_PAGES) {
		p[payloads++] = (struct intake_payload){ r->share->payload + q[n - 1].at,
							 q[n - 1].bytes };
		if (n == INTAKE_EXPECT_MAX || recv(fd, &q[n], sizeof(*q), MSG_DONTWAIT) != sizeof(*q))
			break;
		n++;
	}
	if (payloads > 1) {
		set_deadline(r, ANSWER_S);
		intake_expect(r->in, p, payloads);
	}
	return n;
}

static void serve(struct reader *r, int fd)
{
	struct question q[INTAKE_EXPECT_MAX];

	while (recv(fd, q, sizeof(*q), 0) == sizeof(*q)) {
		unsigned int n = r->has_threads && r->error == 0 ? look_ahead(r, fd, q) : 1;

		for (unsigned int i = 0; i < n; i++)
			if (!serve_one(r, fd, &q[i]))
				return;
	}
}

/* They inherit the jail, and end with the process. */
static void start_threads(struct reader *r, unsigned int threads)
{
	struct thread_pool *pool;

	r->threads_rc = thread_pool_new(&pool, threads);
	if (r->threads_rc == 0)
		r->threads_rc = intake_use_threads(r->in, pool);
	r->has_threads = r->threads_rc == 0;
	if (!r->has_threads)
		thread_pool_free(pool);
}

static void intake_process(const void *data, const int *fd)
{
	const struct task *t = data;
	size_t image_bytes = t->npages * REMUS_PAGE_SIZE;
	struct share s;
	struct reader r = { .share = &s };
	struct sigevent killed = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL };
	uint8_t *image;

	prctl(PR_SET_NAME, "remusd-pages");
	image = map(fd[FD_IMAGE], t->image_offset, image_bytes);
	if (image == NULL || share_map(&s, fd[FD_SHARE], t->npages) < 0 ||
	    timer_create(CLOCK_MONOTONIC, &killed, &r.deadline) < 0 ||
	    stage_new_shared(&r.stage, image, t->npages, fd[FD_SHARE], s.bytes) < 0 ||
	    intake_new(&r.in, image, t->npages, r.stage, &s.touched) < 0)
		return;
	if (t->threads > 1)
		start_threads(&r, (unsigned int)t->threads);
	serve(&r, fd[FD_ASK]);
}

/* ---- who asks ---- */

struct intake_apart {
	struct apart_worker *worker; /* NULL: it is lost */
	int fd;
	struct share share;
	struct stage *stage;
	size_t device_bytes;
	uint64_t records;
	uint64_t asked, answered; /* numbers of questions */
	uint64_t begun;		  /* answers to those before are of another epoch */
	uint64_t mark;		  /* its answer frees the other buffer */
	unsigned int buffer, payloads;
	size_t filled;
	unsigned int threads;
	int error, threads_error;
	bool direct; /* the open epoch */
};

/* The only way to give the process up: it is never left to wake and write to the image. */
void intake_apart_kill(struct intake_apart *in)
{
	apart_kill(in->worker);
	in->worker = NULL;
}

static int begin(struct intake_apart *in, struct apart *a, uint8_t *image, int image_fd,
		 uint64_t image_offset, uint64_t npages, int share_fd)
{
	const struct timeval late = { .tv_usec = APART_LOOK_MS * 1000L };
	const struct task t = { npages, image_offset, in->threads };
	int ends[2], fd[FDS], rc = share_map(&in->share, share_fd, npages);

	if (rc == 0)
		rc = stage_new_shared(&in->stage, image, npages, share_fd,
				      in->share.bytes);
	if (rc < 0)
		return rc;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	in->fd = ends[0];
	fd[FD_ASK] = ends[1];
	fd[FD_IMAGE] = image_fd;
	fd[FD_SHARE] = share_fd;
	if (setsockopt(in->fd, SOL_SOCKET, SO_RCVTIMEO, &late, sizeof(late)) < 0 ||
	    setsockopt(in->fd, SOL_SOCKET, SO_SNDTIMEO, &late, sizeof(late)) < 0)
		rc = -errno;
	else
		rc = apart_begin(&in->worker, a, intake_process, &t, sizeof(t), fd, FDS);
	close(ends[1]);
	return rc;
}

int intake_apart_new(struct intake_apart **out, struct apart *a, uint8_t *image,
		     uint64_t npages, unsigned int threads)
{
	struct intake_apart *in = calloc(1, sizeof(*in));
	int fd = memfd_create("remus-pages", MFD_CLOEXEC), rc = 0;
	struct page_view view;

	page_view_open(&view, image);
	if (in == NULL || fd < 0)
		rc = -ENOMEM;
	else if (view.fd < 0)
		rc = view.error < 0 ? view.error : -EOPNOTSUPP;
	else if (ftruncate(fd, (off_t)(share_bytes(npages) + stage_file_bytes(npages))) < 0)
		rc = -errno;
	if (in != NULL)
		*in = (struct intake_apart){ .fd = -1, .threads = threads };
	if (rc == 0)
		rc = begin(in, a, image, view.fd, view.offset, npages, fd);
	if (fd >= 0)
		close(fd);
	page_view_close(&view);
	if (rc < 0)
		intake_apart_free(in);
	else
		*out = in;
	return rc;
}

void intake_apart_free(struct intake_apart *in)
{
	if (in == NULL)
		return;
	intake_apart_kill(in);
	if (in->fd >= 0)
		close(in->fd);
	stage_free(in->stage);
	if (in->share.payload != NULL)
		munmap(in->share.payload, in->share.bytes);
	free(in);
}

bool intake_apart_lost(const struct intake_apart *in)
{
	return in->worker == NULL;
}

int intake_apart_threads_error(const struct intake_apart *in)
{
	return in->threads_error;
}

struct stage *intake_apart_stage(struct intake_apart *in)
{
	return in->stage;
}

int intake_apart_fd(const struct intake_apart *in)
{
	return in->fd;
}

int intake_apart_error(const struct intake_apart *in)
{
	return in->worker == NULL ? -EIO : in->error;
}

/* After a call that may block has failed. */
static bool try_again(struct intake_apart *in, struct apart_wait *wait)
{
	return errno == EINTR || (errno == EAGAIN && apart_may_answer(in->worker, wait));
}

/* The socket has room for all that can be unread, unless the process stands still. */
static void tell(struct intake_apart *in, struct question *q)
{
	struct apart_wait wait = { 0 };

	q->number = ++in->asked;
	while (in->worker != NULL && send(in->fd, q, sizeof(*q), MSG_NOSIGNAL) < 0)
		if (!try_again(in, &wait))
			intake_apart_kill(in);
}

/* One answer; false: none.  What it says is not believed where it could do harm. */
static bool hear(struct intake_apart *in, struct answer *a, int flags)
{
	struct apart_wait wait = { 0 };
	ssize_t n;

	if (in->worker == NULL)
		return false;
	do {
		n = recv(in->fd, a, sizeof(*a), flags);
		if (n < 0 && errno == EAGAIN && flags == MSG_DONTWAIT)
			return false;
	} while (n < 0 && try_again(in, &wait));
	if (n != sizeof(*a) || a->rc > 1 || a->rc < -4095 || a->threads_rc > 0 ||
	    a->threads_rc < -4095 || a->device_bytes > WIRE_DEVICE_STATE_MAX ||
	    a->number <= in->answered || a->number > in->asked) {
		intake_apart_kill(in);
		return false;
	}
	a->why[sizeof(a->why) - 1] = '\0';
	in->answered = a->number;
	in->threads_error = a->threads_rc;
	if (a->number < in->begun || a->what == TAKE_MARK)
		return true;
	in->records = a->records;
	if (in->error == 0 && a->rc < 0)
		in->error = a->rc;
	return true;
}

void intake_apart_listen(struct intake_apart *in)
{
	struct answer a;

	hear(in, &a, MSG_DONTWAIT);
}

static int ask(struct intake_apart *in, struct question *q, struct answer *a)
{
	tell(in, q);
	do {
		if (!hear(in, a, 0))
			return -EIO;
	} while (a->number < q->number);
	in->filled = in->payloads = 0; /* all is read */
	return a->rc;
}

int intake_apart_wait(struct intake_apart *in)
{
	struct answer a;

	if (in->payloads > 0)
		ask(in, &(struct question){ .what = TAKE_WAIT }, &a);
	return intake_apart_error(in);
}

int intake_apart_spill(struct intake_apart *in, int fd, size_t bytes)
{
	int rc = intake_apart_wait(in); /* then the socket has room */

	if (rc < 0)
		return rc;
	tell(in, &(struct question){ .what = TAKE_SPILL });
	if (jailed_send(in->fd, &bytes, sizeof(bytes), &fd, 1) < 0)
		intake_apart_kill(in);
	return intake_apart_error(in);
}

void intake_apart_begin(struct intake_apart *in, const struct wire_begin *b)
{
	tell(in, &(struct question){ .what = TAKE_BEGIN, .begin = *b });
	in->begun = in->asked;
	in->direct = (b->flags & WIRE_BEGIN_DIRECT) != 0;
	in->records = 0;
	in->error = 0;
}

static void switch_buffers(struct intake_apart *in)
{
	struct answer a;

	tell(in, &(struct question){ .what = TAKE_MARK });
	while (in->answered < in->mark && hear(in, &a, 0))
		;
	in->mark = in->asked;
	in->buffer ^= 1;
	in->filled = in->payloads = 0;
}

static int take(struct intake_apart *in, enum what what, const uint8_t *payload,
		size_t len)
{
	struct question q = { .what = what, .bytes = (uint32_t)len };

	if (len > WIRE_PAYLOAD_MAX)
		return -EBADMSG;
	if (len > BUFFER_BYTES - in->filled || in->payloads == BUFFER_PAYLOADS)
		switch_buffers(in);
	q.at = (uint32_t)(in->buffer * BUFFER_BYTES + in->filled);
	memcpy(in->share.payload + q.at, payload, len);
	in->filled += len;
	in->payloads++;
	tell(in, &q);
	return intake_apart_error(in);
}

int intake_apart_pages(struct intake_apart *in, const uint8_t *payload, size_t len)
{
	return take(in, TAKE_PAGES, payload, len);
}

int intake_apart_device(struct intake_apart *in, const uint8_t *payload, size_t len)
{
	return take(in, TAKE_DEVICE, payload, len);
}

bool intake_apart_matches(struct intake_apart *in, const struct wire_end *end, char *why,
			  size_t why_bytes)
{
	struct question q = { .what = TAKE_END, .end = *end };
	struct answer a;
	int rc = ask(in, &q, &a);

	if (rc < 0)
		set_err(why, why_bytes, rc, "%s",
			in->worker == NULL ? "the decoding process is lost" : "a payload is invalid");
	else if (rc == 0)
		set_err(why, why_bytes, 0, "%s", a.why);
	if (rc != 1)
		return false;
	in->device_bytes = a.device_bytes;
	stage_follow(in->stage, a.staged);
	return true;
}

const void *intake_apart_device_state(const struct intake_apart *in, size_t *bytes)
{
	*bytes = in->device_bytes;
	return in->share.device;
}

void intake_apart_take_touched(struct intake_apart *in, struct page_bitmap *changed)
{
	page_bitmap_take_placed(changed, in->share.touched.words);
}

uint64_t intake_apart_records(const struct intake_apart *in)
{
	return in->records;
}

void intake_apart_committed(struct intake_apart *in)
{
	tell(in, &(struct question){ .what = TAKE_COMMITTED });
}

void intake_apart_drop(struct intake_apart *in)
{
	if (in->direct) /* it must write nothing after this */
		intake_apart_wait(in);
	stage_follow(in->stage, 0);
	stage_drop(in->stage);
	tell(in, &(struct question){ .what = TAKE_DROP });
}

int intake_apart_restore(struct intake_apart *in, const void *device, size_t bytes)
{
	struct question q = { .what = TAKE_RESTORE, .bytes = (uint32_t)bytes };
	struct answer a;

	if (bytes > WIRE_DEVICE_STATE_MAX)
		return -ENOMEM;
	if (bytes > 0)
		memcpy(in->share.device, device, bytes);
	return ask(in, &q, &a);
}
