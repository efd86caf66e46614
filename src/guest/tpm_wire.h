/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * tpm_wire.h - how remusd starts remus-tpm, the process between QEMU and swtpm.
 *
 *	remus-tpm USER [SOCKET EXPORT]
 *
 * USER is the number of the user that it becomes; 0: it stays root.  The store's export has the
 * TPM's permanent state.  Without one it serves a trial: it stores nothing, and refuses a device
 * state that swtpm cannot load.
 */
#ifndef REMUS_TPM_WIRE_H
#define REMUS_TPM_WIRE_H

#define TPM_ENGINE "swtpm" /* looked up in PATH */
#define TPM_PROBLEM_BYTES 256

/* An upgrade may bring a successor of another build: a new layout needs a new number. */
#define TPM_LAYOUT 2u
#define TPM_WRITES_OFFSET 4

/* A backup's store takes no write, so remusd has them withheld while QEMU loads a state there. */
enum tpm_writes {
	TPM_WRITES = 0,
	TPM_WITHHOLDS,
	TPM_CATCHES_UP, /* and a byte on TPM_FD_PROBLEM; remus-tpm then stores, and sets TPM_WRITES */
};

enum tpm_fd {
	TPM_FD_QEMU = 3, /* stream socket: the control channel of QEMU's TPM back end */
	/* SOCK_SEQPACKET: a text with its NUL whenever it changes, and before the reply to QEMU that
	 * it explains: why the TPM does not work; "": it works again. */
	TPM_FD_PROBLEM,
	/* The rest lets a successor take the place of a killed remus-tpm.
	 * A memfd, empty at first: the TPM's state.  Its first uint32_t is TPM_LAYOUT while a
	 * successor could go on, and else 0.  The second is an enum tpm_writes. */
	TPM_FD_MEMORY,
	/* A pair of SOCK_SEQPACKET, whose one message holds the data channel that QEMU has sent. */
	TPM_FD_LOCKER_IN,
	TPM_FD_LOCKER_OUT,
	TPM_FD_END,
};

#endif
