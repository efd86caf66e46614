/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qemu_models.h - the CPU models that this host can run. */
#ifndef REMUS_QEMU_MODELS_H
#define REMUS_QEMU_MODELS_H

#include <jansson.h>
#include <stddef.h>

#include "vm_config.h"

/* An array of the versioned names ("Haswell-v4") of the 64-bit models that `binary` can give a
 * guest completely, the one with the most features first.  It runs QEMU twice, without a machine,
 * for at most 30 s each.  NULL, with a line in `err`: QEMU did not answer. */
json_t *qemu_models(const char *binary, enum vm_accel accel, char *err, size_t err_bytes);

#endif
