/* SPDX-License-Identifier: GPL-2.0-or-later */
/* guard_kinds.c - see guard_kinds.h. */
#include "guard_kinds.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "util.h"

constexpr size_t LIST_BYTES = 128;

static const struct {
	enum guard_kind kind;
	const char *name;
} names[] = {
	{ GUARD_VLAN, "vlan" },
	{ GUARD_FILTER, "filter" },
	{ GUARD_ISOLATION, "isolation" },
	{ GUARD_NETWORK, "network" },
	{ GUARD_LIMIT, "limit" },
	{ GUARD_LABEL, "label" },
	{ GUARD_LOCK, "lock" },
	{ GUARD_HOOK, "hook" },
	{ GUARD_READ_ONLY, "read-only" },
	{ GUARD_SECURE_BOOT, "secure-boot" },
	{ GUARD_ENCRYPTION, "encryption" },
	{ GUARD_DRBD, "drbd" },
};

static const char *list(unsigned int kinds, char out[static LIST_BYTES])
{
	out[0] = '\0';
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		const size_t at = strlen(out);

		if ((kinds & names[i].kind) != 0)
			snprintf(out + at, LIST_BYTES - at, "%s%s", at == 0 ? "" : ",",
				 names[i].name);
	}
	return out;
}

/* 0: there is none of this name. */
static unsigned int kind_called(const char *name, size_t bytes)
{
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (strlen(names[i].name) == bytes && strncmp(names[i].name, name, bytes) == 0)
			return names[i].kind;
	return 0;
}

int guard_kinds_parse(const char *text, unsigned int *kinds, char *err, size_t err_bytes)
{
	char all[LIST_BYTES];

	*kinds = 0;
	for (const char *at = text;; at++) {
		const size_t bytes = strcspn(at, ",");
		const unsigned int kind = kind_called(at, bytes);

		if (kind == 0)
			return set_err(err, err_bytes, -EINVAL, "--lose takes some of %s, not '%s'",
				       list(~0U, all), text);
		*kinds |= kind;
		at += bytes;
		if (*at == '\0')
			return 0;
	}
}

int guard_kinds_check(unsigned int lost, unsigned int ordered, char *err, size_t err_bytes)
{
	char order[LIST_BYTES];

	if ((lost & ~ordered) == 0)
		return 0;
	return set_err(
		err, err_bytes, -EPERM,
		"the VM would lose the settings in the warnings, so nothing was changed: replace them, or accept the loss with --lose %s",
		list(lost, order));
}
