/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore_plan.c - which saved disk goes onto which disk of the VM; see restore.h and disk_match.h. */
#include <stdarg.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "archive/archive.h"
#include "archive/disk_traits.h"
#include "restore.h"
#include "util.h"

#define NOWHERE "none"

int restore_note(struct restore *r, const char *from, const char *to)
{
	char a[PATH_MAX], b[PATH_MAX];
	json_t *line = json_pack("{s:s?, s:s?}", "from",
				 from != NULL ? text_clean(from, a, sizeof(a)) : NULL, "to",
				 to != NULL ? text_clean(to, b, sizeof(b)) : NULL);

	if (json_array_append_new(r->plan, line) < 0)
		return set_err(ERR(r), -ENOMEM, "out of memory");
	return 0;
}

void restore_add_note(json_t *notes, const char *format, ...)
{
	char line[PATH_MAX], clean[PATH_MAX];
	va_list ap;

	va_start(ap, format);
	vsnprintf(line, sizeof(line), format, ap);
	va_end(ap);
	if (json_array_append_new(notes, json_string(text_clean(line, clean, sizeof(clean)))) < 0)
		ctl_warn("%s", line);
}

/* ---- --map ---- */

static bool has_path(const struct vm_disk *d, const char *path)
{
	for (unsigned int i = 0; i < VM_NODES_MAX; i++)
		if (d->path_on[i] != NULL && strcmp(d->path_on[i], path) == 0)
			return true;
	return false;
}

const struct vm_disk *restore_disk_at(const struct vm_config *c, const char *path)
{
	for (unsigned int i = 0; c != NULL && i < c->disks; i++)
		if (!c->disk[i].readonly && has_path(&c->disk[i], path))
			return &c->disk[i];
	return NULL;
}

int restore_read_maps(struct restore *r, const struct vm_config *cfg)
{
	const char *onto_vm = NULL, *beside = NULL;

	for (unsigned int i = 0; i < r->args.maps; i++) {
		const char *to = strchr(r->args.map[i], '=');
		struct stat st;

		if (to == NULL || to == r->args.map[i] || *++to == '\0')
			return set_err(ERR(r), -EINVAL, "--map must be as in disk0=PATH, not '%s'",
				       r->args.map[i]);
		if (strcmp(to, NOWHERE) == 0)
			continue;
		if (restore_disk_at(cfg, to) != NULL)
			onto_vm = to;
		else if (lstat(to, &st) == 0)
			return set_err(
				ERR(r), -EEXIST,
				"%s exists, and is no writable disk of the VM: write the path "
				"as the configuration does, or name a new file",
				to);
		else
			beside = to;
	}
	if (onto_vm != NULL && beside != NULL)
		return set_err(
			ERR(r), -EINVAL,
			"%s is a disk of the VM, and %s is not: --map names either its disks "
			"or new files",
			onto_vm, beside);
	r->beside = beside != NULL;
	return 0;
}

/* "disk0", or the file's whole name. */
static struct saved_disk *saved_as(struct saved_disks *s, const char *word, size_t bytes)
{
	for (struct saved_disk *d = s->of; d < s->of + s->n; d++) {
		const char *end = strrchr(d->name, '.') + 1;

		if ((strlen(end) == bytes && memcmp(end, word, bytes) == 0) ||
		    (strlen(d->name) == bytes && memcmp(d->name, word, bytes) == 0))
			return d;
	}
	return NULL;
}

int restore_apply_maps(struct restore *r, struct saved_disks *s)
{
	for (unsigned int i = 0; i < r->args.maps; i++) {
		const char *map = r->args.map[i], *to = strchr(map, '=') + 1;
		struct saved_disk *d = saved_as(s, map, (size_t)(to - 1 - map));

		if (d == NULL || d->mapped)
			return set_err(ERR(r), -EINVAL, "--map %s: %s", map,
				       d == NULL ? "the snapshot has no such file VM.diskN" :
						   "that disk is mapped twice");
		d->mapped = s->partial = true;
		d->target = strcmp(to, NOWHERE) == 0 ? NULL : to;
	}
	return 0;
}

/* ---- the facts about a saved disk and one of the VM ---- */

struct planning {
	struct restore *r;
	const struct saved_disks *saved;
	struct workplace scratch;
	uint8_t (*head)[DISK_HEAD_BYTES]; /* of each saved disk, then of the one in question */
	const struct saved_disk *from[VM_DISKS_MAX]; /* by the index in cfg->disk */
};

static const char *path_here(const struct restore *r, const struct vm_disk *d)
{
	return d->path[r->cfg->self];
}

static enum likeness likeness(bool known, bool same)
{
	if (!known)
		return LIKE_UNKNOWN;
	return same ? LIKE_SAME : LIKE_OTHER;
}

static bool has_role(const struct vm_disk *d)
{
	return d->bus == VM_DISK_TPM || d->bus == VM_DISK_FLASH;
}

/* Nodes may keep their files under directories of their own, such as /srv/alpha and /srv/beta.  Their
 * state_dir shows which. */
static bool is_counterpart(const char *then, const char *then_state, const char *now,
			   const char *now_state)
{
	size_t a = strlen(then_state), b = strlen(now_state);

	while (a > 0 && b > 0 && then_state[a - 1] == now_state[b - 1])
		a--, b--;
	return strncmp(then, then_state, a) == 0 && strncmp(now, now_state, b) == 0 &&
	       strcmp(then + a, now + b) == 0;
}

static void compare_lines(const struct planning *p, const struct vm_disk *then,
			  const struct vm_disk *now, struct match_facts *f)
{
	const struct vm_config *c = p->r->cfg;

	f->role = likeness(has_role(then) || has_role(now), then->bus == now->bus);
	f->serial = likeness(then->serial[0] != '\0' && now->serial[0] != '\0',
			     strcmp(then->serial, now->serial) == 0);
	f->one_serial = (then->serial[0] == '\0') != (now->serial[0] == '\0');
	for (unsigned int i = 0; i < VM_NODES_MAX && then->path_on[i] != NULL; i++)
		f->same_place |= has_path(now, then->path_on[i]) ||
				 is_counterpart(then->path_on[i], p->saved->cfg->state_dir,
						path_here(p->r, now), c->state_dir);
}

static struct match_facts outer_facts(const struct planning *p, const struct saved_disk *s,
				      const struct vm_disk *d)
{
	const struct vm_config *c = p->r->cfg;
	const uint64_t id = disk_id(path_here(p->r, d)), born = disk_birth_ms(path_here(p->r, d));
	const bool same_node = strcmp(p->saved->node, c->node[c->self].name) == 0;
	struct match_facts f = {
		.id = likeness(same_node && s->id != 0 && id != 0, s->id == id),
		.age = likeness(born != 0 && p->saved->taken_ms != 0, born <= p->saved->taken_ms),
	};

	if (s->line != NULL) {
		compare_lines(p, s->line, d, &f);
		return f;
	}
	/* An image has only its number, and an old file may have got that number since. */
	f.same_place = s->number == d->number;
	if (c->stored > 1 && !has_role(d))
		f.age = LIKE_UNKNOWN;
	return f;
}

static enum match match(const struct planning *p, const struct saved_disk *s,
			const struct vm_disk *d)
{
	const bool qcow2 = d->format == VM_DISK_QCOW2;
	struct match_facts f = outer_facts(p, s, d);
	uint8_t *head = p->head[p->saved->n];

	if (disk_match(&f) == MATCH_NONE)
		return MATCH_NONE;
	disk_read_head(path_here(p->r, d), qcow2, p->scratch.path, head);
	for (unsigned int i = 0; i < p->saved->n; i++)
		*(&p->saved->of[i] == s ? &f.same_content : &f.content_of_other) |=
			disk_heads_agree(p->head[i], head);
	if (disk_match(&f) == MATCH_UNPROVEN)
		f.blank = disk_has_no_data(path_here(p->r, d), qcow2, p->scratch.path);
	return disk_match(&f);
}

/* ---- the plan ---- */

/* "web.disk1 (/srv/data.img, serial data)" */
static const char *describe(const struct saved_disk *s, char out[PATH_MAX])
{
	if (s->line == NULL)
		snprintf(out, PATH_MAX, "%s", s->name);
	else
		snprintf(out, PATH_MAX, "%s (%s%s%s)", s->name, s->line->path_on[0],
			 s->line->serial[0] != '\0' ? ", serial " : "", s->line->serial);
	return out;
}

static int assign(struct planning *p, const struct saved_disk *s, const struct vm_disk *d)
{
	const struct saved_disk **from = &p->from[d - p->r->cfg->disk];

	if (*from != NULL)
		return set_err(ERR(p->r), -EINVAL,
			       "%s and %s would both go onto %s: give each its place with --map",
			       (*from)->name, s->name, path_here(p->r, d));
	*from = s;
	return 0;
}

static int place_mapped(struct planning *p, const struct saved_disk *s)
{
	const struct vm_disk *d = s->target != NULL ? restore_disk_at(p->r->cfg, s->target) : NULL;
	char text[PATH_MAX];

	if (s->target == NULL)
		return restore_note(p->r, describe(s, text), NULL);
	if (d == NULL)
		return set_err(ERR(p->r), -ENOENT, "%s: the VM has no writable disk '%s'",
			       p->r->cfg->path, s->target);
	return assign(p, s, d);
}

static int place_by_identity(struct planning *p, const struct saved_disk *s)
{
	const struct vm_config *c = p->r->cfg;
	const struct vm_disk *found = NULL, *candidate = NULL;
	const char *word = strrchr(s->name, '.') + 1;
	unsigned int proven = 0;
	char text[PATH_MAX];

	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++) {
		const enum match m = d->readonly ? MATCH_NONE : match(p, s, d);

		if (m == MATCH_UNPROVEN)
			candidate = d;
		if (m == MATCH_PROVEN) {
			found = d;
			proven++;
		}
	}
	if (proven == 1)
		return assign(p, s, found);
	if (proven == 0 && candidate != NULL)
		return set_err(ERR(p->r), -ESTALE,
			       "nothing shows that %s is still the disk that was saved as %s: to "
			       "discard its data, add --map %s=%s; to keep them, --map %s=" NOWHERE,
			       path_here(p->r, candidate), describe(s, text), word,
			       path_here(p->r, candidate), word);
	return set_err(
		ERR(p->r), -ESTALE,
		"the VM had other disks then: %s is %s of those in %s: add --map %s=PATH for "
		"the disk to overwrite, or --map %s=" NOWHERE " to leave it out",
		describe(s, text), proven == 0 ? "none" : "like several", c->path, word, word);
}

static int refuse_unsaved(const struct planning *p, const struct vm_disk *d)
{
	const struct vm_config *c = p->r->cfg;

	for (unsigned int i = 0; i < c->disks; i++)
		if (p->from[i] != NULL)
			return set_err(ERR(p->r), -ESTALE,
				       "the VM had other disks then: %s is not in the snapshot: to "
				       "restore the others and leave it as it is, add --map %s=%s",
				       path_here(p->r, d), strrchr(p->from[i]->name, '.') + 1,
				       path_here(p->r, &c->disk[i]));
	return set_err(ERR(p->r), -ESTALE, "the snapshot has no disk, and the VM has %s",
		       path_here(p->r, d));
}

static int list_images(const struct planning *p, struct images *v)
{
	const struct vm_config *c = p->r->cfg;
	char text[PATH_MAX];
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < c->disks; i++) {
		const struct saved_disk *s = p->from[i];

		if (c->disk[i].readonly)
			continue;
		if (s == NULL && !p->saved->partial)
			return refuse_unsaved(p, &c->disk[i]);
		rc = restore_note(p->r, s != NULL ? describe(s, text) : NULL,
				  path_here(p->r, &c->disk[i]));
		if (s == NULL)
			continue;
		v->of[v->n] = (struct image){ .disk = &c->disk[i], .fd = -1 };
		memcpy(v->of[v->n++].path, s->image, PATH_MAX);
	}
	if (rc == 0 && v->n == 0)
		return set_err(ERR(p->r), -EINVAL, "--map leaves nothing to restore");
	return rc;
}

static int place_all(struct planning *p)
{
	const struct saved_disks *s = p->saved;
	int rc = 0;

	for (unsigned int i = 0; i < s->n; i++)
		disk_read_head(s->of[i].image, s->of[i].qcow2, p->scratch.path, p->head[i]);
	for (const struct saved_disk *d = s->of; rc == 0 && d < s->of + s->n; d++)
		rc = d->mapped ? place_mapped(p, d) : place_by_identity(p, d);
	return rc;
}

int restore_plan(struct restore *r, const struct saved_disks *s, struct images *v)
{
	struct planning p = { .r = r, .saved = s };
	int rc = workplace_open(&p.scratch, NULL, ERR(r));

	if (rc < 0)
		return rc;
	p.head = calloc(s->n + 1, sizeof(*p.head));
	rc = p.head != NULL ? place_all(&p) : set_err(ERR(r), -ENOMEM, "out of memory");
	free(p.head);
	workplace_close(&p.scratch);
	return rc < 0 ? rc : list_images(&p, v);
}
