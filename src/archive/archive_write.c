/* SPDX-License-Identifier: GPL-2.0-or-later */
/* archive_write.c - snapshot --full, --since and -; see archive.h. */
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive.h"
#include "block_sums.h"
#include "durable_file.h"
#include "private_file.h"
#include "read_file.h"
#include "snapshot_source.h"
#include "util.h"

#define FILE_BYTES_MAX ((size_t)16 << 20) /* of what is no disk */

struct writing {
	const struct ctl *ctl;
	const struct snapshot_args *args;
	struct vm_config *cfg;
	struct workplace work;
	struct source source;
	struct archive_tar tar;
	bool streams;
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
	int rc = archive_open(&w->previous, w->args->since, w->ctl->vm, NULL, ERR(w));

	if (rc == 0 && show_num(w->previous, "links") == ARCHIVE_CHAIN_MAX)
		return set_err(ERR(w), -ELOOP,
			       "a chain has at most %d archives: take one with --full",
			       ARCHIVE_CHAIN_MAX);
	if (rc == 0)
		rc = find_way(w, w->args->since);
	if (rc == 0 && json_object_set_new(w->index, "since",
					   json_pack("{s:s, s:s}", "path", w->since, "id",
						     show_str(w->previous, "id"))) < 0)
		return set_err(ERR(w), -EINVAL, "the path of %s is not UTF-8", w->args->since);
	return rc;
}

/* ---- the files ---- */

static const char *format_of(const struct vm_disk *d)
{
	return d->format == VM_DISK_QCOW2 ? "qcow2" : "raw";
}

static json_t *disk_entry(const struct writing *w, const struct image *i, const char *name)
{
	const uint64_t id = w->source.id[i - w->source.v->of];

	return json_pack("{s:s, s:s, s:b, s:o?, s:o*}", "name", name, "format", format_of(i->disk),
			 "overlay", 0, "path", json_string(source_path(&w->source, i)), "disk_id",
			 id != 0 ? json_sprintf("%016" PRIx64, id) : NULL);
}

static int add_entry(struct writing *w, json_t *entry)
{
	return json_array_append_new(json_object_get(w->index, "files"), entry) == 0 ?
		       0 :
		       set_err(ERR(w), -ENOMEM, "out of memory");
}

static int add_disk(struct writing *w, struct image *i)
{
	const char *name = strrchr(i->path, '/') + 1;
	const struct archive_disk of = { .source = &w->source,
					 .image = i,
					 .dir = w->work.path,
					 .name = name,
					 .entry = disk_entry(w, i, name),
					 .before = archive_file(w->previous, name),
					 .previous_dir = w->args->since,
					 .since = w->since };
	int rc = add_entry(w, of.entry);

	if (rc == 0)
		rc = w->streams ? archive_tar_disk(&w->tar, &of, ERR(w)) :
				  archive_save_disk(&of, ERR(w));
	return rc < 0 ? rc : source_done_with(&w->source, i, ERR(w));
}

static int put_file(struct writing *w, const char *name, const char *text, size_t bytes)
{
	char path[PATH_MAX];

	job_waits_for(JOB_TARGET);
	return w->streams ? archive_tar_file(&w->tar, name, text, bytes, ERR(w)) :
			    private_file_write(archive_path(path, w->work.path, name), text, bytes,
					       ERR(w));
}

/* `from` NULL: the file of that name beside the configuration. */
static int add_file(struct writing *w, const char *end, const char *from, bool needed)
{
	char name[VM_NAME_MAX + 16], beside[PATH_MAX], sum[FILE_SUM_BYTES], *text = NULL;
	const char *path;
	size_t bytes = 0;
	int fd, rc;

	snprintf(name, sizeof(name), "%s%s", w->cfg->name, end);
	path = from != NULL ? from : archive_path(beside, w->ctl->config_dir, name);
	fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	rc = fd < 0 ? -errno : read_to_end(fd, FILE_BYTES_MAX, &text, &bytes);
	if (fd >= 0)
		close(fd);
	if (rc < 0)
		return rc == -ENOENT && !needed ?
			       0 :
			       set_err(ERR(w), rc, "%s: %s", path, strerror(-rc));
	sum_to_text(XXH3_128bits(text, bytes), sum);
	rc = put_file(w, name, text, bytes);
	free(text);
	return rc < 0 ? rc :
			add_entry(w, json_pack("{s:s, s:s, s:o*}", "name", name, "xxh128", sum,
					       "path", from != NULL ? json_string(from) : NULL));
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
	char *text = NULL;
	int rc;

	if ((w->source.node[0] == '\0' ||
	     json_object_set_new(w->index, "node", json_string(w->source.node)) == 0) &&
	    json_object_set_new(w->index, "time", json_integer(w->source.time)) == 0 &&
	    json_object_set_new(w->index, "current", json_boolean(w->source.current)) == 0)
		text = archive_index_text(w->index);
	rc = text == NULL ? set_err(ERR(w), -ENOMEM, "out of memory") :
			    put_file(w, ARCHIVE_INDEX, text, strlen(text));
	free(text);
	return rc;
}

static int read_back(struct writing *w)
{
	char why[PATH_MAX + 256];
	int rc = archive_check_stored(w->work.path, w->cfg->name, why, sizeof(why));

	if (rc == 0)
		rc = archive_check_present(w->work.path, w->cfg->name, why, sizeof(why));
	if (rc < 0)
		set_err(ERR(w), rc,
			"%s does not read back as it was written: check its storage (%s)", w->to,
			why);
	return rc;
}

/* rename() replaces no directory that has files. */
static int deliver(struct writing *w)
{
	int rc;

	if (w->streams)
		return archive_tar_end(&w->tar, ERR(w));
	rc = read_back(w);
	if (rc < 0)
		return rc;
	rc = rename(w->work.path, w->to) < 0 ? -errno : durable_file_sync_dir(w->to);
	return rc < 0 ? set_err(ERR(w), rc, "%s: %s", w->to, strerror(-rc)) : 0;
}

/* A snapshot that cannot begin leaves the stream empty. */
static enum ctl_exit add_disks(struct writing *w)
{
	struct images *v = w->source.v;
	enum ctl_exit x = source_begin(&w->source, ERR(w));

	if (x == CTL_DONE && w->streams &&
	    (archive_tar_begin(&w->tar, &w->source, ERR(w)) < 0 || add_configuration(w) < 0))
		x = CTL_REFUSED;
	for (unsigned int i = 0; x == CTL_DONE && i < v->n; i++)
		if (add_disk(w, &v->of[i]) < 0)
			x = CTL_REFUSED;
	return source_end(&w->source, x, ERR(w));
}

/* The index comes last, so a stream that breaks off is no archive. */
static enum ctl_exit fill(struct writing *w)
{
	static struct images v;
	enum ctl_exit x;

	v.n = 0;
	w->source = (struct source){ .ctl = w->ctl, .args = w->args, .cfg = w->cfg, .v = &v };
	x = images_choose(w->work.path, NULL, w->cfg, &v, ERR(w));
	if (x == CTL_DONE &&
	    (image_files_make(&v, ERR(w)) < 0 || (!w->streams && add_configuration(w) < 0)))
		x = CTL_REFUSED;
	if (x == CTL_DONE)
		x = add_disks(w);
	image_files_close(&v);
	if (x != CTL_DONE)
		return x;
	return write_index(w) < 0 || deliver(w) < 0 ? CTL_REFUSED : CTL_DONE;
}

/* ---- the command ---- */

static int check_words(const struct writing *w, bool streams)
{
	const struct snapshot_args *args = w->args;

	if (args->disk != NULL || (args->full && args->since != NULL))
		return set_err(ERR(w), -EINVAL,
			       "snapshot takes only one of --disk, --full and --since");
	if (streams && args->since != NULL)
		return set_err(ERR(w), -EINVAL,
			       "a stream has all data and nothing else: leave out --since");
	if (streams && isatty(STDOUT_FILENO))
		return set_err(
			ERR(w), -EINVAL,
			"the stream is a tar file: pipe it to a program such as 'restic backup --stdin'");
	return 0;
}

enum ctl_exit archive_write(const struct ctl *ctl, const struct snapshot_args *args,
			    struct vm_config *cfg, char *err, size_t err_bytes)
{
	const bool streams = strcmp(args->target, "-") == 0;
	struct writing w = {
		ctl, args, cfg, .streams = streams, .err = err, .err_bytes = err_bytes
	};
	enum ctl_exit x = CTL_REFUSED;
	uint64_t id;

	if (check_words(&w, streams) < 0)
		return CTL_USAGE;
	if (getrandom(&id, sizeof(id), 0) != sizeof(id))
		return set_err(err, err_bytes, CTL_REFUSED, "getrandom: %s", strerror(errno));
	umask(077);
	(void)setpriority(PRIO_PROCESS, 0, 19); /* guests go first; it works at any priority */
	w.index = json_pack("{s:i, s:s, s:o, s:b, s:s*, s:[]}", "format", ARCHIVE_FORMAT, "vm",
			    cfg->name, "id", json_sprintf("%016" PRIx64, id), "quiesced",
			    args->quiesce, "schedule", args->schedule, "files");
	if ((streams || find_target(&w, args->target) == 0) &&
	    (args->since == NULL || open_previous(&w) == 0) &&
	    workplace_open(&w.work, streams ? NULL : w.to, err, err_bytes) == 0) {
		x = fill(&w);
		workplace_close(&w.work);
	}
	if (x == CTL_DONE)
		args->on_done(ctl, args,
			      &(struct snapshot_result){ .time = (time_t)show_num(w.index, "time"),
							 .current = json_is_true(json_object_get(
								 w.index, "current")) });
	json_decref(w.index);
	json_decref(w.previous);
	return x;
}
