/* SPDX-License-Identifier: GPL-2.0-or-later */
/* archive_restore.c - restore from an archive; see archive.h.  Nothing is written before all of the chain
 * is checked, and each disk is one image again. */
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive.h"
#include "child_run.h"
#include "config_doc.h"
#include "durable_file.h"
#include "private_file.h"
#include "util.h"

struct reading {
	const struct ctl *ctl;
	char dir[PATH_MAX]; /* absolute, so that qemu-img takes no path for a protocol or an option */
	json_t *index;
	json_t *restored; /* its members are the paths that an interrupted restore has filled */
	struct workplace work;
	char *err;
	size_t err_bytes;
};

#define ERR(r) (r)->err, (r)->err_bytes
#define EACH_DISK(f, r)                                                                            \
	for (size_t f##_i = 0;                                                                     \
	     ((f) = json_array_get(json_object_get((r)->index, "files"), f##_i)) != NULL; f##_i++) \
		if (json_object_get(f, "format") != NULL)

static int make_image(struct reading *r, const json_t *f, const char *to)
{
	char from[PATH_MAX];

	archive_path(from, r->dir, show_str(f, "name"));
	return archive_run(json_is_true(json_object_get(f, "overlay")) ?
				   ARGS("qemu-img", "convert", "-q", "-f", "qcow2", "-O",
					show_str(f, "format"), from, to) :
				   ARGS("cp", "--sparse=always", from, to),
			   CHILD_NULL, CHILD_NULL, ERR(r));
}

/* ---- a VM that this node has ---- */

static int gather(struct reading *r, const json_t *f)
{
	char from[PATH_MAX], to[PATH_MAX];

	archive_path(from, r->dir, show_str(f, "name"));
	archive_path(to, r->work.path, show_str(f, "name"));
	if (json_is_true(json_object_get(f, "overlay")))
		return make_image(r, f, to);
	return symlink(from, to) == 0 ? 0 : set_err(ERR(r), -errno, "%s: %s", to, strerror(errno));
}

/* Disks are known by their numbers, which a later disk may have taken over. */
static int check_disks(struct reading *r, const struct vm_config *c)
{
	unsigned int disks = 0;
	char name[VM_NAME_MAX + 16];
	const json_t *f;

	EACH_DISK(f, r)
	disks++;
	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++) {
		snprintf(name, sizeof(name), "%s.disk%d", c->name, d->number);
		if (!d->readonly && archive_file(r->index, name) == NULL)
			disks = UINT_MAX;
	}
	return disks == c->stored ?
		       0 :
		       set_err(ERR(r), -EINVAL,
			       "the VM had other disks then: compare %s with %s/%s.conf, and apply those",
			       c->path, r->dir, c->name);
}

static enum ctl_exit restore_known(struct reading *r, const char *conf)
{
	struct ctl images = *r->ctl;
	struct vm_config *c = NULL;
	char *dir = r->work.path;
	const json_t *f;
	int rc = vm_config_load_text(&c, conf, ERR(r));

	if (rc == 0)
		rc = check_disks(r, c);
	vm_config_free(c);
	EACH_DISK(f, r)
	rc = rc < 0 ? rc : gather(r, f);
	images.more = &dir;
	return rc < 0 ? CTL_REFUSED : restore_images(&images, ERR(r));
}

/* ---- a VM that is new here ---- */

/* 0: the file is as an interrupted restore leaves it; 1: it differs, as cmp(1) and qemu-img(1) exit. */
static int compare(struct reading *r, const json_t *f, const char *path)
{
	char from[PATH_MAX], what[PATH_MAX + 64];

	archive_path(from, r->dir, show_str(f, "name"));
	snprintf(what, sizeof(what), "%s exists, and its comparison with the archive", path);
	return archive_compare(json_is_true(json_object_get(f, "overlay")) ?
				       ARGS("qemu-img", "compare", "-q", "-f", "qcow2", "-F",
					    show_str(f, "format"), from, path) :
				       ARGS("cmp", "--", from, path),
			       what, ERR(r));
}

static int check_place(struct reading *r, const json_t *f)
{
	const char *path = show_str(f, "path");
	char dir[PATH_MAX];
	int differs = path[0] != '/' || strncmp(path, "/dev/", 5) == 0;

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
	snprintf(dir, sizeof(dir), "%s", path);
	return access(dirname(dir), W_OK) == 0 ?
		       0 :
		       set_err(ERR(r), -errno, "%s: %s: create its directory", path,
			       strerror(errno));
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
	if (rc == 0 && ((fd = open(image, O_RDONLY | O_CLOEXEC)) < 0 || fsync(fd) < 0 ||
			link(image, path) < 0 || (errno = -durable_file_sync_dir(path)) != 0))
		rc = set_err(ERR(r), -errno, "%s: %s", path, strerror(errno));
	if (fd >= 0)
		close(fd);
	workplace_close(&beside);
	return rc;
}

/* adopt fills in those of this cluster. */
static char *without_nodes(char *text)
{
	static const char *const keys[] = {
		"node",	       "pair",	     "key_file", "source",   "witness", "arbiter",
		"witness_key", "witness_ca", "alone",	 "takeover", "lease",	"witness_timeout"
	};

	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		for (unsigned int line;
		     text != NULL && (line = config_doc_find(text, keys[i], 0)) != 0;) {
			char *shorter = config_doc_put(text, line, keys[i], NULL);

			free(text);
			text = shorter;
		}
	return text;
}

/* The guest will boot, so the configuration for its next boot applies. */
static int install_configuration(struct reading *r, const char *conf)
{
	char name[VM_NAME_MAX + 16], path[PATH_MAX], *text = NULL;
	int rc;

	snprintf(name, sizeof(name), "%s.conf.next", r->ctl->vm);
	if (archive_file(r->index, name) == NULL)
		snprintf(name, sizeof(name), "%s.conf", r->ctl->vm);
	rc = config_doc_read(&text, archive_path(path, r->dir, name), ERR(r));
	if (rc < 0)
		return rc;
	text = without_nodes(text);
	rc = text == NULL ? set_err(ERR(r), -ENOMEM, "out of memory") :
			    private_file_write(conf, text, strlen(text), ERR(r));
	free(text);
	return rc;
}

static int restore_file(struct reading *r, const char *end)
{
	char name[VM_NAME_MAX + 16], beside[PATH_MAX];
	const char *path;
	const json_t *f;

	snprintf(name, sizeof(name), "%s%s", r->ctl->vm, end);
	f = archive_file(r->index, name);
	path = show_str(f, "path")[0] == '/' ? show_str(f, "path") :
					       archive_path(beside, r->ctl->config_dir, name);
	return f == NULL || access(path, F_OK) == 0 ? 0 : create(r, f, path);
}

static enum ctl_exit restore_new(struct reading *r, const char *conf)
{
	const json_t *f;
	int rc = 0;

	(void)mkdir(r->ctl->config_dir, 0755); /* it mostly exists */
	EACH_DISK(f, r)
	rc = rc < 0 ? rc : check_place(r, f);
	if (rc == 0)
		rc = restore_file(r, ARCHIVE_DOMAIN);
	if (rc == 0)
		rc = restore_file(r, ARCHIVE_PASSWORD);
	if (rc == 0)
		rc = restore_file(r, ARCHIVE_XL);
	EACH_DISK(f, r)
	if (rc == 0 && json_object_get(r->restored, show_str(f, "path")) == NULL)
		rc = create(r, f, show_str(f, "path"));
	if (rc < 0 || install_configuration(r, conf) < 0)
		return CTL_REFUSED;
	if (r->ctl->json)
		puts("{\"ok\": true}");
	else
		printf("%s: restore: done: the VM is new here: check %s, then run 'remusctl adopt %s'\n",
		       r->ctl->vm, conf, r->ctl->vm);
	return CTL_DONE;
}

/* ---- the command ---- */

static enum ctl_exit restore_from(struct reading *r, const char *dir)
{
	char conf[PATH_MAX];
	enum ctl_exit x;

	if (realpath(dir, r->dir) == NULL)
		return set_err(ERR(r), CTL_REFUSED, "%s: %s", dir, strerror(errno));
	if (archive_open(&r->index, r->dir, r->ctl->vm, ERR(r)) < 0 ||
	    workplace_open(&r->work, NULL, ERR(r)) < 0)
		return CTL_REFUSED;
	snprintf(conf, sizeof(conf), "%s/%s.conf", r->ctl->config_dir, r->ctl->vm);
	x = access(conf, F_OK) == 0 ? restore_known(r, conf) : restore_new(r, conf);
	workplace_close(&r->work);
	return x;
}

static enum ctl_exit restore_stream(struct reading *r)
{
	struct workplace unpacked;
	enum ctl_exit x = CTL_REFUSED;

	if (isatty(STDIN_FILENO))
		return set_err(ERR(r), CTL_USAGE,
			       "pipe the output of 'remusctl snapshot %s -' into it", r->ctl->vm);
	if (workplace_open(&unpacked, NULL, ERR(r)) < 0)
		return x;
	if (archive_run(ARGS("tar", "--extract", "--no-same-owner", "--no-overwrite-dir",
			     "--file=-", "-C", unpacked.path),
			CHILD_INHERIT, CHILD_NULL, ERR(r)) == 0)
		x = restore_from(r, unpacked.path);
	workplace_close(&unpacked);
	return x;
}

enum ctl_exit archive_restore(const struct ctl *ctl, char *err, size_t err_bytes)
{
	struct reading r = {
		.ctl = ctl, .restored = json_object(), .err = err, .err_bytes = err_bytes
	};
	json_t *status = NULL;
	enum ctl_exit x =
		ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &status, err, err_bytes);

	umask(077);
	/* The restore would refuse that too, but only after all has been read. */
	if (x == CTL_DONE && status_view(status).runs_guest)
		x = set_err(err, err_bytes, CTL_REFUSED, "the guest runs here: shut it down first");
	else if (ctl->disk != NULL)
		x = set_err(
			err, err_bytes, CTL_USAGE,
			"an archive is restored as a whole: for one disk, make an image with 'qemu-img convert'");
	else
		x = strcmp(ctl->more[0], "-") == 0 ? restore_stream(&r) :
						     restore_from(&r, ctl->more[0]);
	json_decref(status);
	json_decref(r.index);
	json_decref(r.restored);
	return x;
}
