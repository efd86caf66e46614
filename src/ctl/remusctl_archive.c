/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_archive.c - the commands snapshot, schedule, restore and source. */
#include <errno.h>
#include <string.h>

#include "archive/restore/restore.h"
#include "archive/schedule/schedule.h"
#include "archive/snapshot_take.h"
#include "change/site/site.h"
#include "remusctl.h"
#include "util.h"

static void print_snapshot(const struct ctl *ctl, const struct snapshot_args *args,
			   const struct snapshot_result *r)
{
	char text[64];

	if (r->images == nullptr && strcmp(args->target, "-") == 0)
		fprintf(stderr, "%s: snapshot: done: the stream is complete\n", ctl->vm);
	else if (r->images == nullptr)
		printf("%s: snapshot: done: %s\n", ctl->vm, args->target);
	for (unsigned int n = 0; r->images != nullptr && n < r->images->n; n++) {
		const struct image *i = &r->images->of[n];

		if (strcmp(i->path, args->target) == 0)
			printf("%s: snapshot: done: %s\n", ctl->vm, i->path);
		else
			printf("%s: snapshot: done: %s is %s\n", ctl->vm, i->path,
			       i->disk->path[r->self]);
	}
	(void)fflush(stdout); /* whose lines are a script's; main() reports an error */
	fprintf(stderr, "%s: snapshot: as of %s%s\n", ctl->vm,
		utc_text(r->time, text, "an unknown time"), r->current ? "" : ", and stale");
}

/* Images are told on one line, as scripts know it. */
static void print_snapshot_json(const struct ctl *, const struct snapshot_args *args,
				const struct snapshot_result *r)
{
	json_t *j = json_pack("{s:b, s:b, s:I, s:b, s:o*}", "ok", 1, "changed", 1, "time",
			      (json_int_t)r->time, "current", r->current, "quiesced",
			      args->quiesce ? json_true() : nullptr);

	(void)json_dumpf(j, stdout,
			 r->images == nullptr ? JSON_INDENT(2) : 0); /* main() reports an error */
	putchar('\n');
	json_decref(j);
}

enum ctl_exit ctl_snapshot(const struct ctl *ctl, char *err, size_t err_bytes)
{
	const struct snapshot_args args = { .target = cli.more[0],
					    .disk = cli.disk,
					    .full = cli.full,
					    .since = cli.since,
					    .stale = cli.stale,
					    .quiesce = cli.quiesce,
					    .stall_s = cli.stall_s,
					    .on_done = cli.json ? print_snapshot_json :
								  print_snapshot };

	if (cli.n_more != 1)
		return set_err(err, err_bytes, CTL_USAGE,
			       "snapshot takes the name of one new file (remusctl help)");
	if (cli.json && strcmp(args.target, "-") == 0)
		return set_err(
			err, err_bytes, CTL_USAGE,
			"a stream has all data and nothing else: leave out --since and --json");
	return snapshot_take(ctl, &args, err, err_bytes);
}

/* ---- schedule ---- */

static enum ctl_exit show_schedule(const struct ctl *ctl, const char *before, char *err,
				   size_t err_bytes)
{
	json_t *j = schedule_json(ctl->config_dir, ctl->vm), *all;
	struct vm_config *cfg = NULL;
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s.conf", ctl->config_dir, ctl->vm);
	if (j == NULL && vm_config_load_text(&cfg, path, err, err_bytes) < 0)
		return CTL_USAGE;
	vm_config_free(cfg);
	all = json_pack("{s:b, s:O?}", "ok", 1, "schedule", j);
	if (cli.json)
		ctl_print_json(all);
	else if (j == NULL)
		printf("%s: schedule: %sno archives are scheduled\n", ctl->vm, before);
	else
		printf("%s: schedule: %s%s (%s)\n", ctl->vm, before, show_str(j, "text"),
		       show_str(j, "plan"));
	json_decref(all);
	json_decref(j);
	return CTL_DONE;
}

static enum ctl_exit change_schedule(const struct ctl *ctl, char *err, size_t err_bytes)
{
	const bool names_dir = cli.more[0][0] == '/';
	const struct schedule_args args = { .off = cli.n_more == 1 &&
						   strcmp(cli.more[0], "off") == 0,
					    .dir = names_dir ? cli.more[0] : nullptr,
					    .setting = cli.more + names_dir,
					    .settings = cli.n_more - names_dir };
	const enum ctl_exit x = args.off && site_has_schedule() ?
					site_leave_schedule(ctl, err, err_bytes) :
					schedule_change(ctl, &args, err, err_bytes);

	return x == CTL_DONE ? show_schedule(ctl, "done: ", err, err_bytes) : x;
}

enum ctl_exit ctl_schedule(const struct ctl *ctl, char *err, size_t err_bytes)
{
	const struct due_args due = { cli.stall_s, print_snapshot };

	if (cli.due && cli.n_more == 0)
		return ctl->vm != NULL ? schedule_run(ctl, due, err, err_bytes) :
					 schedule_run_all(ctl, due, err, err_bytes);
	if (cli.due || ctl->vm == NULL)
		return set_err(
			err, err_bytes, CTL_USAGE,
			"schedule takes a VM and a directory, or --due (remusctl help schedule)");
	return cli.n_more == 0 ? show_schedule(ctl, "", err, err_bytes) :
				 change_schedule(ctl, err, err_bytes);
}

/* ---- restore and source ---- */

static void print_done(const struct ctl *ctl)
{
	if (cli.json)
		puts("{\"ok\": true, \"changed\": true}");
	else
		printf("%s: %s: done: the other nodes' disks will be overwritten by these\n",
		       ctl->vm, ctl->cmd);
}

static void print_notes(const json_t *notes)
{
	for (size_t i = 0; i < json_array_size(notes); i++)
		ctl_warn("%s", json_string_value(json_array_get(notes, i)));
}

static void print_result(const struct restore *r)
{
	const struct ctl *ctl = r->ctl;

	if (cli.json) {
		fputs("{\"ok\": true, \"disks\": ", stdout);
		(void)json_dumpf(r->plan, stdout, 0); /* main() reports an error */
		puts(ctl->dry_run ? ", \"changed\": false, \"dry_run\": true}" :
				    ", \"changed\": true}");
		return;
	}
	if (ctl->dry_run || r->cfg == NULL || r->remote != NULL)
		restore_tell_plan(ctl->dry_run ? NEWS_STEP : NEWS_ASIDE, r);
	if (ctl->dry_run)
		printf("%s: restore: dry run: nothing was changed\n", ctl->vm);
	else if (r->beside)
		printf("%s: restore: done: these are new files, and the VM is unchanged\n",
		       ctl->vm);
	else if (r->cfg == NULL)
		printf("%s: restore: done: the VM is new here: check %s/%s.conf, then run 'remusctl adopt %s'\n",
		       ctl->vm, ctl->config_dir, ctl->vm, ctl->vm);
	else if (r->remote != NULL)
		printf("%s: restore: done: the other nodes' disks will be overwritten by those of %s\n",
		       ctl->vm, r->elsewhere);
	else
		print_done(ctl);
}

enum ctl_exit ctl_restore(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct restore r = { .ctl = ctl,
			     .args = { .disk = cli.disk, .maps = cli.maps },
			     .err = err,
			     .err_bytes = err_bytes };
	enum ctl_exit x;

	if (cli.n_more != 1) {
		set_err(err, err_bytes, -EINVAL,
			"restore takes the name of one image, or of a "
			"snapshot's directory (remusctl help)");
		return CTL_USAGE;
	}
	r.args.input = cli.more[0];
	memcpy(r.args.map, cli.map, sizeof(r.args.map));
	x = restore_run(&r);
	print_notes(r.notes);
	if (x == CTL_DONE)
		print_result(&r);
	restore_free(&r);
	return x;
}

enum ctl_exit ctl_source(const struct ctl *ctl, char *err, size_t err_bytes)
{
	json_t *reply = nullptr;
	const enum ctl_exit x = disks_name_source(ctl, &reply, err, err_bytes);

	if (x == CTL_DONE && reply != nullptr)
		ctl_print_reply(ctl, reply);
	else if (x == CTL_DONE)
		print_done(ctl);
	json_decref(reply);
	return x;
}
