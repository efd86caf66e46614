/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cd_image.h - a CD's file that is deleted, or whose NAS hangs, keeps no guest down.  The guest
 * gets an empty drive instead.
 */
#ifndef REMUS_CD_IMAGE_H
#define REMUS_CD_IMAGE_H

#include "vm_config.h"

constexpr unsigned int CD_PATIENCE_MS = 3000;

/* The disk is a CD that can be ejected, and the guest has something else to boot from. */
bool cd_is_optional(const struct vm_config *c, const struct vm_disk *d);

/* Could QEMU open the file now?  0; -ETIMEDOUT: its file system has not responded for
 * CD_PATIENCE_MS; or another -errno.  It blocks for at most that time, and not at all once a hang is
 * known.  Any thread may call it. */
[[nodiscard]] int cd_probe(const char *path);

#endif
