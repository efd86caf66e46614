/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qga_wire.c - see qga_wire.h. */
#include "qga_wire.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "util.h"

#define SENTINEL 0xff

size_t qga_wire_begin(struct qga_wire *w, uint32_t id, char request[QGA_REQUEST_BYTES])
{
	w->state = QGA_SKIPS;
	w->taken = w->bytes = 0;
	snprintf(w->sync, sizeof(w->sync), "{\"return\":%" PRIu32 "}", id);
	return (size_t)snprintf(request, QGA_REQUEST_BYTES,
				"%c{\"execute\":\"guest-sync-delimited\","
				"\"arguments\":{\"id\":%" PRIu32 "}}\n",
				SENTINEL, id);
}

static enum qga_step take_sync(struct qga_wire *w, uint8_t c)
{
	bool whole = w->sync[w->bytes] == '\0';

	if (c == SENTINEL) {
		w->state = QGA_READS_SYNC;
		w->bytes = 0;
	} else if (w->state == QGA_SKIPS || c == ' ' || c == '\r') {
		return QGA_MORE;
	} else if (whole && c == '\n') {
		w->state = QGA_READS_REPLY;
		w->bytes = 0;
		return QGA_SYNCED;
	} else if (!whole && c == (uint8_t)w->sync[w->bytes]) {
		w->bytes++;
	} else {
		w->state = QGA_SKIPS;
	}
	return QGA_MORE;
}

static enum qga_step take_reply(struct qga_wire *w, const uint8_t *data, size_t bytes)
{
	const uint8_t *end = memchr(data, '\n', bytes);
	size_t n = end != NULL ? (size_t)(end - data) : bytes;

	if (n > sizeof(w->line) - w->bytes)
		return QGA_TOO_MUCH;
	memcpy(w->line + w->bytes, data, n);
	w->bytes += n;
	return end != NULL ? QGA_REPLIED : QGA_MORE;
}

enum qga_step qga_wire_take(struct qga_wire *w, const uint8_t *data, size_t bytes)
{
	if (bytes > QGA_EXCHANGE_MAX - w->taken)
		return QGA_TOO_MUCH;
	w->taken += bytes;
	if (w->state == QGA_READS_REPLY)
		return take_reply(w, data, bytes);
	for (size_t i = 0; i < bytes; i++)
		if (take_sync(w, data[i]) == QGA_SYNCED)
			return QGA_SYNCED;
	return QGA_MORE;
}

int qga_wire_reply(const struct qga_wire *w, json_t **value, char why[QGA_ERROR_BYTES])
{
	json_t *reply = json_loadb(w->line, w->bytes, 0, NULL);
	const json_t *desc = json_object_get(json_object_get(reply, "error"), "desc");
	int rc = 0;

	why[0] = '\0';
	*value = json_incref(json_object_get(reply, "return"));
	if (*value == NULL && json_is_string(desc))
		rc = set_err(why, QGA_ERROR_BYTES, -EREMOTEIO, "the guest agent reports: %s",
			     json_string_value(desc));
	else if (*value == NULL)
		rc = set_err(why, QGA_ERROR_BYTES, -EBADMSG, "the guest agent's reply is invalid");
	replace_unprintable(why, strlen(why));
	json_decref(reply);
	return rc;
}

static bool format_address(const char *text, char out[INET6_ADDRSTRLEN])
{
	struct in6_addr v6;
	uint8_t v4[4];

	if (inet_pton(AF_INET, text, v4) == 1)
		return v4[0] != 0 && v4[0] != 127 && (v4[0] != 169 || v4[1] != 254) &&
		       inet_ntop(AF_INET, v4, out, INET6_ADDRSTRLEN) != NULL;
	return inet_pton(AF_INET6, text, &v6) == 1 && !IN6_IS_ADDR_UNSPECIFIED(&v6) &&
	       !IN6_IS_ADDR_LOOPBACK(&v6) && !IN6_IS_ADDR_LINKLOCAL(&v6) &&
	       inet_ntop(AF_INET6, &v6, out, INET6_ADDRSTRLEN) != NULL;
}

static void add_address(struct qga_addresses *a, const char *text)
{
	if (text == NULL || a->n == QGA_ADDRESSES_MAX || !format_address(text, a->of[a->n]))
		return;
	for (unsigned int i = 0; i < a->n; i++)
		if (strcmp(a->of[i], a->of[a->n]) == 0)
			return;
	a->n++;
}

void qga_wire_addresses(const json_t *interfaces, struct qga_addresses *out)
{
	out->n = 0;
	for (size_t i = 0; i < json_array_size(interfaces); i++) {
		const json_t *list = json_object_get(json_array_get(interfaces, i), "ip-addresses");

		for (size_t k = 0; k < json_array_size(list); k++) {
			const json_t *address = json_array_get(list, k);

			add_address(out, json_string_value(json_object_get(address, "ip-address")));
		}
	}
}
