/* SPDX-License-Identifier: GPL-2.0-or-later */
/* firmware_fit.h - the part of host_fit() on UEFI, Secure Boot and the TPM. */
#ifndef REMUS_FIRMWARE_FIT_H
#define REMUS_FIRMWARE_FIT_H

#include "host_fit.h"

/* A missing disk is left to disk_fit().  False: QEMU cannot start with this UEFI firmware. */
bool firmware_fit(const struct vm_config *c, int self, host_fit_fn *tell, void *ctx);

#endif
