/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tls_batch.c - see tls_batch.h. */
#include "tls_batch.h"

#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "tls.h"

/* TLS 1.3 adds 22 bytes to each record. */
#define BUFFER_BYTES (TLS_BATCH_BYTES + 4096)

/* data[at..end) waits. */
struct buffer {
	size_t at, end;
	uint8_t data[BUFFER_BYTES];
};

struct tls_batch {
	int fd;
	struct buffer in, out;
};

static size_t smaller(size_t a, size_t b)
{
	return a < b ? a : b;
}

int tls_batch_flush(struct tls_batch *b)
{
	struct buffer *out = &b->out;
	int rc = 0;

	while (rc == 0 && out->at < out->end) {
		ssize_t n = send(b->fd, out->data + out->at, out->end - out->at, MSG_NOSIGNAL);

		if (n >= 0)
			out->at += (size_t)n;
		else if (errno == EAGAIN)
			return -EAGAIN;
		else if (errno != EINTR)
			rc = -errno;
	}
	out->at = out->end = 0;
	return rc;
}

/* push() and pull() fail as send(2) and recv(2) do: GnuTLS reads errno. */
static ssize_t push(gnutls_transport_ptr_t ptr, const void *data, size_t bytes)
{
	struct tls_batch *b = ptr;
	struct buffer *out = &b->out;
	int rc = out->end == BUFFER_BYTES ? tls_batch_flush(b) : 0;

	if (rc < 0) {
		errno = -rc;
		return -1;
	}
	bytes = smaller(bytes, BUFFER_BYTES - out->end);
	memcpy(out->data + out->end, data, bytes);
	out->end += bytes;
	return (ssize_t)bytes;
}

static ssize_t pull(gnutls_transport_ptr_t ptr, void *data, size_t bytes)
{
	struct tls_batch *b = ptr;
	struct buffer *in = &b->in;

	if (in->at == in->end) {
		ssize_t n = recv(b->fd, in->data, BUFFER_BYTES, 0);

		if (n <= 0)
			return n;
		in->at = 0;
		in->end = (size_t)n;
	}
	bytes = smaller(bytes, in->end - in->at);
	memcpy(data, in->data + in->at, bytes);
	in->at += bytes;
	return (ssize_t)bytes;
}

/* A session with GNUTLS_NONBLOCK and no timeout needs no function that waits:
 * gnutls_transport_set_pull_timeout_function(3). */
struct tls_batch *tls_batch_attach(gnutls_session_t session, int fd)
{
	struct tls_batch *b = calloc(1, sizeof(*b));

	if (b == NULL)
		return NULL;
	b->fd = fd;
	gnutls_transport_set_ptr(session, b);
	gnutls_transport_set_push_function(session, push);
	gnutls_transport_set_pull_function(session, pull);
	return b;
}

bool tls_batch_has_output(const struct tls_batch *b)
{
	return b->out.at < b->out.end;
}

bool tls_batch_has_input(const struct tls_batch *b)
{
	return b->in.at < b->in.end;
}
