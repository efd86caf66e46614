/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node_session.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "host_fit.h"
#include "node_allow.h"
#include "node_key.h"
#include "node_remove.h"
#include "node_witness.h"
#include "remusctl.h"
#include "util.h"

#define WAIT_MS_MAX 3600000

/* The commands of remusd that another node may send. */
static const char *const forwarded[] = {
	"status", "config", "reload", "resize", "disks", "plug", "unplug", "rekey", "witnesses",
};

struct call {
	struct node_session *session;
	struct node_files *files;
	const json_t *request;
	json_t *reply;
	struct config_doc conf, next; /* as they are now */
	enum ctl_exit exit;	      /* of a failure */
	char err[1024];
};

static int put(struct call *c, const char *key, json_t *value)
{
	if (json_object_set_new(c->reply, key, value) == 0)
		return 0;
	return set_err(c->err, sizeof(c->err), -ENOMEM, "out of memory");
}

static int wait_ms(const struct call *c)
{
	long long ms = show_num(c->request, "wait_ms");

	return ms < 0 ? 0 : ms > WAIT_MS_MAX ? WAIT_MS_MAX : (int)ms;
}

static int op_lock(struct call *c)
{
	return node_files_lock(c->files, wait_ms(c), c->err, sizeof(c->err));
}

static int op_read(struct call *c)
{
	json_t *change = node_files_change(c->files);
	int rc = put(c, "conf", config_doc_pack_text(c->conf.text));

	if (rc == 0)
		rc = put(c, "next", config_doc_pack_text(c->next.text));
	if (rc == 0)
		rc = put(c, "id", json_string(show_str(change, "id")));
	if (rc == 0)
		rc = put(c, "state", json_string(show_str(change, "state")));
	if (rc == 0)
		rc = put(c, "preserved", json_boolean(node_has_preserved(c->conf.cfg)));
	json_decref(change);
	return rc;
}

/* ---- prepare ---- */

/* A member of the request; 0 also if it is null. */
static int take_doc(struct call *c, const char *member, const char *path, struct config_doc *d)
{
	const json_t *j = json_object_get(c->request, member);
	size_t bytes = 0;
	char *text = config_doc_unpack(j, &bytes);

	if (json_is_string(j) && (text == NULL || strlen(text) != bytes)) {
		free(text);
		return set_err(c->err, sizeof(c->err), -EBADMSG, "'%s' is not a string", member);
	}
	return config_doc_set(d, c->files->vm, path, text, c->err, sizeof(c->err));
}

static int check_unchanged(struct call *c, const char *member, const char *path, const char *now)
{
	char *was = config_doc_unpack(json_object_get(c->request, member), NULL);
	bool same = config_doc_same(was, now);

	free(was);
	return same ? 0 :
		      set_err(c->err, sizeof(c->err), -ESTALE,
			      "%s has just been changed: run the command again", path);
}

static void add_line(void *list, const char *line)
{
	char clean[1024];
	json_t *old;
	size_t i;

	text_clean(line, clean, sizeof(clean));
	json_array_foreach((json_t *)list, i, old)
		if (strcmp(json_string_value(old), clean) == 0)
			return;
	json_array_append_new(list, json_string(clean));
}

/* Without the numbers, since lines move and free space changes. */
static bool same_finding(const char *a, const char *b)
{
	for (;; a++, b++) {
		bool after_space = *a == ' ' && *b == ' ';

		if (*a != *b || *a == '\0')
			return *a == *b;
		while (after_space && isdigit((unsigned char)a[1]))
			a++;
		while (after_space && isdigit((unsigned char)b[1]))
			b++;
	}
}

static void on_finding(void *list, enum host_fit_kind kind, const char *line)
{
	if (kind != HOST_FIT_NOTE)
		add_line(list, line);
}

/* A node outside `pair` has nothing to run. */
static void find_problems(const struct call *c, const char *path, const char *text, json_t *list)
{
	bool with_files = !json_is_string(json_object_get(c->request, "key"));
	struct vm_config *cfg;
	char err[1024];
	int self;

	if (text == NULL)
		return;
	if (config_doc_load(&cfg, c->files->vm, path, text, with_files, err, sizeof(err)) < 0) {
		add_line(list, err);
		return;
	}
	self = node_self(cfg);
	if (self >= 0)
		self = vm_config_self(cfg, cfg->listed[self].name, err, sizeof(err));
	if (self >= 0)
		(void)host_fit_and_try(cfg, self, c->files->dir, on_finding, list);
	vm_config_free(cfg);
}

static bool has_finding(const json_t *list, const json_t *line)
{
	json_t *other;
	size_t i;

	json_array_foreach(list, i, other)
		if (same_finding(json_string_value(other), json_string_value(line)))
			return true;
	return false;
}

/* A problem that the node has already must not block a change, which may be its repair. */
static void check_host(const struct call *c, const struct config_doc *conf,
		       const struct config_doc *next, json_t *problems)
{
	json_t *found = json_array(), *old = json_array(), *line;
	size_t i;

	find_problems(c, c->files->conf, conf->text, found);
	find_problems(c, c->files->next, next->text, found);
	if (json_array_size(found) > 0) {
		find_problems(c, c->files->conf, c->conf.text, old);
		find_problems(c, c->files->next, c->next.text, old);
	}
	json_array_foreach(found, i, line)
		if (!has_finding(old, line))
			json_array_append(problems, line);
	json_decref(found);
	json_decref(old);
}

static int check_key(struct call *c, const struct vm_config *cfg)
{
	const json_t *key = json_object_get(c->request, "key");
	size_t bytes = 0;

	if (!json_is_string(key))
		return 0;
	free(config_doc_unpack(key, &bytes));
	if (bytes < VM_KEY_BYTES_MIN || bytes > VM_KEY_BYTES_MAX)
		return set_err(c->err, sizeof(c->err), -EINVAL, "invalid key length: %zu bytes",
			       bytes);
	if (c->conf.cfg == NULL || (strcmp(cfg->key_file, c->files->key) != 0 &&
				    strcmp(cfg->key_file, c->conf.cfg->key_file) != 0))
		return set_err(c->err, sizeof(c->err), -EPERM,
			       "a new key can be written only to the current key_file or to "
			       "%s",
			       c->files->key);
	if (node_files_key_is_shared(c->files, cfg->key_file) ||
	    (cfg->witness_key != NULL && node_same_file(cfg->witness_key, cfg->key_file)))
		return set_err(c->err, sizeof(c->err), -EPERM,
			       "%s may be the key of another VM too: see 'remusctl list'",
			       cfg->key_file);
	return 0;
}

/* The owner's files have lines from other nodes too, unless they are edits of its own.  "own" is
 * the text that the owner wrote. */
static int judge(struct call *c, const struct config_doc *conf, const struct config_doc *next)
{
	const struct vm_config *trusted[NODE_TRUSTED] = { c->conf.cfg, c->next.cfg };
	struct config_doc own = { 0 };
	json_t *problems = json_array();
	unsigned int refusals = 0;
	int rc = put(c, "problems", problems);

	if (rc == 0 && c->session->owner)
		rc = take_doc(c, "own", c->files->conf, &own);
	trusted[2] = own.cfg;
	if (rc == 0 && (!c->session->owner || own.cfg != NULL)) {
		refusals = node_allow(c->files, trusted, conf->cfg, add_line, problems);
		if (next->cfg != NULL)
			refusals += node_allow(c->files, trusted, next->cfg, add_line, problems);
	}
	config_doc_free(&own);
	if (rc == 0 && refusals == 0)
		check_host(c, conf, next, problems);
	if (rc == 0 && refusals + json_array_size(problems) > 0)
		rc = set_err(c->err, sizeof(c->err), -EPERM, "it refuses this configuration");
	return rc;
}

static int record(struct call *c, const struct config_doc *conf, const struct config_doc *next)
{
	json_t *key = json_object_get(c->request, "key");
	json_t *change = json_pack("{s:s, s:o, s:o, s:O}", "id", show_str(c->request, "id"), "conf",
				   config_doc_pack_text(conf->text), "next",
				   config_doc_pack_text(next->text), "key",
				   key != NULL ? key : json_null());
	int rc = change == NULL ? set_err(c->err, sizeof(c->err), -ENOMEM, "out of memory") :
				  node_files_prepare(c->files, change, c->err, sizeof(c->err));

	json_decref(change);
	return rc;
}

/* Without an id it only checks. */
static int op_prepare(struct call *c)
{
	struct config_doc conf = { 0 }, next = { 0 };
	int rc = check_unchanged(c, "old_conf", c->files->conf, c->conf.text);

	if (rc == 0)
		rc = check_unchanged(c, "old_next", c->files->next, c->next.text);
	if (rc == 0)
		rc = take_doc(c, "conf", c->files->conf, &conf);
	if (rc == 0)
		rc = take_doc(c, "next", c->files->next, &next);
	if (rc == 0 && conf.cfg == NULL) {
		rc = -EBADMSG;
		set_err(c->err, sizeof(c->err), rc, "the request has no configuration");
	}
	if (rc == 0)
		rc = check_key(c, conf.cfg);
	if (rc == 0)
		rc = judge(c, &conf, &next);
	if (rc == 0 && *show_str(c->request, "id") != '\0')
		rc = record(c, &conf, &next);
	config_doc_free(&conf);
	config_doc_free(&next);
	return rc;
}

static int op_commit(struct call *c)
{
	int rc = node_files_commit(c->files, show_str(c->request, "id"), c->err, sizeof(c->err));

	if (rc == 0)
		node_witness_start_for(c->files->dir);
	return rc;
}

static int op_forget(struct call *c)
{
	return node_files_forget(c->files, c->err, sizeof(c->err));
}

/* ---- others ---- */

static bool is_forwarded(const char *cmd)
{
	for (size_t i = 0; i < ARRAY_LEN(forwarded); i++)
		if (strcmp(forwarded[i], cmd) == 0)
			return true;
	return false;
}

static int op_remusd(struct call *c)
{
	json_t *request = json_object_get(c->request, "request"), *reply = NULL;
	struct ctl ctl = { .vm = c->files->vm,
			   .config_dir = c->files->dir,
			   .cmd = show_str(request, "cmd"),
			   .timeout_ms = wait_ms(c) };

	if (!is_forwarded(ctl.cmd))
		return set_err(
			c->err, sizeof(c->err), -EPERM,
			"remus-node does not forward '%.40s': is it older than this remusctl?",
			ctl.cmd);
	c->exit = ctl_request(&ctl, json_incref(request), &reply, c->err, sizeof(c->err));
	if (reply != NULL && put(c, "reply", reply) < 0)
		c->exit = CTL_OUTCOME_UNKNOWN;
	if (c->exit == CTL_NO_ANSWER && !node_has_remusd(c->files->vm))
		(void)put(c, "absent", json_true()); /* else it counts as hung */
	return c->exit == CTL_DONE ? 0 : -EIO;
}

static int op_remove(struct call *c)
{
	const struct vm_config *const cfg[2] = { c->conf.cfg, c->next.cfg };

	return node_remove(c->files, cfg, show_str(c->request, "step"), c->reply, c->err,
			   sizeof(c->err));
}

static int op_key(struct call *c)
{
	return node_key_step(c->files, c->conf.cfg, c->request, c->reply, c->err, sizeof(c->err));
}

/* That it is known tells the caller that this node can follow a change of the witnesses. */
static int op_witness(struct call *c)
{
	if (node_has_preserved(c->conf.cfg))
		return set_err(c->err, sizeof(c->err), -EBUSY,
			       "a guest or replica is preserved here: start its remusd first");
	if (!json_is_true(json_object_get(c->request, "start")))
		return 0;
	return node_witness_start(c->err, sizeof(c->err));
}

/* Each returns 0, or -errno with a line in c->err. */
static const struct operation {
	const char *name;
	int (*run)(struct call *c);
	bool needs_lock;
} operations[] = {
	{ "lock", op_lock, false },	 { "read", op_read, false },
	{ "prepare", op_prepare, true }, { "commit", op_commit, true },
	{ "forget", op_forget, true },	 { "remusd", op_remusd, false },
	{ "remove", op_remove, true },	 { "key", op_key, true },
	{ "witness", op_witness, true },
};

static int dispatch(struct call *c)
{
	const char *name = show_str(c->request, "op");

	for (size_t i = 0; i < ARRAY_LEN(operations); i++) {
		int rc;

		if (strcmp(operations[i].name, name) != 0)
			continue;
		if (operations[i].needs_lock && c->files->lock_fd < 0)
			return set_err(c->err, sizeof(c->err), -ENOLCK, "%s needs the lock", name);
		rc = node_files_read(c->files, &c->conf, &c->next, c->err, sizeof(c->err));
		return rc < 0 ? rc : operations[i].run(c);
	}
	return set_err(c->err, sizeof(c->err), -ENOSYS,
		       "remus-node does not know '%.40s': upgrade this node", name);
}

json_t *node_session_do(struct node_session *s, const json_t *request)
{
	struct call c = { .session = s,
			  .files = &s->files,
			  .request = request,
			  .reply = json_object(),
			  .exit = CTL_REFUSED };
	char clean[sizeof(c.err)];
	int rc;

	if (c.reply == NULL)
		return NULL;
	rc = dispatch(&c);
	config_doc_free(&c.conf);
	config_doc_free(&c.next);
	if (rc < 0) {
		text_clean(c.err, clean, sizeof(clean));
		json_object_set_new(c.reply, "error", json_string(clean));
		json_object_set_new(c.reply, "exit", json_integer(c.exit));
	}
	json_object_set_new(c.reply, "ok", json_boolean(rc == 0)); /* if it is missing: false */
	return c.reply;
}
