/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "confirm.h"

#include <stdio.h>
#include <string.h>

#include "config_value.h"
#include "survival.h"

#define ASK_MS 3000

static void set_unconfirmed(json_t *vm, const char *why, bool is_doubted)
{
	char clean[1024];

	json_object_set_new(vm, "unconfirmed", json_string(text_clean(why, clean, sizeof(clean))));
	if (is_doubted)
		json_object_set_new(vm, "state", json_string("unknown"));
}

static void take_primary(json_t *vm, const json_t *status)
{
	struct status_view v = status_view(status);
	const char *copy = v.state == SEEN_SYNCING ? "syncing" : "standby";

	json_object_set_new(vm, "primary", json_string(remusd_status_of(status).node));
	json_object_set_new(vm, "state", json_string(remusd_status_of(status).state));
	json_object_set_new(vm, "backup",
			    json_string(v.link_up ? remusd_status_of(status).peer : ""));
	json_object_set_new(vm, "copy", json_string(v.link_up ? copy : ""));
	json_object_set_new(
		vm, "unprotected_s",
		json_integer((long long)remusd_status_of(status).unprotected_ms / 1000));
	/* As the agent calls it.  The state outlasts the link for a moment. */
	if (v.output_waits || (strcmp(remusd_status_of(status).state, "protected") == 0 &&
			       survival_protection(&v, nullptr) != PROTECTION_HOLDS))
		json_object_set_new(vm, "state", json_string("waiting"));
}

/* False: that remusd is neither the primary nor connected to it. */
static bool take_status(json_t *vm, const json_t *status)
{
	struct status_view v = status_view(status);

	if (v.role == SEEN_PRIMARY) {
		take_primary(vm, status);
		return true;
	}
	return survival_protection(nullptr, &v) == PROTECTION_HOLDS;
}

static bool is_doubted_by_backup(struct node_group *g, const json_t *primary)
{
	const struct node_member *peer = node_group_member(g, remusd_status_of(primary).peer);
	const json_t *backup = peer != nullptr ? peer->status : nullptr;
	const struct status_view p = status_view(primary), b = status_view(backup);

	return survival_protection(&p, backup != nullptr ? &b : nullptr) == PROTECTION_DOUBTED;
}

static void note_silent(struct confirmation *c, struct node_group *g)
{
	const struct vm_config *cfg = g->self != NULL ? g->self->conf.cfg : NULL;

	for (unsigned int i = 0; cfg != NULL && i < cfg->nodes; i++) {
		const char *name = cfg->listed[i].name;
		size_t used = strlen(c->silent);

		if (node_group_member(g, name) == NULL && !node_is_left_out(g->ctl, name))
			snprintf(c->silent + used, sizeof(c->silent) - used, "%s,", name);
	}
}

/* All other hosts live, and none can be asked, as in a cluster without remus-node. */
static bool all_are_closed(const struct node_group *g)
{
	return g->closed > 0 && g->closed == g->absent && g->members == (g->self != NULL);
}

/* Without the VM's files or its key, as for a user other than root, nobody can be asked.  That
 * says nothing against Pacemaker's word.  `is_doubted`: this node's remusd has not confirmed it. */
static void ask_nodes(struct confirmation *c, const struct ctl *ctl, json_t *vm, bool is_doubted)
{
	struct node_group *g = NULL;
	struct node_member *primary;
	bool is_confirmed = false;
	const char *unreached;
	char why[1024];

	if (node_group_open(&g, ctl, GROUP_LOOK, NULL, why, sizeof(why)) != CTL_DONE) {
		set_unconfirmed(vm, why, is_doubted);
		return;
	}
	for (struct node_member *m = g->member; m < g->member + g->members; m++)
		node_group_status(g, m);
	primary = node_group_primary(g);
	if (primary != NULL)
		is_confirmed = take_status(vm, primary->status);
	for (struct node_member *m = g->member; !is_confirmed && m < g->member + g->members; m++)
		is_confirmed = take_status(vm, m->status);
	unreached = json_string_value(json_array_get(g->unreached, 0));
	if (primary != NULL && is_doubted_by_backup(g, primary->status)) {
		is_confirmed = false;
		unreached = "its backup does not confirm the replica";
	}
	if (unreached == NULL)
		unreached = "neither its primary nor a connected backup responds";
	if (!is_confirmed)
		set_unconfirmed(vm, unreached, is_doubted || !all_are_closed(g));
	if (!all_are_closed(g))
		note_silent(c, g);
	node_group_close(g);
}

void confirm_protected(struct confirmation *c, const struct ctl *ctl, json_t *vm)
{
	json_t *request, *status = NULL;
	struct ctl one = *ctl;
	char ignored[8]; /* the other nodes are asked then */

	one.vm = show_str(vm, "vm");
	if (strcmp(show_str(vm, "state"), "protected") != 0 || !vm_name_ok(one.vm))
		return;
	one.timeout_ms = ASK_MS;
	one.without = c->silent;
	request = json_pack("{s:s}", "cmd", "status");
	if (ctl_ask(&one, one.vm, request, ASK_MS, &status, ignored, sizeof(ignored)) != CTL_DONE)
		ask_nodes(c, &one, vm, false);
	else if (!take_status(vm, status))
		ask_nodes(c, &one, vm, true);
	json_decref(request);
	json_decref(status);
}
