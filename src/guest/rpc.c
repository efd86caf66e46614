/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rpc.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "loop.h"
#include "util.h"

_Static_assert(sizeof(struct rpc_page) <= RPC_BULK_OFFSET, "the page is too large");
_Static_assert(RPC_CALLS <= 64, "a call has no bit in `served`");

#define ERRNO_MAX 4095

struct slot {
	enum { SLOT_FREE = 0, SLOT_POSTED, SLOT_REPLIED } state;
	int rc;
	uint64_t value;
	rpc_reply_fn fn;
	void *ctx;
};

struct rpc {
	qb_loop_t *loop;
	int fd; /* -1: broken */
	struct rpc_page *page;
	size_t file_bytes;
	struct slot slot[RPC_CALLS];
	struct loop_soon soon; /* for the replies that rpc_await() has read on its way */
	bool delivering, closed;
};

/* ---- replies ---- */

static void disconnect(struct rpc *c)
{
	if (c->fd < 0)
		return;
	loop_close(c->loop, &c->fd);
	for (struct slot *s = c->slot; s < c->slot + RPC_CALLS; s++) {
		if (s->state != SLOT_POSTED)
			continue;
		s->state = SLOT_REPLIED;
		s->rc = -EPIPE;
		s->value = 0;
	}
}

/* Reads one packet, if there is one. */
static void receive(struct rpc *c)
{
	struct rpc_packet p;
	ssize_t n = recv(c->fd, &p, sizeof(p), MSG_DONTWAIT | MSG_TRUNC);

	if (n < 0 && !socket_is_closed(errno))
		return;
	if (n != sizeof(p) || p.call >= RPC_CALLS || c->slot[p.call].state != SLOT_POSTED ||
	    p.rc > 0 || p.rc < -ERRNO_MAX) {
		disconnect(c);
		return;
	}
	c->slot[p.call].state = SLOT_REPLIED;
	c->slot[p.call].rc = p.rc == -ETIMEDOUT ? -EIO : p.rc; /* see rpc_await() */
	c->slot[p.call].value = p.value;
}

static void receive_within(struct rpc *c, uint64_t ns)
{
	struct pollfd p = { .fd = c->fd, .events = POLLIN };
	struct timespec t = { (time_t)(ns / 1000000000), (long)(ns % 1000000000) };

	if (c->fd >= 0 && ppoll(&p, 1, &t, NULL) > 0)
		receive(c);
}

static struct slot *next_for_listener(struct rpc *c)
{
	for (struct slot *s = c->slot; s < c->slot + RPC_CALLS; s++)
		if (s->state == SLOT_REPLIED && s->fn != NULL)
			return s;
	return NULL;
}

static void deliver(void *data)
{
	struct rpc *c = data;
	struct slot *s;

	if (c->delivering)
		return;
	c->delivering = true;
	while (!c->closed && (s = next_for_listener(c)) != NULL) {
		s->state = SLOT_FREE;
		s->fn(s->ctx, s->rc, s->value);
	}
	c->delivering = false;
	if (c->closed)
		free(c);
}

static int on_fd(__attribute__((unused)) int32_t fd, __attribute__((unused)) int32_t revents,
		 void *data)
{
	receive(data);
	deliver(data);
	return 0;
}

void rpc_listen(struct rpc *c, enum rpc_call call, rpc_reply_fn fn, void *ctx)
{
	if (c == NULL)
		return;
	c->slot[call].fn = fn;
	c->slot[call].ctx = ctx;
}

void rpc_wait(struct rpc *c, uint64_t us)
{
	if (c == NULL)
		return;
	if (next_for_listener(c) == NULL)
		receive_within(c, us * 1000);
	deliver(c);
}

int rpc_await(struct rpc *c, enum rpc_call call, uint64_t us, uint64_t *value)
{
	uint64_t now = now_mono_ns(), end = now + us * 1000;
	struct slot *s;

	if (!rpc_outstanding(c, call))
		return -EINVAL;
	s = &c->slot[call];
	for (; s->state == SLOT_POSTED && now <= end; now = now_mono_ns())
		receive_within(c, end - now);
	/* If this host was stalled, the reply may lie behind others. */
	for (int i = 0; s->state == SLOT_POSTED && i < RPC_CALLS; i++)
		receive(c);
	if (!c->delivering && next_for_listener(c) != NULL)
		(void)loop_soon(&c->soon); /* else with the next packet */
	if (s->state == SLOT_POSTED)
		return -ETIMEDOUT;
	s->state = SLOT_FREE;
	if (value != NULL)
		*value = s->value;
	return s->rc;
}

/* ---- calls ---- */

bool rpc_serves(const struct rpc *c, enum rpc_call call)
{
	return c != NULL && c->fd >= 0 && (atomic_load(&c->page->served) >> call & 1) != 0;
}

bool rpc_outstanding(const struct rpc *c, enum rpc_call call)
{
	return c != NULL && c->slot[call].state != SLOT_FREE;
}

int rpc_post(struct rpc *c, enum rpc_call call, uint64_t value)
{
	const struct rpc_packet p = { .call = call, .value = value };

	if (!rpc_serves(c, call))
		return -EOPNOTSUPP;
	if (rpc_outstanding(c, call))
		return -EBUSY;
	if (send(c->fd, &p, sizeof(p), MSG_DONTWAIT | MSG_NOSIGNAL) < 0)
		return -errno;
	c->slot[call].state = SLOT_POSTED;
	return 0;
}

/* ---- its life ---- */

int rpc_socket(const struct rpc *c)
{
	return c != NULL ? c->fd : -1;
}

struct rpc_page *rpc_page(const struct rpc *c)
{
	return c->page;
}

void *rpc_bulk(const struct rpc *c)
{
	return (uint8_t *)c->page + RPC_BULK_OFFSET;
}

struct named_list rpc_annex(const struct rpc *c)
{
	return rpc_annex_of(c->page, c->file_bytes - RPC_ANNEX_BYTES - RPC_BULK_OFFSET);
}

/* Sealed: a QEMU that could shorten the file would end remusd with SIGBUS. */
static int share_file(struct rpc *c, size_t bulk_bytes, int *fd)
{
	void *p;

	c->file_bytes = RPC_BULK_OFFSET + bulk_bytes + RPC_ANNEX_BYTES;
	*fd = memfd_create("remus-rpc", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	if (*fd < 0 || ftruncate(*fd, (off_t)c->file_bytes) < 0 ||
	    fcntl(*fd, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) < 0)
		return -errno;
	p = mmap(NULL, c->file_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, *fd, 0);
	if (p == MAP_FAILED)
		return -errno;
	c->page = p;
	c->page->magic = RPC_MAGIC;
	c->page->bulk_bytes = bulk_bytes;
	c->page->has_annex = true;
	return 0;
}

static int share_socket(struct rpc *c, int *fd)
{
	int pair[2], rc;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
		return -errno;
	*fd = pair[1];
	rc = qb_loop_poll_add(c->loop, QB_LOOP_HIGH, pair[0], POLLIN, c, on_fd);
	if (rc < 0)
		close(pair[0]);
	else
		c->fd = pair[0];
	return rc;
}

int rpc_open(struct rpc **out, qb_loop_t *loop, size_t bulk_bytes, int theirs[RPC_FDS])
{
	struct rpc *c = calloc(1, sizeof(*c));
	int rc;

	*out = NULL;
	theirs[RPC_FD_SOCKET] = theirs[RPC_FD_FILE] = -1;
	if (c == NULL)
		return -ENOMEM;
	c->loop = loop;
	c->fd = -1;
	loop_soon_init(&c->soon, loop, deliver, c);
	rc = share_file(c, bulk_bytes, &theirs[RPC_FD_FILE]);
	if (rc == 0)
		rc = share_socket(c, &theirs[RPC_FD_SOCKET]);
	if (rc == 0) {
		*out = c;
		return 0;
	}
	for (int i = 0; i < RPC_FDS; i++) {
		if (theirs[i] >= 0)
			close(theirs[i]);
		theirs[i] = -1;
	}
	rpc_close(c);
	return rc;
}

void rpc_close(struct rpc *c)
{
	if (c == NULL)
		return;
	disconnect(c);
	loop_soon_cancel(&c->soon);
	if (c->page != NULL)
		munmap(c->page, c->file_bytes);
	c->closed = true;
	if (!c->delivering)
		free(c);
}
