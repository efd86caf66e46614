/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_config_names.c - values of remus.conf(5) that name something: the machine,
 * addresses, witnesses, programs and their words.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config_quote.h"
#include "config_value.h"
#include "qemu_args.h"
#include "recover_policy.h"
#include "util.h"
#include "vm_config_parse.h"

#define WORDS_MAX 256

static int set_name(struct parse *p, const struct key *k, char *value)
{
	const char *base = strrchr(p->path, '/');
	size_t len = strlen(value);

	if (!vm_name_ok(value))
		return config_bad(p, p->line,
				  "%s '%s' is not 1 to %d ASCII letters, "
				  "digits or any of '-_.'",
				  k->name, value, VM_NAME_MAX);
	base = base == NULL ? p->path : base + 1;
	if (strncmp(base, value, len) != 0 || strcmp(base + len, ".conf") != 0)
		return config_bad(p, p->line,
				  "name '%s' does not match the file name, which would have to "
				  "be %s.conf",
				  value, value);
	memcpy(p->c->name, value, len + 1);
	return 0;
}

static bool show_name(const struct vm_config *c, const struct key *k,
		      unsigned int i, char *buf, size_t bytes)
{
	(void)k;
	snprintf(buf, bytes, "%s", c->name);
	return i == 0;
}

static int set_mac(struct parse *p, const struct key *k, char *value)
{
	if (parse_mac(value, p->c->mac) < 0)
		return config_bad(p, p->line,
				  "%s '%s' is not a unicast Ethernet "
				  "address such as 52:54:00:12:34:56",
				  k->name, value);
	return 0;
}

static bool show_mac(const struct vm_config *c, const struct key *k,
		     unsigned int i, char *buf, size_t bytes)
{
	(void)k;
	snprintf(buf, bytes, "%s", c->mac);
	return i == 0;
}

static int set_group(struct parse *p, const struct key *k, char *value)
{
	if (!p->skims && parse_group(value, &p->c->group) < 0)
		return config_bad(p, p->line,
				  "%s '%s': no such group on this node",
				  k->name, value);
	return 0;
}

static bool show_group(const struct vm_config *c, const struct key *k,
		       unsigned int i, char *buf, size_t bytes)
{
	(void)k;
	snprintf(buf, bytes, "%u", (unsigned int)c->group);
	return i == 0 && c->group != 0;
}

static int set_witness(struct parse *p, const struct key *k, char *value)
{
	struct witness_address *w = &p->c->witness[p->c->witnesses];
	char *name = config_word(&value), *url = config_word(&value);

	if (url == NULL && strcasecmp(name, "nodes") == 0) {
		p->c->node_witnesses = true;
		return 0;
	}
	if (url == NULL)
		url = "";
	if (!vm_name_ok(name) || !url_ok(url) || config_word(&value) != NULL ||
	    strlen(url) >= sizeof(w->url))
		return config_bad(p, p->line,
				  "%s must be NAME http://ADDRESS:PORT (or https:) or 'nodes', not "
				  "'%s %.64s'",
				  k->name, name, url);
	strcpy(w->name, name);
	strcpy(w->url, url);
	p->witness_line[p->c->witnesses++] = p->line;
	return 0;
}

static bool show_witness(const struct vm_config *c, const struct key *k,
			 unsigned int i, char *buf, size_t bytes)
{
	(void)k;
	if (i < c->witnesses)
		snprintf(buf, bytes, "%s %s", c->witness[i].name,
			 c->witness[i].url);
	else
		snprintf(buf, bytes, "nodes");
	return i < c->witnesses + c->node_witnesses;
}

/* One more word at the end of a NULL-terminated list of `n`. */
static int add_word(struct parse *p, const struct key *k, char ***list,
		    size_t *n, const char *word)
{
	char **words = *list;

	if (*n >= WORDS_MAX)
		return config_bad(p, p->line, "more than %d arguments in %s",
				  WORDS_MAX, k->name);
	words = realloc(words, (*n + 2) * sizeof(*words));
	if (words == NULL)
		return -ENOMEM;
	*list = words;
	words[*n] = strdup(word);
	words[*n + 1] = NULL;
	return words[(*n)++] == NULL ? -ENOMEM : 0;
}

/* A program by its path, and its words.  They are for the program to the letter,
 * as "#channel" may be; quotes around the whole are not. */
static int set_command(struct parse *p, const struct key *k, char *value)
{
	char *save = NULL;
	size_t n = 0;
	int rc = value[0] == '/' ? 0 : config_meant(p, k, &value);

	if (rc < 0)
		return rc;
	if (value[0] != '/')
		return config_bad(p, p->line,
				  "%s must begin with the absolute path of a program, not '%s'",
				  k->name, value);
	for (char *w = strtok_r(value, " \t", &save); w != NULL && rc == 0;
	     w = strtok_r(NULL, " \t", &save)) {
		if (strcmp(w, "#") == 0 || w[0] == '"' || w[0] == '\'')
			config_note(p,
				    "the program of %s gets the argument %s literally: quotes "
				    "and comments are not interpreted", k->name, w);
		rc = add_word(p, k, &p->c->on_change, &n, w);
	}
	return rc;
}

/* Quotes hold a word together, or stand around all of them; within a word they
 * are for QEMU. */
static int set_args(struct parse *p, const struct key *k, char *value)
{
	size_t first = p->n_args;
	char why[256], *w;
	int rc = 0;

	value = config_uncomment(value);
	config_unquote(&value);

	while (rc == 0 && (w = config_word(&value)) != NULL)
		rc = add_word(p, k, &p->c->qemu_args, &p->n_args, w);
	if (rc < 0)
		return rc;
	/* Line by line, so that the refusal names the right one. */
	if (qemu_args_check(p->c->qemu_args + first, why, sizeof(why)) < 0)
		return config_bad(p, p->line, "%s: %s", k->name, why);
	return 0;
}

/* One more word of a line, in quotes where it would not be one without. */
static size_t put_word(const char *w, bool quote, size_t at, char *buf,
		       size_t bytes)
{
	char quoted[CONFIG_LINE_MAX + 16];
	int r;

	if (quote && config_quote(w, false, quoted, sizeof(quoted)))
		w = quoted;
	r = snprintf(buf + at, bytes - at, "%s%s", at == 0 ? "" : " ", w);
	return r < 0 || (size_t)r >= bytes - at ? bytes - 1 : at + (size_t)r;
}

/* A line for each option, with its value. */
static bool show_args(const struct vm_config *c, const struct key *k,
		      unsigned int i, char *buf, size_t bytes)
{
	char **w = c->qemu_args;
	size_t at;

	(void)k;
	for (; w != NULL && *w != NULL && i > 0; i--)
		w += qemu_arg_has_value(*w) ? 2 : 1;
	if (w == NULL || *w == NULL)
		return false;
	at = put_word(w[0], true, 0, buf, bytes);
	if (qemu_arg_has_value(w[0]))
		put_word(w[1], true, at, buf, bytes);
	return true;
}

static bool show_command(const struct vm_config *c, const struct key *k,
			 unsigned int i, char *buf, size_t bytes)
{
	size_t at = 0;

	(void)k;
	if (i > 0 || c->on_change == NULL)
		return false;
	for (char **w = c->on_change; *w != NULL; w++)
		at = put_word(*w, false, at, buf, bytes);
	return true;
}

static int set_recover(struct parse *p, const struct key *k, char *value)
{
	char why[256] = "";
	int rc = recover_words_read(&p->c->recover, value, why, sizeof(why));

	return rc == -EINVAL ? config_bad(p, p->line, "%s: %s", k->name, why) : rc;
}

static bool show_recover(const struct vm_config *c, const struct key *k, unsigned int i,
			 char *buf, size_t bytes)
{
	size_t at = 0;

	(void)k;
	if (i > 0 || c->recover == NULL)
		return false;
	snprintf(buf, bytes, "none");
	for (char **w = c->recover; *w != NULL; w++)
		at = put_word(*w, false, at, buf, bytes);
	return true;
}

const struct kind kind_recover = { set_recover, show_recover, false };
const struct kind kind_name = { set_name, show_name, false };
const struct kind kind_mac = { set_mac, show_mac, false };
const struct kind kind_group = { set_group, show_group, false };
const struct kind kind_witness = { set_witness, show_witness, false };
const struct kind kind_args = { set_args, show_args, .letter = true };
const struct kind kind_command = { set_command, show_command, .letter = true };
