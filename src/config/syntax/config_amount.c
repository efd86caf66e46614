/* SPDX-License-Identifier: GPL-2.0-or-later */
/* config_amount.c - numbers, times and sizes; see config_value.h. */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "config_value.h"
#include "util.h"

/* Digits from *p on; *p then stands behind them.  strtoull() takes signs and
 * blanks too, which would let "-1" become an enormous number. */
static int digits(const char **p, uint64_t *out)
{
	uint64_t v = 0;

	if (!isdigit((unsigned char)**p))
		return -EINVAL;
	for (; isdigit((unsigned char)**p); (*p)++) {
		if (__builtin_mul_overflow(v, (uint64_t)10, &v) ||
		    __builtin_add_overflow(v, (uint64_t)(**p - '0'), &v))
			return -EINVAL;
	}
	*out = v;
	return 0;
}

int parse_uint(const char *text, uint64_t min, uint64_t max, uint64_t *out)
{
	uint64_t v;

	if (digits(&text, &v) < 0 || *text != '\0' || v < min || v > max)
		return -EINVAL;
	*out = v;
	return 0;
}

struct unit {
	const char *name; /* in any letter case */
	uint64_t factor;
	bool clear; /* taken; others are only good for a hint */
};

#define KIB (UINT64_C(1) << 10)
#define MIB (UINT64_C(1) << 20)
#define GIB (UINT64_C(1) << 30)
#define TIB (UINT64_C(1) << 40)

/* 512MB are 512000000 bytes to some programs, and 512 MiB to others. */
static const struct unit sizes[] = {
	{ "", 1, true },
	{ "k", KIB, true }, { "ki", KIB, true }, { "kib", KIB, true },
	{ "m", MIB, true }, { "mi", MIB, true }, { "mib", MIB, true },
	{ "g", GIB, true }, { "gi", GIB, true }, { "gib", GIB, true },
	{ "t", TIB, true }, { "ti", TIB, true }, { "tib", TIB, true },
	{ "kb", KIB, false }, { "mb", MIB, false }, { "gb", GIB, false },
	{ "tb", TIB, false }, { NULL, 0, false },
};

static const struct unit times[] = {
	{ "", 1, true }, { "ms", 1, true }, { "s", 1000, true },
	{ "msec", 1, false }, { "sec", 1000, false },
	{ "secs", 1000, false }, { "second", 1000, false },
	{ "seconds", 1000, false }, { "m", 60000, false },
	{ "min", 60000, false }, { "minute", 60000, false },
	{ "minutes", 60000, false }, { NULL, 0, false },
};

static const struct unit *find_unit(const struct unit *units, const char *name)
{
	name += strspn(name, " \t");
	while (units->name != NULL && strcasecmp(units->name, name) != 0)
		units++;
	return units;
}

static int parse_amount(const char *text, const struct unit *units,
			uint64_t *out)
{
	const struct unit *u;
	uint64_t v;

	if (digits(&text, &v) < 0)
		return -EINVAL;
	u = find_unit(units, text);
	if (!u->clear || __builtin_mul_overflow(v, u->factor, &v))
		return -EINVAL;
	*out = v;
	return 0;
}

int parse_ms(const char *text, uint32_t min, uint32_t max, uint32_t *out)
{
	uint64_t v;

	if (parse_amount(text, times, &v) < 0 || v < min || v > max)
		return -EINVAL;
	*out = (uint32_t)v;
	return 0;
}

int parse_bytes(const char *text, uint64_t *out)
{
	return parse_amount(text, sizes, out);
}

/* What "0.5G" and "512MB" are likely to mean: 0 when that is a whole number in
 * [min, max].  Three digits behind a point may be thousands: "1.024M". */
static int guess(const char *text, const struct unit *units, uint64_t min,
		 uint64_t max, uint64_t *out)
{
	uint64_t v, part = 0, parts = 1;
	const struct unit *u;
	size_t n = 0;

	if (digits(&text, &v) < 0)
		return -EINVAL;
	if (*text == '.' || *text == ',') {
		text++;
		n = strspn(text, "0123456789");
		if (n == 3 || n > 6 || digits(&text, &part) < 0)
			return -EINVAL;
	}
	for (; n > 0; n--)
		parts *= 10;
	u = find_unit(units, text);
	if (u->name == NULL || __builtin_mul_overflow(v, parts, &v) ||
	    __builtin_add_overflow(v, part, &v) ||
	    __builtin_mul_overflow(v, u->factor, &v) || v % parts != 0)
		return -EINVAL;
	*out = v / parts;
	return *out < min || *out > max ? -EINVAL : 0;
}

const char *size_str(uint64_t bytes, char buf[24])
{
	static const char units[] = "\0KMGT";
	int u = 0;

	for (; u < 4 && bytes != 0 && bytes % 1024 == 0; u++)
		bytes /= 1024;
	snprintf(buf, 24, "%llu%.1s", (unsigned long long)bytes, units + u);
	return buf;
}

const char *size_hint(const char *text, uint64_t min, uint64_t max,
		      char buf[48])
{
	uint64_t v;
	char size[24];

	buf[0] = '\0';
	if (guess(text, sizes, min, max, &v) == 0 ||
	    (parse_uint(text, 1, max / MIB, &v) == 0 && (v *= MIB) >= min))
		snprintf(buf, 48, ": write %s", size_str(v, size));
	return buf;
}

const char *time_hint(const char *text, uint32_t min, uint32_t max,
		      char buf[48])
{
	uint64_t v;

	buf[0] = '\0';
	if (guess(text, times, min, max, &v) == 0)
		snprintf(buf, 48, ": write %llu%s",
			 (unsigned long long)(v % 1000 == 0 ? v / 1000 : v),
			 v % 1000 == 0 ? "s" : "ms");
	return buf;
}
