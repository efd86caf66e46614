/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * recover_policy.h - what may be done for one program of the guest: a word of the key `recover`
 * in remus.conf(5).  Pure.
 */
#ifndef REMUS_RECOVER_POLICY_H
#define REMUS_RECOVER_POLICY_H

#include <stdbool.h>
#include <stddef.h>

#define RECOVER_NAME_BYTES 16 /* as long as a task's name in the kernel */

struct recover_policy {
	char program[RECOVER_NAME_BYTES];
	unsigned int per_minute; /* faults; more are a crash */
	bool ignored;	/* never recovered, but released versions accept the name */
	bool aborts;	/* stack smashing and a broken heap are passed: they are defences, too */
	bool asserts;	/* the program's own abort() is left with -1 */
	bool handlers;	/* a handler of the program's own is passed over */
};

#define RECOVER_PER_MINUTE 600

/* "PROGRAM[:aborts][:asserts][:handlers][:faults=N]".  0, or -EINVAL with a line: the word,
 * the cause, what to write. */
int recover_policy_read(struct recover_policy *out, const char *word, char *err, size_t err_bytes);

/* Such words, separated by blanks, as a list that ends with NULL; "none": an empty one.  At most
 * RECOVER_PROGRAMS_MAX.  0; -EINVAL with a line; -ENOMEM.  On failure *out is untouched. */
#define RECOVER_PROGRAMS_MAX 16
int recover_words_read(char ***out, const char *text, char *err, size_t err_bytes);

#endif
