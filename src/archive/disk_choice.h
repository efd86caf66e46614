/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_choice.h - which disks snapshot and restore mean, and the image of each. */
#ifndef REMUS_DISK_CHOICE_H
#define REMUS_DISK_CHOICE_H

#include <limits.h>

#include "command/command.h"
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

/* `out` is an image or a directory, and `disk` a path or NULL; no file is opened. */
enum ctl_exit images_choose(const char *out, const char *disk, const struct vm_config *cfg,
			    struct images *v, char *err, size_t err_bytes);

#endif
