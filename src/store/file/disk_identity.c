/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_identity.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/loop.h>
#include <linux/major.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include <xxhash.h>

#include "read_file.h"
#include "util.h"

#define VALUE_BYTES 256

/* The first one that a device has counts.  Linux: Documentation/ABI/testing/sysfs-block-dm and
 * sysfs-block-device, admin-guide/md.rst, drivers/nvme/host/sysfs.c, drivers/block/virtio_blk.c
 * and rbd.c. */
static const struct {
	const char *file, *label;
} attributes[] = {
	{ "dm/uuid", "UUID" },	       { "dm/name", "mapping" },
	{ "md/uuid", "array" },	       { "wwid", "WWID" },
	{ "device/wwid", "WWID" },     { "serial", "serial" },
	{ "device/serial", "serial" }, { "device/image_id", "RBD image" },
};

/* IEEE names only: "t10." and "nvme." are made of a model and a serial number, which the
 * drives of two virtual hosts share.  Multipath writes 2 for "eui." and 3 for "naa.". */
static const char *const global_prefixes[] = { "naa.", "eui.", "mpath-2", "mpath-3", "mpath-eui." };

static bool read_attribute(const char *dir, const char *name, char value[VALUE_BYTES])
{
	ssize_t n = read_file_start(value, VALUE_BYTES, "%s/%s", dir, name);

	while (n > 0 && (unsigned char)value[n - 1] <= ' ')
		n--;
	if (n <= 0)
		return false;
	replace_unprintable(value, (size_t)n);
	value[n] = '\0';
	return true;
}

static void set_identity(struct disk_identity *out, const char *label, const char *value)
{
	out->id = XXH3_64bits(value, strlen(value)) | 1;
	snprintf(out->text, sizeof(out->text), "%.12s %.80s", label, value);
	for (size_t i = 0; i < ARRAY_LEN(global_prefixes); i++)
		out->global |= strncmp(value, global_prefixes[i], strlen(global_prefixes[i])) == 0;
}

static void whole_device(const char *dir, struct disk_identity *out)
{
	char value[VALUE_BYTES];

	for (size_t i = 0; i < ARRAY_LEN(attributes); i++)
		if (read_attribute(dir, attributes[i].file, value)) {
			set_identity(out, attributes[i].label, value);
			return;
		}
}

/* A partition is its drive and its first sector: its UUID is content, and is restored with it. */
static void add_partition(const char *dir, struct disk_identity *out)
{
	char start[VALUE_BYTES];
	size_t n = strlen(out->text);

	if (out->id == 0 || !read_attribute(dir, "start", start))
		return;
	out->id = XXH3_64bits_withSeed(start, strlen(start), out->id) | 1;
	snprintf(out->text + n, sizeof(out->text) - n, " from sector %.20s", start);
}

void disk_identity_from_sysfs(const char *dir, struct disk_identity *out)
{
	char value[VALUE_BYTES], parent[PATH_MAX];

	*out = (struct disk_identity){ .text = "a device without a serial number" };
	if (!read_attribute(dir, "partition", value)) {
		whole_device(dir, out);
		return;
	}
	snprintf(parent, sizeof(parent), "%s/..", dir);
	whole_device(parent, out);
	add_partition(dir, out);
}

/* By the inode of its backing file, which a rename leaves alone. */
static bool loop_device(int fd, dev_t number, struct disk_identity *out)
{
	struct loop_info64 info = { 0 };
	char value[VALUE_BYTES];

	if (major(number) != LOOP_MAJOR || ioctl(fd, LOOP_GET_STATUS64, &info) != 0)
		return false;
	snprintf(value, sizeof(value), "on inode %" PRIu64 " at %" PRIu64, (uint64_t)info.lo_inode,
		 (uint64_t)info.lo_offset);
	*out = (struct disk_identity){ 0 };
	set_identity(out, "loop device", value);
	return true;
}

int disk_identity_of(const struct disk_file *f, struct disk_identity *out)
{
	char dir[64];
	struct stat st;

	*out = (struct disk_identity){ .text = "unknown" };
	if (fstat(f->fd, &st) != 0)
		return -errno;
	if (!f->device) {
		out->id = disk_file_identity(f);
		if (out->id == 0)
			return -EIO;
		snprintf(out->text, sizeof(out->text), "inode %ju", (uintmax_t)st.st_ino);
	} else if (!loop_device(f->fd, st.st_rdev, out)) {
		snprintf(dir, sizeof(dir), "/sys/dev/block/%u:%u", major(st.st_rdev),
			 minor(st.st_rdev));
		disk_identity_from_sysfs(dir, out);
	}
	return 0;
}
