/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config_text.h"

#include <errno.h>
#include <iconv.h>
#include <stdlib.h>
#include <string.h>

#include "util.h"

/* The mark of UTF-32LE begins with that of UTF-16LE.  The last row is for a file without a mark. */
static const struct mark {
	const char *bytes;
	size_t n;
	const char *code;
} marks[] = {
	{ "\xff\xfe\0\0", 4, "UTF-32LE" }, { "\0\0\xfe\xff", 4, "UTF-32BE" },
	{ "\xff\xfe", 2, "UTF-16LE" },	   { "\xfe\xff", 2, "UTF-16BE" },
	{ "\xef\xbb\xbf", 3, "UTF-8" },	   { "", 0, "UTF-8" },
};

static unsigned int line_at(const char *text, const char *place)
{
	unsigned int line = 1;

	for (const char *p = text; p < place; p++)
		line += *p == '\n' || (*p == '\r' && p[1] != '\n');
	return line;
}

int config_text_decode(char **text, size_t *bytes, unsigned int *line, char *why, size_t why_bytes)
{
	const struct mark *m = marks;

	*line = 1;
	while (*bytes < m->n || memcmp(*text, m->bytes, m->n) != 0)
		m++;

	size_t left = *bytes - m->n, room = 2 * left; /* no letter grows by more */
	char *in = *text + m->n, *out = malloc(room + 1), *end = out;
	iconv_t converter = out == nullptr ? (iconv_t)-1 : iconv_open("UTF-8", m->code);

	if (converter == (iconv_t)-1) {
		free(out);
		return set_err(why, why_bytes, -ENOMEM, "cannot convert from %s: %s", m->code,
			       strerror(errno));
	}
	(void)iconv(converter, &in, &left, &end, &room); /* it stops at what is invalid */
	iconv_close(converter);

	const char *fault = memchr(out, '\0', (size_t)(end - out)), *valid_end = end;

	end = mempcpy(end, in, left);
	*end = '\0';
	free(*text);
	*text = out;
	*bytes = (size_t)(end - out);
	if (fault == nullptr && left == 0)
		return 0;
	*line = line_at(out, fault != nullptr ? fault : valid_end);
	if (fault != nullptr)
		return set_err(why, why_bytes, -EILSEQ,
			       "the line has a NUL byte, as in UTF-16 without a byte-order mark: "
			       "save the file as UTF-8");
	return set_err(why, why_bytes, -EILSEQ, "the line is not valid %s: save the file as UTF-8",
		       m->code);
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
