/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remusctl_site.c - the command site. */
#include "change/site/site.h"
#include "import/import_commands.h"
#include "remusctl.h"
#include "util.h"

static void print_settings(struct cib *c, const struct site_settings *site)
{
	char plan[ARCHIVE_PLAN_BYTES], dir[PATH_MAX];
	json_t *witnesses = json_object();

	archive_plan_text(&site->archive_plan, plan);
	text_clean(site->archive_dir, dir, sizeof(dir));
	for (unsigned int i = 0; i < site->witnesses.n; i++)
		json_object_set_new(witnesses, site->witnesses.witness[i].name,
				    json_string(site->witnesses.witness[i].url));
	if (cli.json) {
		ctl_print_new(json_pack("{s:b, s:b, s:O, s:s?, s:s?}", "ok", 1, "node_witnesses",
					site->has_majority, "witnesses", witnesses, "archive_dir",
					*dir != '\0' ? dir : nullptr, "archive_plan",
					*dir != '\0' ? plan : nullptr));
	} else {
		printf("nodes      %s\n", cib_nodes(c));
		printf("witnesses  %s%s%s\n",
		       site->has_majority ? "nodes" : "none: a failover waits for fencing",
		       site->witnesses.n > 0 ? " " : "",
		       site_witnesses_text(&c->pool, &site->witnesses));
		printf("archives   %s%s%s\n", *dir != '\0' ? dir : "none", *dir != '\0' ? " " : "",
		       *dir != '\0' ? plan : "");
	}
	json_decref(witnesses);
}

static enum ctl_exit show(char *err, size_t err_bytes)
{
	struct site_settings site;
	struct cib c;
	const bool is_read = cib_read(&c, CIB_QUERY_MS, err, err_bytes) == 0 &&
			     site_settings_read(&c, &site, err, err_bytes) == 0;

	if (is_read)
		print_settings(&c, &site);
	cib_free(&c);
	return is_read ? CTL_DONE : CTL_REFUSED;
}

/* What follows "KEY="; NULL: the word has another key. */
static const char *value_of(const char *word, const char *key)
{
	const size_t n = strlen(key);

	return strncmp(word, key, n) == 0 && word[n] == '=' ? word + n + 1 : nullptr;
}

static bool append(const char **list, unsigned int *n, size_t most, const char *word)
{
	if (*n < most)
		list[*n] = word;
	return (*n)++ < most;
}

#define APPEND(list, n, word) append(list, &(n), ARRAY_LEN(list), word)

/* False: there are too many. */
static bool read_word(struct site_args *a, const char *word)
{
	const char *dir = value_of(word, "archives");

	if (value_of(word, "witness") != nullptr)
		return APPEND(a->witness, a->witnesses, value_of(word, "witness"));
	if (value_of(word, "at") != nullptr || value_of(word, "keep") != nullptr ||
	    value_of(word, "chain") != nullptr || value_of(word, "quiesce") != nullptr)
		return APPEND(a->plan, a->plans, word);
	if (dir == nullptr)
		return APPEND(a->node, a->nodes, word);
	a->archive_dir = same(dir, "none") ? "" : dir;
	return true;
}

static enum ctl_exit change(const struct ctl *ctl, const char *verb, char **word, int n, char *err,
			    size_t err_bytes)
{
	struct site_args args = { .resets_witness = cli.reset_witness };
	bool is_valid = same(verb, "setup");

	if (same(verb, "restore") && n > 0)
		return site_restore(ctl, word[0], word + 1, n - 1, err, err_bytes);
	if (same(verb, "replace") && (n == 1 || n == 2)) {
		args.gone = strndupa(word[0], strcspn(word[0], "="));
		is_valid = APPEND(args.node, args.nodes, word[n - 1]);
		n = 0;
	}
	for (int i = 0; is_valid && i < n; i++)
		is_valid = read_word(&args, word[i]);
	if (is_valid)
		return site_set_up(ctl, &args, err, err_bytes);
	return set_err(
		err, err_bytes, CTL_USAGE,
		"write: remusctl site setup [SERVER...] [witness=HOST] [archives=DIR], site replace SERVER [NEW], or site restore DIR [VM...]");
}

enum ctl_exit ctl_site(const struct ctl *ctl, char *err, size_t err_bytes)
{
	enum ctl_exit x;

	if (cli.n_more == 0)
		return show(err, err_bytes);
	x = change(ctl, cli.more[0], cli.more + 1, cli.n_more - 1, err, err_bytes);
	if (x == CTL_DONE && cli.json)
		ctl_print_new(json_pack("{s:b}", "ok", 1));
	else if (x == CTL_DONE && ctl->dry_run)
		printf("site %s: dry run: nothing was changed\n", cli.more[0]);
	else if (x == CTL_DONE)
		printf("site %s: done%s\n", cli.more[0],
		       ctl_has_changed() ? "" : ": nothing had to change");
	return x;
}
