/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_wish.c - see witness_wish.h. */
#include "witness_wish.h"

#include <errno.h>
#include <stdio.h>

#include "config_value.h"
#include "util.h"

#define ADDRESS_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:[]/"

/* NAME, NAME=HOST, NAME=HOST:PORT or NAME=URL. */
static int read_address(struct witness_address *w, const char *word, char *err, size_t err_bytes)
{
	size_t n = strcspn(word, "=");
	const char *to = word[n] == '=' ? word + n + 1 : word, *colon = strrchr(to, ':');

	memset(w, 0, sizeof(*w));
	memcpy(w->name, word, n <= VM_NAME_MAX ? n : 0);
	if (!vm_name_ok(w->name) || *to == '\0' || strlen(to) > 200 ||
	    to[strspn(to, ADDRESS_LETTERS)] != '\0')
		return set_err(err, err_bytes, -EINVAL,
			       "'%.80s' is not a witness: write NAME=ADDRESS, or nodes", word);
	if (strstr(to, "://") != NULL)
		snprintf(w->url, sizeof(w->url), "%s", to);
	else if (*to != '[' && colon != strchr(to, ':'))
		snprintf(w->url, sizeof(w->url), "http://[%s]:%d", to, WITNESS_PORT_DEFAULT);
	else if (colon == NULL || strchr(colon, ']') != NULL)
		snprintf(w->url, sizeof(w->url), "http://%s:%d", to, WITNESS_PORT_DEFAULT);
	else
		snprintf(w->url, sizeof(w->url), "http://%s", to);
	return 0;
}

/* One of the same name gets the new address. */
static int add(struct witness_lines *l, const char *word, char *err, size_t err_bytes)
{
	struct witness_address w;
	int at;

	if (strcmp(word, "nodes") == 0) {
		l->nodes = true;
		return 0;
	}
	if (read_address(&w, word, err, err_bytes) < 0)
		return -EINVAL;
	at = witness_list_find(&l->named, w.name);
	if (at < 0 && l->named.n == WITNESSES_MAX)
		return set_err(err, err_bytes, -EINVAL,
			       "a VM has at most %d witnesses: remove one first", WITNESSES_MAX);
	l->named.witness[at >= 0 ? (unsigned int)at : l->named.n++] = w;
	return 0;
}

static int drop(struct witness_lines *l, const char *word, char *err, size_t err_bytes)
{
	int at = witness_list_find(&l->named, word);

	if (at < 0 && !(l->nodes && strcmp(word, "nodes") == 0))
		return set_err(err, err_bytes, -EINVAL,
			       "the configuration has no line 'witness = %.80s'", word);
	if (at < 0)
		l->nodes = false;
	else
		l->named.witness[at] = l->named.witness[--l->named.n];
	return 0;
}

int witness_wish_read(struct witness_wish *out, const struct vm_config *cfg,
		      const char *const *word, int words, char *err, size_t err_bytes)
{
	bool on = strcmp(word[0], "on") == 0, adds = strcmp(word[0], "add") == 0 && words > 1;
	bool replaces = strcmp(word[0], "replace") == 0 && words == 3;
	bool removes = strcmp(word[0], "remove") == 0 && words > 1;
	int rc = 0, first_new = removes ? words : replaces ? 2 : 1;

	memset(out, 0, sizeof(*out));
	out->before.nodes = cfg->node_witnesses;
	out->before.named.n = cfg->witnesses;
	memcpy(out->before.named.witness, cfg->witness, sizeof(cfg->witness));
	out->between = out->before;
	if (strcmp(word[0], "off") == 0 && words == 1)
		return 0;
	if (!on && !adds && !replaces && !removes)
		return set_err(err, err_bytes, -EINVAL,
			       "expected on [WITNESS...], off, add WITNESS..., remove NAME... or "
			       "replace NAME WITNESS");
	out->between.nodes |= !witness_lines_any(&out->before) && (adds || words == 1);
	out->after = out->between;
	for (int i = 1; i < words && rc == 0; i++) {
		rc = (i < first_new ? drop : add)(&out->after, word[i], err, err_bytes);
		if (rc == 0 && i >= first_new)
			rc = add(&out->between, word[i], err, err_bytes);
	}
	if (rc == 0 && !witness_lines_any(&out->after))
		return set_err(err, err_bytes, -EINVAL,
			       "that would leave no witness: use 'remusctl witness %s off'",
			       cfg->name);
	return rc;
}
