/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_key.c - see vm_key.h. */
#include "vm_key.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <inttypes.h>
#include <limits.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "job.h"
#include "key_file.h"
#include "util.h"
#include "vm_internal.h"

/* Of a key and of the other one.  0: there is none. */
struct digests {
	uint64_t key, other;
};

static uint64_t digest_of(const uint8_t *key, size_t bytes)
{
	static const char label[] = "remus-ha: which key is in force";
	uint8_t mac[32];
	uint64_t digest = 0;

	if (bytes == 0 ||
	    gnutls_hmac_fast(GNUTLS_MAC_SHA256, key, bytes, label, strlen(label), mac) < 0)
		return 0;
	for (size_t i = 0; i < sizeof(digest); i++)
		digest = digest << 8 | mac[i];
	return digest | 1;
}

static struct digests in_force(const struct env *env)
{
	return (struct digests){ digest_of(env->cfg->key, env->cfg->key_bytes),
				 digest_of(env->other_key, env->other_key_bytes) };
}

static bool has(struct digests d, uint64_t key)
{
	return key != 0 && (d.key == key || d.other == key);
}

struct vm_key_reader {
	struct job job;
	char path[PATH_MAX];
	struct key_reading {
		int rc;
		struct digests stored;
		char why[PATH_MAX];
	} reading;
	/* the loop's: the last verdict */
	const struct env *env;
	int rc;
	char why[WIRE_TEXT_MAX + 1];
};

static void read_digests(void *ctx)
{
	struct vm_key_reader *r = ctx;
	struct key_reading *now = &r->reading;
	struct key_pair keys;

	now->rc = key_file_read_pair(r->path, &keys, now->why, sizeof(now->why));
	if (now->rc == 0)
		now->stored = (struct digests){ digest_of(keys.key, keys.key_bytes),
						digest_of(keys.other, keys.other_bytes) };
	explicit_bzero(&keys, sizeof(keys));
}

/* Between two steps of `remusctl rekey` the files have one key in common with those in force. */
static int judge_reading(const struct vm_config *c, const struct key_reading *r,
			 struct digests ours, char *err, size_t err_bytes)
{
	if (r->rc < 0)
		return set_err(err, err_bytes, r->rc, "key: %s", r->why);
	if (has(r->stored, ours.key) || has(r->stored, ours.other))
		return 0;
	return set_err(err, err_bytes, -ESTALE,
		       "key: %s has changed: restore it, or copy it to all nodes and run 'remusctl "
		       "reload %s' on each",
		       c->key_file, c->name);
}

static void on_read(void *ctx)
{
	struct vm_key_reader *r = ctx;

	r->rc = judge_reading(r->env->cfg, &r->reading, in_force(r->env), r->why, sizeof(r->why));
}

/* While the file system hangs, the last verdict stands: a takeover uses the key in memory. */
static int check_file(struct vm *vm, char *err, size_t err_bytes)
{
	struct vm_key_reader *r = vm->key_reader;

	if (r == NULL)
		r = vm->key_reader = calloc(1, sizeof(*r));
	if (r == NULL)
		return set_err(err, err_bytes, -ENOMEM,
			       "key: out of memory: raise the limits of remusd");
	if (!r->job.runs) {
		r->env = &vm->env;
		snprintf(r->path, sizeof(r->path), "%s", vm->env.cfg->key_file);
		job_run(&r->job, read_digests, on_read, r);
	}
	return r->rc == 0 ? 0 : set_err(err, err_bytes, r->rc, "%s", r->why);
}

uint64_t vm_key_age_ms(const struct vm *vm)
{
	return vm->key_reader == NULL ? 0 : job_age_ms(&vm->key_reader->job);
}

void vm_key_free(struct vm *vm)
{
	if (vm->key_reader != NULL)
		job_leave(&vm->key_reader->job, JOB_EXIT_MS, free, vm->key_reader);
	vm->key_reader = NULL;
}

/* A primary tries both of its keys, and a backup takes its first.  The roles may change. */
static int check_peer(const struct env *env, struct digests ours, char *err, size_t err_bytes)
{
	const char *line = env->config.peer == NULL ? NULL : strstr(env->config.peer, "\nkeys ");
	struct digests theirs;
	char *rest;

	if (line == NULL) /* there is no peer, or it is older than 0.3.0 */
		return 0;
	theirs.key = strtoull(line + strlen("\nkeys "), &rest, 16);
	theirs.other = strtoull(rest, NULL, 16);
	if (has(ours, theirs.key) && has(theirs, ours.key))
		return 0;
	return set_err(err, err_bytes, -EXDEV,
		       "key: %s uses another key, so no new connection would work: copy %s to all "
		       "nodes, and run 'remusctl reload %s' on each",
		       env_peer(env)->name, env->cfg->key_file, env->cfg->name);
}

int vm_key_check(struct vm *vm, char *err, size_t err_bytes)
{
	struct env *env = &vm->env;
	struct digests ours = in_force(env);
	char line[48];
	int rc = check_file(vm, err, err_bytes);

	snprintf(line, sizeof(line), "keys %016" PRIx64 " %016" PRIx64 "\n", ours.key, ours.other);
	peer_config_set_part(&env->config, PEER_CONFIG_KEYS, line);
	return rc < 0 || vm->primary == NULL ? rc : check_peer(env, ours, err, err_bytes);
}

int vm_key_take(struct vm *vm, const struct key_pair *keys, char *err, size_t err_bytes)
{
	struct env *env = &vm->env;
	int rc = standby_set_key(vm->standby, keys->key, keys->key_bytes, err, err_bytes);

	if (rc == 0) {
		memcpy(env->cfg->key, keys->key, sizeof(keys->key));
		env->cfg->key_bytes = keys->key_bytes;
		memcpy(env->other_key, keys->other, sizeof(keys->other));
		env->other_key_bytes = keys->other_bytes;
	}
	return rc;
}

void vm_key_begin(struct vm *vm)
{
	struct key_pair keys;
	char err[PATH_MAX];

	if (key_file_read_pair(vm->env.cfg->key_file, &keys, err, sizeof(err)) < 0 ||
	    vm_key_take(vm, &keys, err, sizeof(err)) < 0)
		qb_log(LOG_WARNING, "%s: %s", vm->env.cfg->name, err);
	explicit_bzero(&keys, sizeof(keys));
}
