/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guard_kinds.h - the kinds of security settings that an import cannot keep.
 *
 * A VM that would lose one is refused, unless --lose names its kind.  A set of kinds is an
 * unsigned int.  A display is no such kind, because a password always keeps it closed.
 */
#ifndef REMUS_IMPORT_GUARD_KINDS_H
#define REMUS_IMPORT_GUARD_KINDS_H

#include <stddef.h>

enum guard_kind {
	GUARD_VLAN = 1 << 0,
	GUARD_FILTER = 1 << 1,
	GUARD_ISOLATION = 1 << 2,
	GUARD_NETWORK = 1 << 3, /* whatever a network sets whose definition is unknown */
	GUARD_LIMIT = 1 << 4,
	GUARD_LABEL = 1 << 5,
	GUARD_LOCK = 1 << 6,
	GUARD_HOOK = 1 << 7,
	GUARD_READ_ONLY = 1 << 8,
	GUARD_SECURE_BOOT = 1 << 9,
	GUARD_ENCRYPTION = 1 << 10,
	GUARD_DRBD = 1 << 11,
};

/* The value of --lose, such as "vlan,filter".  0, or -EINVAL with a line. */
[[nodiscard]] int guard_kinds_parse(const char *text, unsigned int *kinds, char *err,
				    size_t err_bytes);
/* 0 if `ordered` has all that is `lost`; else -EPERM, with a line that has the missing order. */
[[nodiscard]] int guard_kinds_check(unsigned int lost, unsigned int ordered, char *err,
				    size_t err_bytes);

#endif
