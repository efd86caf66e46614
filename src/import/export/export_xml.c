/* SPDX-License-Identifier: GPL-2.0-or-later */
/* export_xml.c - writes the XML's text; see export_priv.h. */
#include <jansson.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "export_priv.h"

static void escape(struct exporter *x, FILE *f, const char *text)
{
	json_t *utf8 = json_string(text);
	bool valid = utf8 != NULL;

	json_decref(utf8);
	for (const char *c = text; *c != '\0'; c++) {
		if (strchr("<>&'\t\n\r", *c) != NULL)
			fprintf(f, "&#%d;", *c);
		else if ((unsigned char)*c < ' ')
			valid = false;
		else
			fputc(*c, f);
	}
	if (!valid)
		snprintf(x->bad_text, sizeof(x->bad_text), "%s", text);
}

void export_put(struct exporter *x, enum export_part part, const char *fmt, ...)
{
	FILE *f = x->part[part].f;
	va_list ap;

	va_start(ap, fmt);
	for (; *fmt != '\0'; fmt++) {
		if (*fmt != '%')
			fputc(*fmt, f);
		else if (*++fmt == 's')
			escape(x, f, va_arg(ap, const char *));
		else
			fprintf(f, *fmt == 'x' ? "%x" : "%u", va_arg(ap, unsigned int));
	}
	va_end(ap);
}

void export_note(struct exporter *x, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vfprintf(x->part[X_NOTES].f, fmt, ap);
	va_end(ap);
	fputc('\n', x->part[X_NOTES].f);
}

void export_pass(struct exporter *x, const char *option, const char *value)
{
	export_put(x, X_COMMANDLINE, "<qemu:arg value='%s'/>\n", option);
	if (value != NULL)
		export_put(x, X_COMMANDLINE, "<qemu:arg value='%s'/>\n", value);
	export_note(x, "changed: %s%s%s is in <qemu:commandline>: libvirt has no element for it",
		    option, value == NULL ? "" : " ", value == NULL ? "" : value);
}

const char *export_text(struct exporter *x, enum export_part part)
{
	return fflush(x->part[part].f) == 0 ? x->part[part].text : ""; /* ferror() remembers it */
}

void export_wrap(struct exporter *x, enum export_part outer, const char *tag,
		 enum export_part inner)
{
	const char *text = export_text(x, inner);

	if (*text != '\0')
		fprintf(x->part[outer].f, "<%s>\n%s</%.*s>\n", tag, text, (int)strcspn(tag, " "),
			tag);
}

char *export_indent(const char *xml)
{
	char *out = NULL;
	size_t bytes;
	FILE *f = open_memstream(&out, &bytes);
	int depth = 0, failed;

	if (f == NULL)
		return NULL;
	for (const char *end; (end = strchr(xml, '\n')) != NULL; xml = end + 1) {
		depth -= xml[1] == '/';
		fprintf(f, "%*s%.*s\n", 2 * depth, "", (int)(end - xml), xml);
		depth += end[-2] != '/' && memmem(xml, (size_t)(end - xml), "</", 2) == NULL;
	}
	failed = ferror(f);
	if (fclose(f) == 0 && !failed)
		return out;
	free(out);
	return NULL;
}
