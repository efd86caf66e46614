/* SPDX-License-Identifier: GPL-2.0-or-later */
/* config_change.c - see config_change.h.  Each node's own files are edited. */
#include "config_change.h"

#include <errno.h>
#include <stdlib.h>

#include "config_plan.h"
#include "util.h"

struct config_change {
	struct node_group *group;
	struct node_member *base; /* `index` counts in its NAME.conf */
	struct node_key key;
};

static enum ctl_exit no_memory(char *err, size_t err_bytes)
{
	set_err(err, err_bytes, -ENOMEM, "out of memory");
	return CTL_REFUSED;
}

/* A node that was not in the pair at the last boot has the running guest in NAME.conf.next. */
static int begin_member(struct config_change *c, struct node_member *m, char *err, size_t err_bytes)
{
	const struct node_files *f = &c->group->session.files;
	const struct vm_config *base = c->base->conf.cfg;
	bool valid = m->conf.cfg != NULL && (m->next.text == NULL || m->next.cfg != NULL);
	bool fits = valid && config_boot_differences(m->conf.cfg, base) == 0;
	int rc;

	if (!fits &&
	    (!valid || m->next.cfg == NULL || config_boot_differences(m->next.cfg, base) != 0))
		return set_err(err, err_bytes, -ESTALE,
			       "the configuration on %s is invalid or differs from that on %s: "
			       "'remusctl check %s' shows how, and 'remusctl apply %s' repairs it",
			       m->node.name, c->base->node.name, f->vm, f->vm);
	rc = config_doc_copy(&m->new_conf, f->vm, f->conf, fits ? m->conf.text : m->next.text, err,
			     err_bytes);
	if (rc == 0)
		rc = config_doc_copy(&m->new_next, f->vm, f->next, fits ? m->next.text : NULL, err,
				     err_bytes);
	return rc;
}

enum ctl_exit config_change_discard(struct config_change *c, char *err, size_t err_bytes)
{
	for (unsigned int i = 0; i < c->group->members; i++)
		if (begin_member(c, &c->group->member[i], err, err_bytes) < 0)
			return CTL_REFUSED;
	return CTL_DONE;
}

/* It would count as a backup, without the device or the key. */
static enum ctl_exit refuse_absent_peer(struct node_group *g, char *err, size_t err_bytes)
{
	for (const struct node_member *m = g->member; m < g->member + g->members; m++)
		if (status_view(m->status).link_up &&
		    node_group_member(g, remusd_status_of(m->status).peer) == NULL)
			return set_err(
				err, err_bytes, CTL_REFUSED,
				"nothing was changed: %s is connected to %s, so it needs the "
				"change too: leave out --without",
				remusd_status_of(m->status).peer, m->node.name);
	return CTL_DONE;
}

enum ctl_exit config_change_open(struct config_change **out, const struct ctl *ctl, char *err,
				 size_t err_bytes)
{
	struct config_change *c = calloc(1, sizeof(*c));
	enum ctl_exit x;

	*out = NULL;
	if (c == NULL)
		return no_memory(err, err_bytes);
	x = node_group_open(&c->group, ctl, GROUP_CHANGE, NULL, err, err_bytes);
	if (x == CTL_DONE)
		x = refuse_absent_peer(c->group, err, err_bytes);
	if (x == CTL_DONE && (c->base = config_base(c->group, false)) == NULL) {
		set_err(err, err_bytes, -ENOENT,
			"no node has a valid configuration: see 'remusctl "
			"check %s'",
			ctl->vm);
		x = CTL_USAGE;
	}
	if (x == CTL_DONE)
		x = config_change_discard(c, err, err_bytes);
	if (x == CTL_DONE)
		*out = c;
	else
		config_change_close(c);
	return x;
}

void config_change_close(struct config_change *c)
{
	if (c == NULL)
		return;
	node_group_close(c->group);
	explicit_bzero(c, sizeof(*c));
	free(c);
}

const struct vm_config *config_change_config(const struct config_change *c)
{
	return c->base->new_conf.cfg;
}

const struct node_group *config_change_group(const struct config_change *c)
{
	return c->group;
}

unsigned int config_change_nodes(const struct config_change *c)
{
	return c->group->members;
}

const char *config_change_node(const struct config_change *c, unsigned int i)
{
	return c->group->member[i].node.name;
}

const json_t *config_change_status(const struct config_change *c, unsigned int i)
{
	return c->group->member[i].status;
}

const char *config_change_primary(const struct config_change *c)
{
	const struct node_member *m = node_group_primary(c->group);

	return m == NULL ? NULL : m->node.name;
}

/* ---- edits ---- */

struct edit {
	const char *key, *value; /* no value: remove */
	bool adds;
	bool rewrites; /* the value is made from the running one */
	unsigned int index;
	char device[PATH_MAX]; /* the path or TAP of that line; "": it is no device */
};

/* Empty CD drives have no path to tell them apart. */
static void name_device(const struct vm_config *c, const char *key, unsigned int i,
			char name[PATH_MAX])
{
	const struct vm_disk *d = &c->disk[i < c->disks ? i : 0];

	name[0] = '\0';
	if (strcmp(key, "nic") == 0 && i < c->nics)
		snprintf(name, PATH_MAX, "%s", c->nic[i].tap);
	else if (strcmp(key, "disk") == 0 && i < c->disks && d->path_on[0][0] == '/')
		snprintf(name, PATH_MAX, "%s", d->path_on[0]);
	else if (strcmp(key, "disk") == 0 && i < c->disks)
		snprintf(name, PATH_MAX, "%s %u %u", d->path_on[0], (unsigned int)d->bus, d->unit1);
}

/* The index of the edit's device in `c`; -1: it is not there. */
static int find_device(const struct vm_config *c, const struct edit *e)
{
	char name[PATH_MAX];

	name_device(c, e->key, e->index, name);
	if (strcmp(name, e->device) == 0)
		return (int)e->index;
	for (unsigned int i = 0; i < VM_DISKS_MAX + VM_NICS_MAX; i++) {
		name_device(c, e->key, i, name);
		if (strcmp(name, e->device) == 0)
			return (int)i;
	}
	return -1;
}

static void swap_text(char **text, char *new)
{
	free(*text);
	*text = new;
}

/* The first NIC may be written with the older keys. */
static char *edit_nic(const struct config_doc *d, unsigned int i, const char *value)
{
	static const char *const older[] = { "bridge", "mac" };
	char *text = config_doc_put(d->text, d->cfg->nic[i].line, "nic",
				    value == NULL && d->cfg->nics == 1 ? "none" : value);

	for (size_t k = 0; i == 0 && d->cfg->tap != NULL && k < ARRAY_LEN(older); k++)
		if (text != NULL)
			swap_text(&text, config_doc_take(text, "", older[k]));
	return text;
}

static char *edited_text(const struct config_doc *d, const struct edit *e)
{
	int i = e->device[0] != '\0' ? find_device(d->cfg, e) : (int)e->index;
	bool nic = strcmp(e->key, "nic") == 0;

	if (e->adds && e->device[0] != '\0' && i >= 0)
		return strdup(d->text);
	if (e->adds)
		return config_doc_put(
			d->text, nic && d->cfg->no_nic ? config_doc_find(d->text, "nic", 0) : 0,
			e->key, e->value);
	if (i < 0)
		return strdup(d->text);
	if (nic && e->device[0] != '\0')
		return edit_nic(d, (unsigned int)i, e->value);
	return config_doc_put(d->text, config_doc_find(d->text, e->key, (unsigned int)i), e->key,
			      e->value);
}

static int edit_doc(const struct config_change *c, struct config_doc *out,
		    const struct config_doc *d, const struct edit *e, char *err, size_t err_bytes)
{
	char *text;

	if (d->text == NULL)
		return 0;
	text = edited_text(d, e);
	if (text == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	return config_doc_set(out, c->group->ctl->vm, d->cfg->path, text, err, err_bytes);
}

/* NAME.conf.next may have the new device already. */
static int name_new_device(const struct config_change *c, struct edit *e, char *err,
			   size_t err_bytes)
{
	const struct vm_config *old = config_change_config(c);
	struct config_doc trial = { 0 };
	int rc = edit_doc(c, &trial, &c->base->new_conf, e, err, err_bytes);

	e->index = strcmp(e->key, "nic") == 0 ? old->nics : old->disks;
	if (rc == 0 && trial.cfg != NULL)
		name_device(trial.cfg, e->key, e->index, e->device);
	config_doc_free(&trial);
	return rc;
}

/* The value of the edit's line, without a comment; NULL if there is no such line. */
static const char *edited_line(const struct vm_config *c, const struct edit *e,
			       char value[PATH_MAX])
{
	int i = find_device(c, e);

	/* With the older key `tap`, the first NIC has no such line. */
	if (i < 0 || (strcmp(e->key, "nic") == 0 && c->tap != NULL && i-- == 0))
		return NULL;
	return config_lines_value(&c->lines, e->key, (unsigned int)i, value, PATH_MAX);
}

/* A line that is made from the running one would undo what waits for the next boot. */
static int check_pending(const struct config_change *c, const struct edit *e, char *err,
			 size_t err_bytes)
{
	char a[PATH_MAX], b[PATH_MAX];
	const char *now, *next;

	if (!e->rewrites || c->base->new_next.cfg == NULL)
		return 0;
	now = edited_line(c->base->new_conf.cfg, e, a);
	next = edited_line(c->base->new_next.cfg, e, b);
	if (now == NULL || next == NULL || strcmp(now, next) == 0)
		return 0;
	return set_err(err, err_bytes, -EBUSY,
		       "this would undo '%s = %s', which waits for the next boot: first take that "
		       "back with 'remusctl edit %s'",
		       e->key, next, c->group->ctl->vm);
}

static enum ctl_exit edit_all(struct config_change *c, struct edit *e, char *err, size_t err_bytes)
{
	struct config_doc conf[NODE_GROUP_MAX] = { 0 }, next[NODE_GROUP_MAX] = { 0 };
	struct node_group *g = c->group;
	struct edit of_next;
	int rc = 0;

	if (e->value != NULL && strpbrk(e->value, "\r\n") != NULL)
		rc = set_err(err, err_bytes, -EINVAL, "the value of %s has a line break", e->key);
	if (!e->adds)
		name_device(config_change_config(c), e->key, e->index, e->device);
	if (rc == 0 && check_pending(c, e, err, err_bytes) < 0)
		return CTL_REFUSED;
	of_next = *e;
	if (rc == 0 && e->adds)
		rc = name_new_device(c, &of_next, err, err_bytes);
	for (unsigned int i = 0; rc == 0 && i < g->members; i++) {
		rc = edit_doc(c, &conf[i], &g->member[i].new_conf, e, err, err_bytes);
		if (rc == 0)
			rc = edit_doc(c, &next[i], &g->member[i].new_next, &of_next, err,
				      err_bytes);
	}
	for (unsigned int i = 0; i < g->members; i++) {
		config_doc_free(rc == 0 ? &g->member[i].new_conf : &conf[i]);
		config_doc_free(rc == 0 ? &g->member[i].new_next : &next[i]);
		if (rc < 0)
			continue;
		g->member[i].new_conf = conf[i];
		g->member[i].new_next = next[i];
	}
	return rc == 0 ? CTL_DONE : CTL_USAGE;
}

enum ctl_exit config_change_add(struct config_change *c, const char *key, const char *value,
				char *err, size_t err_bytes)
{
	return edit_all(c, &(struct edit){ key, value, .adds = true }, err, err_bytes);
}

enum ctl_exit config_change_replace(struct config_change *c, const char *key, unsigned int index,
				    const char *value, char *err, size_t err_bytes)
{
	return edit_all(c, &(struct edit){ key, value, .index = index }, err, err_bytes);
}

enum ctl_exit config_change_rewrite(struct config_change *c, const char *key, unsigned int index,
				    const char *value, char *err, size_t err_bytes)
{
	return edit_all(c, &(struct edit){ key, value, .rewrites = true, .index = index }, err,
			err_bytes);
}

enum ctl_exit config_change_remove(struct config_change *c, const char *key, unsigned int index,
				   char *err, size_t err_bytes)
{
	return config_change_replace(c, key, index, NULL, err, err_bytes);
}

void config_change_set_key(struct config_change *c, const uint8_t *key, size_t bytes)
{
	c->key.bytes = (size_t)min_u64(bytes, sizeof(c->key.data));
	memcpy(c->key.data, key, c->key.bytes);
}

enum ctl_exit config_change_commit(struct config_change *c, char *err, size_t err_bytes)
{
	struct node_change change = { .key = c->key.bytes > 0 ? &c->key : NULL };
	enum ctl_exit x = node_group_install(c->group, &change, err, err_bytes);

	if (x == CTL_DONE)
		explicit_bzero(&c->key, sizeof(c->key));
	return x;
}

/* No node can tell this by itself. */
static enum ctl_exit compare_images(struct config_change *c, size_t disk, char *err,
				    size_t err_bytes)
{
	const struct node_member *primary = node_group_primary(c->group);
	const json_t *model = primary == NULL ? NULL :
						json_array_get(primary->prepared.images, disk);
	const struct vm_disk *d = &config_change_config(c)->disk[disk];

	if (model == NULL)
		return CTL_DONE;
	if (json_integer_value(model) < 0)
		return set_err(
			err, err_bytes, CTL_REFUSED,
			"nothing was changed: the image does not exist on %s, where the guest runs: create it there",
			primary->node.name);
	for (unsigned int i = 0; i < c->group->members; i++) {
		const struct node_member *m = &c->group->member[i];
		json_int_t bytes = json_integer_value(json_array_get(m->prepared.images, disk));

		if (d->readonly && bytes > 0 && bytes != json_integer_value(model))
			return set_err(
				err, err_bytes, CTL_REFUSED,
				"nothing was changed: the image has another size on %s than on %s: copy it again",
				m->node.name, primary->node.name);
	}
	return CTL_DONE;
}

enum ctl_exit config_change_try(struct config_change *c, int disk, char *err, size_t err_bytes)
{
	struct node_change change = { .trial = true,
				      .attaches = disk >= 0 &&
						  !config_change_config(c)->disk[disk].readonly };
	enum ctl_exit x = node_group_install(c->group, &change, err, err_bytes);

	if (x == CTL_DONE && disk >= 0)
		x = compare_images(c, (size_t)disk, err, err_bytes);
	return config_change_discard(c, err, err_bytes) == CTL_DONE ? x : CTL_REFUSED;
}

/* ---- requests ---- */

static enum ctl_exit find_member(struct config_change *c, const char *node, struct node_member **m,
				 char *err, size_t err_bytes)
{
	struct node_group *g = c->group;
	enum ctl_exit x = node == NULL ? node_group_refresh(g, err, err_bytes) : CTL_DONE;

	*m = node == NULL ? node_group_primary(g) : node_group_member(g, node);
	if (x != CTL_DONE || *m != NULL)
		return x;
	if (node == NULL)
		set_err(err, err_bytes, -ENOENT,
			"the guest runs on none of the nodes: start it first");
	else
		set_err(err, err_bytes, -ENOENT, "%s does not take part in this command", node);
	return CTL_NO_ANSWER;
}

enum ctl_exit config_change_ask(struct config_change *c, const char *node, json_t *request,
				json_t **reply, char *err, size_t err_bytes)
{
	struct node_member *m;
	enum ctl_exit x = find_member(c, node, &m, err, err_bytes);

	c->group->changed |= strcmp(show_str(request, "cmd"), "unplug") == 0;
	if (reply != NULL)
		*reply = NULL;
	if (x == CTL_DONE)
		return node_group_ask(c->group, m, request, reply, err, err_bytes);
	json_decref(request);
	return x;
}

enum ctl_exit config_change_call(struct config_change *c, unsigned int i, struct node_exchange x,
				 char *err, size_t err_bytes)
{
	return node_group_call(c->group, &c->group->member[i], x, err, err_bytes);
}
