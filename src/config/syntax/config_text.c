/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config_text.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <iconv.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "read_file.h"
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

/* `place` is behind a # that begins its line or follows a blank. */
static bool is_in_comment(const char *text, const char *place)
{
	for (const char *p = place; p-- > text && *p != '\n' && *p != '\r';)
		if (*p == '#' && (p == text || isspace((unsigned char)p[-1])))
			return true;
	return false;
}

int config_text_decode(char **text, size_t *bytes, enum text_kind kind, unsigned int *line,
		       char *why, size_t why_bytes)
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
	while (iconv(converter, &in, &left, &end, &room) == (size_t)-1 && m->n == 0 &&
	       (kind == TEXT_ARCHIVED || (kind == TEXT_COMMENTED && is_in_comment(out, end))))
		for (; left > 0 && *in != '\n' && *in != '\r'; left--, room--)
			*end++ = *in++;
	iconv_close(converter);

	const char *fault = memchr(out, '\0', (size_t)(end - out)), *valid_end = end;

	end = mempcpy(end, in, left);
	*end = '\0';
	explicit_bzero(*text, *bytes); /* it may be a password */
	free(*text);
	*text = out;
	*bytes = (size_t)(end - out);
	if (fault == nullptr && left == 0)
		return 0;
	*line = line_at(out, fault != nullptr ? fault : valid_end);
	if (fault != nullptr)
		return set_err(why, why_bytes, -EINVAL,
			       "the line has a NUL byte, as in UTF-16 without a byte-order mark: "
			       "save the file as UTF-8");
	return set_err(why, why_bytes, -EINVAL, "the line is not valid %s: save the file as UTF-8",
		       m->code);
}

int config_text_read_fd(const struct text_file *f, int fd, char **text, size_t *bytes, char *err,
			size_t err_bytes)
{
	unsigned int line;
	char why[128];
	int rc = read_to_end(fd, f->max_bytes, text, bytes);

	if (rc == -EFBIG)
		return set_err(err, err_bytes, -EINVAL, "%s:1: file is longer than %zu bytes",
			       f->path, f->max_bytes);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s: cannot read: %s", f->path, strerror(-rc));
	rc = config_text_decode(text, bytes, f->kind, &line, why, sizeof(why));
	return rc == 0 ? 0 : set_err(err, err_bytes, rc, "%s:%u: %s", f->path, line, why);
}

int config_text_read(const struct text_file *f, char **text, size_t *bytes, char *err,
		     size_t err_bytes)
{
	int fd = open(f->path, O_RDONLY | O_CLOEXEC), rc = -errno;

	*text = nullptr;
	if (fd < 0)
		return set_err(err, err_bytes, rc, "%s: %s", f->path, strerror(-rc));
	rc = config_text_read_fd(f, fd, text, bytes, err, err_bytes);
	close(fd);
	return rc;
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
