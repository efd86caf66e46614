/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node_roster.h"

#include <stdlib.h>

#include "cluster_key.h"
#include "key_file.h"
#include "util.h"

#define CONNECT_MS 10000
#define LOOK_MS 3000
#define BUSY_MS 100

struct roster {
	struct vm_node node[NODE_GROUP_MAX];
	unsigned int nodes;
	char self[VM_NAME_MAX + 1];
	struct node_key key[NODE_KEY_CLUSTER + 1];
};

/* Or a node that `c` has renamed: a second session on one host would wait for the first one's lock. */
static bool is_same_node(const struct vm_node *known, const struct vm_config *c,
			 const struct vm_node *n)
{
	for (unsigned int i = 0; i < c->nodes; i++)
		if (strcmp(known->name, c->listed[i].name) == 0)
			return &c->listed[i] == n;
	return strncmp(known->address, n->address,
		       (size_t)(strrchr(n->address, ':') + 1 - n->address)) == 0;
}

/* The first address of a name counts: that of the configuration in force. */
static void enlist(struct roster *r, const struct vm_config *c)
{
	int self = c == NULL ? -1 : node_self(c);

	if (self >= 0 && r->self[0] == '\0')
		memcpy(r->self, c->listed[self].name, sizeof(r->self));
	for (unsigned int i = 0; c != NULL && i < c->nodes && r->nodes < NODE_GROUP_MAX; i++) {
		unsigned int at = 0;

		while (at < r->nodes && !is_same_node(&r->node[at], c, &c->listed[i]))
			at++;
		if (at == r->nodes)
			r->node[r->nodes++] = c->listed[i];
	}
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct vm_node *)a)->name, ((const struct vm_node *)b)->name);
}

bool node_is_left_out(const struct ctl *ctl, const char *name)
{
	const char *list = ctl->without;

	for (size_t n; list != NULL && *list != '\0'; list += n + (list[n] == ',')) {
		n = strcspn(list, ",");
		if (n == strlen(name) && strncmp(list, name, n) == 0)
			return true;
	}
	return false;
}

static int read_keys(struct roster *r, const struct node_files *f, const struct vm_config *first,
		     char *err, size_t err_bytes)
{
	struct node_key *shared = &r->key[NODE_KEY_CLUSTER];
	char ignored[8];
	int rc = first != NULL ? key_file_read(first->key_file, r->key[0].data, &r->key[0].bytes,
					       err, err_bytes) :
				 node_files_key(f, false, &r->key[0], err, err_bytes);

	if (first == NULL || rc < 0) /* a node without a configuration has one key */
		(void)node_files_key(f, true, &r->key[1], ignored, sizeof(ignored));
	return cluster_key(NULL, shared->data, &shared->bytes, ignored, sizeof(ignored)) == 0 ? 0 :
												rc;
}

static int make_roster(struct roster *r, const struct node_group *g, const struct vm_config *wanted,
		       char *err, size_t err_bytes)
{
	const struct node_files *f = &g->session.files;
	struct config_doc conf = { 0 }, next = { 0 }, recorded = { 0 };
	json_t *change = node_files_change(f);
	int rc = node_files_read(f, &conf, &next, err, err_bytes);

	(void)config_doc_set(&recorded, f->vm, f->change,
			     base64_decoded(json_object_get(change, "conf"), NULL), (char[8]){ 0 },
			     8); /* an invalid one names no nodes */
	json_decref(change);
	if (wanted == NULL || !g->ctl->only_wanted_nodes) {
		enlist(r, conf.cfg);
		enlist(r, next.cfg);
		enlist(r, recorded.cfg);
	}
	enlist(r, wanted);
	qsort(r->node, r->nodes, sizeof(r->node[0]), by_name);
	if (rc == 0 && r->nodes == 0)
		rc = set_err(err, err_bytes, -ENOENT, "%s is %s: see 'remusctl %s%s'", f->conf,
			     conf.text == NULL ? "missing" : "invalid",
			     conf.text == NULL ? "list" : "check ", conf.text == NULL ? "" : f->vm);
	else if (rc == 0 && r->self[0] == '\0')
		rc = set_err(err, err_bytes, -ENOENT,
			     "this host is not a node of %s: run the command on %s", f->vm,
			     r->node[0].name);
	if (rc == 0)
		rc = read_keys(r, f,
			       conf.text != NULL ? NULL :
			       wanted != NULL	 ? wanted :
						   recorded.cfg,
			       err, err_bytes);
	config_doc_free(&conf);
	config_doc_free(&next);
	config_doc_free(&recorded);
	return rc;
}

/* While the VM's key changes, either side may be ahead. */
static int try_keys(struct node_group *g, struct node_member *m, const struct roster *r,
		    int timeout_ms, char *err, size_t err_bytes)
{
	static const struct {
		enum node_key_kind ours, theirs;
	} pairs[] = {
		{ NODE_KEY_CLUSTER, NODE_KEY_CLUSTER }, { NODE_KEY_FIRST, NODE_KEY_FIRST },
		{ NODE_KEY_FIRST, NODE_KEY_SECOND },	{ NODE_KEY_SECOND, NODE_KEY_FIRST },
		{ NODE_KEY_SECOND, NODE_KEY_SECOND },
	};
	struct node_greeting greeting;
	int rc = -EACCES;

	snprintf(greeting.vm, sizeof(greeting.vm), "%s", g->ctl->vm);
	for (size_t i = 0; rc == -EACCES && i < ARRAY_LEN(pairs); i++) {
		greeting.key = pairs[i].theirs;
		if (r->key[pairs[i].ours].bytes > 0)
			rc = node_link_connect(&m->link, g->apart, &m->node, &greeting,
					       &r->key[pairs[i].ours], timeout_ms, err, err_bytes);
	}
	return rc;
}

static int connect_member(struct node_group *g, struct node_member *m, const struct roster *r,
			  int timeout_ms, char *err, size_t err_bytes)
{
	uint64_t end_ms = now_boot_ms() + (uint64_t)g->ctl->timeout_ms;
	char why[300] = "";
	int rc;

	do
		rc = try_keys(g, m, r, timeout_ms, why, sizeof(why));
	while (rc == -EBUSY && ctl_pause(end_ms, BUSY_MS));
	if (rc == -EBUSY)
		return set_err(err, err_bytes, rc,
			       "remus-node on %s is busy (%s): try again, or see its log",
			       m->node.name, why);
	if (rc == -EACCES && r->key[NODE_KEY_FIRST].bytes == 0)
		return set_err(
			err, err_bytes, rc,
			"%s does not accept the cluster's key: upgrade remus-ha there, and compare " COROSYNC_KEY,
			m->node.name);
	if (rc == -EACCES)
		return set_err(err, err_bytes, rc,
			       "%s does not accept the key: copy this node's key_file there; for a "
			       "new VM it must be %s or %s/key",
			       m->node.name, g->session.files.key, g->ctl->config_dir);
	if (rc < 0)
		return set_err(
			err, err_bytes, rc,
			"cannot reach remus-node on %s (%s): run 'systemctl enable --now "
			"remus-node' there, after an upgrade if it has no such unit, and open "
			"TCP port %d",
			m->node.name, why, NODE_PORT);
	return 0;
}

static int gather(struct node_group *g, const struct roster *r, enum node_group_mode mode,
		  char *err, size_t err_bytes)
{
	int ms = (int)min_u64(mode == GROUP_LOOK ? LOOK_MS : CONNECT_MS,
			      (uint64_t)g->ctl->timeout_ms);
	char why[PATH_MAX];
	int rc;

	for (unsigned int i = 0; i < r->nodes; i++) {
		struct node_member *m = &g->member[g->members];

		m->node = r->node[i];
		if (strcmp(m->node.name, r->self) == 0) {
			g->self = m;
		} else if (node_is_left_out(g->ctl, m->node.name)) {
			g->absent++;
			continue;
		} else if ((rc = connect_member(g, m, r, ms, why, sizeof(why))) < 0) {
			if (mode == GROUP_CHANGE && rc == -EBUSY)
				return set_err(err, err_bytes, rc, "nothing was changed: %s", why);
			if (mode == GROUP_CHANGE)
				return set_err(err, err_bytes, -EHOSTUNREACH,
					       "nothing was changed: %s; if that node is down, add "
					       "--without %s",
					       why, m->node.name);
			json_array_append_new(g->unreached, json_string(why));
			g->closed += rc == -ECONNREFUSED || rc == -EACCES;
			g->absent++;
			continue;
		}
		g->members++;
	}
	return 0;
}

enum ctl_exit node_roster_connect(struct node_group *g, enum node_group_mode mode,
				  const struct vm_config *wanted, char *err, size_t err_bytes)
{
	struct roster r = { .nodes = 0 };
	enum ctl_exit x = CTL_DONE;

	if (make_roster(&r, g, wanted, err, err_bytes) < 0)
		x = CTL_USAGE;
	else if (gather(g, &r, mode, err, err_bytes) < 0)
		x = CTL_REFUSED;
	explicit_bzero(r.key, sizeof(r.key));
	return x;
}
