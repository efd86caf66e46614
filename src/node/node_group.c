/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node_group.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/random.h>

#include "node_roster.h"
#include "survival.h"
#include "util.h"
#include "version.h"

#define REPLY_MS 5000 /* after the node's own wait */

/* ---- requests ---- */

enum ctl_exit node_group_call(struct node_group *g, struct node_member *m, struct node_exchange x,
			      char *err, size_t err_bytes)
{
	const int ms = g->ctl->timeout_ms;
	const struct node_route route = { .own = m == g->self ? &g->session : NULL,
					  .link = m->link,
					  .wait_ms = ms,
					  .timeout_ms = ms > INT_MAX - REPLY_MS ? -1 :
										  ms + REPLY_MS };
	enum ctl_exit outcome;
	char why[1024];

	if (node_exchange(route, x, &outcome, why, sizeof(why)) < 0) {
		node_link_close(m->link);
		m->link = NULL;
		set_err(err, err_bytes, -EIO, "lost remus-node on %s (%s)", m->node.name, why);
	} else if (outcome != CTL_DONE) {
		set_err(err, err_bytes, -EIO, "on %s: %s", m->node.name, why);
	}
	return outcome;
}

static enum ctl_exit ask_remusd(struct node_group *g, struct node_member *m, json_t *request,
				json_t **reply, bool *absent, char *err, size_t err_bytes)
{
	MESSAGE_AUTO struct forward_reply r = {};
	enum ctl_exit x = node_group_call(
		g, m, op_remusd(&(struct forward_request){ .request = request }, &r), err,
		err_bytes);
	char why[512] = "it is missing";

	if (r.reply != NULL ? node_check_forwarded(request, r.reply, why, sizeof(why)) < 0 :
			      x == CTL_DONE) {
		x = set_err(err, err_bytes, CTL_OUTCOME_UNKNOWN,
			    "on %s: the reply of remusd is invalid: %s", m->node.name, why);
		r.reply = NULL;
	}
	json_decref(request);
	*absent = r.absent;
	if (reply != NULL)
		*reply = json_incref(r.reply);
	return x;
}

enum ctl_exit node_group_ask(struct node_group *g, struct node_member *m, json_t *request,
			     json_t **reply, char *err, size_t err_bytes)
{
	bool absent;

	return ask_remusd(g, m, request, reply, &absent, err, err_bytes);
}

static enum ctl_exit commit(struct node_group *g, struct node_member *m, const char *id, char *err,
			    size_t err_bytes)
{
	return node_group_call(g, m, op_commit(&(struct commit_request){ .id = id }, NULL), err,
			       err_bytes);
}

static enum ctl_exit read_member(struct node_group *g, struct node_member *m, char *err,
				 size_t err_bytes)
{
	MESSAGE_AUTO struct read_reply r = {};
	const enum ctl_exit x = node_group_call(g, m, op_read(NULL, &r), err, err_bytes);
	char ignored[8]; /* an invalid file has no cfg */

	(void)config_doc_copy(&m->conf, g->ctl->vm, g->session.files.conf, r.conf, ignored,
			      sizeof(ignored));
	(void)config_doc_copy(&m->next, g->ctl->vm, g->session.files.next, r.next, ignored,
			      sizeof(ignored));
	snprintf(m->id, sizeof(m->id), "%s", r.id);
	snprintf(m->state, sizeof(m->state), "%s", r.state);
	m->preserved = r.preserved;
	m->lists_libvirt = r.libvirt;
	if (x == CTL_DONE && !r.creates_disks)
		return set_err(err, err_bytes, CTL_REFUSED, "remus-node on %s " VERSION_TOO_OLD,
			       m->node.name);
	return x;
}

static enum ctl_exit read_all(struct node_group *g, char *err, size_t err_bytes)
{
	enum ctl_exit x = CTL_DONE;

	for (struct node_member *m = g->member; x == CTL_DONE && m < g->member + g->members; m++)
		x = read_member(g, m, err, err_bytes);
	return x;
}

static enum ctl_exit refresh(struct node_group *g, struct node_member *m, char *err,
			     size_t err_bytes)
{
	enum ctl_exit x;
	bool absent;

	json_decref(m->status);
	x = ask_remusd(g, m, json_pack("{s:s}", "cmd", "status"), &m->status, &absent, err,
		       err_bytes);
	return absent ? CTL_DONE : x;
}

enum ctl_exit node_group_refresh(struct node_group *g, char *err, size_t err_bytes)
{
	for (struct node_member *m = g->member; m < g->member + g->members; m++) {
		enum ctl_exit x = refresh(g, m, err, err_bytes);

		if (x != CTL_DONE)
			return x;
	}
	*err = '\0';
	return CTL_DONE;
}

const json_t *node_group_status(struct node_group *g, struct node_member *m)
{
	char ignored[8];

	json_decref(m->status);
	(void)node_group_ask(g, m, json_pack("{s:s}", "cmd", "status"), &m->status, ignored,
			     sizeof(ignored));
	return m->status;
}

struct node_member *node_group_member(struct node_group *g, const char *name)
{
	for (struct node_member *m = g->member; m < g->member + g->members; m++)
		if (strcmp(m->node.name, name) == 0)
			return m;
	return NULL;
}

struct node_member *node_group_primary(struct node_group *g)
{
	struct node_member *found = NULL;
	struct status_view latest = {};

	for (struct node_member *m = g->member; m < g->member + g->members; m++) {
		const struct status_view v = status_view(m->status);

		if (survival_is_later_primary(&v, &latest)) {
			found = m;
			latest = v;
		}
	}
	return found;
}

/* ---- the commit ---- */

/* A remusd that has crashed starts with the new files.  The others must take them too, or the pair
 * would disagree about its disks.  So only a refusal ends the round. */
static enum ctl_exit reload_all(struct node_group *g, bool restart, char *err, size_t err_bytes)
{
	enum { ASK_ALL, RELOAD_BACKUPS, RELOAD_PRIMARIES, PASSES };
	enum ctl_exit first = CTL_DONE, x = CTL_DONE;
	char why[1024];

	for (int pass = ASK_ALL; pass < PASSES; pass++)
		for (struct node_member *m = g->member;
		     x != CTL_REFUSED && m < g->member + g->members; m++) {
			if (pass == ASK_ALL)
				x = refresh(g, m, why, sizeof(why));
			else if (m->status != NULL && (status_view(m->status).role ==
						       SEEN_PRIMARY) == (pass == RELOAD_PRIMARIES))
				x = node_group_ask(g, m,
						   json_pack("{s:s, s:b}", "cmd", "reload",
							     "restart", restart),
						   NULL, why, sizeof(why));
			if (first == CTL_DONE && x != CTL_DONE)
				first = set_err(err, err_bytes, x, "%s", why);
		}
	return first;
}

/* A record that stays is removed by the next open. */
static void forget_all(struct node_group *g)
{
	char ignored[8];

	for (struct node_member *m = g->member; m < g->member + g->members; m++)
		(void)node_group_call(g, m, op_forget(NULL, NULL), ignored, sizeof(ignored));
}

static bool is_prepared(const struct node_member *m)
{
	return strcmp(m->state, "prepared") == 0;
}

static bool is_decided(const struct node_group *g, const char *id)
{
	for (const struct node_member *m = g->member; m < g->member + g->members; m++)
		if (strcmp(m->id, id) == 0 && !is_prepared(m))
			return true;
	return false;
}

/* An absent node may have committed what these have only prepared.  Only an administrator who
 * names it in --without overrules that. */
static enum ctl_exit settle(struct node_group *g, enum node_group_mode mode, char *err,
			    size_t err_bytes)
{
	bool recorded = false, decided = false;
	enum ctl_exit x = CTL_DONE;
	char why[512];

	for (struct node_member *m = g->member; x == CTL_DONE && m < g->member + g->members; m++) {
		recorded |= m->id[0] != '\0';
		if (m->id[0] == '\0' || !is_decided(g, m->id))
			continue;
		decided = true;
		x = commit(g, m, m->id, err, err_bytes);
	}
	if (x != CTL_DONE || !recorded || (g->absent > 0 && mode == GROUP_SETTLE))
		return x;
	if (decided && reload_all(g, false, why, sizeof(why)) != CTL_DONE)
		ctl_warn("%s: an interrupted change is installed, but not in force: %s", g->ctl->vm,
			 why);
	if (g->absent == 0 || !decided)
		forget_all(g);
	return read_all(g, err, err_bytes);
}

static enum ctl_exit prepare(struct node_group *g, struct node_member *m,
			     const struct node_change *c, const char *id, char *err,
			     size_t err_bytes)
{
	struct prepare_request q = { .id = id,
				     .lacks_files = c->trial && m->lacks_files,
				     .adopts = c->adopts,
				     .attaches = c->attaches,
				     .old_conf = m->conf.text,
				     .old_next = m->next.text,
				     .conf = m->new_conf.text,
				     .next = m->new_next.text,
				     .own = m == g->self ? c->own : NULL,
				     .create = c->create };

	if (c->key != NULL)
		q.key = (struct bytes){ c->key->data, c->key->bytes };
	return node_group_call(g, m, op_prepare(&q, &m->prepared), err, err_bytes);
}

/* All nodes are asked, so that the administrator sees every reason at once. */
static enum ctl_exit prepare_all(struct node_group *g, const struct node_change *c, const char *id,
				 char *err, size_t err_bytes)
{
	enum ctl_exit x = CTL_DONE;
	char why[1024];

	for (struct node_member *m = g->member; m < g->member + g->members; m++) {
		json_t *line;
		size_t i;

		if (prepare(g, m, c, id, why, sizeof(why)) != CTL_DONE) {
			if (x == CTL_DONE)
				set_err(err, err_bytes, -EIO, "%s: %s",
					g->changed ? "only a part is done" : "nothing was changed",
					why);
			x = CTL_REFUSED;
		}
		json_array_foreach(m->prepared.problems, i, line)
			ctl_warn("%s: on %s: %s", g->ctl->vm, m->node.name,
				 json_string_value(line));
	}
	return x;
}

static enum ctl_exit commit_all(struct node_group *g, const char *id, char *err, size_t err_bytes)
{
	enum ctl_exit x = CTL_DONE;
	char why[1024];

	g->changed = true;
	for (struct node_member *m = g->member; m < g->member + g->members; m++) {
		if (commit(g, m, id, why, sizeof(why)) == CTL_DONE || x != CTL_DONE)
			continue;
		set_err(err, err_bytes, -EIO,
			"%s: the nodes complete the change when remus-node works on all of them; "
			"'remusctl check %s' shows whether they still differ",
			why, g->ctl->vm);
		x = CTL_OUTCOME_UNKNOWN;
	}
	return x;
}

static bool has_changes(const struct node_group *g)
{
	for (const struct node_member *m = g->member; m < g->member + g->members; m++)
		if (!config_doc_same(m->conf.text, m->new_conf.text) ||
		    !config_doc_same(m->next.text, m->new_next.text))
			return true;
	return false;
}

enum ctl_exit node_group_install(struct node_group *g, const struct node_change *c, char *err,
				 size_t err_bytes)
{
	bool changes = c->key != NULL || json_array_size(c->create) > 0 || has_changes(g);
	enum ctl_exit x = CTL_DONE;
	char id[40], why[1024];
	uint64_t random[2];

	if (c->trial)
		return prepare_all(g, c, "", err, err_bytes);
	if (getrandom(random, sizeof(random), 0) != sizeof(random)) {
		set_err(err, err_bytes, -EIO, "getrandom: %s", strerror(errno));
		return CTL_REFUSED;
	}
	snprintf(id, sizeof(id), "%016" PRIx64 "%016" PRIx64, random[0], random[1]);
	if (changes && (x = prepare_all(g, c, id, err, err_bytes)) != CTL_DONE)
		forget_all(g);
	else if (changes)
		x = commit_all(g, id, err, err_bytes);
	if (x != CTL_DONE)
		return x;
	if (changes)
		ctl_note_change();
	x = reload_all(g, c->restart, why, sizeof(why));
	if (changes)
		forget_all(g);
	if (read_all(g, err, err_bytes) != CTL_DONE && x == CTL_DONE)
		return CTL_OUTCOME_UNKNOWN;
	if (x == CTL_DONE)
		return x;
	set_err(err, err_bytes, -EIO, "the files are installed, but not in force: %s", why);
	return CTL_OUTCOME_UNKNOWN;
}

/* ---- opening ---- */

static enum ctl_exit begin(struct node_group *g, enum node_group_mode mode,
			   const struct vm_config *wanted, char *err, size_t err_bytes)
{
	enum ctl_exit x;
	char why[256] = "";

	if (apart_new(&g->apart, "remus-node-tls", why, sizeof(why)) < 0) {
		set_err(err, err_bytes, -EIO, "cannot start the sandbox for TLS: %s", why);
		return CTL_CANNOT_ASK;
	}
	x = node_roster_connect(g, mode, wanted, err, err_bytes);
	if (x != CTL_DONE || mode == GROUP_LOOK)
		return x == CTL_DONE ? read_all(g, err, err_bytes) : x;
	for (unsigned int i = 0; x == CTL_DONE && i < g->members; i++)
		x = node_group_call(g, &g->member[i], op_lock(NULL, NULL), err, err_bytes);
	if (x == CTL_DONE)
		x = read_all(g, err, err_bytes);
	if (x == CTL_DONE)
		x = settle(g, mode, err, err_bytes);
	if (x == CTL_DONE && mode == GROUP_CHANGE)
		x = node_group_refresh(g, err, err_bytes);
	return x == CTL_DONE ? x : CTL_REFUSED;
}

enum ctl_exit node_group_open(struct node_group **out, const struct ctl *ctl,
			      enum node_group_mode mode, const struct vm_config *wanted, char *err,
			      size_t err_bytes)
{
	struct node_group *g = calloc(1, sizeof(*g));
	enum ctl_exit x;

	*out = NULL;
	if (g == NULL) {
		set_err(err, err_bytes, -ENOMEM, "out of memory");
		return CTL_REFUSED;
	}
	g->ctl = ctl;
	g->unreached = json_array();
	g->session.owner = true;
	node_files_init(&g->session.files, ctl->config_dir, ctl->vm);
	x = begin(g, mode, wanted, err, err_bytes);
	if (x == CTL_DONE)
		*out = g;
	else
		node_group_close(g);
	return x;
}

struct node_group *node_look(struct node_look *l, const struct ctl *ctl)
{
	char ignored[8]; /* each check knows what a silent node means to it */

	if (!l->is_tried)
		(void)node_group_open(&l->group, ctl, GROUP_LOOK, NULL, ignored, sizeof(ignored));
	l->is_tried = true;
	return l->group;
}

void node_group_close(struct node_group *g)
{
	if (g == NULL)
		return;
	for (struct node_member *m = g->member; m < g->member + g->members; m++) {
		node_link_close(m->link);
		config_doc_free(&m->conf);
		config_doc_free(&m->next);
		config_doc_free(&m->new_conf);
		config_doc_free(&m->new_next);
		message_free(&m->prepared);
		json_decref(m->status);
	}
	node_session_end(&g->session);
	apart_free(g->apart);
	json_decref(g->unreached);
	free(g);
}
