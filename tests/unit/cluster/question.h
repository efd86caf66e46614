/* SPDX-License-Identifier: GPL-2.0-or-later */
/* question.h - one of the agent's decisions, from facts that a test gives as words. */
#ifndef REMUS_QUESTION_H
#define REMUS_QUESTION_H

#include <stddef.h>

struct answer {
	const char *code; /* "need": the value names a fact that costs the agent a query */
	char value[256], why[1024];
};

/* `words` are KEY=VALUE.  0, or -EINVAL with a line. */
int question_ask(const char *name, char *const *words, int n, struct answer *answer, char *err,
		 size_t err_bytes);

#endif
