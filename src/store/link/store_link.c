/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_link.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "store_faults.h"
#include "store_peer.h"
#include "store_priv.h"
#include "store_words.h"
#include "util.h"
#include "verify.h"
#include "verify_msg.h"

/* As many frames on their way to remusd as the system allows. */
#define SEND_BUFFER (8 << 20)

void link_shut(struct link *l)
{
	shutdown(l->fd, SHUT_RDWR);
}

static int receive(struct link *l, struct store_frame *f)
{
	ssize_t n = recv(l->fd, l->in, STORE_FRAME_MAX + 1, MSG_DONTWAIT);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	if (n <= 0)
		return -ECONNRESET;
	if ((size_t)n > STORE_FRAME_MAX || store_frame_get(l->in, (size_t)n, f) != 0)
		return -EBADMSG;
	if (peer_msg_is(f))
		return store_peer_hear(l, f);
	return verify_msg_type(f) != 0 ? verify_hear(l, f) : 1;
}

int link_wait(struct link *l, int ms, struct store_frame *f)
{
	struct pollfd p[2] = { { .fd = l->fd, .events = POLLIN },
			       { .fd = l->store->news, .events = POLLIN } };
	uint64_t news;
	ssize_t n;

	if (poll(p, 2, ms) < 0 && errno != EINTR)
		return -errno;
	if (p[1].revents != 0) {
		n = read(l->store->news, &news, sizeof(news));
		(void)n;
	}
	return p[0].revents != 0 ? receive(l, f) : 0;
}

/* remusd may wait for us to read before it reads. */
static int wait_for_room(struct link *l)
{
	struct pollfd p = { .fd = l->fd, .events = POLLOUT };
	struct store_frame f;
	int rc;

	if (l->hear != NULL)
		p.events |= POLLIN;
	if (poll(&p, 1, -1) < 0 && errno != EINTR)
		return -errno;
	if ((p.revents & POLLIN) == 0 || l->hear == NULL)
		return 0;
	rc = receive(l, &f);
	return rc == 1 ? l->hear(l->ctx, &f) : rc;
}

int link_put(struct link *l, const uint8_t *frame, size_t bytes)
{
	int rc = 0;

	while (rc == 0) {
		if (send(l->fd, frame, bytes, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0)
			return 0;
		if (errno != EAGAIN && errno != EINTR && errno != ENOBUFS)
			return -ECONNRESET;
		rc = wait_for_room(l);
	}
	return rc;
}

int link_put_number(struct link *l, unsigned int type, uint64_t n)
{
	uint8_t buf[STORE_FRAME_SMALL_MAX];

	return link_put(l, buf, store_frame_put(buf, type, n));
}

int link_tell_settled(struct link *l, struct link_told *told, uint64_t epoch)
{
	uint8_t frame[STORE_FRAME_HEADER_BYTES + WORD_HEAD_BYTES];
	const struct word w = { .what = WORD_SETTLED, .number = epoch };
	uint64_t now = now_boot_ms();

	told->waits = epoch != told->epoch;
	if (!told->waits || now - told->at_ms < store_progress_ms(l->store))
		return 0;
	*told = (struct link_told){ .epoch = epoch, .at_ms = now };
	return link_put(l, frame, word_put(frame, STORE_FRAME_STATE, &w));
}

int link_told_wait_ms(const struct link *l, const struct link_told *told)
{
	return told->waits ? (int)store_progress_ms(l->store) : -1;
}

int link_fail(struct link *l, int rc, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(l->why, sizeof(l->why), fmt, ap);
	va_end(ap);
	return rc != 0 ? rc : -EPROTO;
}

static int run(struct link *l)
{
	static _Atomic uint64_t links;
	struct store_frame f;
	int rc;

	do
		rc = link_wait(l, -1, &f);
	while (rc == 0);
	if (rc != 1)
		return rc;
	l->sync_failures = store_sync_failures(l->store);
	l->store->links.shared_proven = false;
	pthread_rwlock_wrlock(&l->store->epochs.lock);
	l->places = (f.number & STORE_PEER_PLACES) != 0;
	l->takes = f.type == STORE_FRAME_TAKE;
	l->number = ++links;
	pthread_rwlock_unlock(&l->store->epochs.lock);
	f.number &= ~STORE_PEER_ALL;
	if (l->store->config.exposed)
		return link_fail(l, 0,
				 "a disk is encrypted, and state_dir, which would get its writes, is "
				 "not: move state_dir, or set unencrypted_state = allow");
	if (f.type == STORE_FRAME_SEND)
		return link_send(l, f.number);
	if (f.type != STORE_FRAME_TAKE)
		return link_fail(l, 0, "the first message is neither SEND nor TAKE");
	rc = verify_tell_places(l);
	return rc == 0 ? link_take(l, f.number) : rc;
}

static void say_why(struct link *l, int rc)
{
	uint8_t frame[STORE_FRAME_HEADER_BYTES + STORE_FRAME_TEXT_MAX];
	size_t n;

	if (rc == -ECONNRESET)
		return;
	if (l->why[0] == '\0')
		snprintf(l->why, sizeof(l->why), "%s",
			 rc == -EBADMSG ? "an invalid message" : strerror(-rc));
	l->store->config.say(l->why);
	n = strlen(l->why);
	store_frame_put_header(frame, STORE_FRAME_FAILED, n);
	memcpy(frame + STORE_FRAME_HEADER_BYTES, l->why, n);
	l->hear = NULL;
	if (link_put(l, frame, STORE_FRAME_HEADER_BYTES + n) != 0)
		return;
	/* Closing a socket with unread frames resets it, and remusd would miss the reason. */
	shutdown(l->fd, SHUT_WR);
	while (recv(l->fd, l->in, STORE_FRAME_MAX + 1, 0) > 0)
		continue;
}

/* remusd has closed it, before it asked for anything that ends a link. */
static bool is_over(const struct link *l)
{
	struct pollfd p = { .fd = l->fd };

	return poll(&p, 1, 0) > 0;
}

/* The former link's thread leaves soon after it was ended; `links` tells when.  False: a
 * newer one has come meanwhile, or this thread was so late that its link is over. */
static bool begin(struct link *l)
{
	struct store *s = l->store;
	uint64_t number = 0;
	bool newest;

	pthread_rwlock_wrlock(&s->epochs.lock);
	if (!is_over(l)) {
		number = ++s->epochs.newest_link;
		if (s->epochs.link != NULL)
			link_shut(s->epochs.link);
	}
	pthread_rwlock_unlock(&s->epochs.lock);
	pthread_mutex_lock(&s->links.lock);
	pthread_rwlock_wrlock(&s->epochs.lock);
	newest = number == s->epochs.newest_link && !is_over(l);
	if (newest) {
		s->epochs.link = l;
		s->epochs.link_state = STORE_LINK_STATE;
	}
	pthread_rwlock_unlock(&s->epochs.lock);
	return newest;
}

static void end(struct link *l)
{
	struct store *s = l->store;

	pthread_rwlock_wrlock(&s->epochs.lock);
	if (s->epochs.link == l) {
		s->epochs.link = NULL;
		s->epochs.link_state = STORE_LINK_NONE;
		store_end_pace(s);
	}
	pthread_rwlock_unlock(&s->epochs.lock);
	close(l->fd);
	pthread_mutex_unlock(&s->links.lock);
}

void store_link_run(struct store *s, int fd)
{
	struct link l = { .store = s, .fd = fd, .in = malloc(STORE_FRAME_MAX + 1) };
	int size = SEND_BUFFER;

	/* Beyond the system's usual bound where we may. */
	if (setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size)) != 0)
		setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
	if (begin(&l) && l.in != NULL)
		say_why(&l, run(&l));
	end(&l);
	free(l.in);
}
