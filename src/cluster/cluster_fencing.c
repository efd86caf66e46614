/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_fencing.c - the rules are those of daemons/fenced in Pacemaker 2.1.5 and 3.0. */
#include "cluster_fencing.h"

#include <stdlib.h>
#include <strings.h>

#include "facts/fencing_verdict.h"
#include "util.h"

#define DELAY_MS_MAX 600000
#define ATTEMPTS_DEFAULT 10
#define SCORE_INFINITY 1000000

const char *cib_fence_devices(struct cib *c)
{
	return cib_texts(c,
			 CIB_CONF "//primitive[@class='stonith' or @template=" CIB_CONF
				  "//template[@class='stonith']/@id]/@id",
			 NULL);
}

xmlNode *cib_level(struct cib *c, const char *id)
{
	return cib_first(c, CIB_LEVELS "[@id=$word]", id);
}

/* find_topology_for_host(): levels with the node's name replace all others. */
const char *cib_levels_of(struct cib *c, const char *node)
{
	const char *named = cib_texts(c, CIB_LEVELS "[@target=$word]/@id", node);
	struct text ids = { .pool = &c->pool };

	if (*named != '\0')
		return named;
	EACH_ITEM(id, &c->pool, cib_texts(c, CIB_LEVELS "/@id", NULL), BLANKS)
		if (fencing_level_matches(&c->pool, cib_level(c, id), node))
			text_add(&ids, " ", "%s", id);
	return text_end(&ids);
}

bool cib_may_fence(struct cib *c, const char *device, const char *node)
{
	xmlNode *primitive = cib_first(c, CIB_CONF "//primitive[@id=$word]", device);

	return primitive != NULL && fencing_device_covers(&c->pool, primitive, node);
}

bool cib_is_disabled(struct cib *c, const char *device)
{
	return strcasecmp(cib_meta(c, device, "target-role"), "stopped") == 0;
}

/* Of "5", "5s", "PT5S", or "alpha:0;beta:500ms". */
static uint64_t longest_ms(struct cib *c, const char *value)
{
	uint64_t longest = 0;

	EACH_ITEM(item, &c->pool, value, BLANKS ";") {
		const char *time = strchr(item, ':') != NULL ? strchr(item, ':') : item;
		char *unit;
		uint64_t n =
			min_u64(strtoull(time + strcspn(time, DIGITS), &unit, 10), DELAY_MS_MAX);

		if (strncasecmp(unit, "ms", 2) != 0)
			n *= strncasecmp(unit, "m", 1) == 0 ? 60000 : 1000;
		longest = max_u64(longest, n);
	}
	return longest;
}

/* schedule_stonith_command(); `delay` is a parameter of the agents. */
uint32_t cib_fencing_delay_ms(struct cib *c)
{
	uint64_t ms = 0;

	EACH_ITEM(id, &c->pool, cib_fence_devices(c), BLANKS) {
		uint64_t base = longest_ms(c, cib_parameter(c, id, "pcmk_delay_base"));
		uint64_t most = longest_ms(c, cib_parameter(c, id, "pcmk_delay_max"));

		ms = max_u64(ms,
			     max_u64(base, most) + longest_ms(c, cib_parameter(c, id, "delay")));
	}
	ms += longest_ms(c, cib_property(c, "priority-fencing-delay"));
	return (uint32_t)min_u64(ms, DELAY_MS_MAX);
}

unsigned int cib_fencing_attempts(struct cib *c)
{
	const char *value = cib_fencing_property(c, "max-attempts");
	uint64_t n = same(value, "INFINITY") ? SCORE_INFINITY : strtoull(value, NULL, 10);

	return n == 0 ? ATTEMPTS_DEFAULT : (unsigned int)min_u64(n, SCORE_INFINITY);
}
