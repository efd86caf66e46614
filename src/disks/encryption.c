/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "encryption.h"

#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "read_file.h"

/* ZFS, a network share or a tmpfs has no block device to ask. */
enum at_rest { AT_REST_CLEAR, AT_REST_UNKNOWN, AT_REST_ENCRYPTED };

constexpr unsigned int LAYERS_MAX = 16;

static enum at_rest look_at_path(const char *path, unsigned int depth);
static enum at_rest look_at_device(const char *dir, unsigned int depth);

/* The weakest of the devices that match; clear if there is none. */
/* NOLINTNEXTLINE(misc-no-recursion): LAYERS_MAX bounds it */
static enum at_rest look_at_members(const char *dir, const char *pattern, unsigned int depth)
{
	enum at_rest weakest = AT_REST_ENCRYPTED;
	char path[PATH_MAX];
	glob_t found;

	snprintf(path, sizeof(path), "%s/%s", dir, pattern);
	if (glob(path, 0, nullptr, &found) != 0)
		return AT_REST_CLEAR;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		const enum at_rest member = look_at_device(found.gl_pathv[i], depth + 1);

		weakest = member < weakest ? member : weakest;
	}
	globfree(&found);
	return weakest;
}

/* cryptsetup begins its UUIDs with "CRYPT-" and the type; dm-verity and dm-integrity encrypt nothing.
 * LVM and MD list what is below them in slaves/, and a partition is in its device's directory. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static enum at_rest look_at_device(const char *dir, unsigned int depth)
{
	char text[PATH_MAX];

	if (depth > LAYERS_MAX || access(dir, F_OK) < 0)
		return AT_REST_UNKNOWN;
	if (read_file_start(text, sizeof(text), "%s/dm/uuid", dir) > 0 &&
	    strncmp(text, "CRYPT-", 6) == 0 && strncmp(text + 6, "VERITY", 6) != 0 &&
	    strncmp(text + 6, "INTEGRITY", 9) != 0)
		return AT_REST_ENCRYPTED;
	if (read_file_start(text, sizeof(text), "%s/partition", dir) > 0)
		return look_at_members(dir, "..", depth);
	if (read_file_start(text, sizeof(text), "%s/loop/backing_file", dir) > 0) {
		text[strcspn(text, "\n")] = '\0';
		return look_at_path(text, depth + 1);
	}
	return look_at_members(dir, "slaves/*", depth);
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static enum at_rest look_at_path(const char *path, unsigned int depth)
{
	char dir[64];
	struct statx st;
	bool is_device;

	if (statx(AT_FDCWD, path, 0, STATX_TYPE, &st) < 0)
		return AT_REST_UNKNOWN;
	if ((st.stx_attributes & STATX_ATTR_ENCRYPTED) != 0)
		return AT_REST_ENCRYPTED;
	is_device = S_ISBLK(st.stx_mode);
	snprintf(dir, sizeof(dir), "/sys/dev/block/%u:%u",
		 is_device ? st.stx_rdev_major : st.stx_dev_major,
		 is_device ? st.stx_rdev_minor : st.stx_dev_minor);
	return look_at_device(dir, depth);
}

bool encryption_is_bypassed(const struct vm_config *c, const char *disk_path)
{
	if (c->unencrypted_state != nullptr && strcmp(c->unencrypted_state, "allow") == 0)
		return false;
	return look_at_path(disk_path, 0) == AT_REST_ENCRYPTED &&
	       look_at_path(c->state_dir, 0) == AT_REST_CLEAR;
}
