/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "peer_config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conn.h"

#define NO_VALUES "\n" /* no key, so nothing is compared */

_Static_assert(PEER_CONFIG_PARTS *PEER_CONFIG_PART_BYTES < WIRE_CONFIG_MAX, "the parts fit");

static bool is_allowed(uint8_t c)
{
	return c == '\n' || (c >= ' ' && c <= '~');
}

void peer_config_reset(struct peer_config *p, bool connected)
{
	const bool had_peer = p->peer != NULL;

	free(p->peer);
	p->peer = NULL;
	p->connected = connected;
	p->sent = false;
	if (had_peer && p->changed != NULL)
		p->changed(p->ctx);
}

int peer_config_set(struct peer_config *p, const char *values)
{
	char *text = malloc(4 * strlen(values) + 2);
	size_t at = 0;

	if (text == NULL)
		return -ENOMEM;
	for (const uint8_t *c = (const uint8_t *)values; *c != '\0'; c++)
		at += (size_t)sprintf(text + at, is_allowed(*c) ? "%c" : "\\x%02x", *c);
	if (at == 0)
		memcpy(text, NO_VALUES, sizeof(NO_VALUES));
	free(p->own);
	p->own = text;
	p->sent = false;
	return 0;
}

bool peer_config_set_part(struct peer_config *p, enum peer_config_part part, const char *lines)
{
	if (strcmp(p->part[part], lines) == 0)
		return false;
	snprintf(p->part[part], sizeof(p->part[part]), "%s", lines);
	p->sent = false;
	return true;
}

void peer_config_send(struct peer_config *p, struct conn *c)
{
	const char *values = p->own;
	size_t len = 0;
	uint8_t *frame;
	char *at;

	if (c == NULL || !p->connected || p->sent || p->own == NULL)
		return;
	for (size_t i = 0; i < PEER_CONFIG_PARTS; i++)
		len += strlen(p->part[i]);
	if (strlen(values) > WIRE_CONFIG_MAX - len)
		values = NO_VALUES;
	len += strlen(values);
	frame = malloc(WIRE_HEADER_BYTES + len + 1);
	if (frame == NULL)
		return;
	at = stpcpy((char *)frame + wire_put_header(frame, WIRE_CONFIG, len), values);
	for (size_t i = 0; i < PEER_CONFIG_PARTS; i++)
		at = stpcpy(at, p->part[i]);
	p->sent = conn_send(c, frame, WIRE_HEADER_BYTES + len) == 0;
	free(frame);
}

int peer_config_receive(struct peer_config *p, const uint8_t *payload, size_t len)
{
	for (size_t i = 0; i < len; i++)
		if (!is_allowed(payload[i]))
			return -EBADMSG;
	free(p->peer);
	p->peer = strndup((const char *)payload, len); /* a report is not worth the connection */
	if (p->changed != NULL)
		p->changed(p->ctx);
	return 0;
}

void peer_config_free(struct peer_config *p)
{
	free(p->own);
	free(p->peer);
	*p = (struct peer_config){ 0 };
}
