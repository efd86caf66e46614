/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tpm_image.h - the disk with a TPM's permanent state (bus=tpm).  Takes any bytes (S8).
 *
 * The format is that of swtpm's `--tpmstate backend-uri=file://` (swtpm_nvstore_linear.h, the same
 * from 0.7 to 0.10): a header that says where the state is.  So swtpm can use the disk directly.  A
 * disk may also begin with the state itself, a copy of tpm2-00.permall, or be blank.
 *
 * A new state never overwrites the current one.  It goes to the other half of the disk, and then
 * one sector, the header, points to it.
 */
#ifndef REMUS_TPM_IMAGE_H
#define REMUS_TPM_IMAGE_H

#include <stddef.h>
#include <stdint.h>

#define TPM_IMAGE_BYTES (1u << 20) /* the rest of a larger disk is unused */
#define TPM_IMAGE_HEADER_BYTES 512
#define TPM_STATE_MAX (256u << 10) /* libtpms 0.9 has 173 KiB of NVRAM */

struct tpm_extent {
	uint32_t offset, bytes; /* no bytes: the TPM is not manufactured yet */
};

/* Finds the state.  NULL, or why that fails, as the rest of a line that begins with the path. */
const char *tpm_image_locate(const uint8_t header[TPM_IMAGE_HEADER_BYTES], struct tpm_extent *out);
/* The same, and the state has to be an unencrypted one of a TPM 2.0. */
const char *tpm_image_parse(const uint8_t image[TPM_IMAGE_BYTES], struct tpm_extent *out);

/* Where a state of up to TPM_STATE_MAX bytes does not overlap `current`. */
uint32_t tpm_image_next_offset(struct tpm_extent current);
void tpm_image_make_header(uint8_t header[TPM_IMAGE_HEADER_BYTES], struct tpm_extent state);

/* May a guest boot with this file or device?  0, or -errno with a line: -EMEDIUMTYPE for
 * its content or mode; -ENODATA if it is blank and too small, as a new backup's is. */
int tpm_image_check(const char *path, char *err, size_t err_bytes);

#endif
