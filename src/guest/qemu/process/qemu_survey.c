/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_survey.h"

#include <stdio.h>
#include <stdlib.h>

#include "disk_image.h"
#include "qemu_files.h"
#include "qemu_firmware.h"
#include "qemu_process.h"
#include "qemu_uefi.h"
#include "qemu_uefi_copy.h"
#include "ram_free.h"
#include "tpm_image.h"

static void probe_again(const struct vm_config *c, struct qemu_survey *s)
{
	struct qemu_program now;
	char err[256]; /* the start that follows fails too, and says why */

	s->probed = (s->doubted || qemu_program_stamp(qemu_binary_of(c)) != s->program.stamp) &&
		    qemu_program_probe(&now, c, s->preload, err, sizeof(err)) == 0;
	if (s->probed)
		s->program = now;
}

static void read_bios(const struct vm_config *c, struct qemu_survey *s)
{
	char *path = !s->probed ? NULL :
				  qemu_firmware_find(qemu_binary_of(c), s->bios_name,
						     s->no_firmware, sizeof(s->no_firmware));

	if (path != NULL)
		snprintf(s->bios_path, sizeof(s->bios_path), "%s", path);
	free(path);
	if (s->bios_path[0] != '\0')
		s->firmware_rc = qemu_firmware_read(s->bios_path, &s->firmware, &s->firmware_bytes);
}

static void read_uefi(const struct vm_config *c, struct qemu_survey *s)
{
	const char *path = qemu_uefi_path(c, s->no_firmware, sizeof(s->no_firmware));

	if (path != NULL)
		s->firmware_rc = uefi_read(path, &s->firmware, &s->firmware_bytes);
}

static int check_disks(const struct vm_config *c, char *err, size_t err_bytes)
{
	const struct vm_disk *tpm = vm_config_tpm(c);
	int rc = disk_images_bootable(c, err, err_bytes);

	return rc < 0 || tpm == NULL ? rc : tpm_image_check(tpm->path[c->self], err, err_bytes);
}

int qemu_survey_make(const struct vm_config *c, void *survey, char *err, size_t err_bytes)
{
	struct qemu_survey *s = survey;
	int rc;

	qemu_images_plan(c, s->stage, s->self_contained, &s->images);
	s->images.resizes = s->resizes;
	if (s->scope == SURVEY_IMAGES)
		return 0;
	ram_await_freed();
	probe_again(c, s);
	if (vm_config_uefi(c))
		read_uefi(c, s);
	else
		read_bios(c, s);
	rc = s->scope == SURVEY_BOOT ? check_disks(c, err, err_bytes) : 0;
	return rc < 0 ? rc : qemu_blocks_of(c, &s->blocks, err, err_bytes);
}

void qemu_survey_free(void *survey)
{
	free(((struct qemu_survey *)survey)->firmware);
}
