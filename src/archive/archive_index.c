/* SPDX-License-Identifier: GPL-2.0-or-later */
/* archive_index.c - archive.json, and the check of a chain; see archive.h. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive.h"
#include "block_sums.h"
#include "disk_image.h"
#include "file_sum.h"
#include "node/config_doc.h"
#include "read_file.h"
#include "util.h"

#define INDEX_BYTES_MAX 262144
#define AGAIN ARCHIVE_AGAIN
#define NO_FILE "%s is a link or a special file, which no snapshot makes: " AGAIN
#define CHANGED "%s: it has changed since it was written: " AGAIN

/* Of all other members, in a form that no reader or editor of JSON changes. */
static bool sum_index(const json_t *index, char sum[FILE_SUM_BYTES])
{
	json_t *rest = json_deep_copy(index);
	char *text;

	(void)json_object_del(rest, "xxh128"); /* it may be missing */
	text = json_dumps(rest, JSON_COMPACT | JSON_SORT_KEYS);
	json_decref(rest);
	if (text == NULL)
		return false;
	sum_to_text(XXH3_128bits(text, strlen(text)), sum);
	free(text);
	return true;
}

char *archive_index_text(json_t *index)
{
	char sum[FILE_SUM_BYTES];

	if (!sum_index(index, sum) || json_object_set_new(index, "xxh128", json_string(sum)) < 0)
		return NULL;
	return json_dumps(index, JSON_INDENT(2));
}

static bool is_intact(const json_t *index)
{
	char sum[FILE_SUM_BYTES];

	if (show_num(index, "format") == 1 && json_object_get(index, "xxh128") == NULL)
		return true;
	return sum_index(index, sum) && strcmp(sum, show_str(index, "xxh128")) == 0;
}

const json_t *archive_file(const json_t *index, const char *name)
{
	const json_t *files = json_object_get(index, "files");

	for (size_t i = 0; i < json_array_size(files); i++)
		if (strcmp(show_str(json_array_get(files, i), "name"), name) == 0)
			return json_array_get(files, i);
	return NULL;
}

bool archive_is(const char *dir)
{
	char path[PATH_MAX];

	return access(archive_path(path, dir, ARCHIVE_INDEX), F_OK) == 0;
}

int archive_open_file(const char *path, char *err, size_t err_bytes)
{
	struct stat st;
	int fd;

	/* To open a device may have an effect, so the kind is looked at before, too. */
	if (lstat(path, &st) == 0 && !S_ISREG(st.st_mode))
		return set_err(err, err_bytes, -EINVAL, NO_FILE, path);
	fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0)
		return set_err(err, err_bytes, -errno, "%s: %s: " AGAIN, path, strerror(errno));
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode))
		return fd;
	close(fd);
	return set_err(err, err_bytes, -EINVAL, NO_FILE, path);
}

int archive_check_qcow2(int fd, const char *path, bool is_overlay, char *err, size_t err_bytes)
{
	static uint8_t header[IMAGE_ALIGN];
	const ssize_t n = pread(fd, header, sizeof(header), 0);
	struct disk_image image = {};

	if (n < 0)
		return set_err(err, err_bytes, -errno, "%s: %s: " AGAIN, path, strerror(errno));
	if (disk_image_parse(header, (size_t)n, &image) &&
	    (image.data_file || (image.backing_file && !is_overlay)))
		return set_err(err, err_bytes, -EINVAL,
			       "%s has data in another file, which no snapshot makes: " AGAIN,
			       path);
	return 0;
}

int archive_read_index(json_t **index, const char *dir, const char *vm, char *err, size_t err_bytes)
{
	char path[PATH_MAX], conf[VM_NAME_MAX + 8], *text = NULL;
	int rc, fd = archive_open_file(archive_path(path, dir, ARCHIVE_INDEX), err, err_bytes);
	size_t bytes = 0;

	*index = nullptr;
	if (fd < 0)
		return fd;
	rc = read_to_end(fd, INDEX_BYTES_MAX, &text, &bytes);
	close(fd);
	*index = rc < 0 ? NULL : json_loadb(text, bytes, 0, NULL);
	free(text);
	snprintf(conf, sizeof(conf), "%s.conf", vm);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s: %s: " AGAIN, path, strerror(-rc));
	if (show_num(*index, "format") > ARCHIVE_FORMAT)
		return set_err(err, err_bytes, -ENOTSUP,
			       "%s is of a newer remus-ha: upgrade this node", path);
	if (*show_str(*index, "vm") != '\0' && strcmp(show_str(*index, "vm"), vm) != 0)
		return set_err(
			err, err_bytes, -EINVAL,
			"%s is an archive of the VM %s, not of %s: to use its disks, first get them as new "
			"files with 'remusctl restore %s ARCHIVE --map disk0=FILE'",
			dir, show_str(*index, "vm"), vm, show_str(*index, "vm"));
	if (!is_intact(*index) || *show_str(*index, "id") == '\0' ||
	    *show_str(*index, "vm") == '\0' || !json_is_integer(json_object_get(*index, "time")) ||
	    archive_file(*index, conf) == NULL)
		return set_err(err, err_bytes, -EINVAL, "%s is damaged: " AGAIN, path);
	return 0;
}

/* 1: it has changed. */
static int check_file(const json_t *f, const char *path, bool reads, char *err, size_t err_bytes)
{
	const json_t *bytes = json_object_get(f, "bytes");
	const bool by_blocks = json_object_get(f, "blocksum") != NULL;
	const bool is_overlay = json_is_true(json_object_get(f, "overlay"));
	char sum[FILE_SUM_BYTES] = "";
	struct stat st;
	int fd, rc = 0;

	job_waits_for(JOB_TARGET);
	fd = archive_open_file(path, err, err_bytes);
	if (fd < 0)
		return fd;
	if (fstat(fd, &st) < 0)
		rc = set_err(err, err_bytes, -errno, "%s: %s: " AGAIN, path, strerror(errno));
	else if (bytes != NULL && json_integer_value(bytes) != st.st_size)
		rc = 1;
	else if (reads && by_blocks)
		rc = block_sum_of(fd, path, sum, err, err_bytes);
	else if (reads) {
		job_waits_for(JOB_OTHER); /* it reports no progress */
		rc = file_sum(path, false, sum);
		job_waits_for(JOB_TARGET);
		if (rc < 0)
			set_err(err, err_bytes, rc, "%s: %s: " AGAIN, path, strerror(-rc));
	}
	if (rc == 0 && reads)
		rc = strcmp(sum, show_str(f, by_blocks ? "blocksum" : "xxh128")) != 0;
	if (rc == 0 && (is_overlay || strcmp(show_str(f, "format"), "qcow2") == 0))
		rc = archive_check_qcow2(fd, path, is_overlay, err, err_bytes);
	close(fd);
	return rc;
}

static int check_files(const json_t *index, const char *dir, const char *only, char *err,
		       size_t err_bytes)
{
	const json_t *files = json_object_get(index, "files");

	for (size_t i = 0; i < json_array_size(files); i++) {
		const json_t *f = json_array_get(files, i);
		const char *name = show_str(f, "name");
		const bool is_disk = json_object_get(f, "format") != NULL;
		char path[PATH_MAX];
		int rc;

		if (name[0] == '\0' || strchr(name, '/') != NULL ||
		    archive_file(index, name) != f ||
		    (show_str(f, "xxh128")[0] == '\0' && show_str(f, "blocksum")[0] == '\0'))
			return set_err(err, err_bytes, -EINVAL,
				       "%s/" ARCHIVE_INDEX " is damaged in entry %zu: " AGAIN, dir,
				       i + 1);
		if (is_disk && only != NULL && only[0] != '\0' && strcmp(name, only) != 0)
			continue;
		rc = check_file(f, archive_path(path, dir, name), !is_disk || only != NULL, err,
				err_bytes);
		if (rc != 0)
			return rc < 0 ? rc : set_err(err, err_bytes, -EIO, CHANGED, path);
	}
	return 0;
}

/* ---- an index of format 1 has no checksum, so it is compared with the files that have one ---- */

int archive_config(struct vm_config **out, const char *dir, const char *vm, char *err,
		   size_t err_bytes)
{
	char path[PATH_MAX], name[VM_NAME_MAX + 8], *text = nullptr;
	int rc;

	*out = nullptr;
	snprintf(name, sizeof(name), "%s.conf", vm);
	rc = config_doc_read_archived(&text, archive_path(path, dir, name), err, err_bytes);
	if (rc == 0)
		rc = config_doc_load(out, vm, path, text, false, err, err_bytes);
	free(text);
	return rc;
}

/* null stands for a path that is not UTF-8. */
static bool is_path_of(const json_t *path, const struct vm_disk *d)
{
	for (unsigned int i = 0; json_is_string(path) && i < VM_NODES_MAX; i++)
		if (d->path_on[i] != NULL && strcmp(d->path_on[i], json_string_value(path)) == 0)
			return true;
	return json_is_null(path);
}

static bool describes_disk(const json_t *index, const char *dir, const char *name,
			   const struct vm_disk *d)
{
	const json_t *f = archive_file(index, name), *overlay = json_object_get(f, "overlay");
	struct disk_image image;
	char path[PATH_MAX];

	if (!json_is_boolean(overlay) || !is_path_of(json_object_get(f, "path"), d) ||
	    strcmp(show_str(f, "format"), d->format == VM_DISK_QCOW2 ? "qcow2" : "raw") != 0)
		return false;
	if (json_object_get(index, "since") == NULL)
		return json_is_false(overlay);
	/* check_files() reports a file that is needed and cannot be read. */
	return disk_image_peek(archive_path(path, dir, name), &image) < 0 ||
	       json_is_true(overlay) == (image.qcow2 && image.backing_file);
}

/* False, and `name` is the file whose entry is missing or wrong. */
static bool is_complete(const json_t *index, const char *dir, const struct vm_config *c, char *name,
			size_t name_bytes)
{
	static const char *const optional[] = { ".conf.next", ARCHIVE_DOMAIN, ARCHIVE_PASSWORD,
						ARCHIVE_XL };
	char path[PATH_MAX];

	for (int number = 0; number < VM_DISKS_MAX; number++) {
		const struct vm_disk *d = vm_config_stored(c, number);

		snprintf(name, name_bytes, "%s.disk%d", c->name, number);
		if (d != NULL ? !describes_disk(index, dir, name, d) :
				archive_file(index, name) != NULL)
			return false;
	}
	for (size_t i = 0; i < ARRAY_LEN(optional); i++) {
		snprintf(name, name_bytes, "%s%s", c->name, optional[i]);
		if (archive_file(index, name) == NULL &&
		    access(archive_path(path, dir, name), F_OK) == 0)
			return false;
	}
	return true;
}

static int check_archive(const json_t *index, const char *dir, const char *only, char *err,
			 size_t err_bytes)
{
	char name[VM_NAME_MAX + 16];
	struct vm_config *c = NULL;
	int rc = check_files(index, dir, only, err, err_bytes);

	if (rc == 0)
		rc = archive_config(&c, dir, show_str(index, "vm"), err, err_bytes);
	if (rc == 0 && !is_complete(index, dir, c, name, sizeof(name)))
		rc = set_err(err, err_bytes, -EINVAL,
			     "%s/" ARCHIVE_INDEX
			     " is damaged: its entry for %s is missing or wrong: " AGAIN,
			     dir, name);
	vm_config_free(c);
	return rc;
}

/* A restore does not need them. */
static int check_hashes(const json_t *index, const char *dir, char *err, size_t err_bytes)
{
	const json_t *files = json_object_get(index, "files");
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < json_array_size(files); i++) {
		const json_t *f = json_array_get(files, i), *hashes = json_object_get(f, "hashes");
		char path[PATH_MAX];

		snprintf(path, sizeof(path), "%s/%s" ARCHIVE_HASHES, dir, show_str(f, "name"));
		rc = hashes != NULL ? check_file(hashes, path, true, err, err_bytes) : 0;
		if (rc > 0)
			rc = set_err(err, err_bytes, -EIO, CHANGED, path);
	}
	return rc;
}

/* ---- the chain ---- */

int archive_step_back(const json_t *newer, json_t **older, char dir[PATH_MAX], const char *vm,
		      char *err, size_t err_bytes)
{
	const json_t *link = json_object_get(newer, "since");
	char path[PATH_MAX], was[PATH_MAX];
	int rc;

	memcpy(was, dir, sizeof(was));
	if (*show_str(link, "path") == '\0' || *show_str(link, "id") == '\0')
		return set_err(err, err_bytes, -EINVAL, "%s/" ARCHIVE_INDEX " is damaged: " AGAIN,
			       was);
	if (realpath(archive_path(path, was, show_str(link, "path")), dir) == NULL)
		return set_err(err, err_bytes, -errno, "%s needs the archive %s: %s: " AGAIN, was,
			       show_str(link, "path"), strerror(errno));
	rc = archive_read_index(older, dir, vm, err, err_bytes);
	if (rc == 0 && strcmp(show_str(*older, "id"), show_str(link, "id")) != 0)
		return set_err(
			err, err_bytes, -ESTALE,
			"%s is not the archive that %s was made from: if one was renamed, undo that; "
			"otherwise " AGAIN,
			dir, was);
	return rc;
}

static int64_t mtime_ns(const struct stat *st)
{
	return st->st_mtim.tv_sec * 1'000'000'000 + st->st_mtim.tv_nsec;
}

/* The index is written last. */
static bool has_later_file(const json_t *index, const char *dir)
{
	const json_t *files = json_object_get(index, "files");
	struct stat of_index, of_file;
	char path[PATH_MAX];

	if (stat(archive_path(path, dir, ARCHIVE_INDEX), &of_index) < 0)
		return true;
	for (size_t i = 0; i < json_array_size(files); i++)
		if (stat(archive_path(path, dir, show_str(json_array_get(files, i), "name")),
			 &of_file) == 0 &&
		    mtime_ns(&of_file) > mtime_ns(&of_index))
			return true;
	return false;
}

/* `reads_changed`: whatever `only` says, an archive is read if it was written to after its end. */
static int open_chain(json_t **index, const char *dir, const char *vm, const char *only,
		      bool reads_changed, char *err, size_t err_bytes)
{
	int links = 1, rc = archive_read_index(index, dir, vm, err, err_bytes);
	json_t *at = json_incref(*index);
	char where[PATH_MAX];

	snprintf(where, sizeof(where), "%s", dir);
	while (rc == 0) {
		const bool reads = reads_changed && has_later_file(at, where);
		json_t *older = NULL;

		rc = check_archive(at, where, reads ? "" : only, err, err_bytes);
		if (rc != 0 || json_object_get(at, "since") == NULL)
			break;
		rc = ++links > ARCHIVE_CHAIN_MAX ?
			     set_err(err, err_bytes, -ELOOP,
				     "%s has more than %d archives before it", dir,
				     ARCHIVE_CHAIN_MAX - 1) :
			     archive_step_back(at, &older, where, vm, err, err_bytes);
		json_decref(at);
		at = older;
	}
	json_decref(at);
	if (rc == 0 && json_object_set_new(*index, "links", json_integer(links)) < 0)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	return rc;
}

int archive_open(json_t **index, const char *dir, const char *vm, const char *only, char *err,
		 size_t err_bytes)
{
	const int rc = open_chain(index, dir, vm, only, only == NULL, err, err_bytes);

	return rc == 0 && only == NULL ? check_hashes(*index, dir, err, err_bytes) : rc;
}

int archive_check_present(const char *dir, const char *vm, char *err, size_t err_bytes)
{
	json_t *index = NULL;
	const int rc = open_chain(&index, dir, vm, NULL, false, err, err_bytes);

	json_decref(index);
	return rc;
}

/* Only clean pages go (posix_fadvise(2)).  A file that cannot be opened is reported by its check. */
static void drop_cached_pages(const json_t *index, const char *dir)
{
	const json_t *files = json_object_get(index, "files");
	char path[PATH_MAX];

	for (size_t i = 0; i < json_array_size(files); i++) {
		const char *name = show_str(json_array_get(files, i), "name");
		const int fd = open(archive_path(path, dir, name),
				    O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

		if (fd >= 0) {
			(void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
			close(fd);
		}
	}
}

int archive_check_stored(const char *dir, const char *vm, char *err, size_t err_bytes)
{
	json_t *index = nullptr;
	int rc = archive_read_index(&index, dir, vm, err, err_bytes);

	if (rc == 0) {
		drop_cached_pages(index, dir);
		rc = check_archive(index, dir, "", err, err_bytes);
		drop_cached_pages(index, dir);
	}
	if (rc == 0)
		rc = check_hashes(index, dir, err, err_bytes);
	json_decref(index);
	return rc;
}
