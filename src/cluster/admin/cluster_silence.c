/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster_silence.h"

#include "cluster_guard.h"

#define DEVICE CIB_CONF "//primitive[@id=$word]"
#define OTHERS                                                                  \
	CIB_CONF "/resources//primitive[not(@class='stonith')]/@id | " CIB_CONF \
		 "/resources/bundle/@id"

struct vm_config *cib_witnessed_vm(struct cib *c, const char *resource)
{
	struct vm_config *cfg = nullptr;
	char ignored[8]; /* without its file, nothing is known of the VM */

	if (is_one_of(resource, cib_vm_resources(c)) &&
	    vm_config_load_text(&cfg, cib_parameter(c, resource, "config"), ignored,
				sizeof(ignored)) == 0 &&
	    !cfg->shared &&
	    (same(cfg->arbiter, "witness") || *cib_parameter(c, resource, "witnesses") != '\0'))
		return cfg;
	vm_config_free(cfg);
	return nullptr;
}

/* By the option `requires` (Pacemaker Explained, "Resource Meta-Attributes"). */
static bool waits_for_fencing(struct cib *c, const char *resource)
{
	return !is_one_of(pool_lower(&c->pool, cib_meta(c, resource, "requires")),
			  "nothing quorum");
}

const char *cib_resource_without_witnesses(struct cib *c)
{
	EACH_ITEM(id, &c->pool, cib_texts(c, OTHERS, nullptr), BLANKS)
		if (!is_one_of(id, cib_vm_resources(c)) && waits_for_fencing(c, id))
			return id;
	return nullptr;
}

/* The history of a lost node stays until its fencing.  Without a probe there, as after a restart of the
 * cluster, anything may be active.  A bundle and a unique clone have other ids in the history. */
static bool may_be_active(struct cluster *c, const char *resource, const char *node)
{
	c->resource = resource;
	return cluster_document(c, DOC_STATUS) == nullptr ||
	       cluster_find(c, DOC_CIB, NODE_STATE "[@uname=$word]/" HISTORY, node) == nullptr ||
	       cluster_find(
		       c, DOC_STATUS,
		       "//resource[@id=$resource or starts-with(@id, concat($resource, ':'))]/node[@name=$word]",
		       node) != nullptr;
}

const char *cluster_needs_power_off(struct cluster *c, const char *node)
{
	struct cib *cib = cluster_cib(c);

	EACH_ITEM(id, &cib->pool, cib_texts(cib, OTHERS, nullptr), BLANKS) {
		struct vm_config *cfg = cib_witnessed_vm(cib, id);
		const bool is_harmless = cfg != nullptr || (!is_one_of(id, cib_vm_resources(cib)) &&
							    !waits_for_fencing(cib, id));

		vm_config_free(cfg);
		if (!is_harmless && may_be_active(c, id, node))
			return id;
	}
	return nullptr;
}

static bool is_ours(struct cib *c, const char *device)
{
	return cib_first(c, DEVICE "[@type='fence_clientprobe']", device) != nullptr;
}

bool cib_revokes_alone(struct cib *c, const char *node)
{
	const char *levels = cib_levels_of(c, node);

	EACH_ITEM(level, &c->pool, levels, BLANKS) {
		bool has_other = false, revokes = false;

		EACH_ITEM(device, &c->pool, xml_word(&c->pool, cib_level(c, level), "devices"),
			  ",") {
			has_other |= !is_ours(c, device);
			revokes |= !guard_is(c, device);
		}
		if (revokes && !has_other)
			return true;
	}
	return *levels == '\0';
}

bool cib_has_fence_device(struct cib *c, const char *node)
{
	EACH_ITEM(device, &c->pool, cib_fence_devices(c), BLANKS)
		if (!guard_is(c, device) && cib_may_fence(c, device, node))
			return true;
	return cib_has_watchdog(c);
}
