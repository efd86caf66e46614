/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config_quote.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "util.h"

static const struct {
	const char *open, *close;
} quotes[] = {
	{ "\"", "\"" },
	{ "'", "'" },
	{ "\u201c", "\u201d" }, /* English */
	{ "\u2018", "\u2019" },
	{ "\u201e", "\u201c" }, /* German */
	{ "\u201d", "\u201d" }, /* Swedish */
	{ "\u00ab", "\u00bb" }, /* French */
};

size_t config_blank(const char *s)
{
	if (*s == ' ' || *s == '\t')
		return 1;
	return strncmp(s, "\u00a0", 2) == 0 ? 2 : 0;
}

static char *skip_blanks(char *s)
{
	size_t n;

	while ((n = config_blank(s)) > 0)
		s += n;
	return s;
}

/* A quote at `s`, where a word begins: the closing one, which ends a word, and
 * the lengths of both.  NULL: it is none, or has no partner. */
static char *partner(char *s, size_t *open, size_t *close)
{
	for (size_t i = 0; i < ARRAY_LEN(quotes); i++) {
		char *p = s;

		*open = strlen(quotes[i].open);
		*close = strlen(quotes[i].close);
		if (strncmp(s, quotes[i].open, *open) != 0)
			continue;
		for (p += *open; (p = strstr(p, quotes[i].close)) != NULL;
		     p += *close)
			if (p[*close] == '\0' || config_blank(p + *close) > 0)
				return p;
	}
	return NULL;
}

/* Behind the word that begins at `s`; blanks between quotes belong to it. */
static char *word_end(char *s)
{
	size_t open, close;
	char *end = partner(s, &open, &close);

	if (end != NULL)
		return end + close;
	while (*s != '\0' && config_blank(s) == 0)
		s++;
	return s;
}

char *config_uncomment(char *value)
{
	char *begin = skip_blanks(value), *end = begin, *s = begin;

	while (*s != '\0' && *s != '#') {
		memset(end, ' ', (size_t)(s - end));
		end = word_end(s);
		s = skip_blanks(end);
	}
	*end = '\0';
	return begin;
}

static bool has_quote(const char *s, size_t len, bool at_end)
{
	for (size_t i = 0; i < ARRAY_LEN(quotes); i++) {
		const char *q = at_end ? quotes[i].close : quotes[i].open;
		size_t n = strlen(q);

		if (n <= len && memcmp(at_end ? s + len - n : s, q, n) == 0)
			return true;
	}
	return false;
}

int config_unquote(char **value)
{
	size_t open, close, len = strlen(*value);
	char *end = partner(*value, &open, &close);

	if (end != NULL && end[close] == '\0') {
		*end = '\0';
		*value += open;
		return 1;
	}
	if (end == NULL && (has_quote(*value, len, false) ||
			    has_quote(*value, len, true)))
		return -EINVAL;
	return 0;
}

char *config_word(char **at)
{
	char *s = skip_blanks(*at), *end, *quote;
	size_t open, close;

	if (*s == '\0')
		return NULL;
	quote = partner(s, &open, &close);
	end = quote == NULL ? word_end(s) : quote + close;
	*at = end + config_blank(end);
	if (quote != NULL) {
		*quote = '\0';
		return s + open;
	}
	*end = '\0';
	return s;
}

/* Cuts `quoted` up. */
static bool reads_as(char *quoted, const char *text, bool whole)
{
	char *at = config_uncomment(quoted), *word;

	if (whole)
		return config_unquote(&at) >= 0 && strcmp(at, text) == 0;
	word = config_word(&at);
	return word != NULL && strcmp(word, text) == 0 && config_word(&at) == NULL;
}

bool config_quote(const char *text, bool whole, char *buf, size_t bytes)
{
	for (size_t i = 0; i <= ARRAY_LEN(quotes); i++) {
		const char *open = i == 0 ? "" : quotes[i - 1].open;
		const char *close = i == 0 ? "" : quotes[i - 1].close;
		bool same;

		snprintf(buf, bytes, "%s%s%s", open, text, close);
		same = reads_as(buf, text, whole);
		snprintf(buf, bytes, "%s%s%s", open, text, close);
		if (same)
			return true;
	}
	return false;
}
