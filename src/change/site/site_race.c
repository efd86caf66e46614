/* SPDX-License-Identifier: GPL-2.0-or-later */
/* site_race.c - two nodes that lose contact must not switch each other off; see site.h. */
#include "change/witness_wish.h"
#include "cluster_guard.h"
#include "pacemaker_tools.h"
#include "site.h"
#include "util.h"

/* Pacemaker adds the two delays.  So the node with more guests is fenced 10 s later, the first node 5 s later,
 * and the two orders are always at least 5 s apart.  pcmk_delay_base takes NODE:TIME since 2.1.2. */
#define PRIORITY_DELAY "priority-fencing-delay"
#define PRIORITY_TIME "10s"
#define TIE_DELAY "pcmk_delay_base"
#define TIE_TIME "5s"
#define IS_OURS "remus_fencing_delay" /* the value of TIE_DELAY */

struct race {
	const struct ctl *ctl;
	struct cib *cib;
	char *err;
	size_t err_bytes;
};

#define TEXT(r, ...) pool_format(&(r)->cib->pool, __VA_ARGS__)

static int change(struct race *r, const char *const *argv, const char *what)
{
	if (what != nullptr)
		ctl_tell(NEWS_CHANGE, "cluster: %s", what);
	return r->ctl->dry_run ? 0 : cluster_do(argv, r->err, r->err_bytes);
}

static bool stays_without_witnesses(struct cib *c, const struct site_settings *site,
				    const char *resource)
{
	struct witness_wish wish;
	struct vm_config *cfg;
	char ignored[8]; /* `remusctl list` reports a bad file */
	bool stays;

	if (*cib_parameter(c, resource, "witnesses") != '\0' ||
	    vm_config_load_text(&cfg, cib_parameter(c, resource, "config"), ignored,
				sizeof(ignored)) < 0)
		return false;
	stays = !(witness_wish_of_site(&wish, cfg, &site->witnesses, nullptr) &&
		  site->has_majority) &&
		!witness_lines_any(&wish.before);
	vm_config_free(cfg);
	return stays;
}

/* The resources of the VMs that depend on the race's outcome.  With a quorum device only one node fences. */
static const char *at_stake(struct cib *c, const struct site_settings *site, const char *leaving)
{
	const char *nodes = cib_nodes(c), *blank = strchr(nodes, ' ');
	struct text all = { .pool = &c->pool };
	const char *found;

	if (blank == nullptr || blank != strrchr(nodes, ' ') || *cib_fence_devices(c) == '\0')
		return "";
	EACH_ITEM(id, &c->pool, cib_vm_resources(c), BLANKS)
		if (!(leaving != nullptr &&
		      same(leaving, vm_of_config(&c->pool, cib_parameter(c, id, "config")))) &&
		    stays_without_witnesses(c, site, id))
			text_add(&all, " ", "%s", id);
	found = text_end(&all);
	if (*found != '\0' && cib_ask(c, ARGS("corosync-cmapctl", "-g", "quorum.device.model"),
				      CIB_QUERY_MS) != nullptr)
		return "";
	return found;
}

/* The mark comes first and the cluster's option last, so that the next call completes an interrupted one. */
static int set_delays(struct race *r)
{
	const char *nodes = cib_nodes(r->cib),
		   *first = TEXT(r, "%.*s", (int)strcspn(nodes, " "), nodes);
	const char *tie = TEXT(r, "%s:" TIE_TIME, first);

	if (change(r, PCMK_SET_PROPERTY(IS_OURS, tie), nullptr) < 0)
		return -EIO;
	EACH_ITEM(device, &r->cib->pool, cib_fence_devices(r->cib), BLANKS)
		if (!guard_is(r->cib, device) && cib_may_fence(r->cib, device, first) &&
		    change(r, PCMK_SET_PARAMETER(device, TIE_DELAY, tie),
			   TEXT(r, TIE_DELAY "=%s for %s", tie, device)) < 0)
			return -EIO;
	return change(r, PCMK_SET_OPTION(PRIORITY_DELAY, PRIORITY_TIME),
		      PRIORITY_DELAY "=" PRIORITY_TIME);
}

/* A value that the administrator has changed since stays. */
static int withdraw_delays(struct race *r, const char *tie)
{
	const char *path = TEXT(r,
				CIB_CONF "//nvpair[(@name='" TIE_DELAY
					 "' and @value='%s') or (@name='" PRIORITY_DELAY
					 "' and @value='" PRIORITY_TIME "') or @name='" IS_OURS
					 "']",
				pool_blank(&r->cib->pool, tie, "'"));

	return change(r, PCMK_DELETE_ALL(path),
		      "remove the fencing delay, which no VM needs any more");
}

/* Only a resource with a priority counts, and its promoted instance once more (Pacemaker Explained,
 * priority-fencing-delay). */
static int give_priorities(struct race *r, const char *resources)
{
	EACH_ITEM(id, &r->cib->pool, resources, BLANKS) {
		const char *clone = cib_clone_of(r->cib, id);

		if (*clone != '\0' && *cib_meta(r->cib, id, "priority") == '\0' &&
		    change(r, PCMK_SET_META(clone, "priority", "1"),
			   TEXT(r, "priority=1 for %s", clone)) < 0)
			return -EIO;
	}
	return 0;
}

int site_settle_race(const struct ctl *ctl, struct cib *c, const struct site_settings *site,
		     const char *leaving, char *err, size_t err_bytes)
{
	const char *resources = at_stake(c, site, leaving), *ours = cib_property(c, IS_OURS);
	struct race r = { ctl, c, err, err_bytes };

	if (*resources == '\0')
		return *ours != '\0' ? withdraw_delays(&r, ours) : 0;
	/* The administrator's own delay stays, also one of 0. */
	if (*cib_property(c, PRIORITY_DELAY) == '\0' &&
	    (*ours != '\0' || cib_fencing_delay_ms(c) == 0))
		return give_priorities(&r, resources) < 0 ? -EIO : set_delays(&r);
	return cib_duration_ms(cib_property(c, PRIORITY_DELAY)) > 0 ?
		       give_priorities(&r, resources) :
		       0;
}
