/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "channel.h"

int channel_open(struct channel *c, struct apart *apart, unsigned int threads, enum tls_side side,
		 int fd, const char *identity, const uint8_t *psk, size_t psk_bytes, char *err,
		 size_t err_bytes)
{
	*c = (struct channel){ NULL, NULL };
	if (apart != NULL)
		return tls_apart_create(&c->apart, apart, threads, side, fd, identity, psk,
					psk_bytes, err, err_bytes);
	return tls_create(&c->here, side, fd, identity, psk, psk_bytes, err, err_bytes);
}

int channel_fd(const struct channel *c, int fd)
{
	return c->apart != NULL ? tls_apart_fd(c->apart) : fd;
}

int channel_handshake(struct channel *c, char *err, size_t err_bytes)
{
	return c->apart != NULL ? tls_apart_handshake(c->apart, err, err_bytes)
				: tls_handshake(c->here, err, err_bytes);
}

bool channel_wants_write(const struct channel *c)
{
	return c->apart == NULL && tls_wants_write(c->here);
}

ssize_t channel_send(struct channel *c, const void *data, size_t bytes, char *err,
		     size_t err_bytes)
{
	return c->apart != NULL ? tls_apart_send(c->apart, data, bytes, err, err_bytes)
				: tls_send(c->here, data, bytes, err, err_bytes);
}

ssize_t channel_recv(struct channel *c, void *data, size_t bytes, char *err,
		     size_t err_bytes)
{
	return c->apart != NULL ? tls_apart_recv(c->apart, data, bytes, err, err_bytes)
				: tls_recv(c->here, data, bytes, err, err_bytes);
}

bool channel_pending(const struct channel *c)
{
	return c->apart == NULL && tls_pending(c->here);
}

size_t channel_unsent(const struct channel *c)
{
	return c->apart != NULL ? tls_apart_unsent(c->apart) : 0;
}

void channel_bye(struct channel *c)
{
	if (c->apart != NULL)
		tls_apart_bye(c->apart);
	else
		tls_bye(c->here);
}

void channel_close(struct channel *c)
{
	tls_apart_destroy(c->apart);
	tls_destroy(c->here);
	*c = (struct channel){ NULL, NULL };
}
