/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config_plan.h"

#include <errno.h>
#include <stdlib.h>

#include "config_value.h"
#include "util.h"
#include "vm_config_diff.h"

bool config_key_is_local(const char *key)
{
	return strcmp(key, "state_dir") == 0 || strcmp(key, "run_dir") == 0 ||
	       strcmp(key, "ram_dir") == 0;
}

bool config_key_waits(const char *key)
{
	enum config_effect e = config_effect_of(key);

	return e == CONFIG_AT_BOOT || e == CONFIG_HOTPLUG;
}

bool config_in_use(const struct node_group *g)
{
	for (const struct node_member *m = g->member; m < g->member + g->members; m++)
		if (m->status != NULL || m->preserved)
			return true;
	return g->absent > 0;
}

static void count_waiting(void *ctx, const char *key, const char *before, const char *after)
{
	(void)before;
	(void)after;
	*(int *)ctx += config_key_waits(key) && !config_key_is_local(key);
}

int config_boot_differences(const struct vm_config *a, const struct vm_config *b)
{
	int n = 0;

	return vm_config_diff(a, b, count_waiting, &n) < 0 ? INT_MAX : n;
}

/* ---- the base ---- */

/* The resource agent's parameters add the same differences for every file. */
static int distance(const struct vm_config *c, const char *running)
{
	char *values = vm_config_values(c);
	int waiting = 0,
	    all = values == NULL ? -1 : config_diff(running, values, count_waiting, &waiting);

	free(values);
	return all < 0 ? INT_MAX / 32 : 1000 * waiting + all;
}

/* As vm_config_values() of the primary, or else of any remusd; NULL: none tells them. */
static char *running_values(struct node_group *g)
{
	struct node_member *asked = node_group_primary(g);
	char ignored[8], *text = NULL;
	json_t *reply = NULL, *line;
	size_t bytes, i;
	FILE *f = NULL;

	for (struct node_member *m = g->member; asked == NULL && m < g->member + g->members; m++)
		asked = m->status != NULL ? m : NULL;
	if (asked != NULL && node_group_ask(g, asked, json_pack("{s:s}", "cmd", "config"), &reply,
					    ignored, sizeof(ignored)) == CTL_DONE)
		f = open_memstream(&text, &bytes);
	json_array_foreach(remusd_reply_of(reply).values, i, line)
		if (f != NULL && json_is_string(line))
			fprintf(f, "%s\n", json_string_value(line));
	json_decref(reply);
	if (f == NULL || fclose(f) == 0)
		return text;
	free(text);
	return NULL;
}

struct node_member *config_base(struct node_group *g, bool edited)
{
	struct node_member *primary = node_group_primary(g), *best = NULL;
	char *running = running_values(g);
	int best_rank = 0;

	for (struct node_member *m = g->member; m < g->member + g->members; m++) {
		int rank = 8 * !(edited && m == g->self) + 4 * (m == primary) +
			   2 * (m->status != NULL || m->preserved) + (m == g->self);

		if (m->conf.cfg == NULL)
			continue;
		if (running != NULL)
			rank -= 16 * distance(m->conf.cfg, running);
		if (best == NULL || rank > best_rank) {
			best = m;
			best_rank = rank;
		}
	}
	free(running);
	return best;
}

/* ---- the files of a node ---- */

struct merge {
	char *text; /* NULL: out of memory */
	const char *from;
	bool (*takes)(const char *key);
};

static void take_key(void *ctx, const char *key, const char *before, const char *after)
{
	struct merge *m = ctx;
	char *text = m->text;

	(void)before;
	(void)after;
	if (text == NULL || !m->takes(key))
		return;
	m->text = config_doc_take(text, m->from, key);
	free(text);
}

/* `doc`, with the lines of `from` for the chosen keys in which the two differ. */
static int merge(const struct node_group *g, struct config_doc *out, const struct config_doc *doc,
		 const struct config_doc *from, bool (*takes)(const char *key), char *err,
		 size_t err_bytes)
{
	struct merge m = { doc->text == NULL ? NULL : strdup(doc->text), from->text, takes };

	if ((from->cfg != NULL && vm_config_diff(doc->cfg, from->cfg, take_key, &m) < 0) ||
	    m.text == NULL) {
		free(m.text);
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	}
	return config_doc_set(out, g->ctl->vm, g->session.files.conf, m.text, err, err_bytes);
}

/* Keys depend on each other.  If the live changes alone are invalid, they wait too. */
static int split(const struct node_group *g, struct node_member *m, const struct config_doc *base,
		 char *err, size_t err_bytes)
{
	static const struct config_doc nothing;
	int rc = merge(g, &m->new_conf, &m->new_next, base, config_key_waits, err, err_bytes);

	if (rc == -EINVAL || (rc == 0 && config_boot_differences(m->new_conf.cfg, base->cfg) != 0))
		rc = merge(g, &m->new_conf, base, &nothing, config_key_waits, err, err_bytes);
	if (rc == 0 && config_doc_same(m->new_conf.text, m->new_next.text))
		config_doc_free(&m->new_next);
	return rc;
}

static int plan_member(const struct node_group *g, struct node_member *m,
		       const struct config_doc *wanted, const struct node_member *base, char *err,
		       size_t err_bytes)
{
	const struct config_doc *keeps = m == g->self	     ? wanted :
					 m->next.cfg != NULL ? &m->next :
							       &m->conf;
	struct config_doc running = { 0 };
	int rc;

	if (base == NULL || !config_in_use(g))
		return merge(g, &m->new_conf, wanted, keeps, config_key_is_local, err, err_bytes);
	rc = merge(g, &m->new_next, wanted, keeps, config_key_is_local, err, err_bytes);
	if (rc == 0)
		rc = merge(g, &running, &base->conf, m->conf.cfg != NULL ? &m->conf : &m->new_next,
			   config_key_is_local, err, err_bytes);
	if (rc == 0)
		rc = split(g, m, &running, err, err_bytes);
	config_doc_free(&running);
	return rc;
}

int config_plan(struct node_group *g, const struct config_doc *wanted,
		const struct node_member *base, char *err, size_t err_bytes)
{
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < g->members; i++)
		rc = plan_member(g, &g->member[i], wanted, base, err, err_bytes);
	return rc;
}

/* ---- differences between nodes ---- */

struct comparison {
	const struct node_member *m, *other;
	const char *when;
	json_t *told;
	config_line_fn *fn;
	void *ctx;
};

static void tell_difference(void *ctx, const char *key, const char *ours, const char *theirs)
{
	struct comparison *c = ctx;
	char line[2 * CONFIG_LINE_MAX + 512];

	snprintf(line, sizeof(line), "%s is %s on %.64s, and %s on %.64s", key,
		 ours != NULL ? ours : "missing", c->m->node.name,
		 theirs != NULL ? theirs : "missing", c->other->node.name);
	if (json_object_get(c->told, line) != NULL)
		return;
	json_object_set_new_nocheck(c->told, line, json_true());
	snprintf(line + strlen(line), sizeof(line) - strlen(line), "%s", c->when);
	c->fn(c->ctx, line);
}

const struct vm_config *config_at_next_boot(const struct node_member *m)
{
	return m->next.text != NULL ? m->next.cfg : m->conf.cfg;
}

void config_compare(const struct node_member *m, const struct node_member *other,
		    config_line_fn *fn, void *ctx)
{
	struct comparison c = { m, other, "", json_object(), fn, ctx };
	const struct node_member *bad =
		m->conf.cfg == NULL || config_at_next_boot(m) == NULL ? m : other;
	char line[256];
	int rc = 0;

	if (bad->conf.cfg == NULL || config_at_next_boot(bad) == NULL) {
		snprintf(line, sizeof(line), "%.64s has %s configuration", bad->node.name,
			 bad->conf.text == NULL ? "no" : "an invalid");
		fn(ctx, line);
	} else {
		rc = vm_config_diff(m->conf.cfg, other->conf.cfg, tell_difference, &c);
		c.when = ", at the next boot";
		if (rc >= 0)
			rc = vm_config_diff(config_at_next_boot(m), config_at_next_boot(other),
					    tell_difference, &c);
	}
	if (rc < 0)
		fn(ctx, "cannot compare the nodes: out of memory");
	json_decref(c.told);
}

void config_compare_nodes(const struct ctl *ctl, config_line_fn *fn, void *ctx)
{
	struct node_group *g;
	char err[1024];
	json_t *line;
	size_t i;

	if (!ctl_is_served(ctl->config_dir))
		return;
	if (node_group_open(&g, ctl, GROUP_LOOK, NULL, err, sizeof(err)) != CTL_DONE) {
		fn(ctx, err);
		return;
	}
	json_array_foreach(g->unreached, i, line)
		fn(ctx, json_string_value(line));
	for (const struct node_member *m = g->member; m < g->member + g->members; m++)
		if (m != g->self)
			config_compare(g->self, m, fn, ctx);
	node_group_close(g);
}
