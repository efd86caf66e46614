/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_config_load.c - reads a configuration and checks it.  The checks need GnuTLS, which the resource
 * agent would otherwise load in each monitor. */
#include <stdlib.h>

#include "util.h"
#include "vm_config_parse.h"

static int load(struct parse *p, const struct config_lines *lines)
{
	int rc = config_fill(p, lines);

	if (rc == 0)
		rc = config_check(p);
	if (rc == -ENOMEM)
		set_err(p->err, p->err_bytes, rc, "%s: out of memory", p->path);
	return rc;
}

/* Without `lines`, the file is read. */
int vm_config_load_lines(struct vm_config **out, const char *path, const struct config_lines *lines,
			 bool text_only, char *err, size_t err_bytes)
{
	struct parse p = {
		.path = path, .text_only = text_only, .err = err, .err_bytes = err_bytes
	};
	int rc;

	*out = NULL;
	p.c = calloc(1, sizeof(*p.c));
	if (p.c != NULL)
		p.c->path = strdup(path);
	if (p.c == NULL || p.c->path == NULL)
		rc = set_err(err, err_bytes, -ENOMEM, "%s: out of memory", path);
	else
		rc = load(&p, lines);
	if (rc < 0)
		vm_config_free(p.c);
	else
		*out = p.c;
	return rc;
}

int vm_config_load(struct vm_config **out, const char *path, char *err, size_t err_bytes)
{
	return vm_config_load_lines(out, path, NULL, false, err, err_bytes);
}

int vm_config_load_text(struct vm_config **out, const char *path, char *err, size_t err_bytes)
{
	return vm_config_load_lines(out, path, NULL, true, err, err_bytes);
}
