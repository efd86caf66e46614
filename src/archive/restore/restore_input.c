/* SPDX-License-Identifier: GPL-2.0-or-later */
/* restore_input.c - what a restore has been given; see restore.h.  Any bytes can be a raw disk, so a
 * file is an image unless it is known to be something else. */
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/archive.h"
#include "archive/archive_days.h"
#include "child_run.h"
#include "disk_image.h"
#include "read_file.h"
#include "restore.h"
#include "util.h"

#define START_BYTES 4096
#define TEXT_BYTES_MAX 262144
#define FOOTER_BYTES 512

enum content {
	CONTENT_IMAGE,
	CONTENT_TAR,
	CONTENT_PACKED,	 /* `name` is the program that unpacks it */
	CONTENT_FOREIGN, /* `name` is qemu-img's for the format */
	CONTENT_TEXT,
};

#define MAGIC(text) text, sizeof(text) - 1

/* As file(1) knows them.  An offset below 0 counts from the end. */
static const struct signature {
	enum content content;
	int at;
	const char *name, *magic;
	size_t bytes;
} signatures[] = {
	{ CONTENT_TAR, 257, "tar", MAGIC("ustar") },
	{ CONTENT_PACKED, 0, "gzip", MAGIC("\x1f\x8b\x08") },
	{ CONTENT_PACKED, 0, "xz", MAGIC("\xfd\x37zXZ\0") },
	{ CONTENT_PACKED, 0, "zstd", MAGIC("\x28\xb5\x2f\xfd") },
	{ CONTENT_PACKED, 0, "zstd", MAGIC("\x50\x2a\x4d\x18") }, /* pzstd's first frame */
	{ CONTENT_PACKED, 4, "bzip2", MAGIC("1AY&SY") },
	{ CONTENT_PACKED, 0, "lz4", MAGIC("\x04\x22\x4d\x18") },
	{ CONTENT_PACKED, 0, "lzip", MAGIC("LZIP") },
	{ CONTENT_PACKED, 0, "lzop", MAGIC("\x89LZO\0") },
	{ CONTENT_PACKED, 0, "unzip", MAGIC("PK\x03\x04") },
	{ CONTENT_PACKED, 0, "7z", MAGIC("7z\xbc\xaf\x27\x1c") },
	{ CONTENT_PACKED, 0, "cpio", MAGIC("07070") },
	{ CONTENT_PACKED, 0, "cpio", MAGIC("\xc7\x71") },
	{ CONTENT_PACKED, 0, "vma", MAGIC("VMA\0") },
	{ CONTENT_PACKED, 0, "age", MAGIC("age-encryption.org/") },
	{ CONTENT_PACKED, 0, "openssl", MAGIC("Salted__") },
	{ CONTENT_PACKED, 0, "gpg", MAGIC("-----BEGIN PGP") },
	{ CONTENT_FOREIGN, 0, "vmdk", MAGIC("KDMV") },
	{ CONTENT_FOREIGN, 0, "vmdk", MAGIC("# Disk DescriptorFile") },
	{ CONTENT_FOREIGN, 64, "vdi", MAGIC("\x7f\x10\xda\xbe") },
	{ CONTENT_FOREIGN, 0, "vhdx", MAGIC("vhdxfile") },
	{ CONTENT_FOREIGN, -FOOTER_BYTES, "vpc", MAGIC("conectix") },
	{ CONTENT_FOREIGN, 0, "qed", MAGIC("QED\0") },
	{ CONTENT_FOREIGN, 0, "qcow", MAGIC("QFI\xfb\0\0\0\x01") },
	{ CONTENT_FOREIGN, 0, "parallels", MAGIC("WithoutFreeSpace") },
	{ CONTENT_FOREIGN, 0, "parallels", MAGIC("WithouFreSpacExt") },
};

static bool is_text(const uint8_t *start, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (start[i] < ' ' && start[i] != '\n' && start[i] != '\r' && start[i] != '\t')
			return false;
	return memchr(start, '\n', n) != NULL;
}

static int sniff(struct restore *r, const char *path, const struct signature **out)
{
	static const struct signature image = { .content = CONTENT_IMAGE };
	static const struct signature text = { .content = CONTENT_TEXT };
	uint8_t ends[FOOTER_BYTES + START_BYTES] = { 0 }, *start = ends + FOOTER_BYTES;
	struct disk_image found;
	int fd, rc = disk_image_peek(path, &found);
	ssize_t n;

	*out = &image;
	if (rc == -EINVAL)
		return set_err(ERR(r), rc,
			       "%s: neither a file nor a block device; a stream is read from '-'",
			       path);
	if (rc < 0)
		return set_err(ERR(r), rc, "%s: %s", path, strerror(-rc));
	fd = open(path, O_RDONLY | O_CLOEXEC);
	n = fd < 0 ? -1 : pread(fd, start, START_BYTES, 0);
	/* The end of a qcow2 image is the guest's data. */
	if (n < 0 || (n >= FOOTER_BYTES && !found.qcow2 &&
		      pread(fd, ends, FOOTER_BYTES, (off_t)found.bytes - FOOTER_BYTES) < 0))
		rc = set_err(ERR(r), -errno, "%s: %s", path, strerror(errno));
	if (fd >= 0)
		close(fd);
	if (rc < 0)
		return rc;
	if (found.bytes <= TEXT_BYTES_MAX && is_text(start, (size_t)n))
		*out = &text;
	for (const struct signature *s = signatures; s < signatures + ARRAY_LEN(signatures); s++)
		if (memcmp(start + s->at, s->magic, s->bytes) == 0) {
			*out = s;
			break;
		}
	return 0;
}

static int refuse_content(struct restore *r, const char *path, const struct signature *s)
{
	switch (s->content) {
	case CONTENT_IMAGE:
		break;
	case CONTENT_TAR:
		return set_err(
			ERR(r), -EMEDIUMTYPE,
			"%s is a tar file, but no whole stream of 'remusctl snapshot': if that has written "
			"it, it was cut short, so use another; otherwise unpack it, and name the archive "
			"or image in it",
			path);
	case CONTENT_PACKED:
		return set_err(
			ERR(r), -EMEDIUMTYPE,
			"%s is compressed or packed, not a disk image: unpack it with %s first",
			path, s->name);
	case CONTENT_FOREIGN:
		return set_err(ERR(r), -EMEDIUMTYPE,
			       "%s is a %s image: convert it to the disk's format with "
			       "'qemu-img convert -f %s'",
			       path, s->name, s->name);
	case CONTENT_TEXT:
		return set_err(
			ERR(r), -EMEDIUMTYPE,
			"%s is text, not a disk image: name an image, or an archive's directory",
			path);
	}
	return 0;
}

int restore_input_check_image(struct restore *r, const char *path)
{
	const struct signature *s;
	int rc = sniff(r, path, &s);

	return rc < 0 ? rc : refuse_content(r, path, s);
}

/* tar seeks over the members, so a large file of another kind is not unpacked to find that out. */
static bool has_index(const char *tar)
{
	static const char member[] = "./" ARCHIVE_INDEX;
	char ignored[8];

	return archive_run(ARGS("tar", "--list", "--force-local", "--occurrence", "--file", tar,
				member),
			   CHILD_NULL, CHILD_NULL, ignored, sizeof(ignored)) == 0;
}

static int check_not_cut(struct restore *r, const char *dir)
{
	char path[PATH_MAX], text[sizeof(ARCHIVE_MARK_TEXT)];

	if (archive_is(dir) ||
	    read_file_start(text, sizeof(text), "%s", archive_path(path, dir, ARCHIVE_MARK)) < 0 ||
	    strcmp(text, ARCHIVE_MARK_TEXT) != 0)
		return 0;
	return set_err(ERR(r), -EMEDIUMTYPE,
		       "%s is from a stream that was cut short, and lacks " ARCHIVE_INDEX
		       ", so its disks are not whole: use another archive",
		       dir);
}

/* A file of this VM's archive has a checksum and an identity there.  1: it is one; or as restore.h. */
static int find_in_archive(struct restore *r, const char *path, struct restore_input *in)
{
	char real[PATH_MAX], copy[PATH_MAX], name[DISK_NAME_BYTES];
	const char *base;

	if (realpath(path, real) == NULL)
		return set_err(ERR(r), -errno, "%s: %s", path, strerror(errno));
	base = strrchr(real, '/') + 1;
	memcpy(copy, real, sizeof(copy));
	snprintf(in->dir, sizeof(in->dir), "%s", dirname(copy));
	if (!archive_is(in->dir))
		return strncmp(base, r->ctl->vm, strlen(r->ctl->vm)) == 0 &&
				       strstr(base, ".disk") != NULL ?
			       check_not_cut(r, in->dir) :
			       0;
	if (strcmp(base, ARCHIVE_INDEX) == 0)
		return set_err(ERR(r), -EMEDIUMTYPE,
			       "%s is only the index of an archive: name its directory, %s", path,
			       in->dir);
	for (int number = 0; number < VM_DISKS_MAX; number++) {
		snprintf(name, sizeof(name), "%s.disk%d", r->ctl->vm, number);
		if (strcmp(base, name) == 0) {
			memcpy(in->only, name, sizeof(name));
			return 1;
		}
	}
	return 0;
}

static bool has_images(const struct restore *r, const char *dir)
{
	char path[PATH_MAX];

	for (int i = 0; i < VM_DISKS_MAX; i++)
		if (snprintf(path, sizeof(path), "%s/%s.disk%d", dir, r->ctl->vm, i) < PATH_MAX &&
		    access(path, F_OK) == 0)
			return true;
	return false;
}

/* A schedule's directory stands for the VM's newest archive in it. */
static int find_in_schedule(struct restore *r, struct restore_input *in)
{
	json_t *newest = json_object();
	const int rc = archive_find_newest(in->dir, newest, ERR(r));
	const char *found = json_string_value(json_object_get(newest, r->ctl->vm));

	if (rc == 0 && found != NULL) {
		in->kind = INPUT_ARCHIVE;
		snprintf(in->dir, sizeof(in->dir), "%s", found);
		ctl_tell(NEWS_ASIDE, "%s: the newest archive is %s", r->ctl->vm, found);
	}
	json_decref(newest);
	return rc;
}

int restore_input_find(struct restore *r, struct restore_input *in)
{
	const char *path = r->args.input;
	const struct signature *s;
	struct stat st;
	int rc;

	*in = (struct restore_input){ .kind = INPUT_STREAM };
	if (strcmp(path, "-") == 0)
		return 0;
	if (stat(path, &st) == 0 && S_ISDIR(st.st_mode)) {
		in->kind = archive_is(path) ? INPUT_ARCHIVE : INPUT_DIRECTORY;
		snprintf(in->dir, sizeof(in->dir), "%s", path);
		rc = check_not_cut(r, path);
		return rc < 0 || in->kind == INPUT_ARCHIVE || has_images(r, path) ?
			       rc :
			       find_in_schedule(r, in);
	}
	in->kind = INPUT_ARCHIVE;
	rc = find_in_archive(r, path, in);
	if (rc != 0)
		return rc < 0 ? rc : 0;
	rc = sniff(r, path, &s);
	if (rc < 0)
		return rc;
	in->kind = s->content == CONTENT_TAR && has_index(path) ? INPUT_TAR : INPUT_IMAGE;
	return in->kind == INPUT_TAR ? 0 : refuse_content(r, path, s);
}

int restore_input_list(struct restore *r, const char *dir, struct saved_disks *s)
{
	char real[PATH_MAX];

	if (realpath(dir, real) == NULL)
		return set_err(ERR(r), -errno, "%s: %s", dir, strerror(errno));
	s->node = "";
	for (int number = 0; number < VM_DISKS_MAX; number++) {
		struct saved_disk *d = &s->of[s->n];
		struct disk_image found;
		struct stat st;
		int rc;

		snprintf(d->name, sizeof(d->name), "%s.disk%d", r->ctl->vm, number);
		if (lstat(archive_path(d->image, real, d->name), &st) < 0 && errno == ENOENT)
			continue;
		rc = restore_input_check_image(r, d->image);
		if (rc < 0)
			return rc;
		d->number = number;
		d->qcow2 = disk_image_peek(d->image, &found) == 0 && found.qcow2;
		/* `snapshot` sets it, in whole seconds. */
		s->taken_ms = (uint64_t)st.st_mtime * 1000 + 999;
		s->n++;
	}
	if (s->n == 0)
		return set_err(ERR(r), -ENOENT,
			       "%s has neither " ARCHIVE_INDEX
			       " nor an image %s.diskN: name the directory of one snapshot",
			       dir, r->ctl->vm);
	return 0;
}
