/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config_next.h"

#include <errno.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "node/config_plan.h"
#include "command/remusd_replies.h"
#include "util.h"

#define POLL_NS 50000000

/* NAME.conf itself is ahead of remusd after an edit by hand, or after an interrupted switch. */
static bool change_waits(const struct ctl *ctl)
{
	json_t *status = NULL, *change;
	struct node_files files;
	char ignored[8]; /* the start itself reports a remusd that does not answer */
	bool waits;
	size_t i;

	node_files_init(&files, ctl->config_dir, ctl->vm);
	waits = access(files.next, F_OK) == 0;
	if (ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &status, ignored,
			sizeof(ignored)) != CTL_DONE ||
	    status_view(status).runs_guest) {
		json_decref(status);
		return false;
	}
	json_array_foreach(json_object_get(status, "config_unapplied"), i, change)
		waits |= config_key_waits(setting_change_of(change).key);
	json_decref(status);
	return waits;
}

/* A restart discards a checkpoint.  --peer-is-dead is the order to boot in spite of one. */
static int check_stopped(const struct node_member *m, bool peer_is_dead, char *err,
			 size_t err_bytes)
{
	if (m->preserved || status_view(m->status).runs_guest || status_view(m->status).link_up)
		return set_err(err, err_bytes, -EBUSY, "%s runs the guest, or has preserved it",
			       m->node.name);
	if (!peer_is_dead && status_view(m->status).state == SEEN_STANDBY)
		return set_err(err, err_bytes, -EBUSY, "%s has a checkpoint of the guest",
			       m->node.name);
	return 0;
}

static int plan_member(const struct node_group *g, struct node_member *m, char *err,
		       size_t err_bytes)
{
	const struct config_doc *doc = m->next.text != NULL ? &m->next : &m->conf;
	const struct config_doc *own = g->self->next.text != NULL ? &g->self->next : &g->self->conf;

	if (doc->cfg == NULL || own->cfg == NULL ||
	    config_boot_differences(doc->cfg, own->cfg) != 0)
		return set_err(
			err, err_bytes, -ESTALE,
			"the configuration on %s is invalid or differs: see 'remusctl check %s'",
			m->node.name, g->ctl->vm);
	return config_doc_copy(&m->new_conf, g->ctl->vm, g->session.files.conf, doc->text, err,
			       err_bytes);
}

/* remusd does not answer while it executes itself again. */
static enum ctl_exit await_remusd(struct node_group *g, struct node_member *m, char *err,
				  size_t err_bytes)
{
	uint64_t end = now_mono_ns() + (uint64_t)g->ctl->timeout_ms * NS_PER_MS;
	enum ctl_exit x;

	while ((x = node_group_ask(g, m, json_pack("{s:s}", "cmd", "status"), NULL, err,
				   err_bytes)) != CTL_DONE &&
	       now_mono_ns() < end)
		nanosleep(&(struct timespec){ .tv_nsec = POLL_NS }, NULL);
	return x;
}

static enum ctl_exit take(struct node_group *g, bool peer_is_dead, char *err, size_t err_bytes)
{
	enum ctl_exit x;

	for (struct node_member *m = g->member; m < g->member + g->members; m++)
		if (check_stopped(m, peer_is_dead, err, err_bytes) < 0 ||
		    plan_member(g, m, err, err_bytes) < 0)
			return CTL_REFUSED;
	x = node_group_install(g, &(struct node_change){ .restart = true }, err, err_bytes);
	for (struct node_member *m = g->member; m < g->member + g->members; m++) {
		char why[512];

		if (x == CTL_REFUSED || m->status == NULL ||
		    await_remusd(g, m, why, sizeof(why)) == CTL_DONE)
			continue;
		set_err(err, err_bytes, -EIO, "remusd has not restarted: %s", why);
		x = CTL_OUTCOME_UNKNOWN;
	}
	return x;
}

void config_next_take(const struct ctl *ctl, bool peer_is_dead)
{
	struct node_group *g = NULL;
	char err[1024];
	enum ctl_exit x;

	if (!change_waits(ctl))
		return;
	x = node_group_open(&g, ctl, GROUP_CHANGE, NULL, err, sizeof(err));
	if (x == CTL_DONE)
		x = take(g, peer_is_dead, err, sizeof(err));
	node_group_close(g);
	if (x == CTL_DONE)
		ctl_tell(NEWS_STEP, "%s: the changes that waited for this boot are in effect",
			 ctl->vm);
	else
		ctl_warn("%s: the changed configuration %s: %s", ctl->vm,
			 x == CTL_OUTCOME_UNKNOWN ? "may not be in effect on all nodes" :
						    "waits for a later boot",
			 err);
}
