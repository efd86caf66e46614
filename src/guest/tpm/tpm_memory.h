/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tpm_memory.h - TPM_FD_MEMORY: all that a successor needs, whenever remus-tpm is killed.
 *
 * A request stays in its socket while it is executed, so a successor executes it again.  One store then
 * makes the new state and the reply valid together:
 *
 *	IDLE --executed--> ANSWERED --the request is read--> CONSUMED --the reply is sent--> IDLE
 *
 * QEMU sends no second request on a channel before it has the reply.  sendfile() advances the file's
 * offset by exactly what it has sent.  So each step can be repeated.
 */
#ifndef REMUS_TPM_MEMORY_H
#define REMUS_TPM_MEMORY_H

#include <stdatomic.h>

#include "swtpm.h"
#include "tpm_wire.h"

enum tpm_channel { TPM_CONTROL, TPM_DATA, TPM_CHANNELS };
enum tpm_phase { TPM_IDLE = 0, TPM_ANSWERED, TPM_CONSUMED };

struct tpm_position {
	bool second; /* of `states` */
	bool on;
	uint8_t locality, phase;
};

struct tpm_memory {
	_Atomic uint32_t layout, writes; /* tpm_wire.h */
	_Atomic struct tpm_position position;
	unsigned int successors; /* since the last rest */
	enum tpm_channel channel;
	size_t request_bytes, reply_bytes;
	char problem[TPM_PROBLEM_BYTES];
	struct tpm_state states[2];
	/* A socket refers to these pages until QEMU has read them. */
	uint8_t reply[TPM_CHANNELS][SWTPM_WORDS_MAX * sizeof(uint32_t) + TPM_STATE_MAX];
};

/* 1: it is a predecessor's; 0: it is new; -ENOTRECOVERABLE; another -errno. */
int tpm_memory_map(struct tpm_memory **out);

/* A request of so many bytes is in the socket of that channel.  0 or -errno. */
int tpm_reply_begin(struct tpm_memory *m, enum tpm_channel channel, size_t request_bytes);
void tpm_reply_add(struct tpm_memory *m, const void *data, size_t bytes);
/* Leads from any phase to TPM_IDLE.  0 or -errno. */
int tpm_reply_deliver(struct tpm_memory *m, int socket);

#endif
