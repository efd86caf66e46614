/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "fence_site.h"

#include <stdio.h>

#include "cluster_silence.h"
#include "fence_run.h"
#include "util.h"
#include "witness_list.h"

constexpr unsigned int WITNESS_START_MS = 10'000;

struct site {
	const struct fence_options *given;
	struct cluster cluster;
	struct corosync_nodes corosync;
	const char *self;
	struct fence_options round; /* of VMs with the same witnesses */
	struct text done;
};

static int check(struct cluster *c, const char *node, char *text, size_t text_bytes)
{
	const char *resource = cluster_needs_power_off(c, node);

	return resource == nullptr ?
		       0 :
		       set_err(text, text_bytes, -EBUSY,
			       "%s is not fenced: %s may be active there, and the witnesses cannot stop that: switch the node off, and run 'stonith_admin --confirm %s'\n",
			       node, resource, node);
}

int fence_check_resources(const char *node, char *text, size_t text_bytes)
{
	struct cluster c;
	int rc;

	cluster_open(&c);
	rc = cib_revokes_alone(cluster_cib(&c), node) ? check(&c, node, text, text_bytes) : 0;
	cluster_close(&c);
	return rc;
}

/* A VM that no majority can know has never had a ticket. */
static void drop_unknown(struct fence_options *o, const struct fence_view *v)
{
	unsigned int silent = 0, kept = 0;

	for (unsigned int w = 0; w < v->witnesses; w++)
		silent += v->sight[w] == nullptr;
	for (unsigned int i = 0; i < o->vms; i++)
		if (2 * (sight_count(v->sight, v->witnesses, o->vm[i], nullptr) + silent) >
		    v->witnesses)
			memmove(o->vm[kept++], o->vm[i], sizeof(o->vm[i]));
	o->vms = kept;
}

static int revoke_round(struct site *s, char *text, size_t text_bytes)
{
	struct fence_view v;
	struct fence_run *r;
	int rc = fence_run_new(&r, &s->round, text, text_bytes);

	if (rc < 0)
		return rc;
	fence_run_look(r, &v);
	drop_unknown(&s->round, &v);
	if (s->round.vms > 0 && (rc = fence_run_off(r, text, text_bytes)) == 0)
		text_add(&s->done, "", "%s", text);
	fence_run_free(r);
	return rc;
}

/* The resource's parameters override the file.  `o` gets no VM. */
static int read_witnesses(struct site *s, const char *resource, const struct vm_config *cfg,
			  struct fence_options *o, char *text, size_t text_bytes)
{
	struct cib *c = cluster_cib(&s->cluster);
	const char *key = cib_parameter(c, resource, "witness_key");
	struct witness_list list = {};

	EACH_ITEM(word, &c->pool, cib_parameter(c, resource, "witnesses"), BLANKS)
		if (witness_list_add(&list, word, text, text_bytes) < 0)
			return -EINVAL;
	if (list.n == 0)
		witness_list_make(&list, cfg, &s->corosync, s->self);
	*o = *s->given;
	o->vms = 0;
	o->witnesses = list.n;
	memcpy(o->witness, list.witness, sizeof(o->witness));
	snprintf(o->self, sizeof(o->self), "%s", s->self);
	if (*key == '\0')
		key = cfg->witness_key != nullptr ? cfg->witness_key : WITNESS_KEY_FILE;
	snprintf(o->key_file, sizeof(o->key_file), "%s", key);
	snprintf(o->ca_file, sizeof(o->ca_file), "%s",
		 cfg->witness_ca != nullptr ? cfg->witness_ca : "");
	return 0;
}

static bool shares_round(const struct fence_options *a, const struct fence_options *b)
{
	bool is_same = a->witnesses == b->witnesses && same(a->key_file, b->key_file) &&
		       same(a->ca_file, b->ca_file) && a->vms < SIGHT_VMS_MAX;

	for (unsigned int i = 0; is_same && i < a->witnesses; i++)
		is_same = same(a->witness[i].name, b->witness[i].name) &&
			  same(a->witness[i].url, b->witness[i].url);
	return is_same;
}

/* The VM joins the round, or that round is held, and it begins the next. */
static int add_vm(struct site *s, const char *resource, const struct vm_config *cfg, char *text,
		  size_t text_bytes)
{
	static struct fence_options its;
	int rc = read_witnesses(s, resource, cfg, &its, text, text_bytes);

	if (rc == 0 && !shares_round(&s->round, &its)) {
		rc = s->round.vms > 0 ? revoke_round(s, text, text_bytes) : 0;
		s->round = its;
	}
	if (rc == 0)
		memcpy(s->round.vm[s->round.vms++], cfg->name, sizeof(s->round.vm[0]));
	return rc;
}

static int revoke_all(struct site *s, char *text, size_t text_bytes)
{
	struct cib *c = cluster_cib(&s->cluster);
	int rc = 0;

	/* After a boot, Pacemaker may fence before the agent's probe has started it.  Without it there is no
	 * majority, which is reported. */
	(void)cib_ask(c, ARGS("remus-witness", "--node"), WITNESS_START_MS);
	EACH_ITEM(id, &c->pool, cib_vm_resources(c), BLANKS) {
		struct vm_config *cfg = cib_witnessed_vm(c, id);

		if (rc == 0 && cfg != nullptr)
			rc = add_vm(s, id, cfg, text, text_bytes);
		vm_config_free(cfg);
	}
	return rc < 0 || s->round.vms == 0 ? rc : revoke_round(s, text, text_bytes);
}

int fence_site_off(const struct fence_options *o, char *text, size_t text_bytes)
{
	static struct site s;
	int rc;

	s = (struct site){ .given = o, .self = o->self, .done.pool = &s.cluster.cib.pool };
	cluster_open(&s.cluster);
	corosync_nodes_read(&s.corosync);
	for (unsigned int i = 0; i < s.corosync.n; i++)
		if (s.corosync.node[i].is_self && s.corosync.node[i].name[0] != '\0')
			s.self = s.corosync.node[i].name;
	if (same(s.self, o->plug))
		rc = set_err(text, text_bytes, -EINVAL,
			     "%s is this node: a node cannot fence itself\n", o->plug);
	else if (!cluster_is(&s.cluster, CLUSTER_CIB_READ))
		rc = set_err(text, text_bytes, -EIO,
			     "%s is not fenced: cannot read the cluster's configuration\n",
			     o->plug);
	else
		rc = check(&s.cluster, o->plug, text, text_bytes);
	if (rc == 0)
		rc = revoke_all(&s, text, text_bytes);

	const char *done = text_end(&s.done);

	if (rc == 0)
		snprintf(text, text_bytes, "%s%s can run no guest\n", done, o->plug);
	cluster_close(&s.cluster);
	return rc;
}
