/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tls_relay_lanes.h - the process of tls_relay.h, after both sides have agreed on lanes. */
#ifndef REMUS_TLS_RELAY_LANES_H
#define REMUS_TLS_RELAY_LANES_H

#include "tls.h"

/* Completes the handshake and relays, with the words and descriptors of tls_relay.h.  Returns when
 * the connection is over. */
void tls_relay_lanes(struct tls *first, enum tls_side side, unsigned int threads, const int *fd);

#endif
