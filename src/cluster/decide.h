/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * decide.h - the resource agent's decisions, as pure functions: facts in, one answer out.
 *
 * A question has a file of its own, with a structure of facts, a table that names them, and the
 * function.  `remusctl decide` fills the structure from KEY=VALUE words; the agent and the tests
 * fill it themselves.  The table in remusctl_decide.c lists the questions.
 *
 * Some facts cost the agent a query of the cluster.  The agent leaves them out at first, and a
 * question that depends on one answers "need" with its name (facts/questions.c).
 */
#ifndef REMUS_DECIDE_H
#define REMUS_DECIDE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum maybe { MAYBE_UNKNOWN = 0, MAYBE_NO, MAYBE_YES };

/* An empty value is valid for each kind, because an older remusd lacks some of its status. */
enum fact_kind {
	FACT_BOOL,	  /* bool: true or false; else false */
	FACT_NUMBER,	  /* uint64_t; else 0 */
	FACT_WORD,	  /* const char *, without blanks; else "" */
	FACT_TEXT,	  /* const char *; else "" */
	FACT_TICKET,	  /* struct ticket: "GENERATION TICKET"; else none of generation 0 */
	FACT_TICKET_FILE, /* struct ticket, read from the file that the value names */
	FACT_COSTLY,	  /* enum maybe: true or false; MAYBE_UNKNOWN if it is not given */
	FACT_COSTLY_TEXT  /* const char *; NULL if it is not given */
};

struct fact {
	const char *name; /* NULL ends a table */
	enum fact_kind kind;
	size_t offset;
};

/* A row of the table for a member of `struct type`; the fact has the member's name. */
#define FACT(type, member, fact_kind)                                                         \
	{                                                                                     \
		.name = #member, .kind = (fact_kind), .offset = offsetof(struct type, member) \
	}

struct answer {
	const char *code; /* one word, by which the agent acts */
	char value[256];  /* what belongs to the code, such as a score */
	char why[1024];	  /* for people: the cause and the next step */
};

struct question {
	const char *name;
	const struct fact *facts;
	size_t facts_bytes;
	/* Sets a->code, always; `a` comes zeroed. */
	void (*decide)(const void *facts, struct answer *a);
};

/* Fills `facts`, of q->facts_bytes, from KEY=VALUE words, into which it then points.  0, or
 * -EINVAL with a line: a key is unknown or given twice, or a value is not of its kind. */
int decide_read_facts(const struct question *q, char *const *words, int n, void *facts, char *err,
		      size_t err_bytes);

/* These two return false, so that a check can end with `return answer_...()`. */
bool answer_because(struct answer *a, const char *code, const char *why, ...)
	__attribute__((format(printf, 3, 4)));
/* The code "need", with the name of a costly fact as the value. */
bool answer_need(struct answer *a, const char *fact);

/* ---- lists, as the agent passes them; what is too long for a buffer is cut ---- */

#define DECIDE_WORD_BYTES 256

/* A line "NODE VALUE" of a node attribute; the value may have blanks. */
struct node_line {
	char node[DECIDE_WORD_BYTES], value[DECIDE_WORD_BYTES];
};

/* These two take the next item off *rest.  False: there is none. */
bool decide_next_word(const char **rest, char word[DECIDE_WORD_BYTES]);
bool decide_next_line(const char **rest, struct node_line *line);

bool decide_begins(const char *text, const char *begin);
/* Is `word` among the blank-separated `words`?  The empty word never is. */
bool decide_one_of(const char *word, const char *words);
/* Is there a line of `node` whose value begins with `begin`? */
bool decide_says(const char *lines, const char *node, const char *begin);

#endif
