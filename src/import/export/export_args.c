/* SPDX-License-Identifier: GPL-2.0-or-later */
/* export_args.c - reads QEMU's command line; see export_priv.h. */
#include <fnmatch.h>
#include <stdlib.h>

#include "export_priv.h"
#include "util.h"

/* ",," is a literal comma: get_opt_value() in QEMU's util/qemu-option.c. */
static char *cut_property(char **at)
{
	char *first = *at, *in = first, *out = first;

	while (*in != '\0' && (*in != ',' || in[1] == ',')) {
		in += *in == ',';
		*out++ = *in++;
	}
	*at = in + (*in != '\0');
	*out = '\0';
	return first;
}

void props_parse(struct qemu_props *p, const char *value)
{
	snprintf(p->text, sizeof(p->text), "%s", value);
	p->type = "";
	p->count = 0;
	for (char *at = p->text; *at != '\0' && p->count < ARRAY_LEN(p->of);) {
		char *rest = cut_property(&at), *key = strsep(&rest, "=");

		if (rest == NULL && key == p->text)
			p->type = key;
		else if (rest == NULL) /* -cpu also has +flag and -flag */
			p->of[p->count++] = (struct qemu_prop){ key + (*key == '+' || *key == '-'),
								*key == '-' ? "off" : "on", false };
		else
			p->of[p->count++] = (struct qemu_prop){ key, rest, false };
	}
}

const char *props_get(struct qemu_props *p, const char *key, const char *otherwise)
{
	for (struct qemu_prop *o = p->of; o < p->of + p->count; o++)
		if (strcmp(o->key, key) == 0) {
			o->read = true;
			otherwise = o->value;
		}
	return otherwise;
}

unsigned int props_number(struct qemu_props *p, const char *key, unsigned int otherwise)
{
	const char *text = props_get(p, key, NULL);

	return text == NULL ? otherwise : (unsigned int)strtoul(text, NULL, 0);
}

bool props_all_read(const struct qemu_props *p)
{
	for (unsigned int i = 0; i < p->count; i++)
		if (!p->of[i].read)
			return false;
	return true;
}

bool export_is_option(const char *arg, const char *option)
{
	return strcmp(arg + (strncmp(arg, "--", 2) == 0), option) == 0;
}

const char *export_next_value(char ***at, const char *option)
{
	for (char **a = *at; a[0] != NULL && a[1] != NULL; a++)
		if (export_is_option(a[0], option)) {
			*at = a + 2;
			return a[1];
		}
	return NULL;
}

bool export_has_flag(const struct exporter *x, const char *option)
{
	for (char **a = x->cfg->qemu_args; a != NULL && *a != NULL; a++)
		if (export_is_option(*a, option))
			return true;
	return false;
}

bool export_matches(const char *pattern, const char *text)
{
	return fnmatch(pattern, text, FNM_EXTMATCH) == 0;
}
