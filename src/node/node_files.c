/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>

#include "command/command.h"
#include "command/message.h"
#include "config_file.h"
#include "config_quote.h"
#include "durable_file.h"
#include "host_net.h"
#include "ipc.h"
#include "json_file.h"
#include "kept.h"
#include "key_file.h"
#include "node_blanks.h"
#include "read_file.h"
#include "util.h"

void node_files_init(struct node_files *f, const char *dir, const char *vm)
{
	*f = (struct node_files){ .dir = dir, .vm = vm, .lock_fd = -1 };
	snprintf(f->conf, sizeof(f->conf), "%s/%s.conf", dir, vm);
	snprintf(f->next, sizeof(f->next), "%s/%s.conf.next", dir, vm);
	snprintf(f->key, sizeof(f->key), "%s/%s.key", dir, vm);
	snprintf(f->change, sizeof(f->change), "%s/.%s.change", dir, vm);
	snprintf(f->lock, sizeof(f->lock), "%s/.%s.changing", dir, vm);
}

static int failed(int rc, const char *verb, const char *path, char *err, size_t err_bytes)
{
	return set_err(err, err_bytes, rc, "cannot %s %s: %s", verb, path, strerror(-rc));
}

/* ---- reading ---- */

static int read_doc(const struct node_files *f, const char *path, struct config_doc *d, char *err,
		    size_t err_bytes)
{
	char *text, ignored[8];
	int rc = config_doc_read(&text, path, err, err_bytes);

	(void)config_doc_set(d, f->vm, path, text, ignored, sizeof(ignored));
	return rc == -ENOENT ? 0 : rc;
}

int node_files_read(const struct node_files *f, struct config_doc *conf, struct config_doc *next,
		    char *err, size_t err_bytes)
{
	int rc = read_doc(f, f->conf, conf, err, err_bytes);

	return rc < 0 ? rc : read_doc(f, f->next, next, err, err_bytes);
}

json_t *node_files_change(const struct node_files *f)
{
	return json_load_file(f->change, 0, NULL);
}

static int changed_conf(const struct node_files *f, const json_t *change, struct config_doc *d,
			char *err, size_t err_bytes)
{
	char *text = base64_decoded(json_object_get(change, "conf"), NULL);

	set_err(err, err_bytes, -EINVAL, "%s is damaged: remove it", f->change);
	(void)config_doc_set(d, f->vm, f->change, text, err, err_bytes);
	return d->cfg != NULL ? 0 : -EINVAL;
}

/* ---- keys ---- */

static int find_key_file(void *ctx, char *key, char *value)
{
	if (strcasecmp(key, "key_file") != 0)
		return 0;
	if (access(value, F_OK) < 0) {
		value = config_uncomment(value);
		(void)config_unquote(&value);
	}
	snprintf(ctx, PATH_MAX, "%s", value);
	return -ECANCELED;
}

static int key_of_change(const struct node_files *f, const json_t *change, struct node_key *key,
			 char *err, size_t err_bytes)
{
	size_t bytes = 0;
	char *data = base64_decoded(json_object_get(change, "key"), &bytes);
	struct config_doc d = { 0 };
	int rc;

	if (data != NULL && bytes >= VM_KEY_BYTES_MIN && bytes <= VM_KEY_BYTES_MAX) {
		memcpy(key->data, data, bytes);
		key->bytes = bytes;
		rc = 0;
	} else if ((rc = changed_conf(f, change, &d, err, err_bytes)) == 0) {
		rc = key_file_read(d.cfg->key_file, key->data, &key->bytes, err, err_bytes);
	}
	free(data);
	config_doc_free(&d);
	return rc;
}

static bool is_witness_key(void *ctx, const struct vm_config *other)
{
	return other != NULL && other->witness_key != NULL &&
	       node_same_file(other->witness_key, ctx);
}

/* Witnesses run on clients, and their key must not create a VM.  Any other file of the directory
 * may have a content that can be guessed. */
static int key_of_new_vm(const struct node_files *f, bool second, struct node_key *key, char *err,
			 size_t err_bytes)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s%s", f->dir, second ? "" : f->vm,
		 second ? "key" : ".key");
	if ((!second && strcmp(f->vm, "witness") == 0) ||
	    node_files_others(f, is_witness_key, path))
		return set_err(err, err_bytes, -EACCES, "%s is the key of the witnesses", path);
	return key_file_read(path, key->data, &key->bytes, err, err_bytes);
}

int node_files_key(const struct node_files *f, bool second, struct node_key *key, char *err,
		   size_t err_bytes)
{
	json_t *change = second ? node_files_change(f) : NULL;
	char path[PATH_MAX + 8] = "";
	unsigned int line;
	int rc;

	key->bytes = 0;
	if (change != NULL) {
		rc = key_of_change(f, change, key, err, err_bytes);
		json_decref(change);
		return rc;
	}
	/* Only this key, so that apply can replace a file that is otherwise invalid. */
	rc = config_file_read(f->conf, &line, find_key_file, path, err, err_bytes);
	if (rc == -ENOENT)
		return key_of_new_vm(f, second, key, err, err_bytes);
	if (rc < 0 && rc != -ECANCELED)
		return rc;
	if (path[0] != '/')
		return set_err(err, err_bytes, -ENOKEY, "%s has no key_file", f->conf);
	if (second)
		memcpy(path + strlen(path), KEY_FILE_OTHER, sizeof(KEY_FILE_OTHER));
	return key_file_read(path, key->data, &key->bytes, err, err_bytes);
}

/* ---- writing ---- */

static int unlink_spare(const char *path)
{
	char spare[PATH_MAX + 4];

	snprintf(spare, sizeof(spare), "%s.new", path);
	return unlink(spare) < 0 && errno != ENOENT ? -errno : 0;
}

/* A symbolic link stays one. */
static const char *target_of(const char *path, char buf[PATH_MAX])
{
	return realpath(path, buf) != NULL ? buf : path;
}

/* `content` as by base64_of(); null removes the file. */
static int put_file(const char *path, const json_t *content, const json_t *change, char *err,
		    size_t err_bytes)
{
	char buf[PATH_MAX], *data = NULL;
	const char *target = target_of(path, buf);
	size_t bytes = 0;
	int rc;

	if (!json_is_string(content))
		rc = unlink(path) < 0 && errno != ENOENT ? -errno : durable_file_sync_dir(path);
	else if ((data = base64_decoded(content, &bytes)) == NULL)
		rc = -ENOMEM;
	else
		rc = durable_file_write(target, data, bytes);
	if (rc == 0 && data != NULL && change != NULL &&
	    (chown(target, (uid_t)-1, (gid_t)show_num(change, "gid")) < 0 ||
	     chmod(target, (mode_t)show_num(change, "mode")) < 0))
		rc = -errno;
	free(data);
	if (rc == 0)
		rc = unlink_spare(target);
	return rc == 0 ? 0 : failed(rc, "write", path, err, err_bytes);
}

static int store_change(const struct node_files *f, json_t *change, const char *state, char *err,
			size_t err_bytes)
{
	if (json_object_set_new(change, "state", json_string(state)) < 0)
		return failed(-ENOMEM, "write", f->change, err, err_bytes);
	return json_file_store(f->change, json_incref(change), err, err_bytes);
}

static int install(const struct node_files *f, json_t *change, char *err, size_t err_bytes)
{
	const json_t *key = json_object_get(change, "key");
	struct config_doc d = { 0 };
	int rc = changed_conf(f, change, &d, err, err_bytes);

	if (rc == 0 && json_is_string(key))
		rc = put_file(d.cfg->key_file, key, NULL, err, err_bytes);
	config_doc_free(&d);
	if (rc == 0)
		rc = node_blanks_keep(change, err, err_bytes);
	if (rc == 0)
		rc = put_file(f->conf, json_object_get(change, "conf"), change, err, err_bytes);
	if (rc == 0)
		rc = put_file(f->next, json_object_get(change, "next"), change, err, err_bytes);
	return rc < 0 ? rc : store_change(f, change, "installed", err, err_bytes);
}

/* So that a directory that is full or read-only refuses the change before it is decided. */
static int keep_room(const char *path, char *err, size_t err_bytes)
{
	char buf[PATH_MAX];
	int rc = durable_file_check(target_of(path, buf));

	return rc == 0 ? 0 : failed(rc, "write", path, err, err_bytes);
}

int node_files_prepare(const struct node_files *f, json_t *change, char *err, size_t err_bytes)
{
	struct stat st = { .st_mode = 0644, .st_gid = getegid() };
	struct config_doc d = { 0 };
	int rc = changed_conf(f, change, &d, err, err_bytes);

	if (rc == 0 && json_is_string(json_object_get(change, "key")))
		rc = keep_room(d.cfg->key_file, err, err_bytes);
	config_doc_free(&d);
	if (rc == 0)
		rc = keep_room(f->conf, err, err_bytes);
	if (rc == 0 && json_is_string(json_object_get(change, "next")))
		rc = keep_room(f->next, err, err_bytes);
	if (rc < 0)
		return rc;
	(void)stat(f->conf, &st); /* a new file has the defaults */
	if (json_object_set_new(change, "mode", json_integer(st.st_mode & 0664)) < 0 ||
	    json_object_set_new(change, "gid", json_integer(st.st_gid)) < 0)
		return failed(-ENOMEM, "write", f->change, err, err_bytes);
	rc = store_change(f, change, "prepared", err, err_bytes);
	return rc < 0 ? rc : node_blanks_create(change, err, err_bytes);
}

int node_files_commit(const struct node_files *f, const char *id, char *err, size_t err_bytes)
{
	json_t *change = node_files_change(f);
	int rc = 0;

	if (change == NULL || strcmp(show_str(change, "id"), id) != 0)
		rc = set_err(err, err_bytes, -ESTALE, "this change is not prepared");
	if (rc == 0 && strcmp(show_str(change, "state"), "prepared") == 0)
		rc = store_change(f, change, "committed", err, err_bytes);
	if (rc == 0 && strcmp(show_str(change, "state"), "committed") == 0)
		rc = install(f, change, err, err_bytes);
	json_decref(change);
	return rc;
}

int node_files_forget(const struct node_files *f, char *err, size_t err_bytes)
{
	const char *const paths[] = { f->conf, f->next, f->key };
	json_t *change = node_files_change(f);
	char buf[PATH_MAX];
	int rc = 0;

	if (strcmp(show_str(change, "state"), "prepared") == 0)
		rc = node_blanks_discard(change, err, err_bytes);
	json_decref(change);
	if (rc < 0)
		return rc;
	if (access(f->change, F_OK) == 0)
		for (size_t i = 0; i < ARRAY_LEN(paths); i++)
			(void)unlink_spare(target_of(paths[i], buf)); /* only blank room */
	return put_file(f->change, NULL, NULL, err, err_bytes);
}

/* ---- the lock ---- */

/* Its holder removes the file, so a lock on one that is gone does not count. */
static int try_lock(struct node_files *f)
{
	int fd = open(f->lock, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	struct stat st;
	int rc;

	if (fd < 0)
		return -errno;
	if (flock(fd, LOCK_EX | LOCK_NB) < 0 || fstat(fd, &st) < 0) {
		rc = -errno;
	} else if (st.st_nlink == 0) {
		rc = -EAGAIN;
	} else {
		f->lock_fd = fd;
		return 0;
	}
	close(fd);
	return rc;
}

int node_files_lock(struct node_files *f, int wait_ms, char *err, size_t err_bytes)
{
	uint64_t deadline = now_boot_ms() + (uint64_t)wait_ms;
	json_t *change;
	int rc = 0;

	while (f->lock_fd < 0 && (rc = try_lock(f)) == -EAGAIN && now_boot_ms() < deadline)
		usleep(20 * 1000);
	if (rc == -EAGAIN)
		return set_err(err, err_bytes, -EBUSY,
			       "another command is changing %s: try again when it has finished",
			       f->vm);
	if (rc < 0)
		return failed(rc, "lock", f->lock, err, err_bytes);
	change = node_files_change(f);
	if (strcmp(show_str(change, "state"), "committed") == 0)
		rc = install(f, change, err, err_bytes);
	json_decref(change);
	if (rc < 0)
		node_files_unlock(f);
	return rc;
}

void node_files_unlock(struct node_files *f)
{
	if (f->lock_fd < 0)
		return;
	(void)unlink(f->lock); /* the next holder uses one that stays */
	close(f->lock_fd);
	f->lock_fd = -1;
}

/* ---- other VMs ---- */

static bool visit_other(const struct node_files *f, const char *file, node_other_fn *fn, void *ctx)
{
	char vm[NAME_MAX + 1], path[PATH_MAX], ignored[8], *text, *end;
	struct config_doc d = { 0 };
	bool found;

	snprintf(vm, sizeof(vm), "%s", file);
	end = strrchr(vm, '.');
	if (end != NULL && strcmp(end, ".next") == 0) {
		*end = '\0';
		end = strrchr(vm, '.');
	}
	if (end == NULL || strcmp(end, ".conf") != 0)
		return false;
	*end = '\0';
	if (strcmp(vm, f->vm) == 0)
		return false;
	snprintf(path, sizeof(path), "%s/%s", f->dir, file);
	if (config_doc_read(&text, path, ignored, sizeof(ignored)) == 0)
		(void)config_doc_set(&d, vm, path, text, ignored, sizeof(ignored));
	/* witness.conf is remus-witness.conf(5), on a node that is a witness too. */
	found = (d.cfg != NULL || strcmp(vm, "witness") != 0) && fn(ctx, d.cfg);
	config_doc_free(&d);
	return found;
}

bool node_files_others(const struct node_files *f, node_other_fn *fn, void *ctx)
{
	DIR_AUTO DIR *dir = opendir(f->dir);
	bool found = false;
	struct dirent *e;

	if (dir == NULL)
		return fn(ctx, NULL);
	while (!found && (e = readdir(dir)) != NULL)
		found = visit_other(f, e->d_name, fn, ctx);
	return found;
}

static bool uses_key(void *ctx, const struct vm_config *other)
{
	return other == NULL || node_same_file(other->key_file, ctx) || is_witness_key(ctx, other);
}

bool node_files_key_is_shared(const struct node_files *f, const char *path)
{
	char copy[PATH_MAX];

	snprintf(copy, sizeof(copy), "%s", path);
	return node_files_others(f, uses_key, copy);
}

/* ---- this host ---- */

/* The service holds a shared lock on the directory. */
bool ctl_is_served(const char *config_dir)
{
	int fd = open(config_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	bool served = fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) < 0;

	if (fd >= 0)
		close(fd);
	return served;
}

bool node_has_remusd(const char *vm)
{
	struct ipc_client *c = NULL;
	char ignored[8];
	int rc = ipc_connect(&c, vm, 1000, ignored, sizeof(ignored));

	if (rc == 0)
		ipc_disconnect(c);
	return rc != -ENOENT;
}

bool node_has_preserved(const struct vm_config *c)
{
	return c != NULL && kept_waits(c);
}

bool node_same_file(const char *a, const char *b)
{
	struct stat x, y;

	if (strcmp(a, b) == 0)
		return true;
	if (stat(a, &x) < 0 || stat(b, &y) < 0)
		return false;
	if (S_ISBLK(x.st_mode) && S_ISBLK(y.st_mode))
		return x.st_rdev == y.st_rdev;
	return x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

static bool has_our_name(const struct vm_node *n)
{
	struct utsname u;

	return uname(&u) == 0 && strcmp(u.nodename, n->name) == 0;
}

bool node_may_be_self(const struct vm_node *n)
{
	return has_our_name(n) || host_has_address(&n->addr);
}

int node_self(const struct vm_config *c)
{
	for (unsigned int i = 0; i < c->nodes; i++)
		if (has_our_name(&c->listed[i]))
			return (int)i;
	for (unsigned int i = 0; i < c->nodes; i++)
		if (host_has_address(&c->listed[i].addr))
			return (int)i;
	return -1;
}
