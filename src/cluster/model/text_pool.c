/* SPDX-License-Identifier: GPL-2.0-or-later */
/* text_pool.c - see text_pool.h. */
#include "text_pool.h"

#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "util.h"

struct pooled_text {
	struct pooled_text *next;
	size_t bytes;
	char text[];
};

void pool_free(struct text_pool *p)
{
	for (size_t i = 0; i < ARRAY_LEN(p->bucket); i++)
		while (p->bucket[i] != NULL) {
			struct pooled_text *t = p->bucket[i];

			p->bucket[i] = t->next;
			free(t);
		}
}

void *pool_need(struct text_pool *p, void *allocated)
{
	if (allocated != NULL)
		return allocated;
	p->give_up(p->ctx);
	abort();
}

const char *pool_part(struct text_pool *p, const char *text, size_t bytes)
{
	struct pooled_text **bucket, *t;
	size_t hash = 0;

	for (size_t i = 0; i < bytes; i++)
		hash = hash * 31 + (unsigned char)text[i];
	bucket = &p->bucket[hash % ARRAY_LEN(p->bucket)];
	for (t = *bucket; t != NULL; t = t->next)
		if (t->bytes == bytes && memcmp(t->text, text, bytes) == 0)
			return t->text;
	t = pool_need(p, calloc(1, sizeof(*t) + bytes + sizeof(void *)));
	t->next = *bucket;
	t->bytes = bytes;
	memcpy(t->text, text, bytes);
	*bucket = t;
	return t->text;
}

const char *pool_copy(struct text_pool *p, const char *text)
{
	return pool_part(p, text, strlen(text));
}

static __attribute__((format(printf, 2, 0))) char *print(struct text_pool *p, const char *format,
							 va_list ap)
{
	char *text;

	return pool_need(p, vasprintf(&text, format, ap) < 0 ? NULL : text);
}

static const char *take(struct text_pool *p, char *allocated)
{
	const char *text = pool_copy(p, allocated);

	free(allocated);
	return text;
}

const char *pool_vformat(struct text_pool *p, const char *format, va_list ap)
{
	return take(p, print(p, format, ap));
}

const char *pool_format(struct text_pool *p, const char *format, ...)
{
	const char *text;
	va_list ap;

	va_start(ap, format);
	text = pool_vformat(p, format, ap);
	va_end(ap);
	return text;
}

const char *pool_date(struct text_pool *p, int64_t date_s)
{
	time_t seconds = (time_t)date_s;
	char text[32];
	struct tm t;

	return gmtime_r(&seconds, &t) != NULL && strftime(text, sizeof(text), "%FT%TZ", &t) > 0 ?
		       pool_copy(p, text) :
		       "";
}

const char *pool_trim(struct text_pool *p, const char *text)
{
	size_t bytes = strlen(text);

	while (bytes > 0 && strchr(BLANKS "\r", text[bytes - 1]) != NULL)
		bytes--;
	return pool_part(p, text, bytes);
}

const char *pool_blank(struct text_pool *p, const char *text, const char *characters)
{
	char *copy = pool_need(p, strdup(text));

	for (char *at = copy; (at = strpbrk(at, characters)) != NULL; at++)
		*at = ' ';
	return take(p, copy);
}

const char *pool_next(struct text_pool *p, const char **rest, const char *separators)
{
	const char *at = *rest + strspn(*rest, separators);
	size_t bytes = strcspn(at, separators);

	*rest = at + bytes;
	return bytes > 0 ? pool_part(p, at, bytes) : NULL;
}

static void append(struct text *t, const char *more)
{
	size_t bytes = strlen(more);

	if (t->buf == NULL || t->bytes + bytes >= t->room) {
		t->room = 2 * (t->bytes + bytes) + 64;
		t->buf = pool_need(t->pool, realloc(t->buf, t->room));
	}
	memcpy(t->buf + t->bytes, more, bytes + 1);
	t->bytes += bytes;
}

void text_add(struct text *t, const char *separator, const char *format, ...)
{
	char *more;
	va_list ap;

	if (t->buf != NULL)
		append(t, separator);
	va_start(ap, format);
	more = print(t->pool, format, ap);
	va_end(ap);
	append(t, more);
	free(more);
}

const char *text_end(struct text *t)
{
	const char *text = t->buf != NULL ? take(t->pool, t->buf) : "";

	*t = (struct text){ .pool = t->pool };
	return text;
}

const char *pool_lower(struct text_pool *p, const char *text)
{
	char *copy = pool_need(p, strdup(text));

	for (char *at = copy; *at != '\0'; at++)
		if (*at >= 'A' && *at <= 'Z')
			*at += 'a' - 'A';
	return take(p, copy);
}

int word_index(const char *word, const char *const *table, size_t entries)
{
	for (size_t i = 0; i < entries; i++)
		if (table[i] != NULL && same(word, table[i]))
			return (int)i;
	return 0;
}

int word_number(const char *word, const char *words)
{
	for (int n = 1; *(words += strspn(words, BLANKS)) != '\0'; n++) {
		size_t bytes = strcspn(words, BLANKS);

		if (strncmp(word, words, bytes) == 0 && word[bytes] == '\0')
			return n;
		words += bytes;
	}
	return 0;
}

uint64_t text_checksum(const char *text)
{
	uint64_t sum = UINT64_C(0xcbf29ce484222325);

	while (*text != '\0')
		sum = (sum ^ (unsigned char)*text++) * UINT64_C(0x100000001b3);
	return sum & INT64_MAX;
}

bool text_matches(const char *pattern, bool is_inverted, const char *text)
{
	regex_t compiled;
	bool matches;

	if (regcomp(&compiled, pattern + is_inverted, REG_EXTENDED | REG_NOSUB) != 0)
		return false;
	matches = regexec(&compiled, text, 0, NULL, 0) == 0;
	regfree(&compiled);
	return matches != is_inverted;
}
