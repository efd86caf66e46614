/* SPDX-License-Identifier: GPL-2.0-or-later */
/* intake_apart.c - see intake_apart.h: the process, then who asks it. */
#include "intake_apart.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "page_view.h"
#include "util.h"

/* For one payload, or one look at the digest: no machine is so busy. */
#define ANSWER_S 30

enum what {
	TAKE_BEGIN = 1, TAKE_PAGES, TAKE_DEVICE, TAKE_END, TAKE_COMMITTED, TAKE_DROP,
	TAKE_RESTORE,
};

struct question {
	uint32_t what;
	uint32_t bytes; /* of payload or device state, in the shared file */
	struct wire_begin begin;
	struct wire_end end;
};

/* To all but BEGIN, COMMITTED and DROP. */
struct answer {
	int32_t rc; /* of END: 1, it matches */
	uint32_t device_bytes;
	uint64_t records, staged;
	char why[256];
};

enum { FD_ASK = 0, FD_IMAGE, FD_SHARE, FDS };

struct task {
	uint64_t npages, image_offset;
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
	return WIRE_PAYLOAD_MAX + WIRE_DEVICE_STATE_MAX +
	       page_blocks(page_bitmap_bytes(npages)) * REMUS_PAGE_SIZE;
}

static int share_map(struct share *s, int fd, uint64_t npages)
{
	s->bytes = share_bytes(npages);
	s->payload = map(fd, 0, s->bytes);
	if (s->payload == NULL)
		return -ENOMEM;
	s->device = s->payload + WIRE_PAYLOAD_MAX;
	page_bitmap_place(&s->touched, npages, s->device + WIRE_DEVICE_STATE_MAX);
	return 0;
}

/* ---- the process ---- */

static void answer(struct intake *in, struct stage *stage, struct share *s,
		   const struct question *q, struct answer *a)
{
	const void *state;
	size_t bytes;

	switch (q->what) {
	case TAKE_PAGES: a->rc = intake_pages(in, s->payload, q->bytes); break;
	case TAKE_DEVICE: a->rc = intake_device(in, s->payload, q->bytes); break;
	case TAKE_RESTORE: a->rc = intake_restore(in, s->device, q->bytes); break;
	case TAKE_END:
		a->rc = intake_matches(in, &q->end, a->why, sizeof(a->why));
		state = intake_device_state(in, &bytes);
		if (a->rc == 0)
			break;
		if (bytes > 0)
			memcpy(s->device, state, bytes);
		a->device_bytes = (uint32_t)bytes;
		break;
	default: a->rc = -EINVAL;
	}
	a->records = intake_records(in);
	a->staged = stage_count(stage);
}

static void serve(struct intake *in, struct stage *stage, struct share *s, int fd)
{
	struct question q;

	while (recv(fd, &q, sizeof(q), 0) == sizeof(q)) {
		struct answer a = { .rc = 0 };

		alarm(ANSWER_S); /* its end, when it never comes to one */
		if (q.what == TAKE_BEGIN)
			intake_begin(in, &q.begin);
		else if (q.what == TAKE_COMMITTED)
			intake_committed(in);
		else if (q.what == TAKE_DROP)
			intake_drop(in);
		else
			answer(in, stage, s, &q, &a);
		alarm(0);
		if (q.what != TAKE_BEGIN && q.what != TAKE_COMMITTED &&
		    q.what != TAKE_DROP &&
		    send(fd, &a, sizeof(a), MSG_NOSIGNAL) != sizeof(a))
			return;
	}
}

static void intake_process(const void *data, const int *fd)
{
	const struct task *t = data;
	size_t image_bytes = t->npages * REMUS_PAGE_SIZE;
	struct intake *in;
	struct stage *stage;
	struct share s;
	uint8_t *image;

	prctl(PR_SET_NAME, "remusd-pages");
	image = map(fd[FD_IMAGE], t->image_offset, image_bytes);
	if (image == NULL || share_map(&s, fd[FD_SHARE], t->npages) < 0 ||
	    stage_new_shared(&stage, image, t->npages, fd[FD_SHARE], s.bytes) < 0 ||
	    intake_new(&in, image, t->npages, stage, &s.touched) < 0)
		return;
	serve(in, stage, &s, fd[FD_ASK]);
}

/* ---- who asks ---- */

struct intake_apart {
	int fd;
	struct share share;
	struct stage *stage;
	size_t device_bytes;
	uint64_t records;
	bool lost;
};

static int begin(struct intake_apart *in, struct apart *a, uint8_t *image, int image_fd,
		 uint64_t image_offset, uint64_t npages, int share_fd)
{
	const struct timeval late = { .tv_sec = ANSWER_S };
	const struct task t = { npages, image_offset };
	int ends[2], fd[FDS], rc = share_map(&in->share, share_fd, npages);

	if (rc == 0)
		rc = stage_new_shared(&in->stage, image, npages, share_fd,
				      in->share.bytes);
	if (rc < 0)
		return rc;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	in->fd = ends[0];
	setsockopt(in->fd, SOL_SOCKET, SO_RCVTIMEO, &late, sizeof(late));
	fd[FD_ASK] = ends[1];
	fd[FD_IMAGE] = image_fd;
	fd[FD_SHARE] = share_fd;
	rc = apart_begin(a, intake_process, &t, sizeof(t), fd, FDS);
	close(ends[1]);
	return rc;
}

int intake_apart_new(struct intake_apart **out, struct apart *a, uint8_t *image,
		     uint64_t npages)
{
	struct intake_apart *in = calloc(1, sizeof(*in));
	int fd = memfd_create("remus-pages", MFD_CLOEXEC), rc = 0;
	struct page_view view;

	page_view_open(&view, image);
	if (in == NULL || fd < 0)
		rc = -ENOMEM;
	else if (view.fd < 0)
		rc = -EOPNOTSUPP;
	else if (ftruncate(fd, (off_t)(share_bytes(npages) + stage_file_bytes(npages))) < 0)
		rc = -errno;
	if (in != NULL)
		in->fd = -1;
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
	if (in->fd >= 0)
		close(in->fd); /* that ends the process */
	stage_free(in->stage);
	if (in->share.payload != NULL)
		munmap(in->share.payload, in->share.bytes);
	free(in);
}

bool intake_apart_lost(const struct intake_apart *in)
{
	return in->lost;
}

struct stage *intake_apart_stage(struct intake_apart *in)
{
	return in->stage;
}

static int tell(struct intake_apart *in, const struct question *q)
{
	if (!in->lost && send(in->fd, q, sizeof(*q), MSG_NOSIGNAL) != sizeof(*q))
		in->lost = true;
	return in->lost ? -EIO : 0;
}

/* What it says is not believed where it could do harm. */
static int ask(struct intake_apart *in, const struct question *q, struct answer *a)
{
	ssize_t n;

	if (tell(in, q) < 0)
		return -EIO;
	do {
		n = recv(in->fd, a, sizeof(*a), 0);
	} while (n < 0 && errno == EINTR);
	if (n != sizeof(*a) || a->rc > 1 || a->rc < -4095 ||
	    a->device_bytes > WIRE_DEVICE_STATE_MAX) {
		in->lost = true;
		return -EIO;
	}
	a->why[sizeof(a->why) - 1] = '\0';
	in->records = a->records;
	return a->rc;
}

void intake_apart_begin(struct intake_apart *in, const struct wire_begin *b)
{
	struct question q = { .what = TAKE_BEGIN, .begin = *b };

	in->records = 0;
	tell(in, &q);
}

static int take(struct intake_apart *in, enum what what, const uint8_t *payload,
		size_t len)
{
	struct question q = { .what = what, .bytes = (uint32_t)len };
	struct answer a;

	if (len > WIRE_PAYLOAD_MAX)
		return -EBADMSG;
	memcpy(in->share.payload, payload, len);
	return ask(in, &q, &a);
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
		set_err(why, why_bytes, rc, "the process that reads it has ended");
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
	const struct question q = { .what = TAKE_COMMITTED };

	tell(in, &q);
}

void intake_apart_drop(struct intake_apart *in)
{
	const struct question q = { .what = TAKE_DROP };

	stage_follow(in->stage, 0);
	tell(in, &q);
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
