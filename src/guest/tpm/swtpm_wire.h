/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * swtpm_wire.h - the control channel between QEMU and swtpm, as far as QEMU 7.2, 10.0 and 11.1 use
 * it (backends/tpm/tpm_emulator.c; swtpm_ioctls(3), the same from swtpm 0.7 to 0.10).
 *
 * A request is a command and its arguments, and a reply is a result (0: success) and its values.
 * All are big-endian words of 32 bits.  TPM commands and responses have a socket of their own.
 */
#ifndef REMUS_SWTPM_WIRE_H
#define REMUS_SWTPM_WIRE_H

#include <stdint.h>

#include "timed_io.h"
#include "tpm_image.h"

enum swtpm_command {
	SWTPM_GET_CAPABILITY = 1, /* -> a bit for each command */
	SWTPM_INIT = 2,		  /* flags */
	SWTPM_SHUTDOWN = 3,
	SWTPM_GET_ESTABLISHED = 4,    /* -> a flag */
	SWTPM_SET_LOCALITY = 5,	      /* the locality, in the first byte */
	SWTPM_RESET_ESTABLISHED = 11, /* the same */
	SWTPM_GET_BLOB = 12,	      /* flags, type, offset -> flags, bytes, bytes; the blob */
	SWTPM_SET_BLOB = 13,	      /* flags, type, bytes; the blob */
	SWTPM_STOP = 14,
	SWTPM_SET_DATA_FD = 16,	    /* the descriptor comes with it */
	SWTPM_SET_BUFFER_SIZE = 17, /* bytes -> bytes, minimum, maximum */
};

#define SWTPM_WORDS_MAX 4
#define SWTPM_INIT_RESUME 1 /* "delete the volatile state" once it is loaded */
#define SWTPM_FAILED 9
#define SWTPM_NO_BLOB 0x800

/* A TPM 2.0 has no third one. */
enum swtpm_blob_type { SWTPM_PERMANENT = 1, SWTPM_VOLATILE = 2 };

struct tpm_blob {
	uint32_t bytes;
	uint8_t data[TPM_STATE_MAX];
};

#define TPM_MESSAGE_MAX 4096 /* the buffer of tpm-tis, and libtpms' default */
#define TPM_MESSAGE_HEADER 10

/* A TPM command or response: u16 tag, u32 bytes, u32 code, and the rest. */
struct tpm_message {
	uint32_t bytes;
	uint8_t data[TPM_MESSAGE_MAX];
};

/* As its header has it. */
uint32_t tpm_message_size(const struct tpm_message *m);

/* These return 0, what timed_io.h returns, or -EPROTO for a size that is out of range. */
int swtpm_read_words(int fd, uint32_t *words, size_t n, struct time_budget *b);
int swtpm_write_words(int fd, const uint32_t *words, size_t n, struct time_budget *b);
int tpm_blob_read(int fd, struct tpm_blob *out, uint32_t bytes, struct time_budget *b);
int tpm_message_read(int fd, struct tpm_message *out, struct time_budget *b);

#endif
