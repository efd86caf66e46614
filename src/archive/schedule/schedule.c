/* SPDX-License-Identifier: GPL-2.0-or-later */
/* schedule.c - the command schedule; see schedule.h. */
#include <stdlib.h>
#include <unistd.h>

#include "archive/copy_job.h"
#include "child_run.h"
#include "config_names.h"
#include "config_quote.h"
#include "config_value.h"
#include "node/config_change.h"
#include "node/node_session.h"
#include "node/spare.h"
#include "schedule.h"
#include "util.h"

#define TIMER "remus-archive.timer"

/* ---- on each node ---- */

struct visit {
	const struct vm_config *cfg;
	const char *dir, *id;
};

static enum ctl_exit find_marker(__attribute__((unused)) const struct ctl *ctl, void *ctx,
				 char *err, size_t err_bytes)
{
	const struct visit *v = ctx;
	struct schedule_dir d;
	int rc = schedule_dir_open(&d, v->cfg, v->dir, false, err, err_bytes);

	if (rc == -ENOENT || (rc == 0 && strcmp(d.id, v->id) != 0))
		rc = set_err(
			err, err_bytes, -EXDEV,
			"%s is another directory here: mount the same storage there on all nodes",
			v->dir);
	schedule_dir_close(&d);
	return rc < 0 ? CTL_REFUSED : CTL_DONE;
}

static int serve_schedule(struct node_call *c, const struct schedule_request *q,
			  struct schedule_reply *r)
{
	struct visit v = { c->conf.cfg, q->dir, q->id };
	const bool has_timer = strcmp(c->files->dir, REMUS_CONFDIR) == 0 &&
			       access("/run/systemd/system", F_OK) == 0;
	int rc;

	rc = node_result(c, copy_job_run(&c->ctl, SCHEDULE_SHARE_S, v.dir, find_marker, &v, c->err,
					 sizeof(c->err)));
	if (rc == 0 && has_timer)
		rc = child_check((struct child_run){ .argv = ARGS("systemctl", "start", TIMER),
						     .in = CHILD_NULL,
						     .out = CHILD_NULL },
				 "systemctl start " TIMER, c->err, sizeof(c->err));
	r->has_timer = has_timer;
	return rc;
}
NODE_DEFINE(schedule, "schedule", nullptr, NODE_CONFIG | NODE_LOCK);

/* ---- setting it ---- */

struct setting {
	const struct ctl *ctl;
	struct config_change *change;
	char *err;
	size_t err_bytes;
};

#define ERR(s) (s)->err, (s)->err_bytes

static enum ctl_exit check_nodes(struct setting *s, const char *dir, const char *id)
{
	enum ctl_exit x = CTL_DONE;

	for (unsigned int i = 0; x == CTL_DONE && i < config_change_nodes(s->change); i++) {
		const char *node = config_change_node(s->change, i);
		MESSAGE_AUTO struct schedule_reply reply = {};

		x = config_change_call(
			s->change, i,
			op_schedule(&(struct schedule_request){ .dir = dir, .id = id }, &reply),
			ERR(s));
		if (x == CTL_DONE && !reply.has_timer)
			ctl_warn("%s has no timer for it: have cron run 'remusctl schedule --due' "
				 "there every ten minutes",
				 node);
	}
	return x;
}

static enum ctl_exit switch_on(struct setting *s, const char *dir, struct archive_plan plan)
{
	char quoted[CONFIG_LINE_MAX], text[ARCHIVE_PLAN_BYTES];
	const struct vm_config *cfg = config_change_config(s->change);
	struct schedule_dir d;
	json_t *is_text = json_string(dir);
	enum ctl_exit x;
	int rc;

	json_decref(is_text);
	if (is_text == NULL || !config_quote(dir, true, quoted, sizeof(quoted)))
		return set_err(
			ERR(s), CTL_USAGE,
			"the directory's name cannot stand in the configuration: use a plainer one");
	if (cfg->stored == 0)
		return set_err(ERR(s), CTL_REFUSED, "the VM has no writable disk");
	if (schedule_dir_claim(cfg, dir, false, ERR(s)) < 0)
		return CTL_REFUSED;
	rc = schedule_dir_open(&d, cfg, dir, true, ERR(s));
	/* The archives there may be those of an earlier VM of this name. */
	if (rc == 0 && (cfg->archive_dir == NULL || !node_same_file(cfg->archive_dir, dir)))
		rc = schedule_dir_renew(&d, dir, ERR(s));
	x = rc < 0 ? CTL_REFUSED : check_nodes(s, dir, d.id);
	schedule_dir_close(&d);
	if (x == CTL_DONE)
		x = config_change_replace(s->change, "archive_dir", 0, quoted, ERR(s));
	if (x == CTL_DONE)
		x = config_change_replace(s->change, "archive_plan", 0,
					  archive_plan_text(&plan, text), ERR(s));
	return x;
}

static enum ctl_exit switch_off(struct setting *s)
{
	enum ctl_exit x = CTL_DONE;

	if (config_change_config(s->change)->archive_plan.keep != 0)
		x = config_change_remove(s->change, "archive_plan", 0, ERR(s));
	if (x == CTL_DONE && config_change_config(s->change)->archive_dir != NULL)
		x = config_change_remove(s->change, "archive_dir", 0, ERR(s));
	return x;
}

static enum ctl_exit change(struct setting *s, const struct schedule_args *args)
{
	const struct ctl *ctl = s->ctl;
	const struct vm_config *cfg = config_change_config(s->change);
	struct archive_plan plan = schedule_plan_of(cfg);
	char dir[PATH_MAX];
	size_t n;

	if (args->off)
		return switch_off(s);
	if (args->dir == NULL &&
	    (cfg->archive_dir == NULL || strchr(args->setting[0], '=') == NULL))
		return set_err(
			ERR(s), CTL_USAGE,
			"name the directory by its absolute path: remusctl schedule %s /backup/%s",
			ctl->vm, ctl->vm);
	snprintf(dir, sizeof(dir), "%s", args->dir != NULL ? args->dir : cfg->archive_dir);
	for (n = strlen(dir); n > 1 && dir[n - 1] == '/';)
		dir[--n] = '\0';
	for (int i = 0; i < args->settings; i++)
		if (archive_plan_set(&plan, args->setting[i], ERR(s)) < 0)
			return CTL_USAGE;
	return switch_on(s, dir, plan);
}

/* ---- the timer ---- */

/* One VM's failure keeps no other from its archive. */
enum ctl_exit schedule_run_all(const struct ctl *ctl, struct due_args args, char *err,
			       size_t err_bytes)
{
	CONFIG_NAMES(names, ctl->config_dir);
	unsigned int failures = 0;

	for (int i = 0; i < names.n; i++) {
		const char *vm = names.of[i]->d_name;
		struct ctl one = *ctl;

		one.vm = vm;
		if (vm_name_ok(vm) && !standing_is_witness_file(ctl->config_dir, vm) &&
		    schedule_run(&one, args, err, err_bytes) != CTL_DONE) {
			ctl_warn("%s: %s", vm, err);
			failures++;
		}
	}
	if (names.n < 0)
		return set_err(err, err_bytes, CTL_REFUSED, "%s cannot be read", ctl->config_dir);
	return failures == 0 ? CTL_DONE :
			       set_err(err, err_bytes, CTL_REFUSED, "schedule: failed for %u VM%s",
				       failures, failures > 1 ? "s" : "");
}

enum ctl_exit schedule_change(const struct ctl *ctl, const struct schedule_args *args, char *err,
			      size_t err_bytes)
{
	struct setting s = { .ctl = ctl, .err = err, .err_bytes = err_bytes };
	enum ctl_exit x = config_change_open(&s.change, ctl, err, err_bytes);

	if (x == CTL_DONE)
		x = change(&s, args);
	if (x == CTL_DONE)
		x = config_change_commit(s.change, err, err_bytes);
	config_change_close(s.change);
	return x;
}
