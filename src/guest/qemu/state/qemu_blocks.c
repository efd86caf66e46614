/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_blocks.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "disk_image.h"
#include "tracker_maps.h"
#include "util.h"

#define FLASH_SECTOR 4096
/* pc.rom has this size, and so has isa-bios (hw/i386/pc.c, x86.c). */
#define ROM_BYTES 131072

/* Where a block of so many bytes would not be the only one. */
static int check_flash(const struct vm_config *cfg, const struct vm_disk *d, uint64_t bytes,
		       char *err, size_t err_bytes)
{
	const char *path = d->path[cfg->self];

	if (bytes == ROM_BYTES)
		return set_err(err, err_bytes, -EINVAL,
			       "%s has the variables of an older, 2 MB firmware: use the 4 MB "
			       "firmware and its OVMF_VARS_4M.fd", path);
	if (bytes == 0 || bytes % FLASH_SECTOR != 0 || bytes > VM_FLASH_MAX)
		return set_err(err, err_bytes, -EINVAL,
			       "%s is not a UEFI variable store, such as a copy of "
			       "OVMF_VARS_4M.fd: it has %" PRIu64 " bytes", path, bytes);
	return 0;
}

int qemu_blocks_of(const struct vm_config *cfg, struct qemu_blocks *out, char *err,
		   size_t err_bytes)
{
	uint64_t at = cfg->memory_bytes;
	const struct vm_disk *flash = vm_config_flash(cfg);
	struct disk_image i;
	int rc;

	memset(out, 0, sizeof(*out));
	if (cfg->display != NULL) {
		out->block[out->n++] = (struct qemu_block){
			"the video memory", vm_config_vram_bytes(cfg), at };
		at += vm_config_vram_bytes(cfg);
	}
	if (flash == NULL)
		return 0;
	rc = disk_image_look(flash->path[cfg->self], &i);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s: %s", flash->path[cfg->self], strerror(-rc));
	rc = check_flash(cfg, flash, i.bytes, err, err_bytes);
	if (rc == 0)
		out->block[out->n++] = (struct qemu_block){ "the UEFI variables",
							    i.bytes, at };
	return rc;
}

uint64_t qemu_blocks_flash(const struct qemu_blocks *b)
{
	const struct qemu_block *last = b->n == 0 ? NULL : &b->block[b->n - 1];

	return last == NULL || last->bytes > VM_FLASH_MAX ? 0 : last->bytes;
}

void qemu_blocks_env(const struct qemu_blocks *b, int fd, enum qemu_blocks_use use, char *out,
		     size_t bytes)
{
	size_t at = (size_t)snprintf(out, bytes, "REMUS_BLOCKS=%d:%s", fd,
				     use == BLOCKS_TRIAL ? "private" : "shared");

	for (unsigned int i = 0; i < b->n && at < bytes; i++)
		at += (size_t)snprintf(out + at, bytes - at, "%c%" PRIu64 "@%" PRIu64,
				       i == 0 ? ':' : ',', b->block[i].bytes, b->block[i].offset);
	if (use == BLOCKS_STANDBY && at < bytes)
		snprintf(out + at, bytes - at, ";late");
}

static bool is_mapped(const struct qemu_block *b, const struct ram_maps *m)
{
	for (size_t i = 0; i < m->n; i++) {
		uint64_t from = m->map[i].first_gfn * REMUS_PAGE_SIZE;

		if (from <= b->offset && b->offset + b->bytes <=
					 from + m->map[i].end - m->map[i].start)
			return true;
	}
	return false;
}

int qemu_blocks_check(const struct qemu_blocks *b, const struct tracker_target *t, char *err,
		      size_t err_bytes)
{
	struct ram_maps maps;
	int rc;

	if (b->n == 0)
		return 0;
	rc = ram_maps_read(&maps, t, err, err_bytes);
	for (unsigned int i = 0; i < b->n && rc == 0; i++)
		if (!is_mapped(&b->block[i], &maps))
			rc = set_err(err, err_bytes, -ENXIO, "%s cannot be replicated with this "
				     "QEMU: it is not where libremus-track.so puts it",
				     b->block[i].what);
	return rc;
}
