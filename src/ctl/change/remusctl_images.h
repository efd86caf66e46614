/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_images.h - which disks snapshot and restore mean, and the image of each. */
#ifndef REMUS_REMUSCTL_IMAGES_H
#define REMUS_REMUSCTL_IMAGES_H

#include <limits.h>

#include "remusctl.h"
#include "vm_config.h"

struct image {
	const struct vm_disk *disk;
	char path[PATH_MAX];
	char part[PATH_MAX]; /* its name meanwhile, where the file system wants one */
	int fd;
};

struct images {
	struct image of[VM_DISKS_MAX];
	unsigned int n;
};

/* By --disk and the command's word; no file is opened. */
enum ctl_exit images_choose(const struct ctl *ctl, const struct vm_config *cfg, struct images *v,
			    char *err, size_t err_bytes);

#endif
