/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_key.c - see node_key.h. */
#include "node_key.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "durable_file.h"
#include "key_file.h"
#include "util.h"

struct key_step {
	const char *path;
	char other[PATH_MAX], spare[PATH_MAX + 8]; /* the latter is durable_file_write()'s */
	const void *key;			   /* of the request; NULL: none */
	size_t key_bytes;
	struct key_pair has;
};

static int remove_file(const char *path)
{
	return unlink(path) < 0 && errno != ENOENT ? -errno : 0;
}

static bool is_wanted(const struct key_step *s, const uint8_t *key, size_t bytes)
{
	return bytes == s->key_bytes && memcmp(key, s->key, bytes) == 0;
}

static int offer(const struct key_step *s)
{
	int rc = durable_file_write(s->other, s->key, s->key_bytes);

	return rc < 0 ? rc : remove_file(s->spare);
}

static int use(const struct key_step *s)
{
	if (is_wanted(s, s->has.key, s->has.key_bytes))
		return 0;
	if (!is_wanted(s, s->has.other, s->has.other_bytes))
		return -ENOKEY;
	if (renameat2(AT_FDCWD, s->other, AT_FDCWD, s->path, RENAME_EXCHANGE) < 0)
		return -errno;
	return durable_file_sync_dir(s->path);
}

static int forget(const struct key_step *s)
{
	int rc = remove_file(s->other);

	if (rc == 0)
		rc = remove_file(s->spare);
	return rc < 0 ? rc : durable_file_sync_dir(s->path);
}

/* Who else has a link to the file is not known. */
static bool is_shared(const struct node_files *f, const struct vm_config *cfg)
{
	struct stat st;

	return lstat(cfg->key_file, &st) < 0 || !S_ISREG(st.st_mode) || st.st_nlink > 1 ||
	       node_files_key_is_shared(f, cfg->key_file) ||
	       (cfg->witness_key != NULL && node_same_file(cfg->witness_key, cfg->key_file));
}

static int change(const struct key_step *s, const char *step, char *err, size_t err_bytes)
{
	bool has_key = s->key != NULL && s->key_bytes >= VM_KEY_BYTES_MIN &&
		       s->key_bytes <= VM_KEY_BYTES_MAX;
	int rc;

	if (strcmp(step, "offer") == 0 && has_key)
		rc = offer(s);
	else if (strcmp(step, "use") == 0 && has_key)
		rc = use(s);
	else if (strcmp(step, "forget") == 0)
		rc = forget(s);
	else
		return set_err(err, err_bytes, -EBADMSG,
			       "the step %s needs a 'key' of a valid length", step);
	if (rc == -ENOKEY)
		return set_err(err, err_bytes, rc,
			       "%s has another key than the node that runs this command: copy that "
			       "node's file there",
			       s->path);
	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc, "cannot change %s or %s: %s", s->path,
				 s->other, strerror(-rc));
}

static int serve_key(struct node_call *c, const struct key_request *q, struct key_reply *r)
{
	struct key_step s = { .path = c->conf.cfg->key_file,
			      .key = q->key.data,
			      .key_bytes = q->key.bytes };
	const bool looks = strcmp(q->step, "look") == 0;
	int rc;

	r->key_file = s.path;
	r->shared = is_shared(c->files, c->conf.cfg);
	if (r->shared && !looks)
		return NODE_FAIL(
			c, -EPERM,
			"%s is a link, or may be the key of another VM too: give each VM a "
			"plain file of its own",
			s.path);
	snprintf(s.other, sizeof(s.other), "%s" KEY_FILE_OTHER, s.path);
	snprintf(s.spare, sizeof(s.spare), "%s.new", s.other);
	rc = key_file_read_pair(s.path, &s.has, NODE_ERR(c));
	r->has_it = rc == 0 && s.key != NULL &&
		    (is_wanted(&s, s.has.key, s.has.key_bytes) ||
		     is_wanted(&s, s.has.other, s.has.other_bytes));
	if (rc == 0 && !looks)
		rc = change(&s, q->step, NODE_ERR(c));
	explicit_bzero(&s.has, sizeof(s.has));
	return rc;
}
NODE_DEFINE(key, "key", nullptr, NODE_LOCK | NODE_CONFIG);
