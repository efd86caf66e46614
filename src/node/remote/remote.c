/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "remote.h"

#include <stdlib.h>

#include "util.h"

#define FIND_MS 3000 /* a node that hangs must not hide the others */

struct remote {
	struct ctl ctl;
	struct node_group *group;
	struct node_member *primary; /* NULL: it is to be found again */
};

static enum ctl_exit find_primary(struct remote *r, char *err, size_t err_bytes)
{
	struct node_group *g;

	node_group_close(r->group);
	r->primary = NULL;
	r->ctl.timeout_ms = FIND_MS;
	if (node_group_open(&r->group, &r->ctl, GROUP_LOOK, NULL, err, err_bytes) != CTL_DONE)
		return CTL_NO_ANSWER;
	g = r->group;
	for (struct node_member *m = g->member; m < g->member + g->members; m++)
		node_group_status(g, m);
	r->primary = node_group_primary(g);
	if (r->primary != NULL)
		return CTL_DONE;
	return set_err(err, err_bytes, CTL_NO_ANSWER, "%s",
		       json_array_size(g->unreached) > 0 ?
			       json_string_value(json_array_get(g->unreached, 0)) :
			       "no node reports the guest");
}

enum ctl_exit remote_open(struct remote **out, const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct remote *r = calloc(1, sizeof(*r));
	enum ctl_exit x;

	*out = NULL;
	if (r == NULL)
		return set_err(err, err_bytes, CTL_CANNOT_ASK, "out of memory");
	r->ctl = *ctl;
	x = find_primary(r, err, err_bytes);
	if (x == CTL_DONE)
		*out = r;
	else
		remote_close(r);
	return x;
}

enum ctl_exit remote_open_node(struct remote **out, const struct ctl *ctl, const char *node,
			       char *err, size_t err_bytes)
{
	struct remote *r = calloc(1, sizeof(*r));

	*out = NULL;
	if (r == NULL)
		return set_err(err, err_bytes, CTL_CANNOT_ASK, "out of memory");
	r->ctl = *ctl;
	r->ctl.timeout_ms = FIND_MS;
	if (node_group_open(&r->group, &r->ctl, GROUP_LOOK, NULL, err, err_bytes) == CTL_DONE)
		r->primary = node_group_member(r->group, node);
	if (r->primary == NULL) {
		remote_close(r);
		return set_err(err, err_bytes, CTL_NO_ANSWER, "its remus-node does not answer");
	}
	*out = r;
	return CTL_DONE;
}

void remote_close(struct remote *r)
{
	if (r != NULL)
		node_group_close(r->group);
	free(r);
}

static enum ctl_exit reach(struct remote *r, int timeout_ms, char *err, size_t err_bytes)
{
	enum ctl_exit x = r->primary != NULL ? CTL_DONE : find_primary(r, err, err_bytes);

	r->ctl.timeout_ms = timeout_ms;
	return x;
}

enum ctl_exit remote_call(struct remote *r, struct node_exchange exchange, int timeout_ms,
			  char *err, size_t err_bytes)
{
	enum ctl_exit x = reach(r, timeout_ms, err, err_bytes);

	if (x == CTL_DONE)
		return node_group_call(r->group, r->primary, exchange, err, err_bytes);
	node_exchange_cancel(exchange);
	return x;
}

static enum ctl_exit ask_once(struct remote *r, const json_t *request, int timeout_ms,
			      json_t **reply, char *err, size_t err_bytes)
{
	enum ctl_exit x = reach(r, timeout_ms, err, err_bytes);

	*reply = NULL;
	if (x == CTL_DONE)
		x = node_group_ask(r->group, r->primary, json_deep_copy(request), reply, err,
				   err_bytes);
	return *reply != NULL ? CTL_DONE : x;
}

enum ctl_exit remote_ask(struct remote *r, const json_t *request, int timeout_ms, json_t **reply,
			 char *err, size_t err_bytes)
{
	enum ctl_exit x = ask_once(r, request, timeout_ms, reply, err, err_bytes);

	if (strcmp(show_str(request, "cmd"), "status") != 0 || r->primary == NULL ||
	    status_view(*reply).role == SEEN_PRIMARY)
		return x;
	json_decref(*reply);
	r->primary = NULL;
	return ask_once(r, request, timeout_ms, reply, err, err_bytes);
}
