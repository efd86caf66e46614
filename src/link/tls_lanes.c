/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tls_lanes.c - see tls_lanes.h. */
#include "tls_lanes.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <string.h>

#include "util.h"

#define PROTOCOL "remus-lanes/1"
#define LABEL "EXPORTER-remus-lane"
#define IDENTITY "lane"
#define KEY_BYTES 32
#define BODY_MAX (TLS_CHUNK_MAX - TLS_CHUNK_HEADER_BYTES)

int tls_lanes_offer(struct tls *first, char *err, size_t err_bytes)
{
	unsigned char name[] = PROTOCOL;
	gnutls_datum_t protocol = { name, sizeof(name) - 1 };
	int r = gnutls_alpn_set_protocols(tls_session(first), &protocol, 1, 0);

	return r == 0 ? 0 : set_err(err, err_bytes, -EPROTO, "TLS: %s", gnutls_strerror(r));
}

bool tls_lanes_agreed(struct tls *first)
{
	gnutls_datum_t chosen;

	return gnutls_alpn_get_selected_protocol(tls_session(first), &chosen) == 0 &&
	       chosen.size == strlen(PROTOCOL) && memcmp(chosen.data, PROTOCOL, chosen.size) == 0;
}

/* ---- a lane's transport: memory ---- */

/* push() and pull() fail as send(2) and recv(2) do: GnuTLS reads errno. */
static ssize_t push(gnutls_transport_ptr_t ptr, const void *data, size_t bytes)
{
	struct tls_lane *l = ptr;

	if (l->out == NULL || bytes > l->out_room) {
		errno = ENOBUFS;
		return -1;
	}
	memcpy(l->out, data, bytes);
	l->out += bytes;
	l->out_room -= bytes;
	return (ssize_t)bytes;
}

static ssize_t pull(gnutls_transport_ptr_t ptr, void *data, size_t bytes)
{
	struct tls_lane *l = ptr;

	if (l->in_bytes == 0) {
		errno = EAGAIN;
		return -1;
	}
	bytes = (size_t)min_u64(bytes, l->in_bytes);
	memcpy(data, l->in, bytes);
	l->in += bytes;
	l->in_bytes -= bytes;
	return (ssize_t)bytes;
}

static size_t body_bytes(const uint8_t *header)
{
	return header[0] | (size_t)header[1] << 8;
}

ssize_t tls_chunk_bytes(const uint8_t *header, char *err, size_t err_bytes)
{
	size_t bytes = body_bytes(header);

	if (bytes == 0 || bytes > BODY_MAX)
		return set_err(err, err_bytes, -EPROTO, "TLS: invalid chunk of %zu bytes", bytes);
	return (ssize_t)(TLS_CHUNK_HEADER_BYTES + bytes);
}

static void begin_input(struct tls_lane *l, const uint8_t *chunk)
{
	l->in = chunk + TLS_CHUNK_HEADER_BYTES;
	l->in_bytes = body_bytes(chunk);
}

static void begin_output(struct tls_lane *l, uint8_t *out)
{
	l->out = out + TLS_CHUNK_HEADER_BYTES;
	l->out_room = BODY_MAX;
}

static size_t end_output(struct tls_lane *l, uint8_t *out)
{
	size_t bytes = BODY_MAX - l->out_room;

	l->out = NULL;
	out[0] = (uint8_t)bytes;
	out[1] = (uint8_t)(bytes >> 8);
	return bytes == 0 ? 0 : TLS_CHUNK_HEADER_BYTES + bytes;
}

/* ---- sessions ---- */

static int init_lane(struct tls_lane *l, char number, struct tls *first, enum tls_side side,
		     char *err, size_t err_bytes)
{
	uint8_t key[KEY_BYTES];
	int r = gnutls_prf_rfc5705(tls_session(first), strlen(LABEL), LABEL, 1, &number,
				   sizeof(key), (char *)key);
	int rc = r < 0 ? set_err(err, err_bytes, -EPROTO, "TLS: %s", gnutls_strerror(r)) :
			 tls_create(&l->tls, side, -1, IDENTITY, key, sizeof(key), err, err_bytes);

	explicit_bzero(key, sizeof(key));
	if (rc < 0)
		return rc;
	gnutls_transport_set_ptr(tls_session(l->tls), l);
	gnutls_transport_set_push_function(tls_session(l->tls), push);
	gnutls_transport_set_pull_function(tls_session(l->tls), pull);
	return 0;
}

int tls_lanes_init(struct tls_lanes *l, struct tls *first, enum tls_side side, char *err,
		   size_t err_bytes)
{
	int rc = 0;

	memset(l, 0, sizeof(*l));
	for (unsigned int i = 0; rc == 0 && i < TLS_LANES; i++)
		rc = init_lane(&l->lane[i], (char)i, first, side, err, err_bytes);
	return rc;
}

void tls_lanes_free(struct tls_lanes *l)
{
	for (unsigned int i = 0; i < TLS_LANES; i++)
		tls_destroy(l->lane[i].tls);
	memset(l, 0, sizeof(*l));
}

int tls_lane_handshake(struct tls_lane *l, const uint8_t *chunk, uint8_t *out, size_t *out_bytes,
		       char *err, size_t err_bytes)
{
	int rc;

	if (chunk != NULL)
		begin_input(l, chunk);
	begin_output(l, out);
	rc = tls_handshake(l->tls, err, err_bytes);
	*out_bytes = end_output(l, out);
	/* The first session has proved the VM's key, so -EACCES would blame the wrong thing. */
	if (rc == -EACCES || ((rc == 0 || rc == -EAGAIN) && l->in_bytes > 0))
		return set_err(err, err_bytes, -EPROTO, "TLS: invalid handshake of a lane");
	return rc;
}

ssize_t tls_lane_encrypt(struct tls_lane *l, const uint8_t *data, size_t bytes, uint8_t *out,
			 char *err, size_t err_bytes)
{
	size_t chunk_bytes;
	ssize_t n;

	begin_output(l, out);
	n = tls_send(l->tls, data, bytes, err, err_bytes);
	chunk_bytes = end_output(l, out);
	if (n == (ssize_t)bytes)
		return (ssize_t)chunk_bytes;
	if (n < 0 && n != -EAGAIN)
		return n;
	return set_err(err, err_bytes, -EMSGSIZE, "TLS: %zu bytes do not fit a record", bytes);
}

ssize_t tls_lane_decrypt(struct tls_lane *l, const uint8_t *chunk, uint8_t *out, char *err,
			 size_t err_bytes)
{
	size_t before;
	ssize_t n;

	begin_input(l, chunk);
	do { /* GnuTLS returns after a KeyUpdate, which it sends every 2^24 records. */
		before = l->in_bytes;
		n = tls_recv(l->tls, out, TLS_CHUNK_DATA_MAX, err, err_bytes);
	} while (n == -EAGAIN && l->in_bytes > 0 && l->in_bytes < before);
	/* The header is not authenticated.  A chunk with no record or with two would shift this
	 * lane against the others. */
	if (n == -EAGAIN || (n >= 0 && l->in_bytes > 0))
		return set_err(err, err_bytes, -EPROTO, "TLS: a chunk is not one record");
	return n;
}

size_t tls_lane_bye(struct tls_lane *l, uint8_t *out)
{
	begin_output(l, out);
	tls_bye(l->tls);
	return end_output(l, out);
}
