/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * store_control.h - the store's socket for remusd: a line for each request, a line for
 * each answer, "ok ..." or "error TEXT"; see remus-store(8).
 */
#ifndef REMUS_STORE_CONTROL_H
#define REMUS_STORE_CONTROL_H

#include "store.h"

#define STORE_ANSWER_MAX 3000

/* One line without its end; the answer likewise. */
void store_control_answer(struct store *s, const char *line,
			  char answer[STORE_ANSWER_MAX]);

/* Serves one connection until it ends, and closes it. */
void store_control_run(struct store *s, int fd);

#endif
