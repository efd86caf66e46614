/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_config_verify.c - the keys `verify` and `verify_rate`. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "config_value.h"
#include "util.h"
#include "vm_config_parse.h"

#define DAY_S 86400u
#define EVERY_MAX_S (366 * DAY_S)
#define VERIFY_RATE_MIN (UINT64_C(1) << 20)
#define VERIFY_RATE_MAX (UINT64_C(1) << 40)

static const struct {
	char letter;
	uint32_t seconds;
} units[] = { { 'd', DAY_S }, { 'h', 3600 }, { 'm', 60 }, { 's', 1 } };

static int set_every(struct parse *p, const struct key *k, char *value)
{
	size_t last = strlen(value) - 1;
	char digits[16];
	uint64_t n;

	p->c->verify_every_s = 0;
	if (strcasecmp(value, "off") == 0)
		return 0;
	snprintf(digits, sizeof(digits), "%.*s", (int)last, value);
	for (size_t i = 0; i < ARRAY_LEN(units) && last < sizeof(digits); i++)
		if (value[last] == units[i].letter &&
		    parse_uint(digits, 1, EVERY_MAX_S / units[i].seconds, &n) == 0) {
			p->c->verify_every_s = (uint32_t)n * units[i].seconds;
			return 0;
		}
	return config_bad(p, p->line,
			  "%s must be off, or a time up to 366d such as 7d, 12h or 30m, not '%s'",
			  k->name, value);
}

static bool show_every(const struct vm_config *c, const struct key *k, unsigned int i, char *buf,
		       size_t bytes)
{
	size_t u = 0;

	(void)k;
	while (c->verify_every_s % units[u].seconds != 0)
		u++;
	if (c->verify_every_s == 0)
		snprintf(buf, bytes, "off");
	else
		snprintf(buf, bytes, "%u%c", c->verify_every_s / units[u].seconds, units[u].letter);
	return i == 0;
}

static int set_rate(struct parse *p, const struct key *k, char *value)
{
	uint64_t *rate = &p->c->verify_rate;
	char hint[48];

	*rate = 0;
	if (strcasecmp(value, "unlimited") == 0 ||
	    (parse_bytes(value, rate) == 0 && *rate >= VERIFY_RATE_MIN && *rate <= VERIFY_RATE_MAX))
		return 0;
	return config_bad(p, p->line,
			  "%s must be unlimited, or bytes per second from 1M to 1024G, not '%s'%s",
			  k->name, value, size_hint(value, VERIFY_RATE_MIN, VERIFY_RATE_MAX, hint));
}

static bool show_rate(const struct vm_config *c, const struct key *k, unsigned int i, char *buf,
		      size_t bytes)
{
	char size[24];

	(void)k;
	snprintf(buf, bytes, "%s",
		 c->verify_rate == 0 ? "unlimited" : size_str(c->verify_rate, size));
	return i == 0;
}

const struct kind kind_verify = { set_every, show_every, false };
const struct kind kind_verify_rate = { set_rate, show_rate, false };
