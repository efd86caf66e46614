/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_cmdline.h - a VM's definition as QEMU's command line.  Pure: no files,
 * no processes.
 */
#ifndef REMUS_QEMU_CMDLINE_H
#define REMUS_QEMU_CMDLINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "vm_config.h"


/* What it has no use for: it reads what its guest, and for a standby the peer, made. */
#define QEMU_SANDBOX "on,obsolete=deny,spawn=deny"
#define QEMU_SANDBOX_ROOT QEMU_SANDBOX ",elevateprivileges=deny"

/* How it is told to give up root, once its files are open and before it reads anything
 * (os_setup_post() in os-posix.c).  -runas is deprecated since 9.1, which has the other. */
enum qemu_leave {
	QEMU_STAYS_ROOT = 0,
	QEMU_RUN_WITH, /* -run-with user=UID:GID */
	QEMU_RUNAS,    /* -runas UID:GID */
};

/* Monitors for the commands of a checkpoint (driver_qemu_pause.c). */
enum qemu_pause_monitor { QEMU_STOP = 0, QEMU_SAVE, QEMU_PAUSE_MONITORS };

/* The descriptors that QEMU inherits, at these numbers in the new process. */
enum qemu_fd {
	QEMU_FD_QMP = 3,   /* stream socket: control */
	QEMU_FD_RAM = 4,   /* the guest's RAM file */
	QEMU_FD_STATE = 5, /* the file where it saves its device state */
	QEMU_FD_NET = 6,   /* datagram socket to the gate, of the first card */
	QEMU_FD_LOAD = 7,  /* pipe from which a standby loads its state */
	QEMU_FD_NETS = 8,  /* of the other cards: qemu_nic_pass() */
	QEMU_FD_PAUSE = QEMU_FD_NETS + VM_NICS_MAX - 1, /* stream sockets: more control */
	QEMU_FD_CLOCK = QEMU_FD_PAUSE + QEMU_PAUSE_MONITORS, /* clock_preload.h */
	QEMU_FD_RPC, /* rpc.h: its socket, */
	QEMU_FD_RPC_FILE,
	QEMU_FD_TPM, /* stream socket to remus-tpm */
	QEMU_FD_QUEUES, /* the NICs' sockets again, for their further queues */
	QEMU_FD_END = QEMU_FD_QUEUES + VM_QUEUES_MAX,
};

enum qemu_tpm_device { QEMU_TPM_NONE = 0, QEMU_TPM_PLAIN, QEMU_TPM_WITH_PPI }; /* qemu_tpm.h */

struct qemu_cpu;
struct qemu_genid;

struct qemu_start {
	const struct vm_config *cfg;
	const char *machine; /* "pc-q35-7.2"; NULL: this QEMU's newest of
				the definition's kind */
	bool kvm;      /* what accel=auto came to */
	bool sandbox;  /* -sandbox is known */
	enum qemu_leave leave;
	enum qemu_tpm_device tpm;
	uint32_t version; /* QEMU's MACHINE_VERSION(); 0: unknown */
	bool no_trim;	  /* struct qemu_program */
	bool have_net; /* the cards' descriptors are there */
	bool populate; /* touch all of RAM first (tracker_wants_populated) */
	bool incoming; /* standby: wait for a device state */
	uint64_t flash_bytes; /* of UEFI's variables */
	const char *uefi; /* the firmware's file; NULL: this host's */
	const struct qemu_genid *genid; /* NULL, or not set: as qemu_arg has it */
	const struct qemu_images *images; /* NULL: each image alone, in a file */
	const char *passed_image; /* qemu_plug.h: the path of a read-only image; else NULL */
	const struct qemu_cpu *hidden; /* features that the guest is not to see; NULL: none */
	bool only_migratable; /* QEMU refuses what it could not migrate.  For a boot only: a
				 guest that runs already must be able to resume */
	bool trial;    /* never to run: a private look at the memory, and no
			  way out (qemu_trial.h) */
	bool unreserved; /* with `trial`: the kernel sets no memory aside for that look */
	bool dry;      /* with `trial`: it inherits nothing but its monitor, on standard input
			  (qemu_dry_run.h) */
};

const char *qemu_binary_of(const struct vm_config *cfg);

/* A NULL-terminated argv in one block, to be given to free().  NULL: out of
 * memory.  QEMU starts stopped (-S) and waits for `cont`, also behind a state that
 * it has loaded: until then the memory is as it was. */
char **qemu_cmdline_build(const struct qemu_start *s);

/* Over what a standby must have in common whatever the versions: `cpu` is what
 * programs may rely on in the host's processor (used with kvm only).  It begins with
 * the vendor, 12 bytes, which is all that counts if the definition names a model. */
uint64_t qemu_digest(const struct qemu_start *s, const char *cpu);

/* 16 bytes over everything that a standby must have in common to be the very
 * same, as neighbours compare it that know no qemu_digest(): `version` is the
 * first line of `qemu --version`, `cpu` names the host's processor (used
 * with kvm only, where the guest sees it). */
void qemu_fingerprint(const struct qemu_start *s, const char *version,
		      const char *cpu, uint8_t out[16]);

#endif
