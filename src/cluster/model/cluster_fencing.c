/* SPDX-License-Identifier: GPL-2.0-or-later */
/* cluster_fencing.c - the rules are those of daemons/fenced in Pacemaker 2.1.5 and 3.0. */
#include "cluster_fencing.h"

#include <stdlib.h>
#include <strings.h>

#include "pacemaker_tools.h"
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

/* topology_matches() */
static bool level_matches(struct text_pool *p, const xmlNode *level, const char *node)
{
	const char *target = xml_attribute(p, level, "target");
	const char *pattern = xml_attribute(p, level, "target-pattern");
	const struct xml_query by_attribute = {
		.path = "/cib/configuration/nodes/node[@uname=$node]"
			"/instance_attributes/nvpair[@name=$word][@value=$resource]",
		.resource = xml_word(p, level, "target-value"),
		.node = node,
		.word = xml_word(p, level, "target-attribute"),
	};

	if (target != NULL)
		return strcasecmp(target, node) == 0;
	if (pattern != NULL)
		return text_matches(pattern, false, node);
	return xml_first(p, level->doc, by_attribute) != NULL;
}

/* Levels with the node's name replace all others.  Among patterns and attributes the fencer takes any
 * one that matches (find_topology_for_host()), so all of these count. */
const char *cib_levels_of(struct cib *c, const char *node)
{
	const char *named = cib_texts(c, CIB_LEVELS "[@target=$word]/@id", node);
	struct text ids = { .pool = &c->pool };

	if (*named != '\0')
		return named;
	EACH_ITEM(id, &c->pool, cib_texts(c, CIB_LEVELS "/@id", NULL), BLANKS)
		if (level_matches(&c->pool, cib_level(c, id), node))
			text_add(&ids, " ", "%s", id);
	return text_end(&ids);
}

/* A device is limited to pcmk_host_list and pcmk_host_map unless pcmk_host_check says otherwise.
 * Without them only its agent knows (can_fence_host_with_device()). */
bool cib_may_fence(struct cib *c, const char *device, const char *node)
{
	const char *check = cib_parameter(c, device, "pcmk_host_check");
	const char *hosts = cib_texts(
		c,
		CIB_CONF
		"//primitive[@id=$word]//nvpair[@name='pcmk_host_list' or @name='pcmk_host_map']/@value[.!='']",
		device);

	EACH_ITEM(host, &c->pool, hosts, BLANKS ",;:=")
		if (strcasecmp(host, node) == 0)
			return true;
	return cib_first(c, CIB_CONF "//primitive[@id=$word]", device) != NULL &&
	       (check[0] != '\0' ? strcasecmp(check, "static-list") != 0 : hosts[0] == '\0');
}

/* In the mode "site" the probe fails while a VM with shared disks may be active on the node. */
enum effect { FAILS, ONLY_PROBES, PROBES_IF_SAFE, SWITCHES_OFF };

/* Of devices "ID,ID", which all have to succeed. */
static enum effect effect_of(struct cib *c, const char *devices, const char *node)
{
	enum effect effect = ONLY_PROBES;

	EACH_ITEM(id, &c->pool, devices, ",") {
		if (!cib_may_fence(c, id, node))
			return FAILS;
		if (cib_first(c, CIB_CONF "//primitive[@id=$word][@type!='fence_clientprobe']",
			      id) != NULL)
			effect = SWITCHES_OFF;
		else if (effect == ONLY_PROBES && same(cib_parameter(c, id, "mode"), "site"))
			effect = PROBES_IF_SAFE;
	}
	return effect;
}

/* The first of these lists of devices that has the effect; or NULL. */
static const char *first_with(struct cib *c, enum effect effect, const char *lists,
			      const char *node)
{
	EACH_ITEM(devices, &c->pool, lists, BLANKS)
		if (effect_of(c, devices, node) == effect)
			return devices;
	return NULL;
}

/* One level is enough.  Without levels one device is, so that each is a level of its own. */
static const char *devices_by_level(struct cib *c, const char *node)
{
	return cib_texts(c,
			 CIB_LEVELS
			 "[contains(concat(' ', $word, ' '), concat(' ', @id, ' '))]/@devices",
			 cib_levels_of(c, node));
}

bool cib_has_watchdog(struct cib *c)
{
	return cib_duration_ms(cib_fencing_property(c, "watchdog-timeout")) != 0;
}

/* The fencer does not use a disabled device (cib_device_update()). */
bool cib_can_fence(struct cib *c, const char *node)
{
	const char *levels = devices_by_level(c, node);

	EACH_ITEM(devices, &c->pool, *levels != '\0' ? levels : cib_fence_devices(c), BLANKS) {
		bool works = effect_of(c, devices, node) != FAILS;

		EACH_ITEM(id, &c->pool, devices, ",")
			works = works && !cib_is_disabled(c, id);
		if (works)
			return true;
	}
	return cib_has_watchdog(c);
}

const char *cib_fencing_objection(struct cib *c, const char *node)
{
	const char *levels = devices_by_level(c, node);
	const char *devices = cib_fence_devices(c);
	const char *weak = first_with(c, ONLY_PROBES, *levels != '\0' ? levels : devices, node);

	if (first_with(c, SWITCHES_OFF, devices, node) == NULL)
		return pool_format(
			&c->pool,
			"no fence device switches %s off: create one, or add %s to its pcmk_host_list or pcmk_host_map",
			node, node);
	if (weak != NULL)
		return pool_format(
			&c->pool,
			"%s may fence %s by itself, which does not stop disk writes: put it into one level "
			"for %s with a device that switches the node off (pcs stonith level add)",
			weak, node, node);
	if (*levels == '\0' || first_with(c, SWITCHES_OFF, levels, node) != NULL)
		return NULL;
	return pool_format(&c->pool,
			   "no fencing level of %s can succeed: each has a device that is missing, "
			   "or not for %s (pcs stonith level)",
			   node, node);
}

/* Of a duration, or of "alpha:0;beta:500ms". */
static uint64_t longest_ms(struct cib *c, const char *value)
{
	uint64_t longest = 0;

	EACH_ITEM(item, &c->pool, value, BLANKS ";")
		longest = max_u64(longest,
				  cib_duration_ms(strchr(item, ':') != NULL ? strchr(item, ':') :
									      item));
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

/* The history is sorted, the newest first (stonith__sort_history()), and keeps the failures of earlier
 * days.  A partition without quorum lists lost nodes as unclean too, but does not try to fence them. */
static struct fencing_wait fencing_wait_of(struct text_pool *p, xmlDoc *status)
{
	static const char unclean[] = "//nodes/node[@unclean='true']/@name";
	static const char pending[] = "//fence_event[@target=$node][@status='pending']";
	static const char failed[] =
		"(//fence_event[@target=$node][@status!='pending'])[1][@status='failed']"
		"[//current_dc/@with_quorum='true' or //fence_event/@status='pending']";
	struct fencing_wait w = { 0 };

	EACH_ITEM(node, p, xml_texts(p, status, (struct xml_query){ .path = unclean }), BLANKS) {
		w.has_failed =
			xml_first(p, status, (struct xml_query){ .path = failed, .node = node }) !=
			NULL;
		if (!w.has_failed &&
		    xml_first(p, status, (struct xml_query){ .path = pending, .node = node }) ==
			    NULL)
			continue;
		w.what = pool_format(p, "the fencing of %s %s, and Pacemaker waits for it", node,
				     w.has_failed ? "has failed" : "has not succeeded yet");
		w.advice = pool_format(
			p,
			"if %s is dead, switch it off, and only then run 'pcs stonith confirm %s'",
			node, node);
		if (w.has_failed)
			break;
	}
	return w;
}

struct fencing_wait cluster_fencing_wait(struct cluster *c, unsigned int timeout_s)
{
	xmlDoc *status = xml_parse(c->query(c, PCMK_STATUS, false, timeout_s));
	struct fencing_wait w = fencing_wait_of(&c->cib.pool, status);

	xmlFreeDoc(status);
	return w;
}
