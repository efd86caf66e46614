/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tls_batch.h - buffers between a TLS session and its non-blocking socket.
 *
 * GnuTLS makes one system call for each record of 16 KiB that it sends, and two for each that
 * it receives (lib/buffers.c).  On a fast link those cost more than the cipher does.
 */
#ifndef REMUS_TLS_BATCH_H
#define REMUS_TLS_BATCH_H

#include <gnutls/gnutls.h>
#include <stdbool.h>

struct tls_batch;

/* From now on the session, whose handshake is complete, reaches `fd` through the buffers.  The
 * caller frees them with free(), after the session.  NULL: no memory, and nothing has changed. */
struct tls_batch *tls_batch_attach(gnutls_session_t session, int fd);

/* Writes the buffered records.  0: none is left; -EAGAIN; or another -errno of send(2), after
 * which they are discarded. */
int tls_batch_flush(struct tls_batch *b);
bool tls_batch_has_output(const struct tls_batch *b);
bool tls_batch_has_input(const struct tls_batch *b);

#endif
