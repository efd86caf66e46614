/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_config.c - see vm_config.h, remus.conf(5) and vm_config_parse.h. */
#include "vm_config.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config_file.h"
#include "config_value.h"
#include "recover_policy.h"
#include "util.h"
#include "vm_config_parse.h"

int config_bad(struct parse *p, unsigned int line, const char *fmt, ...)
{
	char text[512];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	return set_err(p->err, p->err_bytes, -EINVAL, "%s:%u: %s", p->path,
		       line, text);
}

void config_note(struct parse *p, const char *fmt, ...)
{
	char text[512], *notes = NULL;
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (asprintf(&notes, "%s%s:%u: %s\n", p->c->notes == NULL ? ""
								  : p->c->notes,
		     p->path, p->line, text) < 0)
		return; /* a note less */
	free(p->c->notes);
	p->c->notes = notes;
}

static int give(void *ctx, char *key, char *value)
{
	struct parse *p = ctx;
	int rc = config_lines_add(&p->c->lines, key, value, p->line);

	return rc < 0 ? rc : config_give(p, key, value);
}

static int give_lines(struct parse *p, const struct config_lines *lines)
{
	int rc = 0;

	p->line = 1;
	for (size_t i = 0; i < lines->count && rc == 0; i++) {
		char *value = strdup(lines->entry[i].value); /* it is taken apart */

		p->line = lines->entry[i].line;
		rc = value == NULL ? -ENOMEM : give(p, lines->entry[i].key, value);
		free(value);
		if (p->skims && rc != -ENOMEM)
			rc = 0;
	}
	return rc;
}

static int fill_for_witnesses(struct parse *p)
{
	struct vm_config *c = p->c;

	if (c->node_witnesses && !config_given(p, "arbiter")) {
		free(c->arbiter);
		c->arbiter = strdup("witness");
		if (c->arbiter == NULL)
			return -ENOMEM;
	}
	if (strcmp(c->arbiter, "witness") != 0)
		return 0;
	if (c->node_witnesses && !config_given(p, "takeover"))
		c->takeover_clients = c->alone_run;
	/* Witnesses let the primary go on alone as soon as it knows that its
	 * backup does not answer; it had better know soon. */
	if (!config_given(p, "link_timeout") && !config_given(p, "heartbeat")) {
		c->heartbeat_ms = c->node_witnesses ? 20 : 30;
		c->link_timeout_ms = c->node_witnesses ? 100 : 150;
		c->link_stall_ms = 1500;
	}
	if (!config_given(p, "output_timeout"))
		c->output_timeout_ms = 2000;
	return 0;
}

static int fill_computed(struct parse *p)
{
	struct vm_config *c = p->c;

	if (c->mac[0] == '\0')
		mac_from_name(c->name, c->mac);
	if (c->gate == NULL)
		c->gate = strdup(strcmp(c->driver, "fake") == 0	 ? "fake"
				 : strcmp(c->driver, "xen") == 0 ? "plug"
								 : "relay");
	return c->gate == NULL ? -ENOMEM : fill_for_witnesses(p);
}

int config_fill(struct parse *p, const struct config_lines *lines)
{
	int rc = lines != NULL ? give_lines(p, lines)
			       : config_file_read(p->path, &p->line, give, p, p->err, p->err_bytes);

	if (rc == 0)
		rc = config_fallbacks(p);
	if (rc == 0)
		rc = fill_computed(p);
	return rc;
}

struct vm_config *vm_config_skim(const struct config_lines *lines)
{
	char ignored[1];
	struct parse p = { .path = "", .text_only = true, .skims = true, .err = ignored,
			   .err_bytes = sizeof(ignored), .c = calloc(1, sizeof(*p.c)) };

	if (p.c != NULL && give_lines(&p, lines) == 0 && config_fallbacks(&p) == 0 &&
	    fill_for_witnesses(&p) == 0) {
		for (int i = 0; i < 2; i++)
			memcpy(p.c->node[i].name, p.pair[i], sizeof(p.pair[i]));
		return p.c;
	}
	vm_config_free(p.c);
	return NULL;
}

bool vm_config_show(const struct vm_config *c, const char *key, char *value, size_t bytes)
{
	const struct key *k;

	for (size_t i = 0; (k = config_key(i)) != NULL; i++)
		if (config_is_given(c, i) && strcmp(k->name, key) == 0)
			return k->kind->show(c, k, 0, value, bytes);
	return false;
}

void vm_config_free(struct vm_config *c)
{
	if (c == NULL)
		return;
	free_words(c->qemu_args);
	free(c->archive_dir);
	free(c->display_password);
	free_words(c->on_change);
	free_words(c->recover);
	for (unsigned int i = 0; i < c->disks; i++)
		for (unsigned int n = 0; n < VM_NODES_MAX; n++)
			free(c->disk[i].path_on[n]);
	for (unsigned int n = 0; n < VM_NODES_MAX; n++)
		free(c->new_disk.path_on[n]);
	free(c->path);
	free(c->driver);
	free(c->kernel);
	free(c->initrd);
	free(c->append);
	free(c->qemu_binary);
	free(c->machine);
	free(c->cpu);
	free(c->console);
	free(c->display);
	free(c->firmware);
	free(c->ram_dir);
	free(c->tracker);
	free(c->xl);
	free(c->gate);
	free(c->tap);
	free(c->bridge);
	free(c->durable);
	free(c->unencrypted_state);
	free(c->source);
	free(c->key_file);
	free(c->arbiter);
	free(c->witness_key);
	free(c->witness_ca);
	free(c->state_dir);
	free(c->run_dir);
	free(c->notes);
	config_lines_free(&c->lines);
	explicit_bzero(c, sizeof(*c));
	free(c);
}

static void print_key(const struct vm_config *c, const struct key *k,
		      bool given, FILE *f)
{
	char value[CONFIG_LINE_MAX + 16];

	for (unsigned int i = 0; k->kind->show(c, k, i, value, sizeof(value));
	     i++)
		fprintf(f, "%s%s = %s\n", given ? "" : "#", k->name, value);
}

void vm_config_print(const struct vm_config *c, FILE *f)
{
	const struct key *k;

	for (size_t i = 0; (k = config_key(i)) != NULL; i++)
		print_key(c, k, config_is_given(c, i), f);
}
