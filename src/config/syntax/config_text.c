/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config_text.h"

#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "util.h"

enum code { UTF8, UTF16_LE, UTF16_BE, UTF32 };

static enum code code_of(const uint8_t *p, size_t n, size_t *mark)
{
	*mark = 0;
	if (n >= 3 && memcmp(p, "\xef\xbb\xbf", 3) == 0) {
		*mark = 3;
		return UTF8;
	}
	if (n >= 4 && (memcmp(p, "\xff\xfe\0\0", 4) == 0 ||
		       memcmp(p, "\0\0\xfe\xff", 4) == 0))
		return UTF32;
	if (n >= 2 && (memcmp(p, "\xff\xfe", 2) == 0 ||
		       memcmp(p, "\xfe\xff", 2) == 0)) {
		*mark = 2;
		return p[0] == 0xff ? UTF16_LE : UTF16_BE;
	}
	if (n >= 2 && n % 2 == 0 && (p[0] == 0) != (p[1] == 0))
		return p[1] == 0 ? UTF16_LE : UTF16_BE;
	return UTF8;
}

static char *put_utf8(char *out, uint32_t c)
{
	if (c < 0x80) {
		*out++ = (char)c;
	} else if (c < 0x800) {
		*out++ = (char)(0xc0 | c >> 6);
		*out++ = (char)(0x80 | (c & 0x3f));
	} else if (c < 0x10000) {
		*out++ = (char)(0xe0 | c >> 12);
		*out++ = (char)(0x80 | (c >> 6 & 0x3f));
		*out++ = (char)(0x80 | (c & 0x3f));
	} else {
		*out++ = (char)(0xf0 | c >> 18);
		*out++ = (char)(0x80 | (c >> 12 & 0x3f));
		*out++ = (char)(0x80 | (c >> 6 & 0x3f));
		*out++ = (char)(0x80 | (c & 0x3f));
	}
	return out;
}

/* One letter from p[*i] on; UINT32_MAX: half of one. */
static uint32_t take_utf16(const uint8_t *p, size_t n, size_t *i, bool little)
{
	uint32_t a, b;

	if (n - *i < 2)
		return UINT32_MAX;
	a = little ? p[*i] | (uint32_t)p[*i + 1] << 8
		   : p[*i + 1] | (uint32_t)p[*i] << 8;
	*i += 2;
	if (a < 0xd800 || a > 0xdfff)
		return a;
	if (a > 0xdbff || n - *i < 2)
		return UINT32_MAX;
	b = little ? p[*i] | (uint32_t)p[*i + 1] << 8
		   : p[*i + 1] | (uint32_t)p[*i] << 8;
	*i += 2;
	if (b < 0xdc00 || b > 0xdfff)
		return UINT32_MAX;
	return 0x10000 + ((a - 0xd800) << 10 | (b - 0xdc00));
}

static int from_utf16(char **text, size_t *bytes, size_t mark, bool little,
		      char *why, size_t why_bytes)
{
	const uint8_t *p = (const uint8_t *)*text;
	/* Two bytes become three at most. */
	char *out = malloc(*bytes / 2 * 3 + 1), *end = out;

	if (out == NULL)
		return set_err(why, why_bytes, -ENOMEM, "out of memory");
	for (size_t i = mark; i < *bytes;) {
		uint32_t c = take_utf16(p, *bytes, &i, little);

		if (c == UINT32_MAX) {
			free(out);
			return set_err(why, why_bytes, -EINVAL,
				       "the file is invalid UTF-16: save it as UTF-8");
		}
		end = put_utf8(end, c);
	}
	free(*text);
	*text = out;
	*bytes = (size_t)(end - out);
	*end = '\0';
	return 0;
}

int config_text_decode(char **text, size_t *bytes, char *why, size_t why_bytes)
{
	size_t mark;
	enum code code = code_of((const uint8_t *)*text, *bytes, &mark);
	char *more;

	if (code == UTF32)
		return set_err(why, why_bytes, -EINVAL,
			       "the file is in UTF-32: save it as UTF-8");
	if (code != UTF8)
		return from_utf16(text, bytes, mark, code == UTF16_LE, why,
				  why_bytes);
	memmove(*text, *text + mark, *bytes - mark);
	*bytes -= mark;
	more = realloc(*text, *bytes + 1);
	if (more == NULL)
		return set_err(why, why_bytes, -ENOMEM, "out of memory");
	more[*bytes] = '\0';
	*text = more;
	return 0;
}

char *config_text_line(char **at, char *end, size_t *len)
{
	char *line = *at, *p = line;

	if (line == end)
		return NULL;
	while (p < end && *p != '\n' && *p != '\r')
		p++;
	*len = (size_t)(p - line);
	*at = p == end ? p : p + (p[0] == '\r' && p + 1 < end && p[1] == '\n')
				 + 1;
	*p = '\0';
	return line;
}
