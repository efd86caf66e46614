/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node_prepare.h"

#include <ctype.h>
#include <net/if.h>
#include <stdlib.h>
#include <unistd.h>

#include "disk_image.h"
#include "host_fit.h"
#include "node_allow.h"
#include "node_blanks.h"
#include "node_files.h"
#include "util.h"

static int check_unchanged(struct node_call *c, const char *was, const char *path, const char *now)
{
	return config_doc_same(was, now) ?
		       0 :
		       NODE_FAIL(c, -ESTALE, "%s has just been changed: run the command again",
				 path);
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

/* No file has them yet. */
static void forget_lines(struct vm_config *cfg)
{
	for (unsigned int i = 0; i < cfg->disks; i++)
		cfg->disk[i].line = 0;
	for (unsigned int i = 0; i < cfg->nics; i++)
		cfg->nic[i].line = 0;
}

static void fit_without_files(const struct node_call *c, const struct prepare_request *q,
			      const struct vm_config *cfg, json_t *list)
{
	struct vm_config *copy = malloc(sizeof(*copy));

	if (copy != NULL)
		*copy = *cfg;
	if (copy != NULL && q->adopts && host_fit_omit_missing(copy, cfg->self))
		(void)host_fit_and_try(copy, cfg->self, c->files->dir, on_finding, list);
	else
		host_fit_network(cfg, cfg->self, c->files->dir, on_finding, list);
	free(copy);
}

/* A node outside `pair` has nothing to run. */
static void find_problems(const struct node_call *c, const struct prepare_request *q,
			  const char *path, const char *text, uint32_t created, json_t *list)
{
	bool with_files = !q->lacks_files && q->key.data == NULL;
	struct vm_config *cfg;
	char err[1024];
	int self;

	if (text == NULL)
		return;
	if (config_doc_load(&cfg, c->files->vm, path, text, with_files, err, sizeof(err)) < 0) {
		add_line(list, err);
		return;
	}
	cfg->libvirt_has_disks = c->session->owner && q->adopts;
	cfg->creates_disks = created;
	cfg->attaches_disk = q->attaches && node_has_remusd(cfg->name);
	if (q->adopts)
		forget_lines(cfg);
	self = node_self(cfg);
	if (self >= 0)
		self = vm_config_self(cfg, cfg->listed[self].name, err, sizeof(err));
	if (self >= 0 && q->lacks_files)
		fit_without_files(c, q, cfg, list);
	else if (self >= 0)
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

/* While remusd runs, host_fit() takes each interface of the configuration for remusd's own. */
static void check_new_interfaces(const struct vm_config *now, const struct vm_config *wanted,
				 json_t *problems)
{
	char line[200];

	if (now == NULL || wanted == NULL || strcmp(wanted->gate, "relay") != 0)
		return;
	for (const struct vm_nic *n = wanted->nic; n < wanted->nic + wanted->nics; n++) {
		if (vm_config_has_tap(now, n->tap) || if_nametoindex(n->tap) == 0)
			continue;
		snprintf(
			line, sizeof(line),
			"the host has an interface %.15s, and remusd creates its own: name a new TAP device, not the interface in the guest",
			n->tap);
		add_line(problems, line);
	}
}

/* A problem that the node has already must not block a change, which may be its repair. */
static void check_host(const struct node_call *c, const struct prepare_request *q,
		       const struct config_doc *conf, const struct config_doc *next,
		       uint32_t created, json_t *problems)
{
	json_t *found = json_array(), *old = json_array(), *line;
	size_t i;

	find_problems(c, q, c->files->conf, conf->text, next->text == NULL ? created : 0, found);
	find_problems(c, q, c->files->next, next->text, created, found);
	if (json_array_size(found) > 0) {
		find_problems(c, q, c->files->conf, c->conf.text, 0, old);
		find_problems(c, q, c->files->next, c->next.text, 0, old);
	}
	json_array_foreach(found, i, line)
		if (!has_finding(old, line))
			json_array_append(problems, line);
	if (json_array_size(problems) == 0) {
		check_new_interfaces(c->conf.cfg, conf->cfg, problems);
		check_new_interfaces(c->conf.cfg, next->cfg, problems);
	}
	json_decref(found);
	json_decref(old);
}

static int check_key(struct node_call *c, const struct prepare_request *q,
		     const struct vm_config *cfg)
{
	const size_t bytes = q->key.bytes;

	if (q->key.data == NULL)
		return 0;
	if (bytes < VM_KEY_BYTES_MIN || bytes > VM_KEY_BYTES_MAX)
		return set_err(c->err, sizeof(c->err), -EINVAL, "invalid key length: %zu bytes",
			       bytes);
	if ((c->session->owner || c->session->of_cluster) &&
	    strcmp(cfg->key_file, c->files->key) == 0 && access(cfg->key_file, F_OK) < 0)
		return 0;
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
static int judge(struct node_call *c, const struct prepare_request *q,
		 const struct config_doc *conf, const struct config_doc *next, json_t *blanks,
		 json_t *problems)
{
	const struct vm_config *trusted[NODE_TRUSTED] = { c->conf.cfg, c->next.cfg };
	struct config_doc own = { 0 };
	unsigned int refusals = 0;
	uint32_t created = 0;
	int rc = problems != NULL ? 0 : NODE_FAIL(c, -ENOMEM, "out of memory");

	if (rc == 0 && c->session->owner)
		rc = config_doc_copy(&own, c->files->vm, c->files->conf, q->own, NODE_ERR(c));
	trusted[2] = own.cfg;
	if (rc == 0 && !c->session->of_cluster && (!c->session->owner || own.cfg != NULL)) {
		refusals = node_allow(c->files, trusted, c->session->first.cfg, conf->cfg, add_line,
				      problems);
		if (next->cfg != NULL)
			refusals += node_allow(c->files, trusted, c->session->first.cfg, next->cfg,
					       add_line, problems);
	}
	config_doc_free(&own);
	if (rc == 0 && refusals == 0)
		rc = node_blanks_plan(next->cfg != NULL ? next->cfg : conf->cfg, q->create, blanks,
				      &created, NODE_ERR(c));
	if (rc == 0 && refusals == 0)
		check_host(c, q, conf, next, created, problems);
	if (rc == 0 && refusals + json_array_size(problems) > 0)
		rc = set_err(
			c->err, sizeof(c->err), -EPERM,
			"that node cannot use the configuration: correct the problems that are "
			"listed above, and run the command again");
	return rc;
}

static int record(struct node_call *c, const struct prepare_request *q, json_t *blanks)
{
	json_t *change = json_pack("{s:s, s:o, s:o, s:o, s:O}", "id", q->id, "conf",
				   base64_of_text(q->conf), "next", base64_of_text(q->next), "key",
				   base64_of(q->key.data, q->key.bytes), "blanks", blanks);
	int rc = change == NULL ? set_err(c->err, sizeof(c->err), -ENOMEM, "out of memory") :
				  node_files_prepare(c->files, change, c->err, sizeof(c->err));

	json_decref(change);
	return rc;
}

static json_t *list_images(const struct vm_config *cfg)
{
	json_t *images = json_array();
	int self = node_self(cfg);

	for (unsigned int i = 0; self >= 0 && i < cfg->disks; i++) {
		struct disk_image image;
		bool there = disk_image_peek(vm_disk_path(&cfg->disk[i], (unsigned int)self),
					     &image) == 0;

		json_array_append_new(images, json_integer(there ? (json_int_t)image.bytes : -1));
	}
	return images;
}

static int serve_prepare(struct node_call *c, const struct prepare_request *q,
			 struct prepare_reply *r)
{
	struct config_doc conf = { 0 }, next = { 0 };
	json_t *blanks = json_array();
	int rc = check_unchanged(c, q->old_conf, c->files->conf, c->conf.text);

	r->problems = message_own(r, json_array());
	if (rc == 0)
		rc = check_unchanged(c, q->old_next, c->files->next, c->next.text);
	if (rc == 0)
		rc = config_doc_copy(&conf, c->files->vm, c->files->conf, q->conf, NODE_ERR(c));
	if (rc == 0)
		rc = config_doc_copy(&next, c->files->vm, c->files->next, q->next, NODE_ERR(c));
	if (rc == 0)
		rc = check_key(c, q, conf.cfg);
	if (rc == 0)
		rc = judge(c, q, &conf, &next, blanks, r->problems);
	if (rc == 0 && q->id[0] == '\0')
		r->images = message_own(r, list_images(conf.cfg));
	else if (rc == 0)
		rc = record(c, q, blanks);
	json_decref(blanks);
	config_doc_free(&conf);
	config_doc_free(&next);
	return rc;
}
NODE_DEFINE(prepare, "prepare", nullptr, NODE_LOCK);

static int serve_check(struct node_call *c, const struct check_request *q, struct check_reply *r)
{
	const struct prepare_request as_it_is = {};

	r->problems = message_own(r, json_array());
	if (q->next_boot && c->next.text != NULL)
		find_problems(c, &as_it_is, c->files->next, c->next.text, 0, r->problems);
	else
		find_problems(c, &as_it_is, c->files->conf, c->conf.text, 0, r->problems);
	return 0;
}
NODE_DEFINE(check, "check", nullptr, NODE_CONFIG);
