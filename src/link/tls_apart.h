/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tls_apart.h - a TLS session (tls.h) in a process without rights (apart.h):
 *
 *	the peer ──TCP, TLS──▶ that process ──plain bytes, a pair of sockets──▶ here
 *
 * What anybody may send to the peers' port is read there, before and behind the proof of
 * the key.  That process knows this VM's key, and no other secret.
 *
 * The functions are those of tls.h, with the same contracts, but for fd().
 */
#ifndef REMUS_TLS_APART_H
#define REMUS_TLS_APART_H

#include "apart.h"
#include "tls.h"

#define TLS_APART_WORDS_MAX 1024u /* identity and key */

struct tls_apart;

/* That process uses up to `threads` if the peer has several too (tls_lanes.h). */
int tls_apart_create(struct tls_apart **out, struct apart *a, unsigned int threads,
		     enum tls_side side, int fd, const char *identity, const uint8_t *psk,
		     size_t psk_bytes, char *err, size_t err_bytes);
/* What tells that something came, or that there is room: one descriptor until the
 * handshake is done, another from then on. */
int tls_apart_fd(const struct tls_apart *t);
int tls_apart_handshake(struct tls_apart *t, char *err, size_t err_bytes);
ssize_t tls_apart_send(struct tls_apart *t, const void *data, size_t bytes, char *err,
		       size_t err_bytes);
ssize_t tls_apart_recv(struct tls_apart *t, void *data, size_t bytes, char *err,
		       size_t err_bytes);
/* Sent, but not read by that process yet. */
size_t tls_apart_unsent(const struct tls_apart *t);
void tls_apart_bye(struct tls_apart *t);
void tls_apart_destroy(struct tls_apart *t);

#endif
