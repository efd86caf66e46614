/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_uefi_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <xxhash.h>

#include "qemu_firmware.h"
#include "read_file.h"
#include "util.h"

uint64_t uefi_digest(const uint8_t *data, size_t bytes)
{
	return XXH3_64bits(data, bytes) | 1;
}

static void name_copy(char path[PATH_MAX], const struct vm_config *cfg, const char *end)
{
	snprintf(path, PATH_MAX, "%s/%s.firmware%s", cfg->run_dir, cfg->name, end);
}

static void describe(struct uefi_copy *c, const struct vm_config *cfg, const uint8_t *data,
		     size_t bytes)
{
	name_copy(c->path, cfg, "");
	c->digest = uefi_digest(data, bytes);
	c->bytes = (uint32_t)bytes;
}

/* No sync: the guest does not survive this host either. */
int uefi_copy_store(struct uefi_copy *c, const struct vm_config *cfg, const uint8_t *data,
		    size_t bytes)
{
	char path[PATH_MAX], draft[PATH_MAX];
	int fd, rc;

	if (bytes == 0 || bytes > QEMU_FIRMWARE_MAX)
		return -EINVAL;
	name_copy(path, cfg, "");
	name_copy(draft, cfg, ".new");
	fd = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0)
		return -errno;
	rc = write_fully(fd, data, bytes);
	if (close(fd) < 0 && rc == 0)
		rc = -errno;
	if (rc == 0 && rename(draft, path) < 0)
		rc = -errno;
	if (rc == 0)
		describe(c, cfg, data, bytes);
	else
		unlink(draft);
	return rc;
}

int uefi_read(const char *path, uint8_t **data, size_t *bytes)
{
	char *text = NULL;
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	int rc = fd < 0 ? -errno : read_to_end(fd, QEMU_FIRMWARE_MAX, &text, bytes);

	if (fd >= 0)
		close(fd);
	*data = (uint8_t *)text;
	return rc;
}

int uefi_copy_find(struct uefi_copy *c, const struct vm_config *cfg)
{
	char left[PATH_MAX];
	uint8_t *data;
	size_t bytes = 0;
	int rc;

	name_copy(left, cfg, "");
	rc = uefi_read(left, &data, &bytes);
	if (rc == 0)
		describe(c, cfg, data, bytes);
	free(data);
	return rc;
}

int uefi_copy_read(const struct uefi_copy *c, uint8_t *out)
{
	int fd = open(c->path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd < 0 ? -errno : read_fully(fd, out, c->bytes);

	if (fd >= 0)
		close(fd);
	return n < 0 ? (int)n : (size_t)n == c->bytes ? 0 : -ENODATA;
}

void uefi_copy_remove(struct uefi_copy *c)
{
	if (c->digest != 0)
		unlink(c->path);
	*c = (struct uefi_copy){ 0 };
}
