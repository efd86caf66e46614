/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tls_relay.h - the process of tls_apart.h: one session, between the peer's socket and
 * remusd's.
 *
 *	remusd: TLS_GO ─▶ handshake ─▶ TLS_SAID 0 ─▶ bytes, both ways ─▶ TLS_SAID, the end
 *	                      '──▶ TLS_SAID -errno and why, the end
 *
 * Words are datagrams of their own pair of sockets.
 */
#ifndef REMUS_TLS_RELAY_H
#define REMUS_TLS_RELAY_H

#include <stdint.h>

#include "tls_apart.h"

/* The descriptors that it is given. */
enum { TLS_RELAY_PEER = 0, TLS_RELAY_PLAIN, TLS_RELAY_WORDS, TLS_RELAY_FDS };

#define TLS_GO 'g'  /* the peer's socket is connected */
#define TLS_BYE 'b' /* say goodbye when all is sent */

struct tls_said {
	int rc; /* 0: the key is proved; behind that: closed in order */
	char why[300]; /* with "the key is proved": a warning, or empty */
};

struct tls_relay_task {
	uint32_t side;
	uint32_t threads; /* more than 1: lanes are offered */
	uint32_t identity_bytes, psk_bytes; /* one behind the other in `words` */
	uint8_t words[TLS_APART_WORDS_MAX];
};

apart_work tls_relay;

#endif
