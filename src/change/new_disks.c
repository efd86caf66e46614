/* SPDX-License-Identifier: GPL-2.0-or-later */
/* new_disks.c - see new_disks.h. */
#include "new_disks.h"

#include <stdarg.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "archive/disk_traits.h"
#include "archive/restore/restore.h"
#include "config_value.h"
#include "disk_image.h"
#include "node/node_allow.h"
#include "qemu_uefi.h"
#include "tpm_image.h"
#include "util.h"

#define SIZE_MIN (UINT64_C(1) << 20)
#define SIZE_LIMIT (UINT64_C(1) << 60)
#define SECTOR_BYTES 512

_Static_assert(SIZE_MIN >= TPM_IMAGE_BYTES, "any size does for a TPM");

/* ---- size= ---- */

int new_disks_take_sizes(struct new_disks *n, char *text, const char *path, char *err,
			 size_t err_bytes)
{
	for (unsigned int i = 0; i < VM_DISKS_MAX; i++) {
		const unsigned int line = config_doc_find(text, "disk", i);
		char size[64], hint[48];

		if (!config_doc_cut_option(text, line, "disk", "size=", size, sizeof(size)))
			continue;
		if (parse_bytes(size, &n->size[i]) < 0 || n->size[i] < SIZE_MIN ||
		    n->size[i] > SIZE_LIMIT || n->size[i] % SECTOR_BYTES != 0)
			return set_err(
				err, err_bytes, -EINVAL,
				"%s:%u: disk: size must be like 10G, at least 1M and a multiple of 512, not '%s'%s",
				path, line, size, size_hint(size, SIZE_MIN, SIZE_LIMIT, hint));
	}
	return 0;
}

/* ---- what the nodes have ---- */

/* A volume would take too long to read, so one that begins with zeroes stays in doubt. */
static json_t *describe_image(const struct vm_disk *d, const char *path)
{
	struct found_image found = {};
	struct workplace scratch;
	struct disk_image image;
	char ignored[8]; /* the disk then stays in doubt */
	struct stat st;

	if (lstat(path, &st) < 0 && errno == ENOENT)
		return json_null();
	if (disk_image_peek(path, &image) < 0)
		return json_object();
	found.bytes = image.bytes;
	if (!(image.device && image.blank) &&
	    workplace_open(&scratch, NULL, ignored, sizeof(ignored)) == 0) {
		found.blank = disk_has_no_data(path, d->format == VM_DISK_QCOW2, scratch.path) ?
				      MAYBE_YES :
				      MAYBE_NO;
		workplace_close(&scratch);
	}
	return found_image_json(&found);
}

/* The operation prepare reports it. */
static void ignore_refusal(void *, const char *)
{
}

static int serve_images(struct node_call *c, const struct images_request *q, struct images_reply *r)
{
	const struct vm_config *trusted[NODE_TRUSTED] = { c->conf.cfg, c->next.cfg };
	struct config_doc doc = { 0 };
	int self = -1,
	    rc = config_doc_copy(&doc, c->files->vm, c->files->conf, q->conf, NODE_ERR(c));

	r->images = message_own(r, json_array());
	if (doc.cfg != NULL &&
	    (c->session->owner || c->session->of_cluster ||
	     node_allow(c->files, trusted, NULL, doc.cfg, ignore_refusal, NULL) == 0))
		self = node_self(doc.cfg);
	for (unsigned int i = 0; self >= 0 && i < doc.cfg->disks; i++) {
		const struct vm_disk *d = &doc.cfg->disk[i];

		json_array_append_new(
			r->images, (q->disks >> i & 1) == 0 ?
					   json_null() :
					   describe_image(d, vm_disk_path(d, (unsigned int)self)));
	}
	config_doc_free(&doc);
	return rc;
}
NODE_DEFINE(images, "images", nullptr, 0);

static void add_image(struct new_disk_state *f, const char *node, struct found_image image)
{
	if (!image.head.is_set)
		return;
	if (f->exists_on == NULL) {
		f->exists_on = node;
		f->bytes = image.bytes;
	}
	if (f->data_on == NULL && image.blank == MAYBE_NO)
		f->data_on = node;
	f->is_doubtful |= image.blank == MAYBE_UNKNOWN;
}

/* `disks` has a bit for each index to look at. */
static int survey(struct node_group *g, const struct config_doc *doc, uint32_t disks,
		  struct new_disk_state found[VM_DISKS_MAX], char *err, size_t err_bytes)
{
	const struct images_request q = { .conf = doc->text, .disks = disks };

	for (struct node_member *m = g->member; disks != 0 && m < g->member + g->members; m++) {
		MESSAGE_AUTO struct images_reply r = {};

		if (node_group_call(g, m, op_images(&q, &r), err, err_bytes) != CTL_DONE)
			return -EIO;
		for (unsigned int i = 0; i < doc->cfg->disks; i++)
			add_image(&found[i], m->node.name,
				  found_image_of(json_array_get(r.images, i)));
	}
	return 0;
}

/* ---- the plan ---- */

struct plan {
	struct new_disks *n;
	const struct node_group *group;
	const struct vm_config *wanted, *now, *next; /* the last two may be NULL */
	char *err;
	size_t err_bytes;
};

static void note(const struct plan *p, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static void note(const struct plan *p, const char *fmt, ...)
{
	char line[2 * CONFIG_LINE_MAX];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(line, sizeof(line), fmt, ap);
	va_end(ap);
	p->n->note(p->n->ctx, line);
}

static bool has_disk(const struct vm_config *c, const struct vm_disk *d)
{
	return c != NULL && restore_disk_at(c, d->path_on[0]) != NULL;
}

/* Such a disk has no history that would say which node's content is right (lineage.h). */
static bool is_added(const struct vm_config *now, const struct vm_disk *d)
{
	return now != NULL && !d->readonly && !d->shared &&
	       vm_config_stored(now, d->number) == NULL;
}

/* 0: this host has none for the firmware. */
static uint64_t variables_bytes(const struct vm_config *c)
{
	const char *path = qemu_uefi_variables(c);
	struct stat st;

	return path != NULL && stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
}

/* Why the command cannot create this disk, and the next step; NULL: it can. */
static const char *obstacle(const struct plan *p, const struct vm_disk *d)
{
	if (d->readonly)
		return "it is read-only: copy the image to all nodes";
	if (d->shared)
		return "it is shared: create it once, on the shared storage";
	if (d->format != VM_DISK_RAW)
		return "only raw files are created: leave out format=, or run 'qemu-img create' on each node";
	if (p->group->absent > 0)
		return "a new file needs all nodes: leave out --without";
	if (d->bus == VM_DISK_FLASH && variables_bytes(p->wanted) == 0)
		return "this host has no initial variables for the firmware: see firmware in remus.conf(5)";
	return NULL;
}

static int create(const struct plan *p, const struct vm_disk *d, uint64_t bytes)
{
	const struct vm_disk *former = p->now == NULL ? NULL : vm_config_flash(p->now);

	if (d->bus == VM_DISK_FLASH && former != NULL)
		note(p, "the UEFI variables begin anew, without the boot entries in %s",
		     former->path_on[0]);
	if (json_array_append_new(p->n->create, blank_wish_json(&(struct blank_wish){
							.disk = (uint64_t)(d - p->wanted->disk),
							.bytes = (int64_t)bytes })) < 0)
		return set_err(p->err, p->err_bytes, -ENOMEM, "out of memory");
	return 0;
}

#define REFUSE(p, format, ...) \
	set_err((p)->err, (p)->err_bytes, -EINVAL, "nothing was changed: " format, __VA_ARGS__)

static int plan_sized(const struct plan *p, const struct vm_disk *d, const struct new_disk_state *f,
		      uint64_t bytes)
{
	const char *path = d->path_on[0], *why;
	char size[24];

	if (d->bus == VM_DISK_FLASH)
		return REFUSE(p, "%s gets its size from the firmware: leave out size=", path);
	if (has_disk(p->now, d) || (has_disk(p->next, d) && f->exists_on != NULL)) {
		if (f->exists_on != NULL && f->bytes == bytes)
			return 0; /* the same file is applied again */
		return REFUSE(
			p,
			"%s is a disk of the VM already, and size= only creates one: leave it out, and see 'remusctl resize %s %s'",
			path, p->wanted->name, size_str(bytes, size));
	}
	why = obstacle(p, d);
	if (why != NULL)
		return REFUSE(p, "cannot create %s: %s", path, why);
	if (f->exists_on != NULL)
		return REFUSE(
			p,
			"%s exists on %s, and size= asks for a new file: choose another path, or leave out size= to use that file",
			path, f->exists_on);
	return create(p, d, bytes);
}

/* Whatever is not created here, each node's check judges as a missing file. */
static int plan_missing(const struct plan *p, const struct vm_disk *d)
{
	const struct vm_disk *tpm = p->now == NULL ? NULL : vm_config_tpm(p->now);
	const char *why = obstacle(p, d);

	if (vm_bus_is_drive(d->bus)) {
		if (why == NULL && strncmp(d->path_on[0], "/dev/", 5) != 0)
			note(p, "%s exists on no node: to create it, add a size such as size=10G",
			     d->path_on[0]);
	} else if (why != NULL) {
		note(p, "cannot create %s: %s", d->path_on[0], why);
	} else if (d->bus == VM_DISK_TPM && tpm != NULL) {
		return REFUSE(
			p,
			"%s exists on no node, and the TPM's keys are in %s: correct the path, or add size=1M for a new TPM without them",
			d->path_on[0], tpm->path_on[0]);
	} else {
		return create(p, d,
			      d->bus == VM_DISK_TPM ? TPM_IMAGE_BYTES : variables_bytes(p->wanted));
	}
	return 0;
}

static void note_existing(const struct plan *p, const struct vm_disk *d,
			  const struct new_disk_state *f)
{
	if (f->data_on != NULL && p->now->stored > 0)
		note(p,
		     "%s has data on %s, so the next boot waits for 'remusctl source %s': see remus-disks(7)",
		     d->path_on[0], f->data_on, p->wanted->name);
	else if (f->data_on != NULL || f->is_doubtful || p->group->absent > 0)
		note(p,
		     "unless %s is blank, the next boot may wait for 'remusctl source %s': see remus-disks(7)",
		     d->path_on[0], p->wanted->name);
}

static int plan_disk(const struct plan *p, const struct vm_disk *d, const struct new_disk_state *f)
{
	const uint64_t size = p->n->size[d - p->wanted->disk];

	if (size != 0)
		return plan_sized(p, d, f, size);
	return f->exists_on == NULL ? plan_missing(p, d) : 0;
}

int new_disks_plan(struct new_disks *n, struct node_group *g, const struct config_doc *wanted,
		   const struct node_member *base, char *err, size_t err_bytes)
{
	const struct plan p = { .n = n,
				.group = g,
				.wanted = wanted->cfg,
				.now = base != NULL ? base->conf.cfg : NULL,
				.next = base != NULL ? base->next.cfg : NULL,
				.err = err,
				.err_bytes = err_bytes };
	uint32_t disks = 0;
	int rc;

	n->create = json_array();
	for (unsigned int i = 0; i < p.wanted->disks; i++) {
		const struct vm_disk *d = &p.wanted->disk[i];

		if (n->size[i] != 0 || (!d->readonly && !has_disk(p.now, d)))
			disks |= UINT32_C(1) << i;
	}
	rc = survey(g, wanted, disks, n->found, err, err_bytes);
	for (unsigned int i = 0; rc == 0 && i < p.wanted->disks; i++)
		if ((disks >> i & 1) != 0)
			rc = plan_disk(&p, &p.wanted->disk[i], &n->found[i]);
	return rc;
}

void new_disks_note_data(struct new_disks *n, const struct node_group *g,
			 const struct vm_config *wanted, const struct vm_config *now)
{
	const struct plan p = { .n = n, .group = g, .wanted = wanted, .now = now };

	for (unsigned int i = 0; i < wanted->disks; i++) {
		/* One that only changes its number was not looked at. */
		n->found[i].is_doubtful |= has_disk(now, &wanted->disk[i]);
		if (is_added(now, &wanted->disk[i]))
			note_existing(&p, &wanted->disk[i], &n->found[i]);
	}
}

int new_disks_check_boot(struct node_group *g, char *err, size_t err_bytes)
{
	const struct node_member *m = node_group_primary(g);
	struct new_disk_state found[VM_DISKS_MAX] = { 0 };
	uint32_t disks = 0;
	int rc;

	/* A VM's first writable disks boot on the node that has data. */
	if (m == NULL || m->conf.cfg == NULL || m->next.cfg == NULL || m->conf.cfg->stored == 0)
		return 0;
	for (unsigned int i = 0; i < m->next.cfg->disks; i++)
		disks |= (uint32_t)is_added(m->conf.cfg, &m->next.cfg->disk[i]) << i;
	rc = survey(g, &m->next, disks, found, err, err_bytes);
	for (unsigned int i = 0; rc == 0 && i < m->next.cfg->disks; i++)
		if (found[i].data_on != NULL)
			rc = set_err(
				err, err_bytes, -EEXIST,
				"the guest would not boot again, because its new disk %s has data on %s: remove that line with 'remusctl edit %s', or see \"Adding a disk at a cold boot\" in remus-disks(7)",
				m->next.cfg->disk[i].path_on[0], found[i].data_on, g->ctl->vm);
	return rc;
}
