/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl_screen.c - text where people look at it: columns, colours, bars.
 *
 * Colours are for terminals alone, and for none where NO_COLOR is set
 * (https://no-color.org) or that is called "dumb".  Nothing is said by colour only.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "remusctl.h"

int screen_columns(FILE *f)
{
	struct winsize w;

	return isatty(fileno(f)) && ioctl(fileno(f), TIOCGWINSZ, &w) == 0 && w.ws_col > 0 ?
	       w.ws_col : 0;
}

bool screen_is(FILE *f)
{
	const char *term = getenv("TERM");

	return term != NULL && *term != '\0' && strcmp(term, "dumb") != 0 && isatty(fileno(f));
}

static bool has_colours(FILE *f)
{
	const char *no = getenv("NO_COLOR");

	return (no == NULL || *no == '\0') && screen_is(f);
}

void screen_put(FILE *f, const char *text, int columns, enum paint paint)
{
	static const char *const codes[] = {
		[PAINT_NONE] = NULL, [PAINT_GOOD] = "32", [PAINT_BUSY] = "33",
		[PAINT_BAD] = "1;31", [PAINT_HEAD] = "1",
	};
	bool painted = codes[paint] != NULL && has_colours(f);

	if (painted)
		fprintf(f, "\033[%sm%s\033[m", codes[paint], text);
	else
		fputs(text, f);
	for (int n = text_columns(text); n < columns; n++)
		putc(' ', f);
}

/* The cursor is in column `first`. */
static void put_words(FILE *f, const char *text, int first, int indent, int columns)
{
	int at = first;
	char word[1024];

	while (*text != '\0') {
		size_t len = strcspn(text, " ");
		int width;

		snprintf(word, sizeof(word), "%.*s", (int)len, text);
		width = text_columns(word);
		if (at > first && columns > 0 && at + 1 + width > columns) {
			fprintf(f, "\n%*s", indent, "");
			at = indent;
		} else if (at > first) {
			putc(' ', f);
			at++;
		}
		fputs(word, f);
		at += width;
		text += len;
		text += strspn(text, " ");
	}
	putc('\n', f);
}

void screen_put_long(FILE *f, const char *text, int indent)
{
	fprintf(f, "%*s", indent, "");
	put_words(f, text, indent, indent, screen_columns(f));
}

void screen_put_rows(FILE *f, char *rows)
{
	const int title = 13, columns = screen_columns(f) > 0 ? screen_columns(f) : 80;
	char *save = NULL;

	for (char *l = strtok_r(rows, "\n", &save); l != NULL; l = strtok_r(NULL, "\n", &save)) {
		int first = l[0] == ' ' ? (int)strnlen(l, (size_t)title) : 0;

		fprintf(f, "%.*s", first, l);
		put_words(f, l + first, first, title, columns);
	}
}

char *screen_bar(char *buf, size_t bytes, int percent, int cells)
{
	size_t n = 0;

	if (cells < 1 || bytes < (size_t)cells + 3)
		return strcpy(buf, "");
	buf[n++] = '[';
	for (int i = 0; i < cells; i++)
		buf[n++] = i < percent * cells / 100 ? '#' : '.';
	buf[n++] = ']';
	buf[n] = '\0';
	return buf;
}
