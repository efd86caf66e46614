/* SPDX-License-Identifier: GPL-2.0-or-later */
/* site_follow.c - a VM gets the site's settings; see site.h. */
#include "archive/schedule/schedule.h"
#include "change/change.h"
#include "change/witness_wish.h"
#include "cluster_guard.h"
#include "node/config_change.h"
#include "pacemaker_tools.h"
#include "site.h"
#include "util.h"

/* A node with more guests is fenced 10 s later, and the first node 5 s later in any case.  So the two
 * orders are always 5 s apart or more, which is longer than a BMC takes. */
#define PRIORITY_DELAY "10s"
#define TIE_DELAY "5s"

struct giving {
	const struct ctl *ctl;
	struct cib *cib;
	const char *resource;
	const struct vm_config *cfg;
	char *err;
	size_t err_bytes;
};

#define ERR(g) (g)->err, (g)->err_bytes
#define TELL(g, format, ...) \
	ctl_tell(NEWS_CHANGE, "%s: " format, (g)->ctl->vm __VA_OPT__(, ) __VA_ARGS__)

/* ---- archives ---- */

static bool has_schedule_of(struct giving *g, const struct site_settings *site)
{
	const struct site_settings own = { .archive_dir = g->cfg->archive_dir != nullptr ?
								  g->cfg->archive_dir :
								  "",
					   .archive_plan = schedule_plan_of(g->cfg) };

	return same(site_archives_text(&g->cib->pool, &own),
		    site_archives_text(&g->cib->pool, site));
}

static enum ctl_exit give_schedule(struct giving *g, const struct site_settings *site,
				   const struct site_settings *former)
{
	const struct config_lines *lines = &g->cfg->lines;
	const bool says_nothing = config_lines_find(lines, 0, "archive_dir") == lines->count;
	char plan[ARCHIVE_PLAN_BYTES], *rest = plan, *word[5] = { (char[]){ "quiesce=no" } };
	struct schedule_args args = { .off = site->archive_dir[0] == '\0',
				      .dir = site->archive_dir,
				      .setting = word,
				      .settings = 1 };

	if (g->cfg->stored == 0 || has_schedule_of(g, site) ||
	    !(says_nothing ||
	      (g->cfg->archive_dir != nullptr && former != nullptr && has_schedule_of(g, former))))
		return CTL_DONE;
	TELL(g, "archives: %s", args.off ? "none" : site_archives_text(&g->cib->pool, site));
	archive_plan_text(&site->archive_plan, plan);
	while (rest != nullptr)
		word[args.settings++] = strsep(&rest, " ");
	return g->ctl->dry_run ? CTL_DONE : schedule_change(g->ctl, &args, ERR(g));
}

enum ctl_exit site_leave_schedule(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct config_change *change;
	enum ctl_exit x = config_change_open(&change, ctl, err, err_bytes);

	if (x == CTL_DONE && config_change_config(change)->archive_plan.keep != 0)
		x = config_change_remove(change, "archive_plan", 0, err, err_bytes);
	if (x == CTL_DONE)
		x = config_change_replace(change, "archive_dir", 0, "none", err, err_bytes);
	if (x == CTL_DONE)
		x = config_change_commit(change, err, err_bytes);
	config_change_close(change);
	return x;
}

/* ---- two nodes that would shoot each other ---- */

static bool has_quorum_device(struct cib *c)
{
	return cib_ask(c, ARGS("corosync-cmapctl", "-g", "quorum.device.model"), CIB_QUERY_MS) !=
	       nullptr;
}

static int change(struct giving *g, const char *const *argv, const char *what)
{
	TELL(g, "cluster: %s", what);
	return g->ctl->dry_run ? 0 : cluster_do(argv, ERR(g));
}

/* Pacemaker adds the two delays (pacemaker-fenced(7)).  pcmk_delay_base takes NODE:TIME since 2.1.2. */
static int set_delays(struct giving *g, const char *first)
{
	struct text_pool *p = &g->cib->pool;
	const char *delay = pool_format(p, "%s:" TIE_DELAY, first);

	EACH_ITEM(device, p, cib_fence_devices(g->cib), BLANKS)
		if (cib_may_fence(g->cib, device, first) &&
		    change(g, PCMK_SET_PARAMETER(device, "pcmk_delay_base", delay),
			   pool_format(p, "pcmk_delay_base=%s for %s", delay, device)) < 0)
			return -EIO;
	return change(g, PCMK_SET_OPTION("priority-fencing-delay", PRIORITY_DELAY),
		      "priority-fencing-delay=" PRIORITY_DELAY);
}

/* A delay that the administrator has set stays, also one of 0.  Only a resource with a priority counts for
 * priority-fencing-delay, and its promoted instance once more (native_priority_to_node()). */
static int settle_fencing_race(struct giving *g)
{
	struct cib *c = g->cib;
	const char *nodes = cib_nodes(c), *blank = strchr(nodes, ' ');
	const bool lacks_delay = *cib_property(c, "priority-fencing-delay") == '\0' &&
				 cib_fencing_delay_ms(c) == 0;
	const bool counts = lacks_delay ||
			    cib_duration_ms(cib_property(c, "priority-fencing-delay")) > 0;
	const char *clone = cib_clone_of(c, g->resource);

	if (blank == nullptr || blank != strrchr(nodes, ' ') || *cib_fence_devices(c) == '\0' ||
	    guard_is_in_levels(c) || !counts || *clone == '\0' ||
	    (!lacks_delay && *cib_meta(c, g->resource, "priority") != '\0') || has_quorum_device(c))
		return 0;
	if (*cib_meta(c, g->resource, "priority") == '\0' &&
	    change(g, PCMK_SET_META(clone, "priority", "1"),
		   pool_format(&c->pool, "priority=1 for %s", clone)) < 0)
		return -EIO;
	return lacks_delay ? set_delays(g, pool_part(&c->pool, nodes, (size_t)(blank - nodes))) : 0;
}

/* ---- all of it ---- */

static enum ctl_exit give_witnesses(struct giving *g, const struct site_settings *site,
				    const struct site_settings *former)
{
	const struct witness_list *had = former != nullptr ? &former->witnesses : nullptr;
	struct witness_wish wish;

	if (!site->has_majority || *cib_parameter(g->cib, g->resource, "witnesses") != '\0' ||
	    !witness_wish_of_site(&wish, g->cfg, &site->witnesses, had))
		return settle_fencing_race(g) < 0 ? CTL_REFUSED : CTL_DONE;
	TELL(g, "witnesses: nodes%s%s", site->witnesses.n > 0 ? " " : "",
	     site_witnesses_text(&g->cib->pool, &site->witnesses));
	return g->ctl->dry_run ? CTL_DONE :
				 witnesses_follow_site(g->ctl, &site->witnesses, had, ERR(g));
}

enum ctl_exit site_give_these(const struct ctl *ctl, struct cib *c,
			      const struct site_settings *site, const struct site_settings *former,
			      char *err, size_t err_bytes)
{
	const char *path = pool_format(&c->pool, "%s/%s.conf", ctl->config_dir, ctl->vm);
	struct giving g = { ctl, c, cib_resource_of(c, ctl->vm), nullptr, err, err_bytes };
	struct vm_config *cfg;
	enum ctl_exit x, y;
	char why[1024];

	if (g.resource == nullptr || !same(cib_parameter(c, g.resource, "config"), path))
		return CTL_DONE;
	if (vm_config_load_text(&cfg, path, err, err_bytes) < 0)
		return CTL_REFUSED;
	g.cfg = cfg;
	x = give_witnesses(&g, site, former);
	if (x != CTL_DONE) { /* the VM needs its archives all the more */
		g.err = why;
		g.err_bytes = sizeof(why);
	}
	y = give_schedule(&g, site, former);
	if (x != CTL_DONE && y != CTL_DONE)
		ctl_warn("%s: %s", ctl->vm, why);
	vm_config_free(cfg);
	return x != CTL_DONE ? x : y;
}

static int read_site(struct cib *c, struct site_settings *site, char *err, size_t err_bytes)
{
	const int rc = cib_read(c, CIB_QUERY_MS, err, err_bytes);

	return rc < 0 ? rc : site_settings_read(c, site, err, err_bytes);
}

enum ctl_exit site_give(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct site_settings site;
	struct cib c;
	const enum ctl_exit x = read_site(&c, &site, err, err_bytes) < 0 ?
					CTL_REFUSED :
					site_give_these(ctl, &c, &site, nullptr, err, err_bytes);

	cib_free(&c);
	return x;
}

static bool site_has(bool schedule)
{
	struct site_settings site;
	char ignored[8];
	struct cib c;
	const bool has = read_site(&c, &site, ignored, sizeof(ignored)) == 0 &&
			 (schedule ? site.archive_dir[0] != '\0' : site.has_majority);

	cib_free(&c);
	return has;
}

bool site_has_majority(void)
{
	return site_has(false);
}

bool site_has_schedule(void)
{
	return site_has(true);
}
