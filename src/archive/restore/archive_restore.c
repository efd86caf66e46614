/* SPDX-License-Identifier: GPL-2.0-or-later */
/* archive_restore.c - restore from an archive; see archive.h and restore.h.  Nothing is written before all of the chain
 * is checked, and each disk is one image again. */
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/archive.h"
#include "archive/block_sums.h"
#include "archive/remote_disks.h"
#include "child_run.h"
#include "durable_file.h"
#include "node/config_doc.h"
#include "private_file.h"
#include "restore.h"
#include "util.h"

struct reading {
	struct restore *restore;
	const struct ctl *ctl;
	const char *only;   /* as in struct restore_input */
	char dir[PATH_MAX]; /* absolute, so that qemu-img takes no path for a protocol or an option */
	json_t *index;
	json_t *restored; /* its members are the paths that an interrupted restore has filled */
	struct vm_config *then;
	struct config_doc installed; /* for a VM that is new here; its text is without the nodes */
	struct saved_disks *saved;
	char *err;
	size_t err_bytes;
};

#define EACH_DISK(d, r) for ((d) = (r)->saved->of; (d) < (r)->saved->of + (r)->saved->n; (d)++)

static const json_t *entry(const struct reading *r, const struct saved_disk *d)
{
	return archive_file(r->index, d->name);
}

/* *name is qemu-img's for the joined overlays, to be freed. */
static int open_chain(struct reading *r, const json_t *f, struct archive_chain *chain, char **name)
{
	int rc = archive_chain_open(chain, r->dir, r->ctl->vm, show_str(f, "name"), ERR(r));
	char *text = rc < 0 ? NULL : json_dumps(chain->options, JSON_COMPACT);

	if (rc == 0 && (text == NULL || asprintf(name, "json:%s", text) < 0))
		rc = set_err(ERR(r), -ENOMEM, "out of memory");
	free(text);
	return rc;
}

static int join_overlays(struct reading *r, const json_t *f, const char *to)
{
	const char *format = show_str(f, "format");
	struct archive_chain chain;
	char *from = NULL;
	int rc = open_chain(r, f, &chain, &from);
	const char *option = chain.qcow2_options[0] != '\0' && strcmp(format, "qcow2") == 0 ?
				     chain.qcow2_options :
				     "preallocation=off";

	if (rc == 0)
		rc = archive_run(ARGS("qemu-img", "convert",
				      ctl_listener()->has_screen ? "-p" : "-q", "-O", format, "-o",
				      option, from, to),
				 CHILD_NULL, CHILD_INHERIT, ERR(r));
	free(from);
	archive_chain_close(&chain);
	return rc;
}

static int make_image(struct reading *r, const json_t *f, const char *to)
{
	char from[PATH_MAX];

	if (json_is_true(json_object_get(f, "overlay")))
		return join_overlays(r, f, to);
	return archive_run(ARGS("cp", "--sparse=always", "--no-dereference", "--no-preserve=mode",
				archive_path(from, r->dir, show_str(f, "name")), to),
			   CHILD_NULL, CHILD_NULL, ERR(r));
}

/* The index has whole seconds.  The configuration was copied just before, and may still have its time. */
static uint64_t time_taken_ms(const struct reading *r)
{
	const long long s = show_num(r->index, "time");
	struct stat st;

	if (s <= 0)
		return 0;
	if (stat(r->then->path, &st) == 0 && st.st_mtime == s && st.st_mtim.tv_nsec != 0)
		return (uint64_t)s * 1000 + (uint64_t)st.st_mtim.tv_nsec / NS_PER_MS;
	return (uint64_t)s * 1000 + 999;
}

static int list_disks(struct reading *r)
{
	struct saved_disks *s = r->saved;
	int rc = archive_config(&r->then, r->dir, r->ctl->vm, ERR(r));

	if (rc < 0)
		return rc;
	s->cfg = r->then;
	s->node = show_str(r->index, "node");
	s->taken_ms = time_taken_ms(r);
	s->partial = r->only[0] != '\0';
	for (const struct vm_disk *line = s->cfg->disk; line < s->cfg->disk + s->cfg->disks;
	     line++) {
		struct saved_disk *d = &s->of[s->n];

		snprintf(d->name, sizeof(d->name), "%s.disk%d", r->ctl->vm, line->number);
		if (line->readonly || (s->partial && strcmp(d->name, r->only) != 0))
			continue;
		d->number = line->number;
		d->qcow2 = line->format == VM_DISK_QCOW2;
		d->line = line;
		d->id = strtoull(show_str(entry(r, d), "disk_id"), NULL, 16);
		d->mapped = r->restore->args.disk != NULL;
		d->target = r->restore->args.disk;
		s->n++;
	}
	if (s->partial && s->n == 0)
		return set_err(ERR(r), -ENOENT,
			       "%s is no part of the archive %s: move it elsewhere", r->only,
			       r->dir);
	return restore_apply_maps(r->restore, s);
}

/* ---- a VM that this node has ---- */

static int gather(struct reading *r, struct saved_disk *d, const char *work)
{
	const bool overlay = json_is_true(json_object_get(entry(r, d), "overlay"));

	if (d->mapped && d->target == NULL)
		return 0;
	archive_path(d->image, overlay ? work : r->dir, d->name);
	return overlay ? make_image(r, entry(r, d), d->image) : 0;
}

static enum ctl_exit restore_known(struct reading *r)
{
	static struct images v;
	struct saved_disk *d;
	struct workplace work;
	enum ctl_exit x;
	int rc = workplace_open(&work, NULL, ERR(r));

	if (rc < 0)
		return CTL_REFUSED;
	EACH_DISK(d, r)
	rc = rc < 0 ? rc : gather(r, d, work.path);
	if (rc == 0)
		rc = restore_plan(r->restore, r->saved, &v);
	/* Reading the archive may have taken hours. */
	if (rc == 0 && !r->ctl->dry_run)
		rc = restore_check_node(r->restore, NULL);
	x = rc < 0 ? CTL_REFUSED : restore_images(r->restore, &v);
	workplace_close(&work);
	return x;
}

/* ---- a VM that will boot on another node ---- */

/* The entry becomes that of a whole image, whose place is `path`. */
static int join_for_sending(struct reading *r, json_t *f, const char *path)
{
	char sum[FILE_SUM_BYTES];
	struct stat st;
	int fd, rc = join_overlays(r, f, path);

	if (rc < 0)
		return rc;
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) < 0)
		rc = set_err(ERR(r), -errno, "%s: %s", path, strerror(errno));
	else if ((rc = block_sum_of(fd, path, sum, ERR(r))) == 0 &&
		 (json_object_set_new(f, "bytes", json_integer(st.st_size)) < 0 ||
		  json_object_set_new(f, "blocksum", json_string(sum)) < 0))
		rc = set_err(ERR(r), -ENOMEM, "out of memory");
	if (fd >= 0)
		close(fd);
	return rc;
}

static int list_for_sending(struct reading *r, json_t *f, const char *work, json_t *files)
{
	const char *name = show_str(f, "name");
	const bool overlay = json_is_true(json_object_get(f, "overlay"));
	char path[PATH_MAX];

	if (overlay && json_object_set_new(f, "overlay", json_false()) < 0)
		return set_err(ERR(r), -ENOMEM, "out of memory");
	if (json_object_get(f, "format") != NULL && r->only[0] != '\0' &&
	    strcmp(name, r->only) != 0)
		return 0;
	archive_path(path, overlay ? work : r->dir, name);
	if (json_object_set_new(files, name, base64_of_text(path)) < 0)
		return set_err(ERR(r), -ENOMEM, "out of memory");
	return overlay ? join_for_sending(r, f, path) : 0;
}

/* That node gets the chain as one full archive, and checks it again. */
static enum ctl_exit restore_elsewhere(struct reading *r)
{
	json_t *files, *entries = json_object_get(r->index, "files");
	char path[PATH_MAX], *text = NULL;
	enum ctl_exit x = CTL_REFUSED;
	struct workplace work;
	int rc = workplace_open(&work, NULL, ERR(r));

	if (rc < 0)
		return x;
	files = json_pack("{s:o}", ARCHIVE_INDEX,
			  base64_of_text(archive_path(path, work.path, ARCHIVE_INDEX)));
	for (size_t i = 0; rc == 0 && i < json_array_size(entries); i++)
		rc = list_for_sending(r, json_array_get(entries, i), work.path, files);
	(void)json_object_del(r->index, "since"); /* it may be missing */
	if (rc == 0 && (text = archive_index_text(r->index)) == NULL)
		set_err(ERR(r), -ENOMEM, "out of memory");
	if (text != NULL && private_file_write(path, text, strlen(text), ERR(r)) == 0)
		x = remote_restore(r->restore, files, r->only);
	free(text);
	json_decref(files);
	workplace_close(&work);
	return x;
}

/* ---- a VM that is new here ---- */

/* 0: the file is as an interrupted restore leaves it; 1: it differs, as cmp(1) and qemu-img(1) exit. */
static int compare(struct reading *r, const json_t *f, const char *path)
{
	char from[PATH_MAX], what[PATH_MAX + 64], *joined = NULL;
	struct archive_chain chain;
	int rc;

	archive_path(from, r->dir, show_str(f, "name"));
	snprintf(what, sizeof(what), "%s exists, and its comparison with the archive", path);
	if (!json_is_true(json_object_get(f, "overlay")))
		return archive_compare(ARGS("cmp", "--", from, path), what, ERR(r));
	rc = open_chain(r, f, &chain, &joined);
	if (rc == 0)
		rc = archive_compare(ARGS("qemu-img", "compare", "-q", "-F", show_str(f, "format"),
					  joined, path),
				     what, ERR(r));
	free(joined);
	archive_chain_close(&chain);
	return rc;
}

static int check_directory(struct reading *r, const char *path)
{
	char dir[PATH_MAX];

	snprintf(dir, sizeof(dir), "%s", path);
	if (access(dirname(dir), W_OK) < 0)
		return set_err(ERR(r), -errno, "%s: %s: create its directory", path,
			       strerror(errno));
	return 0;
}

static const char *former_path(const struct reading *r, const struct saved_disk *d)
{
	const char *path = show_str(entry(r, d), "path");

	return path[0] != '\0' ? path : d->line->path_on[0];
}

/* The administrator's own copy of the configuration is the consent to what the archive may not do. */
static int refuse_new(struct reading *r, const char *why)
{
	return set_err(
		ERR(r), -EPERM,
		"%s: read %s/%s.conf; if it is what you want, install it and the files beside "
		"it by hand, and repeat the restore",
		why, r->dir, r->ctl->vm);
}

static int check_may_create(struct reading *r, const char *path, const char *end)
{
	char why[PATH_MAX + 128];

	if (!archive_may_create(path, end, r->ctl->config_dir, why, sizeof(why)))
		return refuse_new(r, why);
	return 0;
}

static int check_place(struct reading *r, const json_t *f, const char *path)
{
	int differs = path[0] != '/' || strncmp(path, "/dev/", 5) == 0, rc;

	if (!differs && access(path, F_OK) == 0 && (differs = compare(r, f, path)) == 0)
		return json_object_set_new(r->restored, path, json_true()) == 0 ?
			       0 :
			       set_err(ERR(r), -ENOMEM, "out of memory");
	if (differs < 0)
		return differs;
	if (differs)
		return set_err(ERR(r), -EEXIST,
			       "%s exists, or is a volume: to overwrite it, first install the VM's "
			       "configuration, from %s/%s.conf",
			       path, r->dir, r->ctl->vm);
	rc = check_directory(r, path);
	return rc < 0 ? rc : check_may_create(r, path, nullptr);
}

/* The file gets its name when it is whole, and replaces none. */
static int create(struct reading *r, const json_t *f, const char *path)
{
	struct workplace beside;
	char image[PATH_MAX];
	int fd = -1, rc = workplace_open(&beside, path, ERR(r));

	if (rc < 0)
		return rc;
	rc = make_image(r, f, archive_path(image, beside.path, "image"));
	if (rc == 0 &&
	    ((fd = open(image, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)) < 0 || fsync(fd) < 0 ||
	     rename_new(image, path) < 0 || (errno = -durable_file_sync_dir(path)) != 0))
		rc = set_err(ERR(r), -errno, "%s: %s", path, strerror(errno));
	if (fd >= 0)
		close(fd);
	workplace_close(&beside);
	return rc;
}

/* adopt fills in those of this cluster.  The schedule may still be that of the original VM. */
static char *without_nodes(char *text)
{
	static const char *const keys[] = { "node",	   "pair",	  "key_file",
					    "source",	   "witness",	  "arbiter",
					    "witness_key", "witness_ca",  "alone",
					    "takeover",	   "lease",	  "witness_timeout",
					    "archive_dir", "archive_plan" };

	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		for (unsigned int line;
		     text != NULL && (line = config_doc_find(text, keys[i], 0)) != 0;) {
			char *shorter = config_doc_put(text, line, keys[i], NULL);

			free(text);
			text = shorter;
		}
	return text;
}

/* Was this file of the archive, if there is one, out of reach for all but root and this user? */
static bool is_private(const struct reading *r, const char *end)
{
	char name[VM_NAME_MAX + 16], path[PATH_MAX];
	struct stat st;

	snprintf(name, sizeof(name), "%s%s", r->ctl->vm, end);
	return archive_file(r->index, name) == nullptr ||
	       (lstat(archive_path(path, r->dir, name), &st) == 0 &&
		(st.st_uid == 0 || st.st_uid == geteuid()) && (st.st_mode & S_IWOTH) == 0);
}

/* No check of the content tells a hook or a Xen configuration from an attack on the host, so they need a
 * known author. */
static int check_powers(struct reading *r)
{
	const char *key = archive_powerful_key(r->installed.cfg, r->ctl->config_dir);
	char why[200];

	if (key == nullptr ||
	    (is_private(r, ".conf") && is_private(r, ".conf.next") && is_private(r, ARCHIVE_XL)))
		return 0;
	snprintf(
		why, sizeof(why),
		"the saved '%s' gives access to this host, and others than root can change the archive",
		key);
	return refuse_new(r, why);
}

/* remusd would create a disk that only the next boot has, or give the guest a file of this host. */
static int check_next_disks(struct reading *r)
{
	const struct vm_config *c = r->installed.cfg;
	int rc = 0;

	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++)
		for (unsigned int i = 0; rc == 0 && !d->readonly && i < VM_NODES_MAX; i++)
			if (d->path_on[i] != nullptr && strncmp(d->path_on[i], "/dev/", 5) != 0)
				rc = check_may_create(r, d->path_on[i], nullptr);
	return rc;
}

/* The guest will boot, so the configuration for its next boot applies.  What is checked is installed. */
static int read_configuration(struct reading *r)
{
	char name[VM_NAME_MAX + 16], path[PATH_MAX], *text = NULL;
	int rc;

	snprintf(name, sizeof(name), "%s.conf.next", r->ctl->vm);
	if (archive_file(r->index, name) == NULL)
		snprintf(name, sizeof(name), "%s.conf", r->ctl->vm);
	rc = config_doc_read(&text, archive_path(path, r->dir, name), ERR(r));
	if (rc == 0)
		rc = config_doc_set(&r->installed, r->ctl->vm, path, text, ERR(r));
	if (rc < 0)
		return rc;
	r->installed.text = without_nodes(r->installed.text);
	if (r->installed.text == nullptr)
		return set_err(ERR(r), -ENOMEM, "out of memory");
	rc = check_next_disks(r);
	return rc < 0 ? rc : check_powers(r);
}

static const char *const side_files[] = { ARCHIVE_DOMAIN, ARCHIVE_PASSWORD, ARCHIVE_XL };

/* The saved configuration says where a file belongs.  NULL: the archive lacks it, or this node has it. */
static const json_t *missing_file(const struct reading *r, const char *end, char path[PATH_MAX])
{
	const char *named = nullptr;
	char name[VM_NAME_MAX + 16];

	snprintf(name, sizeof(name), "%s%s", r->ctl->vm, end);
	if (strcmp(end, ARCHIVE_PASSWORD) == 0)
		named = r->then->display_password;
	else if (strcmp(end, ARCHIVE_XL) == 0)
		named = r->then->xl;
	if (named != nullptr && named[0] == '/')
		snprintf(path, PATH_MAX, "%s", named);
	else
		archive_path(path, r->ctl->config_dir, name);
	return access(path, F_OK) == 0 ? nullptr : archive_file(r->index, name);
}

static int check_side_files(struct reading *r)
{
	char path[PATH_MAX];
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < ARRAY_LEN(side_files); i++)
		/* Only a relative --config-dir gives a relative path. */
		if (missing_file(r, side_files[i], path) != nullptr && path[0] == '/')
			rc = check_may_create(r, path, side_files[i]);
	return rc;
}

static int create_vm(struct reading *r)
{
	const struct saved_disk *d;
	char path[PATH_MAX];
	int rc = 0;

	(void)mkdir(r->ctl->config_dir, 0755); /* it mostly exists */
	for (size_t i = 0; rc == 0 && i < ARRAY_LEN(side_files); i++) {
		const json_t *f = missing_file(r, side_files[i], path);

		if (f != nullptr)
			rc = create(r, f, path);
	}
	EACH_DISK(d, r)
	if (rc == 0 && json_object_get(r->restored, former_path(r, d)) == NULL)
		rc = create(r, entry(r, d), former_path(r, d));
	if (rc < 0)
		return rc;
	snprintf(path, sizeof(path), "%s/%s.conf", r->ctl->config_dir, r->ctl->vm);
	return private_file_write(path, r->installed.text, strlen(r->installed.text), ERR(r));
}

static int restore_new(struct reading *r)
{
	const struct saved_disk *d;
	int rc = 0;

	if (r->saved->partial)
		return set_err(
			ERR(r), -EINVAL,
			"the VM is new here, and needs all its disks: name the whole archive, "
			"or new files with --map");
	EACH_DISK(d, r)
	if (rc == 0 && (rc = check_place(r, entry(r, d), former_path(r, d))) == 0)
		rc = restore_note(r->restore, d->name, former_path(r, d));
	if (rc == 0)
		rc = check_side_files(r);
	if (rc == 0)
		rc = read_configuration(r);
	return rc < 0 || r->ctl->dry_run ? rc : create_vm(r);
}

/* ---- new files beside the VM ---- */

static int check_new_file(struct reading *r, const struct saved_disk *d)
{
	for (const struct saved_disk *other = r->saved->of; other < d; other++)
		if (other->target != NULL && strcmp(other->target, d->target) == 0)
			return set_err(ERR(r), -EINVAL, "%s and %s would both become %s",
				       other->name, d->name, d->target);
	if (strncmp(d->target, "/dev/", 5) == 0)
		return set_err(ERR(r), -ENOENT, "%s is no disk of the VM: name one, or a new file",
			       d->target);
	return check_directory(r, d->target);
}

/* qemu-img takes a relative path with a colon for a protocol. */
static int create_beside(struct reading *r, const struct saved_disk *d)
{
	char path[PATH_MAX];

	return create(r, entry(r, d),
		      d->target[0] == '/' ? d->target : archive_path(path, ".", d->target));
}

static int restore_beside(struct reading *r)
{
	const struct saved_disk *d;
	int rc = 0;

	EACH_DISK(d, r)
	if (rc == 0 && d->target != NULL && (rc = check_new_file(r, d)) == 0)
		rc = restore_note(r->restore, d->name, d->target);
	EACH_DISK(d, r)
	if (rc == 0 && d->target != NULL && !r->ctl->dry_run)
		rc = create_beside(r, d);
	return rc;
}

/* ---- the command ---- */

static enum ctl_exit restore_from(struct reading *r, const char *dir)
{
	if (realpath(dir, r->dir) == NULL)
		return set_err(ERR(r), CTL_REFUSED, "%s: %s", dir, strerror(errno));
	if (archive_open(&r->index, r->dir, r->ctl->vm, r->only, ERR(r)) < 0 || list_disks(r) < 0)
		return CTL_REFUSED;
	r->restore->is_checked = true;
	if (r->restore->remote != NULL)
		return restore_elsewhere(r);
	if (r->restore->cfg != NULL)
		return restore_known(r);
	if (r->restore->beside)
		return restore_beside(r) < 0 ? CTL_REFUSED : CTL_DONE;
	return restore_new(r) < 0 ? CTL_REFUSED : CTL_DONE;
}

static int unpack(struct reading *r, const char *file, const char *dir)
{
	char why[512];
	int rc = archive_run(ARGS("tar", "--extract", "--no-same-owner", "--no-same-permissions",
				  "--no-overwrite-dir", "--force-local", "--file", file, "-C", dir),
			     CHILD_INHERIT, CHILD_NULL, why, sizeof(why));

	if (rc < 0)
		return set_err(
			ERR(r), rc,
			"%s; it needs a whole, uncompressed stream of 'remusctl snapshot %s -', "
			"and space for it in %s (TMPDIR)",
			why, r->ctl->vm, dir);
	if (!archive_is(dir))
		return set_err(
			ERR(r), -EMEDIUMTYPE,
			"the input has no " ARCHIVE_INDEX
			", so it is no stream of 'remusctl snapshot %s -': give an image or an "
			"unpacked archive by its name",
			r->ctl->vm);
	return 0;
}

static enum ctl_exit restore_stream(struct reading *r, const char *file)
{
	struct workplace unpacked;
	enum ctl_exit x = CTL_REFUSED;

	if (workplace_open(&unpacked, NULL, ERR(r)) < 0)
		return x;
	if (unpack(r, file, unpacked.path) == 0)
		x = restore_from(r, unpacked.path);
	workplace_close(&unpacked);
	return x;
}

enum ctl_exit archive_restore(struct restore *restore, const struct restore_input *in)
{
	static struct saved_disks saved;
	struct reading r = { .restore = restore,
			     .ctl = restore->ctl,
			     .only = in->only,
			     .restored = json_object(),
			     .saved = &saved,
			     .err = restore->err,
			     .err_bytes = restore->err_bytes };
	enum ctl_exit x;

	umask(077);
	if (in->kind == INPUT_ARCHIVE)
		x = restore_from(&r, in->dir);
	else
		x = restore_stream(&r, r.restore->args.input);
	vm_config_free(r.then);
	config_doc_free(&r.installed);
	json_decref(r.index);
	json_decref(r.restored);
	return x;
}
