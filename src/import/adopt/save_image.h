/* SPDX-License-Identifier: GPL-2.0-or-later */
/* save_image.h - a preserved guest (kept.h) as a file for `virsh restore`. */
#ifndef REMUS_SAVE_IMAGE_H
#define REMUS_SAVE_IMAGE_H

#include "vm_config.h"

/* The guest stays preserved.  0, or -errno with a line. */
int save_image_write(const struct vm_config *c, unsigned int node, int fd, char *err,
		     size_t err_bytes);

#endif
