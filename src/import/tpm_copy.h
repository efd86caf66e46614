/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tpm_copy.h - copies a TPM's state between libvirt's file and a disk with bus=tpm.
 *
 * Both functions can be repeated, and neither destroys a state.  0, or -errno with a line.
 */
#ifndef REMUS_TPM_COPY_H
#define REMUS_TPM_COPY_H

#include <stddef.h>

/* Of the system daemon: DIR/UUID/tpm2/FILE (libvirt's src/qemu/qemu_tpm.c). */
#define LIBVIRT_TPM_DIR "/var/lib/libvirt/swtpm"
#define LIBVIRT_TPM_FILE "tpm2-00.permall"

/* A missing `state` gives a blank disk, and 1: libvirt creates it at the first boot. */
int tpm_copy_in(const char *state, const char *disk, char *err, size_t err_bytes);
/* Its refusals, without the copy. */
int tpm_check_in(const char *state, const char *disk, char *err, size_t err_bytes);
int tpm_copy_out(const char *disk, const char *uuid, char *err, size_t err_bytes);

#endif
