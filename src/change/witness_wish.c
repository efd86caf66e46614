/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_wish.c - see witness_wish.h. */
#include "witness_wish.h"

#include <errno.h>

#include "util.h"

static int add(struct witness_lines *l, const char *word, char *err, size_t err_bytes)
{
	if (strcmp(word, "nodes") != 0)
		return witness_list_add(&l->named, word, err, err_bytes);
	l->nodes = true;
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

static void begin(struct witness_wish *out, const struct vm_config *cfg)
{
	memset(out, 0, sizeof(*out));
	out->before.nodes = cfg->node_witnesses;
	out->before.named.n = cfg->witnesses;
	memcpy(out->before.named.witness, cfg->witness, sizeof(cfg->witness));
	out->between = out->before;
}

int witness_wish_read(struct witness_wish *out, const struct vm_config *cfg,
		      const char *const *word, int words, char *err, size_t err_bytes)
{
	bool on = strcmp(word[0], "on") == 0, adds = strcmp(word[0], "add") == 0 && words > 1;
	bool replaces = strcmp(word[0], "replace") == 0 && words == 3;
	bool removes = strcmp(word[0], "remove") == 0 && words > 1;
	int rc = 0, first_new = removes ? words : replaces ? 2 : 1;

	begin(out, cfg);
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

static bool follows_site(const struct witness_wish *w, const struct vm_config *cfg,
			 const struct witness_list *former)
{
	const struct witness_list *has = &w->before.named, *site = &w->after.named;

	if (cfg->shared || cfg->witness_key != nullptr || cfg->witness_ca != nullptr)
		return false;
	if (!witness_lines_any(&w->before))
		return config_lines_find(&cfg->lines, 0, "arbiter") == cfg->lines.count;
	if (!w->before.nodes)
		return false;
	if (has->n == site->n && witness_list_has_all(has, site))
		return strcmp(cfg->arbiter, "both") == 0; /* the change was interrupted */
	for (unsigned int i = 0; former != nullptr && i < has->n; i++)
		if (!witness_list_has(former, &has->witness[i]) &&
		    !witness_list_has(site, &has->witness[i]))
			return false;
	return former != nullptr;
}

bool witness_wish_of_site(struct witness_wish *out, const struct vm_config *cfg,
			  const struct witness_list *site, const struct witness_list *former)
{
	struct witness_list *between = &out->between.named;

	begin(out, cfg);
	out->between = out->after = (struct witness_lines){ .nodes = true, .named = *site };
	for (unsigned int i = 0; i < cfg->witnesses && between->n < WITNESSES_MAX; i++)
		if (witness_list_find(between, cfg->witness[i].name) < 0)
			between->witness[between->n++] = cfg->witness[i];
	return follows_site(out, cfg, former);
}
