/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * text_pool.h - the texts of one command.  Each lives until the pool is freed, and equal
 * ones are stored once, so that a loop that waits does not grow.  No function here fails.
 */
#ifndef REMUS_TEXT_POOL_H
#define REMUS_TEXT_POOL_H

#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

struct text_pool {
	struct pooled_text *bucket[256];
	void (*give_up)(void *ctx); /* memory is short; does not return */
	void *ctx;
};

void pool_free(struct text_pool *p);
/* Gives up if `allocated` is NULL. */
void *pool_need(struct text_pool *p, void *allocated) __attribute__((returns_nonnull));

/* The copy is aligned for pointers, and followed by as many zeroes as a pointer has. */
const char *pool_part(struct text_pool *p, const char *text, size_t bytes);
const char *pool_copy(struct text_pool *p, const char *text);
const char *pool_format(struct text_pool *p, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
const char *pool_vformat(struct text_pool *p, const char *format, va_list ap)
	__attribute__((format(printf, 2, 0)));
/* As 2026-01-31T12:00:00Z, from seconds since 1970. */
const char *pool_date(struct text_pool *p, int64_t date_s);
/* Without the white space at its end. */
const char *pool_trim(struct text_pool *p, const char *text);
const char *pool_lower(struct text_pool *p, const char *text);
/* Each of `characters` becomes a blank. */
const char *pool_blank(struct text_pool *p, const char *text, const char *characters);
/* Takes the next item off *rest; empty ones are skipped.  NULL: there is none. */
const char *pool_next(struct text_pool *p, const char **rest, const char *separators);
/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is a name to declare */
#define EACH_ITEM(item, pool, text, separators)       \
	for (const char *item##_rest = (text), *item; \
	     (item = pool_next(pool, &item##_rest, separators)) != NULL;)
/* NOLINTEND(bugprone-macro-parentheses) */

#define BLANKS " \t\n"
#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* A text that is put together in linear time.  It begins as { pool }. */
struct text {
	struct text_pool *pool;
	char *buf;
	size_t bytes, room;
};

/* With `separator` before it, unless it is the first. */
void text_add(struct text *t, const char *separator, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
const char *text_end(struct text *t);

static inline bool same(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

/* Its index in a table whose unused entries are NULL; 0: it is not there. */
int word_index(const char *word, const char *const *table, size_t entries);
/* WHICH(word, [ONE] = "one", [TWO] = "two") */
#define WHICH(word, ...)                                       \
	word_index(word, (const char *const[]){ __VA_ARGS__ }, \
		   sizeof((const char *const[]){ __VA_ARGS__ }) / sizeof(char *))

/* From 1, among the blank-separated `words`; 0: it is none of them. */
int word_number(const char *word, const char *words);

static inline bool is_one_of(const char *word, const char *words)
{
	return word_number(word, words) != 0;
}

/* By an extended regular expression.  An inverted one begins with a !, as in a constraint's rsc-pattern.
 * Pacemaker ignores an invalid one: false. */
bool text_matches(const char *pattern, bool is_inverted, const char *text);

/* FNV-1a, without the top bit. */
uint64_t text_checksum(const char *text);

#endif
