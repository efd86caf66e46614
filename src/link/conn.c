/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * conn.c - see conn.h.
 *
 *   CONNECTING --TCP is up--> HANDSHAKE --key proved--> UP
 *        '------------------------'---------------------'--> DEAD
 *
 * Everything begins in one of three loop callbacks: on_fd(), on_timer() and
 * on_kick().  Each holds the conn (hold/let_go) while owner's callbacks run, so
 * that conn_close() from inside one frees it only when the last has returned.
 *
 * What no poll would tell (bytes that TLS holds, a wish for room()) comes back
 * through a kick: a timer of 0 ns.  It is no qb_loop job, because qb_loop may
 * sleep up to 50 ms before it runs a job when there is nothing else to do.
 */
#include "conn_priv.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <linux/sockios.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "resting_timer.h"
#include "util.h"

#define PRIORITY QB_LOOP_MED
#define UNREAD_MS 60000u

static int32_t on_fd(int32_t fd, int32_t revents, void *data);
static void tell_silence(struct conn *c)
{
	uint64_t beat_ms = c->heartbeat_ms;
	uint64_t after_ms = max_u64(c->timeout_ms, 5 * beat_ms) - 3 * beat_ms;
	bool silent = !c->waits && now_mono_ns() - c->received_ns >= after_ms * NS_PER_MS;

	if (c->on_silence == NULL || silent == c->is_silent)
		return;
	c->is_silent = silent;
	c->on_silence(c->silence_ctx, silent);
}

static void on_timer(void *data);
static void on_kick(void *data);

/* What a second attempt needs. */
struct redial {
	struct conn_params params;
	struct sockaddr_storage addr;
	socklen_t addr_bytes;
	uint8_t copies[]; /* the key, then the identity */
};

static int redial(struct conn *c, char *err, size_t err_bytes);

/* ---- life and death ---- */

static void forget_redial(struct conn *c)
{
	if (c->redial != NULL)
		explicit_bzero(c->redial->copies, c->redial->params.psk_bytes);
	free(c->redial);
	c->redial = NULL;
}

static void conn_free(struct conn *c)
{
	forget_redial(c);
	ring_free(&c->out);
	free(c->in);
	free(c);
}

static void hold(struct conn *c)
{
	c->holds++;
}

static void let_go(struct conn *c)
{
	if (--c->holds == 0 && c->state == DEAD)
		conn_free(c);
}

/* Give everything back but the memory; no event comes from here on. */
void conn_tear_down(struct conn *c)
{
	c->state = DEAD;
	loop_timer_cancel(&c->timer);
	loop_timer_cancel(&c->kick);
	loop_timer_cancel(&c->drain);
	loop_watch(&c->watch, -1, 0);
	channel_close(&c->channel);
	if (c->fd >= 0)
		close(c->fd);
	c->fd = -1;
}

/* The end, found out in the loop.  The caller holds the conn. */
void conn_end(struct conn *c, int rc, const char *what)
{
	struct conn_listener *listener = c->listener;
	char why[CONN_WHY_MAX];

	assert(c->holds > 0 && c->state != DEAD);
	snprintf(why, sizeof(why), "%s: %s", c->peer, what);
	c->listener = NULL;
	conn_tear_down(c);
	if (listener != NULL)
		conn_listener_drop(listener, c, why);
	else
		c->ops->down(c->ctx, c, rc, why);
}

void conn_kick(struct conn *c)
{
	if (!loop_timer_armed(&c->kick) && c->state != DEAD)
		loop_timer_set(&c->kick, c->loop, PRIORITY, 0, c, on_kick);
}

static uint64_t sooner(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static uint64_t longest_ns(const struct conn *c)
{
	return max_u64(c->timeout_ms, c->stall_ms) * NS_PER_MS;
}

static uint64_t silent_at_ns(const struct conn *c)
{
	return sooner(max_u64(c->received_ns, c->host.alive_ns) + c->timeout_ms * NS_PER_MS,
		      c->received_ns + longest_ns(c));
}

static uint64_t probe_at_ns(const struct conn *c)
{
	return c->beat_ns + c->heartbeat_ms * NS_PER_MS + c->grace_ns;
}

void conn_arm_timer(struct conn *c)
{
	uint64_t now = now_mono_ns();
	uint64_t due = c->began_ns + longest_ns(c);

	if (c->state == UP)
		due = sooner(silent_at_ns(c), probe_at_ns(c));
	loop_timer_set(&c->timer, c->loop, PRIORITY, due > now ? due - now : 0, c, on_timer);
}

/* What the state wants to hear from the poll. */
void conn_poll(struct conn *c)
{
	int events = POLLIN, fd = c->fd;

	if (c->state == DEAD)
		return;
	if (c->state == CONNECTING)
		events = POLLOUT;
	else if (c->state == HANDSHAKE)
		events = channel_wants_write(&c->channel) ? POLLOUT : POLLIN;
	else if (c->out.used > 0 && c->send_rc == 0)
		events = POLLIN | POLLOUT;
	if (c->waits) /* what is not read would wake us up again and again */
		events = (events & ~POLLIN) | POLLHUP;
	if (c->waits && c->hung_up_ns != 0) /* and so would the hang-up */
		fd = -1;
	else if (c->state != CONNECTING)
		fd = channel_fd(&c->channel, fd);
	loop_watch(&c->watch, fd, events);
}

/* ---- coming up ---- */

static void come_up(struct conn *c)
{
	struct conn_listener *listener = c->listener;
	int rc;

	rc = ring_init(&c->out, CONN_QUEUE_MAX);
	c->in = malloc(CONN_FRAME_MAX);
	if (rc < 0 || c->in == NULL) {
		conn_end(c, rc < 0 ? rc : -ENOMEM, "cannot allocate the queues");
		return;
	}
	c->listener = NULL;
	if (listener != NULL)
		conn_listener_drop(listener, c, NULL);
	forget_redial(c);
	c->state = UP;
	backlog_init(&c->backlog);
	c->received_ns = now_mono_ns();
	conn_send_probe(c);
	conn_arm_timer(c);
	if (channel_pending(&c->channel))
		conn_kick(c);
	conn_poll(c);
	c->ops->up(c->ctx, c);
}

static void shake_hands(struct conn *c)
{
	char why[CONN_WHY_MAX];
	int rc = channel_handshake(&c->channel, why, sizeof(why));

	if (rc == 0)
		come_up(c);
	else if (rc == -EAGAIN)
		conn_poll(c);
	else if (c->redial == NULL || redial(c, why, sizeof(why)) < 0)
		conn_end(c, rc, why);
}

static void finish_connect(struct conn *c)
{
	int r = 0;
	socklen_t bytes = sizeof(r);

	if (getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &r, &bytes) < 0)
		r = errno;
	if (r != 0) {
		conn_end(c, -r, strerror(r));
		return;
	}
	c->state = HANDSHAKE;
	shake_hands(c);
}

/* ---- the loop's callbacks ---- */

static int32_t on_fd(int32_t fd, int32_t revents, void *data)
{
	struct conn *c = data;

	(void)fd;
	hold(c);
	switch (c->state) {
	case CONNECTING:
		finish_connect(c);
		break;
	case HANDSHAKE:
		shake_hands(c);
		break;
	case UP:
		if (c->waits && (revents & (POLLHUP | POLLERR)) != 0) {
			if (c->hung_up_ns == 0)
				c->hung_up_ns = now_mono_ns();
			conn_poll(c);
			break;
		}
		if ((revents & POLLOUT) != 0)
			conn_send_some(c);
		if (c->state == UP && (revents & ~POLLOUT) != 0)
			conn_receive_some(c);
		break;
	case DEAD:
		break;
	}
	let_go(c);
	return 0;
}

static void on_kick(void *data)
{
	struct conn *c = data;

	hold(c);
	if (c->state == UP)
		conn_receive_some(c);
	conn_offer_room(c);
	let_go(c);
}

static void look_at_host(struct conn *c)
{
	struct conn_flow flow;

	if (!c->waits &&
	    (c->stall_ms == 0 || now_mono_ns() - c->received_ns < c->heartbeat_ms * NS_PER_MS))
		return;
	flow = conn_flow(c);
	peer_host_update(&c->host, &flow, now_mono_ns());
}

static void check_silence(struct conn *c)
{
	uint64_t now = now_mono_ns(); /* before we look: a stall after that is not the peer's */
	char why[64];

	look_at_host(c);
	/* Nothing is read during a wait, so only the acknowledgements of our heartbeats tell. */
	if (c->waits && c->host.alive_ns != 0 && now >= c->host.alive_ns + longest_ns(c)) {
		conn_end(c, -ETIMEDOUT, "its host acknowledges nothing");
		return;
	}
	if (now < silent_at_ns(c))
		return;
	/* We may have been stopped ourselves; what came meanwhile counts. */
	conn_receive_some(c);
	if (c->state != UP || now < silent_at_ns(c))
		return;
	if (c->host.alive_ns + c->timeout_ms * NS_PER_MS > now)
		snprintf(why, sizeof(why), "silent for %" PRIu64 " ms, although its host responds",
			 longest_ns(c) / NS_PER_MS);
	else
		snprintf(why, sizeof(why), "silent for %" PRIu32 " ms", c->timeout_ms);
	conn_end(c, -ETIMEDOUT, why);
}

/* A peer's last frame says why it has left, and Linux hands out what arrived before a reset
 * (tcp_recvmsg_locked()).  So an owner that waits gets one timeout to read on. */
static bool waits_in_vain(const struct conn *c)
{
	return c->waits && c->hung_up_ns != 0 &&
	       now_mono_ns() - c->hung_up_ns >= c->timeout_ms * NS_PER_MS;
}

static void on_timer(void *data)
{
	struct conn *c = data;
	uint64_t age = now_mono_ns() - c->began_ns;

	hold(c);
	if (waits_in_vain(c))
		conn_end(c, -ECONNRESET, "the peer is gone");
	else if (c->state == UP)
		check_silence(c);
	else if (age >= longest_ns(c))
		conn_end(c, -ETIMEDOUT, c->state == CONNECTING ?
					   "the connection attempt timed out" :
					   "the TLS handshake timed out");
	if (c->state == UP)
		tell_silence(c);
	if (c->state == UP && now_mono_ns() >= probe_at_ns(c))
		conn_send_probe(c);
	if (c->state != DEAD)
		conn_arm_timer(c);
	let_go(c);
}

/* ---- making one ---- */

void conn_addr_to_str(char out[CONN_PEER_MAX], const struct sockaddr *addr,
		      socklen_t addr_bytes)
{
	char host[NI_MAXHOST], port[NI_MAXSERV];

	if (getnameinfo(addr, addr_bytes, host, sizeof(host), port,
			sizeof(port), NI_NUMERICHOST | NI_NUMERICSERV) != 0)
		snprintf(out, CONN_PEER_MAX, "?");
	else if (addr->sa_family == AF_INET6)
		snprintf(out, CONN_PEER_MAX, "[%.60s]:%.8s", host, port);
	else
		snprintf(out, CONN_PEER_MAX, "%.60s:%.8s", host, port);
}

/* Best effort: without these the conn is slower, or finds out later.  TCP also counts
 * the time in which a peer reads nothing, since its disk holds it up (tcp(7),
 * tcp_probe_timer() in Linux); whether it is there, heartbeats tell sooner. */
static void set_options(int fd, uint32_t timeout_ms)
{
	int on = 1;
	unsigned int ms = timeout_ms + UNREAD_MS;

	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof(ms));
}

/* On c->fd, which is not polled yet. */
static int open_channel(struct conn *c, const struct conn_params *p, enum tls_side side, char *err,
			size_t err_bytes)
{
	int events = side == TLS_CLIENT ? POLLOUT : POLLIN;
	int rc;

	c->state = side == TLS_CLIENT ? CONNECTING : HANDSHAKE;
	c->began_ns = now_mono_ns();
	set_options(c->fd, p->timeout_ms);
	rc = channel_open(&c->channel, p->apart, p->threads, side, c->fd, p->psk_identity, p->psk,
			  p->psk_bytes, err, err_bytes);
	if (rc < 0)
		return rc;
	loop_watch_init(&c->watch, c->loop, PRIORITY, on_fd, c);
	loop_watch(&c->watch, c->fd, events);
	return 0;
}

/* A socket that is connecting, or -errno. */
static int dial(const struct sockaddr *addr, socklen_t addr_bytes)
{
	int fd = socket(addr->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	int rc;

	if (fd < 0)
		return -errno;
	if (connect(fd, addr, addr_bytes) == 0 || errno == EINPROGRESS)
		return fd;
	rc = -errno;
	close(fd);
	return rc;
}

/* After any failed handshake: a reset may overtake the alert that names the key. */
static int redial(struct conn *c, char *err, size_t err_bytes)
{
	int fd = dial((struct sockaddr *)&c->redial->addr, c->redial->addr_bytes);
	int rc;

	if (fd < 0)
		return fd;
	conn_tear_down(c);
	c->fd = fd;
	rc = open_channel(c, &c->redial->params, TLS_CLIENT, err, err_bytes);
	forget_redial(c);
	if (rc == 0)
		conn_arm_timer(c);
	return rc;
}

/* Without memory only the first key is tried. */
static void plan_redial(struct conn *c, const struct conn_params *p, const struct sockaddr *addr,
			socklen_t addr_bytes)
{
	size_t identity_bytes = strlen(p->psk_identity) + 1;
	struct redial *r = malloc(sizeof(*r) + p->other_psk_bytes + identity_bytes);

	if (r == NULL)
		return;
	r->params = *p;
	r->params.psk = memcpy(r->copies, p->other_psk, p->other_psk_bytes);
	r->params.psk_bytes = p->other_psk_bytes;
	r->params.psk_identity = memcpy(r->copies + p->other_psk_bytes, p->psk_identity,
					identity_bytes);
	memcpy(&r->addr, addr, addr_bytes);
	r->addr_bytes = addr_bytes;
	c->redial = r;
}

/* Takes `fd`, also on failure. */
static int conn_new(struct conn **out, const struct conn_params *p, int fd,
		    enum tls_side side, const char *peer, char *err,
		    size_t err_bytes)
{
	struct conn *c = calloc(1, sizeof(*c));
	int rc;

	assert(p->ops->up != NULL && p->ops->frame != NULL &&
	       p->ops->room != NULL && p->ops->down != NULL);
	*out = NULL;
	if (c == NULL) {
		close(fd);
		return set_err(err, err_bytes, -ENOMEM, "%s: out of memory",
			       peer);
	}
	c->loop = p->loop;
	c->fd = fd;
	c->ops = p->ops;
	c->ctx = p->ctx;
	c->heartbeat_ms = p->heartbeat_ms;
	c->timeout_ms = p->timeout_ms;
	c->stall_ms = p->stall_ms;
	snprintf(c->peer, sizeof(c->peer), "%s", peer);
	rc = open_channel(c, p, side, err, err_bytes);
	if (rc < 0) {
		conn_tear_down(c);
		conn_free(c);
		return rc;
	}
	conn_arm_timer(c);
	*out = c;
	return 0;
}

int conn_accepted(struct conn **out, const struct conn_params *p, int fd,
		  const char *peer, struct conn_listener *listener, char *err,
		  size_t err_bytes)
{
	int rc = conn_new(out, p, fd, TLS_SERVER, peer, err, err_bytes);

	if (rc == 0)
		(*out)->listener = listener;
	return rc;
}

int conn_connect(struct conn **out, const struct conn_params *p,
		 const struct sockaddr *addr, socklen_t addr_bytes, char *err,
		 size_t err_bytes)
{
	char peer[CONN_PEER_MAX];
	int fd, rc;

	*out = NULL;
	conn_addr_to_str(peer, addr, addr_bytes);
	fd = dial(addr, addr_bytes);
	if (fd < 0)
		return set_err(err, err_bytes, fd, "%s: %s", peer, strerror(-fd));
	rc = conn_new(out, p, fd, TLS_CLIENT, peer, err, err_bytes);
	if (*out != NULL && p->other_psk_bytes > 0)
		plan_redial(*out, p, addr, addr_bytes);
	return rc;
}

/* ---- the owner's calls ---- */

uint8_t *conn_reserve(struct conn *c, size_t min_bytes, size_t *cap)
{
	assert(min_bytes <= CONN_FRAME_MAX);
	*cap = 0;
	if (c->state != UP)
		return NULL;
	if (ring_room(&c->out) < min_bytes) {
		c->room_wanted = true;
		return NULL;
	}
	*cap = ring_room(&c->out);
	return ring_tail(&c->out);
}

void conn_commit(struct conn *c, size_t bytes)
{
	if (c->state != UP || bytes == 0)
		return;
	ring_produce(&c->out, bytes);
	conn_poll(c);
}

int conn_send(struct conn *c, const void *frame, size_t bytes)
{
	size_t cap;
	uint8_t *at;

	if (c->state != UP)
		return -ENOTCONN;
	at = conn_reserve(c, bytes, &cap);
	if (at == NULL)
		return -EAGAIN;
	memcpy(at, frame, bytes);
	conn_commit(c, bytes);
	return 0;
}

void conn_want_room(struct conn *c)
{
	if (c->state != UP)
		return;
	c->room_wanted = true;
	if (c->out.used <= CONN_QUEUE_MAX / 2)
		conn_kick(c);
}

void conn_rest(struct conn *c, bool again)
{
	c->rests = true;
	c->again = again;
}

void conn_wait(struct conn *c)
{
	conn_rest(c, true);
	c->waits = true;
	conn_poll(c);
}

void conn_go_on(struct conn *c)
{
	if (!c->waits)
		return;
	c->waits = false;
	conn_poll(c);
	conn_kick(c);
}

/* SIOCOUTQ counts what is not acknowledged, SIOCOUTQNSD what is not sent: tcp_ioctl() in
 * Linux. */
static size_t queued_bytes(struct conn *c, unsigned long request)
{
	int kernel = 0;

	if (c->fd < 0 || ioctl(c->fd, request, &kernel) < 0 || kernel < 0)
		kernel = 0;
	return c->out.used + channel_unsent(&c->channel) + (size_t)kernel;
}

size_t conn_unsent_bytes(struct conn *c)
{
	return queued_bytes(c, SIOCOUTQ);
}

static void on_drain(void *data)
{
	struct conn *c = data;

	hold(c);
	conn_offer_room(c);
	let_go(c);
}

size_t conn_allowance(struct conn *c)
{
	struct backlog_sample s = { .given = c->stats.sent_bytes + c->out.used };
	uint64_t bytes;

	if (c->state != UP)
		return 0;
	bytes = backlog_allows(&c->backlog, s.given);
	if (bytes > 0)
		return bytes;
	s.now_ns = now_mono_ns();
	s.waiting = queued_bytes(c, SIOCOUTQNSD);
	bytes = backlog_measure(&c->backlog, &s);
	if (bytes > 0)
		return bytes;
	if (!loop_timer_armed(&c->drain) &&
	    loop_timer_set(&c->drain, c->loop, PRIORITY, backlog_wait_ns(&c->backlog), c,
			   on_drain) < 0)
		return BACKLOG_MIN_BYTES; /* nothing would wake the writer */
	c->room_wanted = true;
	return 0;
}

uint32_t conn_path_rtt_us(const struct conn *c)
{
	struct tcp_info info = { .tcpi_rtt = 0 };
	socklen_t bytes = sizeof(info);

	return getsockopt(c->fd, IPPROTO_TCP, TCP_INFO, &info, &bytes) == 0 ? info.tcpi_rtt : 0;
}

/* The timer comes by for each heartbeat. */
void conn_watch_silence(struct conn *c, conn_silence_fn *fn, void *ctx)
{
	c->on_silence = fn;
	c->silence_ctx = ctx;
}

void conn_set_times(struct conn *c, uint32_t heartbeat_ms, uint32_t timeout_ms, uint32_t stall_ms)
{
	bool faster = heartbeat_ms < c->heartbeat_ms && c->state == UP;

	/* At the previous pace, the new timeout may be over already. */
	if (faster) {
		conn_send_probe(c);
		c->received_ns = now_mono_ns();
	}
	c->heartbeat_ms = heartbeat_ms;
	c->timeout_ms = timeout_ms;
	c->stall_ms = stall_ms;
	if (faster)
		conn_arm_timer(c);
}

bool conn_overslept(const struct conn *c)
{
	return c->slept || now_boot_ns() >= c->awake_boot_ns + longest_ns(c);
}

uint64_t conn_awake_until(const struct conn *c)
{
	return c->slept || c->woke_ns != 0 ? 0 : c->awake_boot_ns + c->timeout_ms * NS_PER_MS;
}

void conn_stats(const struct conn *c, struct conn_stats *out)
{
	*out = c->stats;
}

const char *conn_peer_str(const struct conn *c)
{
	return c->peer;
}

void conn_close(struct conn *c)
{
	if (c == NULL || c->state == DEAD)
		return;
	hold(c);
	conn_close_gently(c);
	let_go(c);
}
