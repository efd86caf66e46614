/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ipc_socket.c - the door that needs no file system (ipc_priv.h): a sequenced
 * packet socket with an abstract name; one packet is one message.
 *
 *	accept, who is it? --greeting--> requests and replies --end--> freed
 *
 * A connection is freed when its client is gone and its last request released.
 */
#include <errno.h>
#include <fcntl.h>
#include <qb/qbipc_common.h>
#include <qb/qblog.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ipc_name.h"
#include "ipc_priv.h"
#include "loop.h"

#define CLIENTS_MAX 64

struct client {
	struct client *next;
	struct ipc_socket *door;
	int fd; /* -1: gone */
	unsigned int requests;
};

struct ipc_socket {
	struct ipc_server *server;
	qb_loop_t *loop;
	int fd;
	int reserve; /* given up to turn a client away when there is no other */
	unsigned int count;
	struct client *clients;
};

static void client_free(struct client *c)
{
	struct client **at = &c->door->clients;

	while (*at != c)
		at = &(*at)->next;
	*at = c->next;
	c->door->count--;
	free(c);
}

static void client_gone(struct client *c)
{
	loop_close(c->door->loop, &c->fd);
	c->requests++; /* ipc_gone() releases: it is freed here, once */
	ipc_gone(c->door->server, c);
	if (--c->requests == 0)
		client_free(c);
}

static void socket_send(void *conn, const struct iovec iov[2])
{
	struct client *c = conn;
	struct msghdr m = { .msg_iov = (struct iovec *)(uintptr_t)iov,
			    .msg_iovlen = 2 };
	int error = sendmsg(c->fd, &m, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 ? errno : 0;

	if (error == 0)
		return;
	qb_log(LOG_WARNING, "ipc: cannot send a reply: %s", strerror(error));
	/* A client that does not read misses its replies.  Any other would wait in vain. */
	if (error != EAGAIN)
		shutdown(c->fd, SHUT_RDWR);
}

static void socket_release(void *conn)
{
	struct client *c = conn;

	if (--c->requests == 0 && c->fd < 0)
		client_free(c);
}

static const struct ipc_door door = { .send = socket_send,
				      .release = socket_release };

static int32_t on_readable(int32_t fd, int32_t revents, void *data)
{
	static char buf[IPC_REQUEST_MAX + 64] __attribute__((aligned(8)));
	struct client *c = data;
	ssize_t n;

	(void)revents;
	/* MSG_TRUNC: the true length, of what is too long as well. */
	n = recv(fd, buf, sizeof(buf), MSG_DONTWAIT | MSG_TRUNC);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	if (n < (ssize_t)sizeof(struct qb_ipc_request_header)) {
		client_gone(c);
		return 0;
	}
	c->requests++;
	if (ipc_got(c->door->server, &door, c, buf, (size_t)n) < 0) {
		c->requests--;
		client_gone(c);
	}
	return 0;
}

static int greet(int fd, int error)
{
	struct qb_ipc_response_header h;

	memset(&h, 0, sizeof(h));
	h.size = sizeof(h);
	h.error = error;
	return send(fd, &h, sizeof(h), MSG_DONTWAIT | MSG_NOSIGNAL) ==
			       (ssize_t)sizeof(h)
		       ? 0
		       : -EPIPE;
}

/* 0: it is a client from here on. */
static int welcome(struct ipc_socket *k, int fd)
{
	struct ucred who;
	socklen_t bytes = sizeof(who);
	struct client *c;
	int rc = 0;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &bytes) < 0)
		rc = -errno;
	else if (!ipc_may_connect(k->server, who.uid, who.gid))
		rc = -EACCES;
	else if (k->count >= CLIENTS_MAX)
		rc = -EUSERS;
	c = rc < 0 ? NULL : calloc(1, sizeof(*c));
	if (c == NULL) {
		(void)greet(fd, rc < 0 ? rc : -ENOMEM);
		return -EACCES;
	}
	c->door = k;
	c->fd = fd;
	rc = qb_loop_poll_add(k->loop, QB_LOOP_MED, fd, POLLIN, c, on_readable);
	if (rc == 0)
		rc = greet(fd, 0);
	if (rc < 0) {
		qb_loop_poll_del(k->loop, fd);
		free(c);
		return rc;
	}
	c->next = k->clients;
	k->clients = c;
	k->count++;
	return 0;
}

/* A client that is not taken from the queue would wake the loop for ever. */
static void turn_away(struct ipc_socket *k)
{
	int fd;

	close(k->reserve);
	fd = accept4(k->fd, NULL, NULL, SOCK_CLOEXEC);
	if (fd >= 0)
		close(fd);
	k->reserve = open("/dev/null", O_RDONLY | O_CLOEXEC);
}

static int32_t on_connect(int32_t fd, int32_t revents, void *data)
{
	struct ipc_socket *k = data;
	int one = accept4(fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);

	(void)revents;
	if (one < 0 && (errno == EMFILE || errno == ENFILE))
		turn_away(k);
	else if (one >= 0 && welcome(k, one) < 0)
		close(one);
	return 0;
}

int ipc_socket_open(struct ipc_socket **out, struct ipc_server *s,
		    qb_loop_t *loop, const char *vm)
{
	struct ipc_socket *k = calloc(1, sizeof(*k));
	struct sockaddr_un a;
	socklen_t bytes = ipc_socket_address(&a, vm);
	int rc;

	if (k == NULL)
		return -ENOMEM;
	k->server = s;
	k->loop = loop;
	k->reserve = open("/dev/null", O_RDONLY | O_CLOEXEC);
	k->fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK,
		       0);
	if (k->fd < 0 || bind(k->fd, (struct sockaddr *)&a, bytes) < 0 ||
	    listen(k->fd, CLIENTS_MAX) < 0)
		rc = -errno;
	else
		rc = qb_loop_poll_add(loop, QB_LOOP_MED, k->fd, POLLIN, k,
				      on_connect);
	if (rc < 0) {
		if (k->fd >= 0)
			close(k->fd);
		close(k->reserve);
		free(k);
		return rc;
	}
	*out = k;
	return 0;
}

void ipc_socket_close(struct ipc_socket *k)
{
	if (k == NULL)
		return;
	qb_loop_poll_del(k->loop, k->fd);
	close(k->fd);
	close(k->reserve);
	while (k->clients != NULL)
		client_gone(k->clients);
	free(k);
}
