/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * text.c - what others wrote (definitions, remusd, its peer) stays text
 * when it is printed: it cannot move a terminal's cursor, nor make JSON that is
 * none.
 */
#include <locale.h>
#include <string.h>
#include <wchar.h>

#include "command.h"

/* Bytes of the letter at `s` that may be printed as it is; 0: none may.  Not
 * among them: control characters (of 8 bits too), and what turns the direction
 * of writing. */
static size_t printable(const unsigned char *s)
{
	static const struct {
		unsigned char lead, mask, len;
		unsigned long min;
	} forms[] = {
		{ 0x00, 0x80, 1, 0x20 }, { 0xc0, 0xe0, 2, 0xa0 },
		{ 0xe0, 0xf0, 3, 0x800 }, { 0xf0, 0xf8, 4, 0x10000 },
	};
	unsigned long c;

	for (size_t i = 0; i < sizeof(forms) / sizeof(*forms); i++) {
		if ((*s & forms[i].mask) != forms[i].lead)
			continue;
		c = *s & (unsigned char)~forms[i].mask;
		for (size_t j = 1; j < forms[i].len; j++) {
			if ((s[j] & 0xc0) != 0x80)
				return 0;
			c = c << 6 | (s[j] & 0x3f);
		}
		return c < forms[i].min || c == 0x7f || c > 0x10ffff ||
				       (c >= 0xd800 && c <= 0xdfff) ||
				       (c >= 0x2028 && c <= 0x202e) ||
				       (c >= 0x2066 && c <= 0x2069)
			       ? 0
			       : forms[i].len;
	}
	return 0;
}

char *text_clean(const char *text, char *buf, size_t bytes)
{
	const unsigned char *s = (const unsigned char *)text;
	size_t at = 0, n;

	while (*s != '\0' && at + 5 <= bytes) {
		n = printable(s);
		if (n > 0)
			memcpy(buf + at, s, n);
		else
			snprintf(buf + at, 5, "\\x%02x", *s);
		at += n > 0 ? n : 4;
		s += n > 0 ? n : 1;
	}
	buf[at] = '\0';
	return buf;
}

void json_clean(json_t *j)
{
	char buf[8192];
	const char *key;
	json_t *v;
	size_t i;

	if (json_is_string(j)) {
		text_clean(json_string_value(j), buf, sizeof(buf));
		if (strcmp(buf, json_string_value(j)) != 0)
			json_string_set(j, buf);
	}
	json_object_foreach(j, key, v)
		json_clean(v);
	json_array_foreach(j, i, v)
		json_clean(v);
}

/* wcwidth(3) knows the letters of the locale that is in force, and remusd's words are in
 * UTF-8 whatever that is. */
int text_columns(const char *text)
{
	static locale_t utf8;
	size_t left = strlen(text), n;
	mbstate_t state = { 0 };
	int columns = 0, w;
	locale_t old;
	wchar_t c;

	if (utf8 == NULL)
		utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
	if (utf8 == NULL)
		return (int)left;
	old = uselocale(utf8);
	while (left > 0 && (n = mbrtowc(&c, text, left, &state)) > 0 && n <= left) {
		w = wcwidth(c);
		columns += w < 0 ? 1 : w;
		text += n;
		left -= n;
	}
	uselocale(old);
	return columns + (int)left;
}
