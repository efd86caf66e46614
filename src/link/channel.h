/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * channel.h - TLS over a connected socket, wherever it is done: in a process without
 * rights (tls_apart.h), or, where there is none, here (tls.h).  Contracts are those of
 * tls.h.
 */
#ifndef REMUS_CHANNEL_H
#define REMUS_CHANNEL_H

#include "tls_apart.h"

struct channel { /* one of them, or none */
	struct tls *here;
	struct tls_apart *apart;
};

/* `apart` NULL: this host has no sandbox.  Otherwise TLS is done there or not at all. */
int channel_open(struct channel *c, struct apart *apart, unsigned int threads, enum tls_side side,
		 int fd, const char *identity, const uint8_t *psk, size_t psk_bytes, char *err,
		 size_t err_bytes);
/* Which descriptor tells that it is to be called again; that of the socket is `fd`. */
int channel_fd(const struct channel *c, int fd);
int channel_handshake(struct channel *c, char *err, size_t err_bytes);
bool channel_wants_write(const struct channel *c);
ssize_t channel_send(struct channel *c, const void *data, size_t bytes, char *err,
		     size_t err_bytes);
ssize_t channel_recv(struct channel *c, void *data, size_t bytes, char *err,
		     size_t err_bytes);
bool channel_pending(const struct channel *c);
size_t channel_unsent(const struct channel *c); /* sent, but not to `fd` yet */
void channel_bye(struct channel *c);
void channel_close(struct channel *c); /* also one that was not opened, or twice */

#endif
