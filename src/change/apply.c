/* SPDX-License-Identifier: GPL-2.0-or-later */
/* apply.c - see change.h. */
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "change.h"
#include "config_value.h"
#include "disk_numbers.h"
#include "new_disks.h"
#include "node/config_plan.h"
#include "util.h"
#include "vm_config_diff.h"

struct apply {
	const struct ctl *ctl;
	const struct apply_args *args;
	json_t *result;
	struct node_files files;
	struct config_doc wanted;
	struct new_disks new_disks;
	char *written; /* the text of `wanted`, with any size= */
	bool in_place; /* `wanted` is one of this node's files */
	struct node_group *group;
	json_t *changes, *notes, *created;
	const char *when; /* of the differences being listed; NULL: by their keys */
};

static json_t *clean_string(const char *text)
{
	char clean[2 * CONFIG_LINE_MAX];

	return text == NULL ? json_null() : json_string(text_clean(text, clean, sizeof(clean)));
}

static void add_note(void *ctx, const char *line)
{
	json_array_append_new(((struct apply *)ctx)->notes, clean_string(line));
}

/* ---- what changes ---- */

static void add_change(void *ctx, const char *key, const char *before, const char *after)
{
	struct apply *a = ctx;
	const char *when = a->when;

	if (when == NULL)
		when = config_effect_of(key) == CONFIG_NOW ? "now" : "restart";
	json_array_append_new(a->changes, json_pack("{s:s, s:o, s:o, s:s}", "key", key, "before",
						    clean_string(before), "after",
						    clean_string(after), "when", when));
}

static void add_shared_change(void *ctx, const char *key, const char *before, const char *after)
{
	if (!config_key_is_local(key))
		add_change(ctx, key, before, after);
}

static void note_local_change(void *ctx, const char *key, const char *before, const char *after)
{
	char line[256];

	if (!config_key_is_local(key))
		return;
	add_change(ctx, key, before, after);
	snprintf(line, sizeof(line), "%s changes on this node only: apply it on each node", key);
	add_note(ctx, line);
}

struct withdrawn {
	struct apply *apply;
	char *running; /* as vm_config_values() */
	unsigned int count;
};

static bool is_running(const struct withdrawn *w, const char *key, const char *value)
{
	char line[CONFIG_LINE_MAX + 64];

	snprintf(line, sizeof(line), "\n%s = %s\n", key, value);
	return strstr(w->running, line) != NULL || strstr(w->running, line + 1) == w->running;
}

/* Only a return to what runs withdraws a change.  Any other line is among the changes. */
static void note_withdrawn(void *ctx, const char *key, const char *pending, const char *wanted)
{
	struct withdrawn *w = ctx;
	char line[2 * CONFIG_LINE_MAX + 128];

	if (!config_key_waits(key) || config_key_is_local(key) ||
	    (wanted != NULL && !is_running(w, key, wanted)) ||
	    (wanted == NULL && is_running(w, key, pending)))
		return;
	if (wanted == NULL)
		snprintf(line, sizeof(line), "the next boot no longer gets %s = %s", key, pending);
	else if (pending == NULL)
		snprintf(line, sizeof(line), "the next boot keeps %s = %s", key, wanted);
	else
		snprintf(line, sizeof(line), "the next boot keeps %s = %s, and no longer gets %s",
			 key, wanted, pending);
	add_note(w->apply, line);
	w->count++;
}

static int list_withdrawn(struct apply *a, const struct node_member *base)
{
	struct withdrawn w = { a, vm_config_values(base->conf.cfg), 0 };
	char line[2 * PATH_MAX];
	int rc = w.running == NULL ?
			 -ENOMEM :
			 vm_config_diff(base->next.cfg, a->wanted.cfg, note_withdrawn, &w);

	free(w.running);
	snprintf(
		line, sizeof(line),
		"this file withdraws pending changes; 'remusctl edit %s' keeps them, as does a copy of %s",
		a->ctl->vm, a->files.next);
	if (w.count > 0 && a->args->edited_from == NULL)
		add_note(a, line);
	return rc;
}

struct overwritten {
	struct apply *apply;
	const char *node;
};

static void note_overwritten(void *ctx, const char *key, const char *before, const char *after)
{
	struct overwritten *o = ctx;
	char line[2 * CONFIG_LINE_MAX + 256];

	if (config_key_is_local(key))
		return;
	snprintf(line, sizeof(line), "%.64s differed: its %s was %s, not %s", o->node, key,
		 before != NULL ? before : "missing", after != NULL ? after : "missing");
	add_note(o->apply, line);
}

static int list_nodes(struct apply *a, const struct node_member *base)
{
	struct node_group *g = a->group;
	char line[256];
	int rc = 0;

	for (struct node_member *m = g->member; rc >= 0 && m < g->member + g->members; m++) {
		struct overwritten o = { a, m->node.name };

		snprintf(line, sizeof(line), "%.64s had no valid configuration", m->node.name);
		if (m->conf.cfg == NULL && base != NULL)
			add_note(a, line);
		else if (base != NULL && !(a->in_place && m == g->self))
			rc = vm_config_diff(m->conf.cfg, base->conf.cfg, note_overwritten, &o);
	}
	if (g->absent > 0) {
		snprintf(line, sizeof(line),
			 "when %.64s is back, run 'remusctl apply %s' here again", a->ctl->without,
			 a->ctl->vm);
		add_note(a, line);
	}
	return rc;
}

static void list_created(struct apply *a)
{
	const json_t *one;
	size_t i;

	json_array_foreach(a->new_disks.create, i, one) {
		const struct vm_disk *d = &a->wanted.cfg->disk[blank_wish_of(one).disk];

		json_array_append_new(a->created,
				      json_pack("{s:o, s:I}", "path", clean_string(d->path_on[0]),
						"bytes", (json_int_t)blank_wish_of(one).bytes));
	}
}

static int list_changes(struct apply *a, const struct node_member *base)
{
	const struct node_member *self = a->group->self;
	const struct vm_config *now = self->new_conf.cfg;
	int rc = list_nodes(a, base);

	list_created(a);
	if (base == NULL)
		return rc;
	a->when = config_in_use(a->group) ? NULL : "boot";
	if (rc >= 0)
		rc = vm_config_diff(base->conf.cfg, now, add_shared_change, a);
	if (rc >= 0 && self->conf.cfg != NULL)
		rc = vm_config_diff(self->conf.cfg, now, note_local_change, a);
	a->when = "boot";
	if (rc >= 0)
		rc = vm_config_diff(now, a->wanted.cfg, add_shared_change, a);
	if (rc >= 0)
		rc = vm_config_diff(now, a->wanted.cfg, note_local_change, a);
	if (rc >= 0 && base->next.cfg != NULL)
		rc = list_withdrawn(a, base);
	return rc;
}

static json_t *describe(const struct apply *a)
{
	const struct node_group *g = a->group;
	json_t *nodes = json_array();

	for (unsigned int i = 0; i < g->members; i++)
		json_array_append_new(nodes, json_string(g->member[i].node.name));
	return json_pack("{s:b, s:s, s:b, s:o, s:O, s:O, s:O}", "ok", 1, "vm", a->ctl->vm,
			 "installed", !a->ctl->dry_run, "nodes", nodes, "changes", a->changes,
			 "notes", a->notes, "created", a->created);
}

/* ---- apply ---- */

/* Of NAME.conf and NAME.conf.next, the one that was written last.  An install ends with the
 * latter. */
const char *config_latest_file(const struct node_files *f)
{
	struct stat conf, next;

	if (stat(f->next, &next) < 0)
		return f->conf;
	if (stat(f->conf, &conf) < 0 || conf.st_mtim.tv_sec < next.st_mtim.tv_sec)
		return f->next;
	return conf.st_mtim.tv_sec == next.st_mtim.tv_sec &&
			       conf.st_mtim.tv_nsec <= next.st_mtim.tv_nsec ?
		       f->next :
		       f->conf;
}

static int load_wanted(struct apply *a, const char *path, char *err, size_t err_bytes)
{
	char *text;
	int rc = config_doc_read(&text, path, err, err_bytes);

	if (rc < 0)
		return rc;
	a->written = strdup(text);
	rc = a->written == NULL ? set_err(err, err_bytes, -ENOMEM, "out of memory") :
				  new_disks_take_sizes(&a->new_disks, text, path, err, err_bytes);
	if (rc == 0)
		return config_doc_set(&a->wanted, a->ctl->vm, path, text, err, err_bytes);
	free(text);
	return rc;
}

/* Another command may have come between the reading of this node's file and the lock. */
static int check_current(const struct apply *a, char *err, size_t err_bytes)
{
	const struct node_member *self = a->group->self;
	const char *text = a->in_place ? a->written : a->args->edited_from;
	const char *latest = config_latest_file(&a->files);

	if (text == NULL ||
	    config_doc_same(text, latest == a->files.next ? self->next.text : self->conf.text))
		return 0;
	return set_err(err, err_bytes, -ESTALE,
		       "nothing was changed: %s has changed meanwhile: run the command again",
		       latest);
}

/* A disk that is created must not get the number, and so the history, of one that has gone. */
static int plan_disks(struct apply *a, const struct node_member *base, char *err, size_t err_bytes)
{
	uint32_t created = 0;
	const json_t *one;
	size_t i;
	int rc = new_disks_plan(&a->new_disks, a->group, &a->wanted, base, err, err_bytes);

	if (rc < 0 || base == NULL)
		return rc;
	json_array_foreach(a->new_disks.create, i, one)
		created |= UINT32_C(1) << blank_wish_of(one).disk;
	rc = disk_numbers_keep(&a->wanted, base->conf.cfg, created, a->group, err, err_bytes);
	if (rc == 0)
		new_disks_note_data(&a->new_disks, a->group, a->wanted.cfg, base->conf.cfg);
	return rc;
}

static enum ctl_exit install(struct apply *a, char *err, size_t err_bytes)
{
	struct node_change change = { .trial = a->ctl->dry_run };
	struct node_member *base;
	enum ctl_exit x =
		node_group_open(&a->group, a->ctl, GROUP_CHANGE, a->wanted.cfg, err, err_bytes);

	if (x != CTL_DONE)
		return x;
	base = config_base(a->group, a->in_place);
	a->changes = json_array();
	a->notes = json_array();
	a->created = json_array();
	a->new_disks.note = add_note;
	a->new_disks.ctx = a;
	if (check_current(a, err, err_bytes) < 0 || plan_disks(a, base, err, err_bytes) < 0 ||
	    config_plan(a->group, &a->wanted, base, err, err_bytes) < 0)
		return CTL_REFUSED;
	if (list_changes(a, base) < 0 || (a->result = describe(a)) == NULL) {
		set_err(err, err_bytes, -ENOMEM, "out of memory");
		return CTL_REFUSED;
	}
	a->args->on_plan(a->result);
	change.own = a->wanted.text;
	change.create = a->new_disks.create;
	return node_group_install(a->group, &change, err, err_bytes);
}

static enum ctl_exit apply_file(struct apply *a, const char *path, char *err, size_t err_bytes)
{
	enum ctl_exit x = CTL_USAGE;

	if (load_wanted(a, path, err, err_bytes) == 0)
		x = install(a, err, err_bytes);
	node_group_close(a->group);
	config_doc_free(&a->wanted);
	json_decref(a->changes);
	json_decref(a->notes);
	json_decref(a->created);
	json_decref(a->new_disks.create);
	free(a->written);
	return x;
}

enum ctl_exit config_apply(const struct ctl *ctl, const struct apply_args *args, json_t **result,
			   char *err, size_t err_bytes)
{
	struct apply a = { .ctl = ctl, .args = args };
	const char *path;
	enum ctl_exit x;

	node_files_init(&a.files, ctl->config_dir, ctl->vm);
	path = args->path != NULL ? args->path : config_latest_file(&a.files);
	a.in_place = node_same_file(path, config_latest_file(&a.files));
	x = apply_file(&a, path, err, err_bytes);
	*result = a.result;
	return x;
}
