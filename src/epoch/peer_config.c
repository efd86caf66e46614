/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "peer_config.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "conn.h"

static bool is_allowed(uint8_t c)
{
	return c == '\n' || (c >= ' ' && c <= '~');
}

void peer_config_reset(struct peer_config *p, bool connected)
{
	free(p->peer);
	p->peer = NULL;
	p->connected = connected;
	p->sent = false;
}

int peer_config_set(struct peer_config *p, const char *values)
{
	char *text = malloc(4 * strlen(values) + 2);
	size_t at = 0;

	if (text == NULL)
		return -ENOMEM;
	for (const uint8_t *c = (const uint8_t *)values; *c != '\0'; c++)
		at += (size_t)sprintf(text + at, is_allowed(*c) ? "%c" : "\\x%02x", *c);
	if (at == 0 || at > WIRE_CONFIG_MAX - sizeof(p->images) - sizeof(p->keys))
		memcpy(text, "\n", 2); /* no key, so nothing is compared */
	free(p->own);
	p->own = text;
	p->sent = false;
	return 0;
}

bool peer_config_set_images(struct peer_config *p, const char *lines)
{
	if (strcmp(p->images, lines) == 0)
		return false;
	snprintf(p->images, sizeof(p->images), "%s", lines);
	p->sent = false;
	return true;
}

void peer_config_set_keys(struct peer_config *p, const char *line)
{
	p->sent = p->sent && strcmp(p->keys, line) == 0;
	snprintf(p->keys, sizeof(p->keys), "%s", line);
}

void peer_config_send(struct peer_config *p, struct conn *c)
{
	uint8_t *frame;
	size_t len;

	if (c == NULL || !p->connected || p->sent || p->own == NULL)
		return;
	len = strlen(p->own) + strlen(p->images) + strlen(p->keys);
	frame = malloc(WIRE_HEADER_BYTES + len + 1);
	if (frame == NULL)
		return;
	snprintf((char *)frame + wire_put_header(frame, WIRE_CONFIG, len), len + 1, "%s%s%s",
		 p->own, p->images, p->keys);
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
