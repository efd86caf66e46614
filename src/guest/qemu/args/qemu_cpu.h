/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_cpu.h - the CPU features that a guest sees.  Pure.
 *
 * They follow from the model, the host's CPU, its kernel and its QEMU, so only the QEMU that has
 * built the vCPU knows them.  QEMU loads a state without comparing them, and the guest then dies
 * at its first missing instruction.  Each device state therefore carries them (qemu_stream.h):
 *
 *   the backup lacks one    the guest is not protected (S11)
 *   the backup has more     it hides them, so that the guest can also return
 */
#ifndef REMUS_QEMU_CPU_H
#define REMUS_QEMU_CPU_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "qemu_words.h"

#define QEMU_CPU_WORDS_MAX 64 /* QEMU 11.1 has 36 */
#define QEMU_CPU_VENDOR_BYTES 12

enum cpuid_register { CPUID_EAX = 0, CPUID_EBX, CPUID_ECX, CPUID_EDX, CPUID_REGISTERS };

/* A set of features.  All zero: empty, or not known. */
struct qemu_cpu {
	unsigned int n;
	struct qemu_cpu_word {
		uint32_t leaf;
		uint8_t subleaf;
		uint8_t reg; /* enum cpuid_register */
		uint32_t bits;
	} word[QEMU_CPU_WORDS_MAX];
};

/* From a vCPU's property "feature-words".  0; -EBADMSG, and `out` is empty. */
int qemu_cpu_parse(const json_t *words, struct qemu_cpu *out);

/* True: `here` lacks features of `guest`, and `names` lists the first few, or more if it has
 * the room.  False also if either is not known. */
bool qemu_cpu_lacks(const struct qemu_cpu *guest, const struct qemu_cpu *here, char *names,
		    size_t names_bytes);

/* The features of nested virtualisation. */
void qemu_cpu_nesting(struct qemu_cpu *out);

/* A QEMU that was started with `hidden` has `here`.  Sets `hidden` to what it must hide for
 * `guest`: nothing if that is not known, and never a feature without a name.  True: `hidden` has
 * changed. */
bool qemu_cpu_hide(struct qemu_cpu *hidden, const struct qemu_cpu *guest,
		   const struct qemu_cpu *here);

/* The options that hide them.  A feature that -cpu names explicitly stays. */
void qemu_cpu_hide_options(struct qemu_words *w, const struct qemu_cpu *hidden);

/* QEMU's last line says that it has exited because of such an option. */
bool qemu_cpu_hide_refused(const char *line);

/* `cpu`, a value of -cpu or NULL, has the features of its host rather than those of a model. */
bool qemu_cpu_follows_host(const char *cpu);

#endif
