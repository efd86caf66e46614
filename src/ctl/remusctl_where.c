/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_where.c - which node a command is for. */
#include <string.h>

#include "inspect/standing.h"
#include "node/remote/remote.h"
#include "remusctl.h"
#include "util.h"

static bool is_connected_backup(const struct ctl *ctl)
{
	json_t *s = NULL;
	char ignored[8]; /* the command itself reports it */
	bool is = ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &s, ignored,
			      sizeof(ignored)) == CTL_DONE &&
		  status_view(s).role == SEEN_BACKUP &&
		  (status_view(s).link_up || cli.on || cli.off);

	json_decref(s);
	return is;
}

static bool is_for_primary(const struct ctl *ctl, unsigned int takes)
{
	if ((takes & FROM_SPARE) != 0 && standing_is_spare(ctl->config_dir, ctl->vm) &&
	    !node_has_remusd(ctl->vm))
		return true;
	return (takes & FROM_BACKUP) != 0 && ctl_is_served(ctl->config_dir) &&
	       is_connected_backup(ctl);
}

/* In the place of the advice to start a remusd. */
static void explain(const struct ctl *ctl, const char *unreached, char *err, size_t err_bytes)
{
	struct standings all = { 0 };
	json_t *s = standing_of(&all, ctl->config_dir, ctl->vm);

	if (strcmp(show_str(s, "here"), "spare") == 0 && unreached[0] != '\0')
		snprintf(err, err_bytes, "%s: %s", show_str(s, "text"), unreached);
	else if (s != NULL)
		snprintf(err, err_bytes, "%s", show_str(s, "text"));
	json_decref(s);
	standings_free(&all);
}

enum ctl_exit ctl_run(struct ctl *ctl, const struct ctl_command *cmd, char *err, size_t err_bytes)
{
	bool of_node = (cmd->takes & SHOWS_NODE) != 0 && (cli.json || cli.shell) && !cli.cluster;
	char unreached[512] = "";
	enum ctl_exit x;

	cli.takes = cmd->takes;
	cli.is_dry_run = ctl->dry_run;
	if (ctl->vm == NULL || of_node)
		return cmd->run(ctl, err, err_bytes);
	if ((cli.cluster || is_for_primary(ctl, cmd->takes)) &&
	    remote_open(&ctl->remote, ctl, unreached, sizeof(unreached)) != CTL_DONE && cli.cluster)
		x = set_err(err, err_bytes, CTL_NO_ANSWER, "%s", unreached);
	else
		x = cmd->run(ctl, err, err_bytes);
	if (x == CTL_NO_ANSWER && ctl->remote == NULL)
		explain(ctl, unreached, err, err_bytes);
	remote_close(ctl->remote);
	ctl->remote = NULL;
	return x;
}
