/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qemu_program.h - the installed QEMU, which an upgrade may replace at any time. */
#ifndef REMUS_QEMU_PROGRAM_H
#define REMUS_QEMU_PROGRAM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qemu_cmdline.h"

struct qemu_program {
	uint64_t stamp;	   /* qemu_program_stamp() before it was probed */
	char banner[256];  /* the first line of --version */
	char emulator[48]; /* "7.2.22" */
	uint32_t version;  /* MACHINE_VERSION(); 0: the banner has none */
	bool sandbox;
	bool proven;  /* qemu_series_is_proven() */
	bool no_trim; /* the VM's disks need drain.h for it, which does not work in this QEMU */
	enum qemu_leave leave;
};

/* Changes when the file is replaced that `binary` leads to, by PATH if it has no slash. */
uint64_t qemu_program_stamp(const char *binary);

/* Runs it several times.  `preload` may be NULL.  0, or -errno with a line. */
int qemu_program_probe(struct qemu_program *out, const struct vm_config *cfg, const char *preload,
		       char *err, size_t err_bytes);

/* The same beside the loop. */
struct qemu_prober;

/* `now` is NULL if the probe has failed. */
typedef void qemu_probed_fn(void *ctx, const struct qemu_program *now);

/* NULL: no memory. */
struct qemu_prober *qemu_prober_new(qemu_probed_fn *probed, void *ctx);
/* Probes, unless it is doing so, or the program still has the stamp of `known`, which may be NULL. */
void qemu_prober_run(struct qemu_prober *p, const struct vm_config *cfg, const char *preload,
		     const struct qemu_program *known);
/* Does not wait for a QEMU that hangs.  NULL is allowed. */
void qemu_prober_free(struct qemu_prober *p);

#endif
