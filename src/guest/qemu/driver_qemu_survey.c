/* SPDX-License-Identifier: GPL-2.0-or-later */
/* driver_qemu_survey.c - the driver reads files only by a qemu_survey.h, beside the loop. */
#include <stdio.h>

#include "disk_job.h"
#include "driver_qemu_priv.h"
#include "qemu_firmware.h"

static void on_survey(void *ctx, void *survey, int rc, const char *err)
{
	struct driver *d = ctx;

	d->qemu.surveyed(d, survey, rc, err);
}

void qemu_survey(struct driver *d, enum qemu_survey_scope scope, enum qemu_images_stage stage,
		 qemu_surveyed_fn *then)
{
	static const struct disk_job_kind kind = { qemu_survey_make, on_survey, qemu_survey_free,
						   sizeof(struct qemu_survey) };
	struct qemu_survey s = {
		.scope = scope,
		.stage = stage,
		.self_contained = d->guest.self_contained,
		.resizes = d->guest.tail.resizes,
		.images.resizes = d->guest.tail.resizes,
		.doubted = d->host.doubted,
		.preload = d->host.preload,
		.program = d->host.program,
	};

	snprintf(s.bios_name, sizeof(s.bios_name), "%s", qemu_firmware_name(d->cfg->qemu_args));
	snprintf(s.bios_path, sizeof(s.bios_path), "%s", d->host.firmware_path);
	disk_job_cancel(&d->qemu.survey);
	d->qemu.surveyed = then;
	if (scope == SURVEY_IMAGES && d->cfg->disks == 0) /* a takeover waits for no thread */
		then(d, &s, 0, "");
	else
		disk_job_run(&d->qemu.survey, &kind, qemu_view(d), &s, d);
}
