/* SPDX-License-Identifier: GPL-2.0-or-later */
/* peer_version.c - see peer_version.h. */
#include "peer_version.h"

#include <errno.h>
#include <stdio.h>

#include "conn.h"
#include "version.h"

_Static_assert(VERSION_MAX <= WIRE_NAME_MAX, "BUILD holds every version");

void peer_version_begin(struct peer_version *v, struct conn *c)
{
	uint8_t frame[WIRE_SMALL_MAX];
	struct wire_build own;

	*v = (struct peer_version){ .awaited = true };
	(void)snprintf(own.version, sizeof(own.version), "%s", remus_version);
	/* The queue of a new connection has room, and down() reports one that has ended. */
	(void)conn_send(c, frame, wire_put_build(frame, &own));
}

int peer_version_receive(struct peer_version *v, const uint8_t *payload, size_t len)
{
	struct wire_build m;

	if (!v->awaited || wire_get_build(payload, len, &m) < 0)
		return -EBADMSG;
	*v = (struct peer_version){ .build = m };
	return 0;
}
