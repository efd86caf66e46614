/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_tpm.h - the TPM of one QEMU: its device, and the process remus-tpm (tpm_wire.h).
 *
 * The TPM's whole state is part of QEMU's device state.  The permanent part is also on the disk
 * with bus=tpm, which a QEMU that waits does not touch before it loads a device state.
 */
#ifndef REMUS_QEMU_TPM_H
#define REMUS_QEMU_TPM_H

#include <qb/qbloop.h>

#include "qemu_cmdline.h"
#include "qemu_words.h"

struct qemu_tpm;

/* What a QEMU of this MACHINE_VERSION() needs, for struct qemu_start. */
enum qemu_tpm_device qemu_tpm_device(const struct vm_config *cfg, uint32_t version);
void qemu_tpm_words(struct qemu_words *w, const struct qemu_start *s);

/* For the QEMU that `s` describes, which gets *qemu_fd; the caller closes that.  Without a TPM,
 * *out is NULL and *qemu_fd is -1.  0, or -errno with a line. */
int qemu_tpm_start(struct qemu_tpm **out, qb_loop_t *loop, const struct qemu_start *s, int *qemu_fd,
		   char *err, size_t err_bytes);
/* The rest allows NULL.  Why the TPM does not work; "": it does.  Logs each change. */
const char *qemu_tpm_problem(struct qemu_tpm *t);
/* remus-tpm has exited without a successor, and this QEMU will never have a TPM again. */
bool qemu_tpm_lost(const struct qemu_tpm *t);
/* QEMU is to load a state while the store is a backup's.  False: this remus-tpm would write to it. */
bool qemu_tpm_withhold(struct qemu_tpm *t);
/* The store has taken over.  False: remus-tpm is storing what it has withheld; ask again. */
bool qemu_tpm_catch_up(struct qemu_tpm *t);
/* For sandbox.h, once the guest's QEMU has started. */
void qemu_tpm_inspect(const struct qemu_tpm *t);
void qemu_tpm_free(struct qemu_tpm *t);

#endif
