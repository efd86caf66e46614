/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node_group.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/random.h>

#include "node_roster.h"
#include "survival.h"
#include "util.h"

#define REPLY_MS 5000 /* after the node's own wait */

/* ---- requests ---- */

static enum ctl_exit exchange(struct node_group *g, struct node_member *m, const json_t *request,
			      json_t **reply, char *err, size_t err_bytes)
{
	int ms = g->ctl->timeout_ms > INT_MAX - REPLY_MS ? -1 : g->ctl->timeout_ms + REPLY_MS;
	char why[300] = "the connection was lost";

	if (m == g->self) {
		*reply = node_session_do(&g->session, request);
		return CTL_DONE;
	}
	if (m->link != NULL && node_link_send(m->link, request, ms, why, sizeof(why)) == 0 &&
	    node_link_receive(m->link, reply, ms, why, sizeof(why)) == 0)
		return CTL_DONE;
	node_link_close(m->link);
	m->link = NULL;
	set_err(err, err_bytes, -EIO, "lost remus-node on %s (%s)", m->node.name, why);
	return CTL_OUTCOME_UNKNOWN;
}

enum ctl_exit node_group_call(struct node_group *g, struct node_member *m, json_t *request,
			      json_t **reply, char *err, size_t err_bytes)
{
	enum ctl_exit x = CTL_REFUSED;
	json_t *r = NULL;

	if (json_object_set_new(request, "wait_ms", json_integer(g->ctl->timeout_ms)) < 0)
		set_err(err, err_bytes, -ENOMEM, "out of memory");
	else
		x = exchange(g, m, request, &r, err, err_bytes);
	json_decref(request);
	json_clean(json_object_get(r, "reply"));
	if (x == CTL_DONE && !json_is_true(json_object_get(r, "ok"))) {
		long long code = show_num(r, "exit");

		x = code > CTL_DONE && code <= CTL_CANNOT_ASK ? (enum ctl_exit)code : CTL_REFUSED;
		set_err(err, err_bytes, -EIO, "on %s: %s", m->node.name, show_str(r, "error"));
	}
	if (reply != NULL)
		*reply = r;
	else
		json_decref(r);
	return x;
}

static enum ctl_exit ask_remusd(struct node_group *g, struct node_member *m, json_t *request,
				json_t **reply, bool *absent, char *err, size_t err_bytes)
{
	json_t *r = NULL;
	enum ctl_exit x =
		node_group_call(g, m, json_pack("{s:s, s:o}", "op", "remusd", "request", request),
				&r, err, err_bytes);

	*absent = json_is_true(json_object_get(r, "absent"));
	if (reply != NULL)
		*reply = json_incref(json_object_get(r, "reply"));
	json_decref(r);
	return x;
}

enum ctl_exit node_group_ask(struct node_group *g, struct node_member *m, json_t *request,
			     json_t **reply, char *err, size_t err_bytes)
{
	bool absent;

	return ask_remusd(g, m, request, reply, &absent, err, err_bytes);
}

static enum ctl_exit order(struct node_group *g, struct node_member *m, const char *op,
			   const char *id, char *err, size_t err_bytes)
{
	return node_group_call(g, m, json_pack("{s:s, s:s}", "op", op, "id", id), NULL, err,
			       err_bytes);
}

static void take_doc(const struct node_group *g, const json_t *packed, const char *path,
		     struct config_doc *d)
{
	char ignored[8]; /* an invalid file has no d->cfg */

	(void)config_doc_set(d, g->ctl->vm, path, config_doc_unpack(packed, NULL), ignored,
			     sizeof(ignored));
}

static enum ctl_exit read_all(struct node_group *g, char *err, size_t err_bytes)
{
	enum ctl_exit x = CTL_DONE;

	for (struct node_member *m = g->member; x == CTL_DONE && m < g->member + g->members; m++) {
		json_t *r = NULL;

		x = node_group_call(g, m, json_pack("{s:s}", "op", "read"), &r, err, err_bytes);
		take_doc(g, json_object_get(r, "conf"), g->session.files.conf, &m->conf);
		take_doc(g, json_object_get(r, "next"), g->session.files.next, &m->next);
		snprintf(m->id, sizeof(m->id), "%s", show_str(r, "id"));
		snprintf(m->state, sizeof(m->state), "%s", show_str(r, "state"));
		m->preserved = json_is_true(json_object_get(r, "preserved"));
		m->has_guard = json_is_true(json_object_get(r, "guard"));
		m->lists_libvirt = json_is_true(json_object_get(r, "libvirt"));
		m->lists_domains = json_is_true(json_object_get(r, "domains"));
		m->describes_host = json_is_true(json_object_get(r, "host"));
		m->serves_disks = json_is_true(json_object_get(r, "serves_disks"));
		m->creates_disks = json_is_true(json_object_get(r, "creates_disks"));
		m->knows_lacks_files = json_is_true(json_object_get(r, "lacks_files"));
		m->knows_attaches = json_is_true(json_object_get(r, "attaches"));
		json_decref(r);
	}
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

enum ctl_exit node_group_check_versions(const struct node_group *g, char *err, size_t err_bytes)
{
	for (const struct node_member *m = g->member; m < g->member + g->members; m++) {
		bool own = m->status != NULL &&
			   json_object_get(m->status, "config_differs") == NULL;

		if (own || strcmp(show_str(m->status, "peer_version"), "0.1.0") == 0)
			return set_err(
				err, err_bytes, CTL_REFUSED,
				"nothing was changed: remusd on %s is version 0.1.0: upgrade "
				"and restart it first; see remus-upgrade(7)",
				own ? m->node.name : show_str(m->status, "peer"));
	}
	return CTL_DONE;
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
		(void)order(g, m, "forget", "", ignored, sizeof(ignored));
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
		x = order(g, m, "commit", m->id, err, err_bytes);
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

static json_t *prepare_request(const struct node_group *g, const struct node_member *m,
			       const struct node_change *c, const char *id)
{
	return json_pack(
		"{s:s, s:s, s:b, s:b, s:b, s:o, s:o, s:o, s:o, s:o, s:o, s:O*}", "op", "prepare",
		"id", id, "lacks_files", c->trial && m->lacks_files, "adopts", c->adopts,
		"attaches", c->attaches, "old_conf", config_doc_pack_text(m->conf.text), "old_next",
		config_doc_pack_text(m->next.text), "conf", config_doc_pack_text(m->new_conf.text),
		"next", config_doc_pack_text(m->new_next.text), "own",
		config_doc_pack_text(m == g->self ? c->own : NULL), "key",
		c->key == NULL ? json_null() : config_doc_pack(c->key->data, c->key->bytes),
		"create", c->create);
}

/* All nodes are asked, so that the administrator sees every reason at once. */
static enum ctl_exit prepare_all(struct node_group *g, const struct node_change *c, const char *id,
				 char *err, size_t err_bytes)
{
	enum ctl_exit x = CTL_DONE;
	char why[1024];

	for (struct node_member *m = g->member; m < g->member + g->members; m++) {
		json_t *r = NULL, *line;
		size_t i;

		if (c->trial && ((m->lacks_files && !m->knows_lacks_files) ||
				 (c->attaches && !m->knows_attaches)))
			continue;
		if (node_group_call(g, m, prepare_request(g, m, c, id), &r, why, sizeof(why)) !=
		    CTL_DONE) {
			if (x == CTL_DONE)
				set_err(err, err_bytes, -EIO, "%s: %s",
					g->changed ? "only a part is done" : "nothing was changed",
					why);
			x = CTL_REFUSED;
		}
		json_decref(m->images);
		m->images = json_incref(json_object_get(r, "images"));
		json_array_foreach(json_object_get(r, "problems"), i, line)
			if (json_is_string(line))
				ctl_warn("%s: on %s: %s", g->ctl->vm, m->node.name,
					 json_string_value(line));
		json_decref(r);
	}
	return x;
}

static enum ctl_exit commit_all(struct node_group *g, const char *id, char *err, size_t err_bytes)
{
	enum ctl_exit x = CTL_DONE;
	char why[1024];

	g->changed = true;
	for (struct node_member *m = g->member; m < g->member + g->members; m++) {
		if (order(g, m, "commit", id, why, sizeof(why)) == CTL_DONE || x != CTL_DONE)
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
	enum ctl_exit x = node_group_check_versions(g, err, err_bytes);
	char id[40], why[1024];
	uint64_t random[2];

	if (x != CTL_DONE)
		return x;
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
		x = order(g, &g->member[i], "lock", "", err, err_bytes);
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
		json_decref(m->images);
		json_decref(m->status);
	}
	node_session_end(&g->session);
	apart_free(g->apart);
	json_decref(g->unreached);
	free(g);
}
