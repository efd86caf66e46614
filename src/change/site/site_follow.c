/* SPDX-License-Identifier: GPL-2.0-or-later */
/* site_follow.c - a VM gets the site's settings; see site.h. */
#include "archive/schedule/schedule.h"
#include "change/change.h"
#include "change/witness_wish.h"
#include "node/config_change.h"
#include "site.h"
#include "util.h"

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

/* ---- all of it ---- */

static enum ctl_exit give_witnesses(struct giving *g, const struct site_settings *site,
				    const struct site_settings *former)
{
	const struct witness_list *had = former != nullptr ? &former->witnesses : nullptr;
	struct witness_wish wish;

	if (!site->has_majority || *cib_parameter(g->cib, g->resource, "witnesses") != '\0' ||
	    !witness_wish_of_site(&wish, g->cfg, &site->witnesses, had))
		return CTL_DONE;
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
	enum ctl_exit x = CTL_REFUSED;

	if (read_site(&c, &site, err, err_bytes) == 0 &&
	    site_settle_race(ctl, &c, &site, nullptr, err, err_bytes) == 0)
		x = site_give_these(ctl, &c, &site, nullptr, err, err_bytes);
	cib_free(&c);
	return x;
}

int site_review_race(const struct ctl *ctl, const char *leaving, char *err, size_t err_bytes)
{
	struct site_settings site;
	struct cib c;
	int rc = 0;

	/* Without the cluster, remus-node does it later. */
	if (read_site(&c, &site, err, err_bytes) == 0)
		rc = site_settle_race(ctl, &c, &site, leaving, err, err_bytes);
	cib_free(&c);
	return rc;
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
