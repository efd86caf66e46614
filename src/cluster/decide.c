/* SPDX-License-Identifier: GPL-2.0-or-later */
/* decide.c - reads a question's facts from KEY=VALUE words, and fills in answers. */
#include "decide.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "config_value.h"
#include "decide_ticket.h"
#include "util.h"

#define BLANKS " \t\n"

static bool is_bool(const char *value)
{
	return *value == '\0' || strcmp(value, "true") == 0 || strcmp(value, "false") == 0;
}

/* NULL, or what the value should have been. */
static const char *read_value(enum fact_kind kind, const char *value, void *to)
{
	char why[1]; /* remusd gives the details when it starts */

	switch (kind) {
	case FACT_BOOL:
		*(bool *)to = *value == 't';
		return is_bool(value) ? NULL : "true or false";
	case FACT_COSTLY:
		*(enum maybe *)to = *value == 't' ? MAYBE_YES : MAYBE_NO;
		return is_bool(value) ? NULL : "true or false";
	case FACT_NUMBER:
		if (*value != '\0' && parse_uint(value, 0, INT64_MAX, to) < 0)
			return "a number from 0";
		return NULL;
	case FACT_TICKET:
		if (*value != '\0' && !decide_read_ticket(value, to))
			return "a generation and a ticket, as '3 alone(alpha)'";
		return NULL;
	case FACT_TICKET_FILE:
		return ticket_load(to, value, why, sizeof(why)) == 0 ? NULL :
								       "a readable ticket file";
	case FACT_WORD:
		*(const char **)to = value;
		return strpbrk(value, BLANKS) == NULL ? NULL : "one word";
	case FACT_TEXT:
	case FACT_COSTLY_TEXT:
		*(const char **)to = value;
		break;
	}
	return NULL;
}

static int unknown_fact(const struct question *q, const char *word, char *err, size_t err_bytes)
{
	size_t at = (size_t)snprintf(err, err_bytes,
				     "decide %s: '%.80s' is not KEY=VALUE with one of the keys",
				     q->name, word);

	for (const struct fact *f = q->facts; f->name != NULL && at < err_bytes; f++)
		at += (size_t)snprintf(err + at, err_bytes - at, " %s", f->name);
	return -EINVAL;
}

/* NULL: the word is of another key. */
static const char *value_of(const struct fact *f, const char *word)
{
	size_t len = strlen(f->name);

	return strncmp(word, f->name, len) == 0 && word[len] == '=' ? word + len + 1 : NULL;
}

int decide_read_facts(const struct question *q, char *const *words, int n, void *facts, char *err,
		      size_t err_bytes)
{
	const struct fact *f;

	memset(facts, 0, q->facts_bytes);
	for (f = q->facts; f->name != NULL; f++)
		if (f->kind == FACT_WORD || f->kind == FACT_TEXT)
			read_value(f->kind, "", (char *)facts + f->offset);
	for (int i = 0; i < n; i++) {
		const char *value = NULL, *wanted;

		for (f = q->facts; f->name != NULL && (value = value_of(f, words[i])) == NULL;)
			f++;
		if (value == NULL)
			return unknown_fact(q, words[i], err, err_bytes);
		for (int k = 0; k < i; k++)
			if (value_of(f, words[k]) != NULL)
				return set_err(err, err_bytes, -EINVAL,
					       "decide %s: %s is given twice", q->name, f->name);
		wanted = read_value(f->kind, value, (char *)facts + f->offset);
		if (wanted != NULL)
			return set_err(err, err_bytes, -EINVAL, "decide %s: %s is %s, not '%s'",
				       q->name, f->name, wanted, value);
	}
	return 0;
}

bool answer_because(struct answer *a, const char *code, const char *why, ...)
{
	va_list ap;

	a->code = code;
	va_start(ap, why);
	vsnprintf(a->why, sizeof(a->why), why, ap);
	va_end(ap);
	return false;
}

bool answer_need(struct answer *a, const char *fact)
{
	snprintf(a->value, sizeof(a->value), "%s", fact);
	return answer_because(a, "need", "the answer depends on %s", fact);
}

/* Moves *rest past the separators, then past the text up to the next one. */
static bool take(const char **rest, const char *separators, char to[DECIDE_WORD_BYTES])
{
	const char *at = *rest + strspn(*rest, separators);
	size_t len = strcspn(at, separators), kept = min_u64(len, DECIDE_WORD_BYTES - 1);

	memcpy(to, at, kept);
	to[kept] = '\0';
	*rest = at + len;
	return len > 0;
}

bool decide_next_word(const char **rest, char word[DECIDE_WORD_BYTES])
{
	return take(rest, BLANKS, word);
}

bool decide_next_line(const char **rest, struct node_line *line)
{
	if (!take(rest, BLANKS, line->node))
		return false;
	*rest += strspn(*rest, " \t");
	line->value[0] = '\0';
	if (**rest != '\n')
		take(rest, "\n", line->value);
	return true;
}

bool decide_begins(const char *text, const char *begin)
{
	return strncmp(text, begin, strlen(begin)) == 0;
}

bool decide_one_of(const char *word, const char *words)
{
	char next[DECIDE_WORD_BYTES];

	while (decide_next_word(&words, next))
		if (strcmp(next, word) == 0)
			return true;
	return false;
}

bool decide_says(const char *lines, const char *node, const char *begin)
{
	struct node_line l;

	while (decide_next_line(&lines, &l))
		if (strcmp(l.node, node) == 0 && decide_begins(l.value, begin))
			return true;
	return false;
}
