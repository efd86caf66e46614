/* SPDX-License-Identifier: GPL-2.0-or-later */
/* netlink.c - see netlink.h. */
#include "netlink.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/rtnetlink.h>

#define REPLY_BYTES 65536 /* the kernel fills at most 32 KiB at a time */

bool span_next(struct span *row, unsigned int *type, struct span *payload)
{
	struct rtattr a;
	size_t step;

	if (row->bytes < sizeof(a))
		return false;
	memcpy(&a, row->p, sizeof(a));
	if (a.rta_len < sizeof(a) || a.rta_len > row->bytes)
		return false;
	*type = a.rta_type & (unsigned int)NLA_TYPE_MASK;
	*payload = (struct span){ row->p + sizeof(a), a.rta_len - sizeof(a) };
	step = RTA_ALIGN(a.rta_len) < row->bytes ? RTA_ALIGN(a.rta_len) : row->bytes;
	*row = (struct span){ row->p + step, row->bytes - step };
	return true;
}

struct span span_attr(struct span row, unsigned int wanted)
{
	struct span payload;
	unsigned int type;

	while (span_next(&row, &type, &payload))
		if (type == wanted)
			return payload;
	return (struct span){ NULL, 0 };
}

bool span_is(struct span s, const char *text)
{
	return s.bytes == strlen(text) + 1 && memcmp(s.p, text, s.bytes) == 0;
}

bool span_take(struct span *s, void *header, size_t bytes)
{
	if (s->bytes < bytes)
		return false;
	memcpy(header, s->p, bytes);
	*s = (struct span){ s->p + bytes, s->bytes - bytes };
	return true;
}

const char *span_text(struct span s)
{
	return s.bytes > 0 && s.p[s.bytes - 1] == '\0' ? (const char *)s.p : NULL;
}

/* 1: more is to come; 0: done; -EAGAIN: the objects changed meanwhile; -errno. */
static int got_reply(struct span s, netlink_fn *got, void *ctx)
{
	struct nlmsghdr h;
	int rc = 0;

	while (rc == 0 && span_take(&s, &h, sizeof(h))) {
		struct span body = { s.p, h.nlmsg_len - sizeof(h) };
		size_t step = NLMSG_ALIGN(body.bytes) < s.bytes ? NLMSG_ALIGN(body.bytes) : s.bytes;

		if (h.nlmsg_len < sizeof(h) || body.bytes > s.bytes)
			return -EBADMSG;
		if ((h.nlmsg_flags & NLM_F_DUMP_INTR) != 0)
			return -EAGAIN;
		if (h.nlmsg_type == NLMSG_DONE || h.nlmsg_type == NLMSG_ERROR)
			return span_take(&body, &rc, sizeof(rc)) && rc < 0 ? rc : 0;
		rc = got != NULL ? got(ctx, body) : -EBADMSG;
		s = (struct span){ s.p + step, s.bytes - step };
	}
	return rc < 0 ? rc : rc == 0;
}

int netlink_ask(int protocol, const void *request, size_t bytes, netlink_fn *got, void *ctx)
{
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, protocol), rc = 1;
	uint8_t *reply;

	if (fd < 0)
		return -errno;
	reply = malloc(REPLY_BYTES);
	if (reply == NULL)
		rc = -ENOMEM;
	else if (send(fd, request, bytes, 0) < 0)
		rc = -errno;
	while (rc > 0) {
		ssize_t n = recv(fd, reply, REPLY_BYTES, 0);

		if (n > 0)
			rc = got_reply((struct span){ reply, (size_t)n }, got, ctx);
		else if (n == 0 || errno != EINTR)
			rc = n == 0 ? -EIO : -errno;
	}
	free(reply);
	close(fd);
	return rc;
}
