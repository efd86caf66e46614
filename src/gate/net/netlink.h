/* SPDX-License-Identifier: GPL-2.0-or-later */
/* netlink.h - requests to the kernel by netlink(7), and the attributes of its replies. */
#ifndef REMUS_NETLINK_H
#define REMUS_NETLINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The payload of an attribute, or a row of attributes.  Empty: it is absent. */
struct span {
	const uint8_t *p;
	size_t bytes;
};

/* Takes the first attribute of `row`; false: there is none left. */
bool span_next(struct span *row, unsigned int *type, struct span *payload);
struct span span_attr(struct span row, unsigned int wanted);
/* Copies the fixed header of a message, and leaves its attributes in `s`. */
bool span_take(struct span *s, void *header, size_t bytes);
bool span_is(struct span s, const char *text);
const char *span_text(struct span s); /* NULL: it is no terminated text */

/* 0: go on; 1: no more messages are needed; -errno. */
typedef int netlink_fn(void *ctx, struct span message);

/* Sends `request`, which begins with its nlmsghdr, and calls `got` for each message of the reply;
 * NULL if that is only an acknowledgement.  Blocks.  0; -EAGAIN: the objects changed during a dump; -errno. */
int netlink_ask(int protocol, const void *request, size_t bytes, netlink_fn *got, void *ctx);

#endif
