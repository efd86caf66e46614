/* SPDX-License-Identifier: GPL-2.0-or-later */
/* store_view.c - see store_view.h. */
#include "store_view.h"

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "line_buffer.h"

#define STATUS_BYTES 4096

static bool number_of(const char *line, const char *key, uint64_t *out)
{
	const char *at = strstr(line, key);

	if (at != NULL)
		*out = strtoull(at + strlen(key), NULL, 10);
	return at != NULL;
}

bool store_view_ask(int store, uint64_t deadline_ns, struct store_view *v)
{
	static const char request[] = "status\n";
	char text[STATUS_BYTES], *line;

	if (send(store, request, strlen(request), MSG_NOSIGNAL) <= 0 ||
	    line_buffer_await(&LINE_BUFFER_OF(text), store, deadline_ns, &line) < 0)
		return false;
	v->held = strstr(line, "ok mode=held ") == line;
	v->through = strstr(line, "ok mode=through ") == line;
	return strstr(line, "ok mode=") == line && number_of(line, " epoch=", &v->sealed) &&
	       number_of(line, " committed=", &v->committed) &&
	       number_of(line, " settled=", &v->settled);
}
