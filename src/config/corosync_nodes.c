/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * corosync_nodes.c - see corosync_nodes.h.  By corosync.conf(5) of 3.1, a line is a comment,
 * "section {", "key: value" or "}".  A node without `name` goes by its ring0_addr.
 */
#include "corosync_nodes.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "config_value.h"
#include "read_file.h"
#include "util.h"

#define BLANKS " \t\r"

struct reader {
	struct corosync_nodes *out;
	struct corosync_node node;
	unsigned int depth, matched; /* open sections; of these, those of the path nodelist.node */
};

static char *trim(char *text)
{
	size_t n = strlen(text);

	while (n > 0 && strchr(BLANKS, text[n - 1]) != NULL)
		text[--n] = '\0';
	return text + strspn(text, BLANKS);
}

/* A value that is too long is left out, not cut. */
static void take(char *to, size_t bytes, const char *value)
{
	if (strlen(value) < bytes)
		memcpy(to, value, strlen(value) + 1);
}

static void end_node(struct reader *r)
{
	struct corosync_node *n = &r->node;

	if (n->name[0] == '\0')
		take(n->name, sizeof(n->name), n->ring[0]);
	if (vm_name_ok(n->name) && r->out->n < COROSYNC_NODES_MAX)
		r->out->node[r->out->n++] = *n;
	memset(n, 0, sizeof(*n));
}

static void read_key(struct corosync_node *n, const char *key, const char *value)
{
	if (strcmp(key, "name") == 0)
		take(n->name, sizeof(n->name), value);
	else if (strncmp(key, "ring", 4) == 0 && key[4] != '\0' && strcmp(key + 5, "_addr") == 0 &&
		 n->ring[COROSYNC_RINGS - 1][0] == '\0')
		take(n->ring[n->ring[0][0] != '\0'], sizeof(n->ring[0]), value);
}

static void read_line(struct reader *r, char *line)
{
	static const char *const path[] = { "nodelist", "node" };
	char *mark = strchr(line, '{') != NULL ? strchr(line, '{') : strpbrk(line, ":}"), kind;
	bool on_path = r->depth == r->matched, in_node = on_path && r->depth == ARRAY_LEN(path);

	if (line[0] == '#' || mark == NULL)
		return;
	kind = *mark;
	*mark = '\0';
	if (kind == '{') {
		r->matched += on_path && r->depth < ARRAY_LEN(path) &&
			      strcmp(trim(line), path[r->depth]) == 0;
		r->depth++;
	} else if (kind == ':' && in_node) {
		read_key(&r->node, trim(line), trim(mark + 1));
	} else if (kind == '}' && r->depth > 0) {
		if (in_node)
			end_node(r);
		r->matched -= on_path;
		r->depth--;
	}
}

int corosync_nodes_read(struct corosync_nodes *out, const char *path, char *err, size_t err_bytes)
{
	struct file_lines lines = file_lines_open("%s", path);
	struct reader r = { .out = out };
	int rc;

	out->n = 0;
	while (file_lines_next(&lines))
		read_line(&r, trim(lines.line));
	rc = file_lines_close(&lines);
	if (rc < 0 && rc != -ENOENT)
		return set_err(err, err_bytes, rc, "cannot read the cluster's nodes from %s: %s",
			       path, strerror(-rc));
	return 0;
}

const struct corosync_node *corosync_nodes_find(const struct corosync_nodes *all, const char *name)
{
	for (unsigned int i = 0; i < all->n; i++)
		if (strcmp(all->node[i].name, name) == 0)
			return &all->node[i];
	return NULL;
}
