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
#include "remusctl.h"
#include "util.h"

struct key_step {
	const char *path;
	char other[PATH_MAX], spare[PATH_MAX + 8]; /* the latter is durable_file_write()'s */
	char *key;				   /* of the request; NULL: none */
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
		return set_err(err, err_bytes, -EBADMSG, "invalid step '%.20s' for a key", step);
	if (rc == -ENOKEY)
		return set_err(err, err_bytes, rc,
			       "%s has another key than the node that runs this command: copy that "
			       "node's file there",
			       s->path);
	return rc == 0 ? 0 :
			 set_err(err, err_bytes, rc, "cannot change %s or %s: %s", s->path,
				 s->other, strerror(-rc));
}

int node_key_step(const struct node_files *f, const struct vm_config *cfg, const json_t *request,
		  json_t *reply, char *err, size_t err_bytes)
{
	const char *step = show_str(request, "step");
	struct key_step s = { 0 };
	bool shared;
	int rc;

	if (cfg == NULL)
		return set_err(err, err_bytes, -ENOENT, "%s is missing or invalid", f->conf);
	s.path = cfg->key_file;
	shared = is_shared(f, cfg);
	if (json_object_set_new(reply, "key_file", json_string(s.path)) < 0 ||
	    json_object_set_new(reply, "shared", json_boolean(shared)) < 0)
		return set_err(err, err_bytes, -EINVAL, "the path of key_file is not UTF-8");
	if (shared && strcmp(step, "look") != 0)
		return set_err(err, err_bytes, -EPERM,
			       "%s is a link, or may be the key of another VM too: give each VM a "
			       "plain file of its own",
			       s.path);
	snprintf(s.other, sizeof(s.other), "%s" KEY_FILE_OTHER, s.path);
	snprintf(s.spare, sizeof(s.spare), "%s.new", s.other);
	s.key = config_doc_unpack(json_object_get(request, "key"), &s.key_bytes);
	rc = key_file_read_pair(s.path, &s.has, err, err_bytes);
	if (rc == 0 && s.key != NULL &&
	    json_object_set_new(reply, "has_it",
				json_boolean(is_wanted(&s, s.has.key, s.has.key_bytes) ||
					     is_wanted(&s, s.has.other, s.has.other_bytes))) < 0)
		rc = set_err(err, err_bytes, -ENOMEM, "out of memory");
	if (rc == 0 && strcmp(step, "look") != 0)
		rc = change(&s, step, err, err_bytes);
	free(s.key);
	explicit_bzero(&s.has, sizeof(s.has));
	return rc;
}
