/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_words.h"

#include <stdarg.h>

void qemu_word_end(struct qemu_words *w)
{
	fputc('\0', w->f);
	w->n++;
}

void qemu_word(struct qemu_words *w, const char *s)
{
	fputs(s, w->f);
	qemu_word_end(w);
}

void qemu_word_value(struct qemu_words *w, const char *value)
{
	for (; *value != '\0'; value++) {
		if (*value == ',')
			fputc(',', w->f);
		fputc(*value, w->f);
	}
}

void qemu_option(struct qemu_words *w, const char *name, const char *fmt, ...)
{
	va_list ap;

	qemu_word(w, name);
	va_start(ap, fmt);
	vfprintf(w->f, fmt, ap);
	va_end(ap);
	qemu_word_end(w);
}
