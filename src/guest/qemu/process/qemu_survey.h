/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qemu_survey.h - all that is read from files before a QEMU starts, as the work of a disk_job.h. */
#ifndef REMUS_QEMU_SURVEY_H
#define REMUS_QEMU_SURVEY_H

#include <limits.h>

#include "qemu_blocks.h"
#include "qemu_images.h"
#include "qemu_program.h"

enum qemu_survey_scope {
	SURVEY_IMAGES = 0, /* these alone, which never fails */
	SURVEY_STANDBY,	   /* also the program, the firmware and the UEFI variables */
	SURVEY_BOOT,	   /* also whether the disks can boot */
};

struct qemu_survey {
	/* the question */
	enum qemu_survey_scope scope;
	enum qemu_images_stage stage;
	bool self_contained;
	uint16_t resizes;
	bool doubted;		  /* the program is probed even if its file is the same */
	const char *preload;	  /* lives as long as the process; may be NULL */
	char bios_name[PATH_MAX]; /* qemu_firmware_name() */

	/* as last known, and then as found */
	struct qemu_program program;
	char bios_path[PATH_MAX]; /* "": unknown */

	/* the answer */
	bool probed;
	struct qemu_images images;
	struct qemu_blocks blocks;
	uint8_t *firmware; /* the BIOS, or UEFI's code; whoever takes it sets this to NULL */
	size_t firmware_bytes;
	int firmware_rc;       /* of reading it */
	char no_firmware[512]; /* why its file was not found; "" */
};

/* disk_job_kind.work and .release.  Beyond SURVEY_IMAGES it waits until the last memory is freed. */
int qemu_survey_make(const struct vm_config *c, void *survey, char *err, size_t err_bytes);
void qemu_survey_free(void *survey);

#endif
