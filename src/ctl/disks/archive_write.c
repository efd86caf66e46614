/* SPDX-License-Identifier: GPL-2.0-or-later */
/* archive_write.c - snapshot --full, --since and -; see archive.h. */
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive.h"
#include "child_run.h"
#include "disk_image.h"
#include "disk_traits.h"
#include "durable_file.h"
#include "node_files.h"
#include "private_file.h"
#include "util.h"

/* Guests write 4 KiB at a time.  QEMU's limit for the L1 table then allows 8 TiB. */
#define SMALL_CLUSTERS_MAX (UINT64_C(8) << 40)

struct writing {
	const struct ctl *ctl;
	struct vm_config *cfg;
	struct workplace work;
	json_t *index, *previous;
	char to[PATH_MAX];    /* absolute; "": a stream */
	char since[PATH_MAX]; /* the way from there to the previous archive */
	char *err;
	size_t err_bytes;
};

#define ERR(w) (w)->err, (w)->err_bytes

/* ---- the two directories ---- */

static int find_target(struct writing *w, const char *given)
{
	char a[PATH_MAX], b[PATH_MAX], dir[PATH_MAX];

	snprintf(a, sizeof(a), "%s", given);
	memcpy(b, a, sizeof(b));
	if (access(given, F_OK) == 0)
		return set_err(ERR(w), -EEXIST, "%s exists: name a new directory", given);
	if (realpath(dirname(a), dir) == NULL)
		return set_err(ERR(w), -errno, "%s: %s", given, strerror(errno));
	archive_path(w->to, strcmp(dir, "/") == 0 ? "" : dir, basename(b));
	return w->to[0] != '\0' ? 0 : set_err(ERR(w), -ENAMETOOLONG, "the path is too long");
}

/* It is relative, so that both can be moved together. */
static int find_way(struct writing *w, const char *previous)
{
	char path[PATH_MAX];
	size_t common = 0, at = 0;

	if (realpath(previous, path) == NULL)
		return set_err(ERR(w), -errno, "%s: %s", previous, strerror(errno));
	for (size_t i = 0; path[i] != '\0' && path[i] == w->to[i]; i++)
		if (path[i] == '/')
			common = i + 1;
	for (const char *c = w->to + common - 1; c != NULL && at < PATH_MAX; c = strchr(c + 1, '/'))
		at += (size_t)snprintf(w->since + at, PATH_MAX - at, "../");
	if (at >= PATH_MAX || snprintf(w->since + at, PATH_MAX - at, "%s", path + common) >= 800)
		return set_err(ERR(w), -ENAMETOOLONG, "the way to %s is too long for qcow2",
			       previous);
	return 0;
}

static int open_previous(struct writing *w)
{
	int rc = archive_open(&w->previous, w->ctl->since, w->ctl->vm, "", ERR(w));

	if (rc == 0 && show_num(w->previous, "links") == ARCHIVE_CHAIN_MAX)
		return set_err(ERR(w), -ELOOP,
			       "a chain has at most %d archives: take one with --full",
			       ARCHIVE_CHAIN_MAX);
	if (rc == 0)
		rc = find_way(w, w->ctl->since);
	if (rc == 0 && json_object_set_new(w->index, "since",
					   json_pack("{s:s, s:s}", "path", w->since, "id",
						     show_str(w->previous, "id"))) < 0)
		return set_err(ERR(w), -EINVAL, "the path of %s is not UTF-8", w->ctl->since);
	return rc;
}

/* ---- the files ---- */

static const char *format_of(const struct vm_disk *d)
{
	return d->format == VM_DISK_QCOW2 ? "qcow2" : "raw";
}

/* An empty overlay on the new image gets the previous one as its backing file.  qemu-img then writes
 * into it what differs. */
static int keep_changes(struct writing *w, const struct vm_disk *d, const char *name,
			const json_t *before, uint64_t guest_bytes)
{
	const bool on_overlay = json_is_true(json_object_get(before, "overlay"));
	char path[PATH_MAX], whole[PATH_MAX], backing[PATH_MAX];
	int rc;

	if (rename(archive_path(path, w->work.path, name),
		   archive_path(whole, w->work.path, "whole")) < 0)
		return set_err(ERR(w), -errno, "%s: %s", path, strerror(errno));
	rc = archive_run(ARGS("qemu-img", "create", "-q", "-f", "qcow2", "-o",
			      guest_bytes < SMALL_CLUSTERS_MAX ? "cluster_size=4096" :
								 "cluster_size=65536",
			      "-F", format_of(d), "-b", "whole", path),
			 CHILD_NULL, CHILD_NULL, ERR(w));
	if (rc == 0)
		rc = archive_run(ARGS("qemu-img", "rebase", "-q", "-f", "qcow2", "-F",
				      on_overlay ? "qcow2" : show_str(before, "format"), "-b",
				      archive_path(backing, w->since, name), path),
				 CHILD_NULL, CHILD_NULL, ERR(w));
	return rc == 0 && unlink(whole) < 0 ?
		       set_err(ERR(w), -errno, "%s: %s", whole, strerror(errno)) :
		       rc;
}

/* The index of this node in cfg->listed; -1: the disks are read on another one. */
static int reading_node(const struct writing *w)
{
	return w->ctl->remote == NULL ? node_self(w->cfg) : -1;
}

static json_t *disk_entry(const struct writing *w, const struct vm_disk *d, bool overlay)
{
	const int self = node_self(w->cfg);
	const char *path = vm_disk_path(d, self < 0 ? 0 : (unsigned int)self);
	const uint64_t id = reading_node(w) < 0 ? 0 : disk_id(path);

	return json_pack("{s:s, s:b, s:o?, s:o*}", "format", format_of(d), "overlay", overlay,
			 "path", json_string(path), "disk_id",
			 id != 0 ? json_sprintf("%016" PRIx64, id) : NULL);
}

/* An overlay would lack an image's internal snapshots.  The TPM and the UEFI variables are small.  QEMU's
 * user writes a qcow2 header, and must not make qemu-img read another file. */
static int add_disk(struct writing *w, const struct vm_disk *d)
{
	char name[VM_NAME_MAX + 16], path[PATH_MAX], why[300];
	const json_t *before;
	struct disk_image i;
	bool overlay;
	int rc;

	snprintf(name, sizeof(name), "%s.disk%d", w->cfg->name, d->number);
	rc = disk_image_peek(archive_path(path, w->work.path, name), &i);
	if (rc < 0)
		return set_err(ERR(w), rc, "%s: %s", path, strerror(-rc));
	if (d->format == VM_DISK_QCOW2 && disk_image_linked(&i, why, sizeof(why)))
		return set_err(ERR(w), -EMEDIUMTYPE, "disk %d %s", d->number, why);
	before = archive_file(w->previous, name);
	overlay = before != NULL && d->bus != VM_DISK_TPM && d->bus != VM_DISK_FLASH &&
		  (d->format == VM_DISK_RAW || i.snapshots == 0);
	if (overlay)
		rc = keep_changes(w, d, name, before,
				  d->format == VM_DISK_RAW ? i.bytes : i.guest_bytes);
	return rc < 0 ?
		       rc :
		       archive_add(w->index, w->work.path, name, disk_entry(w, d, overlay), ERR(w));
}

/* `from` NULL: the file of that name beside the configuration. */
static int add_file(struct writing *w, const char *end, const char *from, bool needed)
{
	char name[VM_NAME_MAX + 16], beside[PATH_MAX], to[PATH_MAX];
	int rc;

	snprintf(name, sizeof(name), "%s%s", w->cfg->name, end);
	archive_path(beside, w->ctl->config_dir, name);
	if (!needed && access(from != NULL ? from : beside, F_OK) < 0 && errno == ENOENT)
		return 0;
	rc = archive_run(ARGS("cp", "--", from != NULL ? from : beside,
			      archive_path(to, w->work.path, name)),
			 CHILD_NULL, CHILD_NULL, ERR(w));
	return rc < 0 ?
		       rc :
		       archive_add(w->index, w->work.path, name,
				   from == NULL ? NULL : json_pack("{s:s*}", "path", from), ERR(w));
}

static int add_configuration(struct writing *w)
{
	int rc = add_file(w, ".conf", NULL, true);

	if (rc == 0)
		rc = add_file(w, ".conf.next", NULL, false);
	if (rc == 0)
		rc = add_file(w, ARCHIVE_DOMAIN, NULL, false);
	if (rc == 0 && w->cfg->xl != NULL)
		rc = add_file(w, ARCHIVE_XL, w->cfg->xl, true);
	return rc < 0 ? rc : add_file(w, ARCHIVE_PASSWORD, w->cfg->display_password, false);
}

static int write_index(struct writing *w)
{
	char path[PATH_MAX], *text = json_dumps(w->index, JSON_INDENT(2));
	int rc = text == NULL ? set_err(ERR(w), -ENOMEM, "out of memory") :
				private_file_write(archive_path(path, w->work.path, ARCHIVE_INDEX),
						   text, strlen(text), ERR(w));

	free(text);
	return rc;
}

/* rename() replaces no directory that has files. */
static int deliver(struct writing *w)
{
	int rc;

	if (w->to[0] == '\0')
		return archive_run(ARGS("tar", "--create", "--sparse", "--sort=name", "--file=-",
					"-C", w->work.path, "."),
				   CHILD_NULL, CHILD_INHERIT, ERR(w));
	rc = rename(w->work.path, w->to) < 0 ? -errno : durable_file_sync_dir(w->to);
	return rc < 0 ? set_err(ERR(w), rc, "%s: %s", w->to, strerror(-rc)) : 0;
}

static enum ctl_exit fill(struct writing *w)
{
	const struct vm_config *c = w->cfg;
	json_t *moment = NULL;
	enum ctl_exit x = add_configuration(w) < 0 ? CTL_REFUSED : CTL_DONE;
	int rc = 0;

	if (x == CTL_DONE)
		x = snapshot_disks(w->ctl, w->cfg, w->work.path, &moment, ERR(w));
	if (x == CTL_DONE && json_object_update(w->index, moment) < 0)
		x = set_err(ERR(w), CTL_REFUSED, "out of memory");
	json_decref(moment);
	if (x != CTL_DONE)
		return x;
	for (const struct vm_disk *d = c->disk; rc == 0 && d < c->disk + c->disks; d++)
		rc = d->readonly ? 0 : add_disk(w, d);
	return rc < 0 || write_index(w) < 0 || deliver(w) < 0 ? CTL_REFUSED : CTL_DONE;
}

/* ---- the command ---- */

static int check_words(const struct writing *w, bool streams)
{
	const struct ctl *ctl = w->ctl;

	if (ctl->disk != NULL || (ctl->full && ctl->since != NULL))
		return set_err(ERR(w), -EINVAL,
			       "snapshot takes only one of --disk, --full and --since");
	if (streams && (ctl->since != NULL || ctl->json))
		return set_err(
			ERR(w), -EINVAL,
			"a stream has all data and nothing else: leave out --since and --json");
	if (streams && isatty(STDOUT_FILENO))
		return set_err(
			ERR(w), -EINVAL,
			"the stream is a tar file: pipe it to a program such as 'restic backup --stdin'");
	return 0;
}

static void tell(const struct writing *w)
{
	const json_int_t when = json_integer_value(json_object_get(w->index, "time"));
	const bool current = json_is_true(json_object_get(w->index, "current"));

	if (w->ctl->json) {
		json_t *j = json_pack("{s:b, s:I, s:b, s:o*}", "ok", 1, "time", when, "current",
				      current, "quiesced", w->ctl->quiesce ? json_true() : NULL);

		ctl_print_json(j);
		json_decref(j);
		return;
	}
	fprintf(w->to[0] != '\0' ? stdout : stderr, "%s: snapshot: done: %s\n", w->ctl->vm,
		w->to[0] != '\0' ? w->ctl->more[0] : "the stream is complete");
	snapshot_tell_time(w->ctl->vm, (time_t)when, current);
}

enum ctl_exit archive_write(const struct ctl *ctl, struct vm_config *cfg, char *err,
			    size_t err_bytes)
{
	struct writing w = { .ctl = ctl, .cfg = cfg, .err = err, .err_bytes = err_bytes };
	const bool streams = strcmp(ctl->more[0], "-") == 0;
	const int node = reading_node(&w);
	enum ctl_exit x = CTL_REFUSED;
	uint64_t id;

	if (check_words(&w, streams) < 0)
		return CTL_USAGE;
	if (getrandom(&id, sizeof(id), 0) != sizeof(id))
		return set_err(err, err_bytes, CTL_REFUSED, "getrandom: %s", strerror(errno));
	umask(077);
	w.index = json_pack("{s:i, s:s, s:o, s:s*, s:b, s:[]}", "format", ARCHIVE_FORMAT, "vm",
			    cfg->name, "id", json_sprintf("%016" PRIx64, id), "node",
			    node < 0 ? NULL : cfg->listed[node].name, "quiesced", ctl->quiesce,
			    "files");
	if ((streams || find_target(&w, ctl->more[0]) == 0) &&
	    (ctl->since == NULL || open_previous(&w) == 0) &&
	    workplace_open(&w.work, streams ? NULL : w.to, err, err_bytes) == 0) {
		x = fill(&w);
		workplace_close(&w.work);
	}
	if (x == CTL_DONE)
		tell(&w);
	json_decref(w.index);
	json_decref(w.previous);
	return x;
}
