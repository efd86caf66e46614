/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * rekey.c - `remusctl rekey`: the steps of node_key.h, each on all nodes and in force in
 * each remusd before the next one begins.
 *
 * Wherever a run is interrupted, all nodes have this node's first key as one of their two.  So the
 * next run begins by making that the first key everywhere.
 */
#include <errno.h>
#include <string.h>
#include <sys/random.h>

#include "change.h"
#include "command/command.h"
#include "config_quote.h"
#include "node/config_change.h"
#include "node/node_files.h"
#include "node/node_key.h"
#include "util.h"

struct rekey {
	const struct ctl *ctl;
	struct config_change *change;
	struct node_files files;
	struct node_key old, new;
	bool shared; /* on any node */
	char *err;
	size_t err_bytes;
};

/* Also where none ran at first.  One that starts later reads the files itself. */
static enum ctl_exit tell_remusd(struct rekey *r, unsigned int i, const char *key_file, bool check)
{
	json_t *request =
		json_pack("{s:s, s:s, s:b}", "cmd", "rekey", "key_file", key_file, "check", check);
	enum ctl_exit x = config_change_ask(r->change, config_change_node(r->change, i), request,
					    NULL, r->err, r->err_bytes);

	return x == CTL_NO_ANSWER && config_change_status(r->change, i) == NULL ? CTL_DONE : x;
}

static enum ctl_exit step_on(struct rekey *r, unsigned int i, const char *step,
			     const struct node_key *key)
{
	MESSAGE_AUTO struct key_reply files = {};
	struct key_request q = { .step = step };
	enum ctl_exit x;

	if (key != NULL)
		q.key = (struct bytes){ key->data, key->bytes };
	x = config_change_call(r->change, i, op_key(&q, &files), r->err, r->err_bytes);
	r->shared |= files.shared;
	if (x == CTL_DONE)
		x = tell_remusd(r, i, files.key_file, strcmp(step, "look") == 0);
	return x;
}

static enum ctl_exit step_all(struct rekey *r, const char *step, const struct node_key *key)
{
	enum ctl_exit x = CTL_DONE;

	for (unsigned int i = 0; x == CTL_DONE && i < config_change_nodes(r->change); i++)
		x = step_on(r, i, step, key);
	return x;
}

/* The key stays the same in this step. */
static enum ctl_exit give_own_file(struct rekey *r)
{
	char value[PATH_MAX + 8];
	enum ctl_exit x;

	if (!config_quote(r->files.key, true, value, sizeof(value)))
		return set_err(r->err, r->err_bytes, CTL_USAGE,
			       "%s cannot be the value of key_file", r->files.key);
	x = config_change_replace(r->change, "key_file", 0, value, r->err, r->err_bytes);
	if (x != CTL_DONE)
		return x;
	config_change_set_key(r->change, r->old.data, r->old.bytes);
	return config_change_commit(r->change, r->err, r->err_bytes);
}

static enum ctl_exit prepare(struct rekey *r)
{
	enum ctl_exit x;

	if (node_files_key(&r->files, false, &r->old, r->err, r->err_bytes) < 0)
		return CTL_USAGE;
	r->new.bytes = VM_KEY_BYTES_MIN;
	if (getrandom(r->new.data, r->new.bytes, 0) != (ssize_t)r->new.bytes)
		return set_err(r->err, r->err_bytes, CTL_REFUSED, "getrandom: %s", strerror(errno));
	x = step_all(r, "look", NULL);
	return x == CTL_DONE && r->shared ? give_own_file(r) : x;
}

static enum ctl_exit change_key(struct rekey *r)
{
	enum ctl_exit x = step_all(r, "use", &r->old);
	char why[1024];

	if (x == CTL_DONE)
		x = step_all(r, "offer", &r->new);
	if (x == CTL_DONE)
		x = step_all(r, "use", &r->new);
	if (x == CTL_DONE)
		x = step_all(r, "forget", NULL);
	if (x == CTL_DONE)
		return x;
	snprintf(why, sizeof(why), "%s", r->err);
	set_err(r->err, r->err_bytes, -EIO,
		"%s; the old key may still be valid, and the VM is not harmed: run 'remusctl rekey "
		"%s' again",
		why, r->ctl->vm);
	return x;
}

static void describe(const struct rekey *r, struct rekey_result *result)
{
	text_clean(config_change_config(r->change)->key_file, result->key_file,
		   sizeof(result->key_file));
	result->nodes = config_change_nodes(r->change);
	result->was_shared = r->shared;
}

enum ctl_exit vm_rekey(const struct ctl *ctl, struct rekey_result *result, char *err,
		       size_t err_bytes)
{
	struct rekey r = { .ctl = ctl, .err = err, .err_bytes = err_bytes };
	enum ctl_exit x = config_change_open(&r.change, ctl, err, err_bytes);

	node_files_init(&r.files, ctl->config_dir, ctl->vm);
	if (x == CTL_DONE)
		x = prepare(&r);
	if (x == CTL_DONE)
		x = change_key(&r);
	if (x == CTL_DONE)
		describe(&r, result);
	config_change_close(r.change);
	explicit_bzero(&r, sizeof(r));
	return x;
}
