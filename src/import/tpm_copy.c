/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tpm_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "private_file.h"
#include "tpm_image.h"
#include "util.h"

/* libvirt's file, padded with zeroes, is a valid disk too. */
struct image {
	const char *path;
	bool exists;
	struct timespec mtime;
	const char *invalid; /* why; NULL: `state` is set */
	struct tpm_extent state;
	uint8_t data[TPM_IMAGE_BYTES];
};

typedef int copy_fn(const struct image *from, const struct image *to, char *err, size_t err_bytes);

static int load(struct image *i, const char *path, char *err, size_t err_bytes)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), rc = 0;
	struct stat st = { 0 };

	i->path = path;
	if (fd < 0 && errno == ENOENT)
		return 0;
	if (fd < 0 || fstat(fd, &st) < 0 || pread(fd, i->data, sizeof(i->data), 0) < 0)
		rc = set_err(err, err_bytes, -errno, "cannot read %s: %s", path, strerror(errno));
	if (fd >= 0)
		close(fd);
	i->exists = true;
	i->mtime = st.st_mtim;
	i->invalid = tpm_image_parse(i->data, &i->state);
	return rc;
}

static bool has_same_state(const struct image *from, const struct image *to)
{
	return to->exists && to->invalid == NULL && from->state.bytes == to->state.bytes &&
	       memcmp(from->data + from->state.offset, to->data + to->state.offset,
		      to->state.bytes) == 0;
}

static int copy(const char *from, const char *to, copy_fn *fn, char *err, size_t err_bytes)
{
	struct image *i = calloc(2, sizeof(*i));
	int rc;

	if (i == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	rc = load(&i[0], from, err, err_bytes);
	if (rc == 0 && i[0].invalid != NULL)
		rc = set_err(err, err_bytes, -EINVAL, "%s %s", from, i[0].invalid);
	if (rc == 0)
		rc = load(&i[1], to, err, err_bytes);
	if (rc == 0 && !has_same_state(&i[0], &i[1]))
		rc = fn(&i[0], &i[1], err, err_bytes);
	explicit_bzero(i, 2 * sizeof(*i));
	free(i);
	return rc;
}

static int keep_other(const struct image *from, const struct image *to, char *err, size_t err_bytes)
{
	(void)from;
	if (to->exists)
		return set_err(err, err_bytes, -EEXIST,
			       "%s exists, and has another TPM state than the domain: move it away",
			       to->path);
	return 0;
}

int tpm_check_in(const char *state, const char *disk, char *err, size_t err_bytes)
{
	return copy(state, disk, keep_other, err, err_bytes);
}

static int to_disk(const struct image *from, const struct image *to, char *err, size_t err_bytes)
{
	int rc = keep_other(from, to, err, err_bytes);

	if (rc == 0)
		rc = private_file_write(to->path, from->data, sizeof(from->data), err, err_bytes);
	return rc < 0 ? rc : !from->exists;
}

int tpm_copy_in(const char *state, const char *disk, char *err, size_t err_bytes)
{
	return copy(state, disk, to_disk, err, err_bytes);
}

static bool is_later(struct timespec a, struct timespec b)
{
	return a.tv_sec != b.tv_sec ? a.tv_sec > b.tv_sec : a.tv_nsec > b.tv_nsec;
}

/* What libvirt has is usually the state from before the import.  It moves up one directory.
 * libvirt sets the new file's owner at the boot (src/qemu/qemu_tpm.c). */
static int to_libvirt(const struct image *from, const struct image *to, char *err, size_t err_bytes)
{
	char previous[PATH_MAX];

	if (!from->exists)
		return set_err(err, err_bytes, -ENOENT, "%s: %s", from->path, strerror(ENOENT));
	if (to->exists && is_later(to->mtime, from->mtime))
		return set_err(err, err_bytes, -EEXIST,
			       "libvirt's TPM state %s is newer than %s: move it away if the guest "
			       "has not run under libvirt since",
			       to->path, from->path);
	snprintf(previous, sizeof(previous), "%.*s.%lld",
		 (int)(strlen(to->path) - strlen("/" LIBVIRT_TPM_FILE)), to->path,
		 (long long)to->mtime.tv_sec);
	if (to->exists && rename(to->path, previous) < 0)
		return set_err(err, err_bytes, -errno, "cannot rename %s: %s", to->path,
			       strerror(errno));
	if (from->state.bytes == 0)
		return 0;
	return private_file_write(to->path, from->data + from->state.offset, from->state.bytes, err,
				  err_bytes);
}

int tpm_copy_out(const char *disk, const char *uuid, char *err, size_t err_bytes)
{
	char state[256];

	snprintf(state, sizeof(state), LIBVIRT_TPM_DIR "/%s/tpm2/" LIBVIRT_TPM_FILE, uuid);
	return copy(disk, state, to_libvirt, err, err_bytes);
}
