/* SPDX-License-Identifier: GPL-2.0-or-later */
/* import_tpm.h - Secure Boot and the TPM of an imported VM. */
#ifndef REMUS_IMPORT_TPM_H
#define REMUS_IMPORT_TPM_H

#include "machine.h"

/* The firmware was a build with Secure Boot.  After import_machine_type(). */
void import_secure_boot(struct import_machine *m);

/* A TPM 2.0 whose state begins the image `path` of `format`.  A note has the command that copies
 * it: the old VM may still run, and the original stays as it is. */
void import_tpm(struct import_machine *m, const char *path, const char *format);
/* A TPM 2.0 whose contents cannot be carried over. */
void import_tpm_empty(struct import_machine *m, const char *why);
/* A TPM that the VM loses. */
void import_no_tpm(struct import_machine *m, const char *what, const char *why);

#endif
