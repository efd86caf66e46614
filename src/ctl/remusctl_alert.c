/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_alert.c - the commands alert and reconcile, which concern all VMs of the cluster. */
#include <qb/qblog.h>
#include <stdlib.h>

#include "alert_queue.h"
#include "alert_record.h"
#include "alert_send.h"
#include "background.h"
#include "change/reconcile/reconcile.h"
#include "config_value.h"
#include "inspect/lookout/lookout.h"
#include "log.h"
#include "oom.h"
#include "recipients.h"
#include "remusctl.h"
#include "util.h"

static enum ctl_exit on_all_nodes(const struct ctl *ctl, const struct recipients *to, char *err,
				  size_t err_bytes)
{
	json_t *result = json_pack("{s:b, s:[]}", "ok", 1, "nodes");
	const enum ctl_exit x =
		alerts_install(ctl, to, json_object_get(result, "nodes"), err, err_bytes);

	if (x == CTL_DONE && cli.json)
		ctl_print_json(result);
	json_decref(result);
	return x;
}

static enum ctl_exit show_recipients(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct recipients r;
	int rc = recipients_read(&r, ctl->config_dir, err, err_bytes);
	json_t *j;

	if (rc < 0 && rc != -ENOENT)
		return rc == -EINVAL ? CTL_USAGE : CTL_REFUSED;
	if (cli.json) {
		j = json_pack("{s:b, s:o}", "ok", 1, "recipients", recipients_to_json(&r));
		ctl_print_json(j);
		json_decref(j);
	} else if (r.n == 0) {
		puts("nobody gets alerts: run 'remusctl alert ADDRESS'");
	}
	for (unsigned int i = 0; !cli.json && i < r.n; i++)
		puts(r.to[i]);
	return CTL_DONE;
}

/* For remusd, which waits only for the start. */
static enum ctl_exit send_queue(const char *queue, const char *config_dir, char *err,
				size_t err_bytes)
{
	char path[PATH_MAX], dir[PATH_MAX];
	int rc;

	/* The process leaves its directory.  A missing config_dir is logged, and stops no alert. */
	if (realpath(config_dir, dir) == NULL)
		snprintf(dir, sizeof(dir), "%s", config_dir);
	rc = realpath(queue, path) == NULL ? -errno : background();
	if (rc < 0)
		return set_err(err, err_bytes, CTL_REFUSED, "%s: %s", queue, strerror(-rc));
	(void)oom_become_ordinary(); /* it works either way */
	log_init("remus-alert", false, 0);
	background_report(rc, 0);
	rc = alert_queue_send(path, dir);
	if (rc < 0)
		qb_log(LOG_ERR, "%s: %s", path, strerror(-rc));
	return rc < 0 ? CTL_REFUSED : CTL_DONE;
}

/* For remusd: VM EVENT PEER SECONDS. */
static enum ctl_exit find_excuse(const struct ctl *own, char *const *args, char *err,
				 size_t err_bytes)
{
	struct lookout_inquiry q = { .into = ALERT_LOST, .peer = args[2] };
	struct ctl ctl = *own;

	ctl.vm = args[0];
	if (same(args[1], alert_to_str(ALERT_SILENT)))
		q.into = ALERT_SILENT;
	if (!same(args[1], alert_to_str(q.into)) ||
	    parse_uint(args[3], 0, INT32_MAX, &q.lasted_s) < 0)
		return set_err(err, err_bytes, CTL_USAGE, "'alert excuse' is for remusd only");
	(void)oom_become_ordinary(); /* it works either way */
	if (lookout_excuses(&ctl, &q))
		return CTL_DONE;
	return set_err(err, err_bytes, CTL_REFUSED, "no planned work explains it");
}

enum ctl_exit ctl_alert(const struct ctl *ctl, char *err, size_t err_bytes)
{
	const bool off = cli.n_more == 1 && strcmp(cli.more[0], "off") == 0;
	struct recipients to = { 0 };

	if (cli.n_more == 0)
		return show_recipients(ctl, err, err_bytes);
	if (cli.n_more == 2 && strcmp(cli.more[0], "send") == 0)
		return send_queue(cli.more[1], ctl->config_dir, err, err_bytes);
	if (cli.n_more == 5 && strcmp(cli.more[0], "excuse") == 0)
		return find_excuse(ctl, cli.more + 1, err, err_bytes);
	if (cli.n_more == 1 && strcmp(cli.more[0], "post") == 0)
		alert_post();
	if (cli.n_more == 1 && strcmp(cli.more[0], "test") == 0)
		return on_all_nodes(ctl, NULL, err, err_bytes);
	for (int i = 0; !off && i < cli.n_more; i++)
		if (recipients_add(&to, cli.more[i], err, err_bytes) < 0)
			return CTL_USAGE;
	return on_all_nodes(ctl, &to, err, err_bytes);
}

/* `list` points to the array for --json, or to NULL. */
static void print_difference(const void *list, bool is_error, const char *line)
{
	json_t *differences = *(json_t *const *)list;

	if (is_error)
		ctl_warn("%s", line);
	else if (differences != NULL)
		json_array_append_new(differences, json_string(line));
	else
		printf("%s\n", line);
	(void)fflush(stdout); /* main() reports an error */
}

enum ctl_exit ctl_reconcile(const struct ctl *ctl, char *err, size_t err_bytes)
{
	json_t *result = json_pack("{s:b, s:[]}", "ok", 1, "differences");
	json_t *list = cli.json ? json_object_get(result, "differences") : NULL;
	const enum ctl_exit x = reconcile_cluster(ctl, cli.witness_key, print_difference,
						  (const void *)&list, err, err_bytes);

	if (x == CTL_DONE && cli.json)
		ctl_print_json(result);
	else if (x == CTL_DONE)
		puts(ctl->dry_run ? "reconcile: dry run: nothing was changed" : "reconcile: done");
	json_decref(result);
	return x;
}
