/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * named_list.h - pieces of a guest, each under the name that QEMU has for it.  Pure; takes any
 * bytes (S8).
 *
 * An entry is its name, a NUL, the length of its data as 4 bytes, big-endian, and the data.
 */
#ifndef REMUS_NAMED_LIST_H
#define REMUS_NAMED_LIST_H

#include <endian.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define NAMED_NAME_BYTES 256

struct named_list {
	uint8_t *data;
	size_t bytes, room;
};

struct named {
	char name[NAMED_NAME_BYTES];
	uint8_t *data;
	size_t bytes;
	size_t next; /* where the next entry begins */
};

/* Returns the place for the new entry's data.  NULL: it does not fit. */
static inline uint8_t *named_add(struct named_list *l, const char *name, size_t bytes)
{
	size_t name_bytes = strlen(name) + 1, head = name_bytes + 4, left = l->room - l->bytes;
	uint32_t length = htobe32((uint32_t)bytes);
	uint8_t *at;

	if (name_bytes > NAMED_NAME_BYTES || head > left || bytes > left - head)
		return NULL;
	at = l->data + l->bytes;
	memcpy(at, name, name_bytes);
	memcpy(at + name_bytes, &length, 4);
	l->bytes += head + bytes;
	return at + head;
}

/* Steps to the next entry; `e` begins as all zero.  False: no whole one follows. */
static inline bool named_next(const struct named_list *l, struct named *e)
{
	size_t left = l->bytes - e->next, n = left < NAMED_NAME_BYTES ? left : NAMED_NAME_BYTES;
	uint32_t length;

	if (left == 0)
		return false;
	memcpy(e->name, l->data + e->next, n);
	n = strnlen(e->name, n) + 1;
	if (n > NAMED_NAME_BYTES || n + 4 > left)
		return false;
	memcpy(&length, l->data + e->next + n, 4);
	e->bytes = be32toh(length);
	if (e->bytes > left - n - 4)
		return false;
	e->data = l->data + e->next + n + 4;
	e->next += n + 4 + e->bytes;
	return true;
}

static inline bool named_find(const struct named_list *l, const char *name, struct named *out)
{
	*out = (struct named){ 0 };
	while (named_next(l, out))
		if (strcmp(out->name, name) == 0)
			return true;
	return false;
}

#endif
