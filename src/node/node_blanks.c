/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node_blanks.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "command/command.h"
#include "disk_image.h"
#include "durable_file.h"
#include "node_files.h"
#include "node_prepare.h"
#include "qemu_uefi.h"
#include "util.h"

struct blank {
	char path[PATH_MAX], hidden[PATH_MAX + 80];
	off_t bytes;
};

static int cannot_create(const char *path, int rc, char *err, size_t err_bytes)
{
	const char *step = "";

	if (rc == -EEXIST)
		step = ": choose another path, or remove that file";
	else if (rc == -ENOENT)
		step = ": create or mount its directory";
	return set_err(err, err_bytes, rc, "cannot create %s: %s%s", path, strerror(-rc), step);
}

static int directory_bytes(const char *path)
{
	return (int)(strrchr(path, '/') + 1 - path);
}

/* ---- the plan ---- */

static int check_path(const char *path, char *err, size_t err_bytes)
{
	char dir[PATH_MAX], real[PATH_MAX];
	struct stat st;

	snprintf(dir, sizeof(dir), "%.*s", directory_bytes(path), path);
	if (lstat(path, &st) == 0)
		return cannot_create(path, -EEXIST, err, err_bytes);
	if (errno != ENOENT || realpath(dir, real) == NULL)
		return cannot_create(path, -errno, err, err_bytes);
	if (strcmp(real, "/dev") == 0 || strncmp(real, "/dev/", 5) == 0)
		return set_err(
			err, err_bytes, -EINVAL,
			"cannot create the volume %s: create it on each node, as with lvcreate",
			path);
	return access(real, W_OK) == 0 ? 0 : cannot_create(path, -errno, err, err_bytes);
}

/* The guest may boot here first (qemu_variables.h). */
static int check_variables(const struct vm_config *cfg, json_int_t bytes, char *err,
			   size_t err_bytes)
{
	const char *path = qemu_uefi_variables(cfg);
	struct stat st;

	if (path != NULL && stat(path, &st) == 0 && st.st_size == bytes)
		return 0;
	return set_err(
		err, err_bytes, -ENOENT,
		"its firmware has no initial UEFI variables of %lld bytes: install the same firmware on all nodes",
		(long long)bytes);
}

int node_blanks_plan(const struct vm_config *cfg, const json_t *wanted, json_t *blanks,
		     uint32_t *disks, char *err, size_t err_bytes)
{
	const int self = node_self(cfg);
	const json_t *one;
	size_t i;

	*disks = 0;
	json_array_foreach(self < 0 ? NULL : wanted, i, one) {
		const uint64_t index = blank_wish_of(one).disk;
		const json_int_t bytes = blank_wish_of(one).bytes;
		const struct vm_disk *d = index < cfg->disks ? &cfg->disk[index] : NULL;
		int rc;

		if (json_is_null(one) || d == NULL || d->readonly || d->shared ||
		    (*disks >> index & 1))
			return set_err(err, err_bytes, -EBADMSG,
				       "the request names a disk that cannot be created");
		rc = check_path(vm_disk_path(d, (unsigned int)self), err, err_bytes);
		if (rc == 0 && d->bus == VM_DISK_FLASH)
			rc = check_variables(cfg, bytes, err, err_bytes);
		if (rc < 0)
			return rc;
		if (json_array_append_new(
			    blanks, json_pack("{s:o, s:I}", "path",
					      base64_of_text(vm_disk_path(d, (unsigned int)self)),
					      "bytes", bytes)) < 0)
			return set_err(err, err_bytes, -ENOMEM, "out of memory");
		*disks |= UINT32_C(1) << index;
	}
	return 0;
}

/* ---- the files ---- */

static int for_each(const json_t *change, int (*fn)(const struct blank *b, char *err, size_t bytes),
		    char *err, size_t err_bytes)
{
	const char *id = show_str(change, "id"); /* it comes from the other node */
	const json_t *one;
	size_t i;

	json_array_foreach(json_object_get(change, "blanks"), i, one) {
		char *path = base64_decoded(json_object_get(one, "path"), NULL);
		struct blank b = { .bytes = show_num(one, "bytes") };
		int rc;

		snprintf(b.path, sizeof(b.path), "%s", path != NULL ? path : "");
		free(path);
		if (b.path[0] != '/')
			return set_err(err, err_bytes, -EBADMSG,
				       "cannot read the recorded change's list of new files");
		snprintf(b.hidden, sizeof(b.hidden), "%.*s.remus-%.*s.%zu", directory_bytes(b.path),
			 b.path, (int)min_u64(strspn(id, "0123456789abcdef"), 32), id, i);
		rc = fn(&b, err, err_bytes);
		if (rc < 0)
			return rc;
	}
	return 0;
}

static int create(const struct blank *b, char *err, size_t err_bytes)
{
	int fd = open(b->hidden, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int rc = fd < 0 || ftruncate(fd, b->bytes) < 0 || fsync(fd) < 0 ? -errno : 0;

	if (fd >= 0)
		close(fd);
	if (rc == 0 && link(b->hidden, b->path) < 0)
		rc = -errno;
	if (rc == 0)
		rc = durable_file_sync_dir(b->path);
	return rc == 0 ? 0 : cannot_create(b->path, rc, err, err_bytes);
}

static int remove_name(const char *path, char *err, size_t err_bytes)
{
	int rc = unlink(path) < 0 ? -errno : durable_file_sync_dir(path);

	return rc == 0 || rc == -ENOENT ?
		       0 :
		       set_err(err, err_bytes, rc, "cannot remove %s: %s", path, strerror(-rc));
}

static int keep(const struct blank *b, char *err, size_t err_bytes)
{
	return remove_name(b->hidden, err, err_bytes);
}

/* A file stays if another program has put data into it meanwhile. */
static int discard(const struct blank *b, char *err, size_t err_bytes)
{
	struct disk_image image;
	int rc = 0;

	if (node_same_file(b->hidden, b->path) && disk_image_peek(b->path, &image) == 0 &&
	    image.blank)
		rc = remove_name(b->path, err, err_bytes);
	return rc < 0 ? rc : remove_name(b->hidden, err, err_bytes);
}

int node_blanks_create(const json_t *change, char *err, size_t err_bytes)
{
	return for_each(change, create, err, err_bytes);
}

int node_blanks_keep(const json_t *change, char *err, size_t err_bytes)
{
	return for_each(change, keep, err, err_bytes);
}

int node_blanks_discard(const json_t *change, char *err, size_t err_bytes)
{
	return for_each(change, discard, err, err_bytes);
}
