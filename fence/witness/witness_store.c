/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "witness_store.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <limits.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config_value.h"
#include "hex.h"
#include "json_file.h"
#include "twin_file.h"
#include "util.h"
#include "witness_message.h"

#define FILE_BYTES_MAX 4096
#define FORMAT 1
#define CHECK "check"

static int path_of(char path[PATH_MAX], const char *dir, const char *name,
		   const char *suffix)
{
	int n = snprintf(path, PATH_MAX, "%s/%s%s", dir, name, suffix);

	return n >= PATH_MAX - 8 ? -ENAMETOOLONG : 0;
}

/* ---- JSON files ---- */

static int read_json(const char *path, json_t **out, char *err,
		     size_t err_bytes)
{
	char text[FILE_BYTES_MAX + 1], why[128] = "";
	ssize_t n;
	int fd, rc;

	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd < 0) {
		rc = -errno;
		return set_err(err, err_bytes, rc, "%s: %s", path,
			       strerror(-rc));
	}
	n = read(fd, text, sizeof(text));
	rc = n < 0 ? -errno : 0;
	close(fd);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s: %s", path,
			       strerror(-rc));
	if (n > FILE_BYTES_MAX)
		return set_err(err, err_bytes, -EBADMSG,
			       "%s: too large for a state file",
			       path);
	*out = witness_json_parse(text, (size_t)n, why, sizeof(why));
	if (*out == NULL)
		return set_err(err, err_bytes, -EBADMSG, "%s: damaged: %s",
			       path, why);
	return 0;
}

/* root makes files for the user that the directory belongs to. */
static void hand_over(const char *dir, const char *path)
{
	char spare[PATH_MAX + 4]; /* durable_file.h */
	struct stat st;

	if (geteuid() != 0 || stat(dir, &st) < 0 || st.st_uid == 0)
		return;
	snprintf(spare, sizeof(spare), "%s.new", path);
	if (chown(path, st.st_uid, st.st_gid) < 0 ||
	    (chown(spare, st.st_uid, st.st_gid) < 0 && errno != ENOENT))
		fprintf(stderr, "%s: cannot change the owner to user %u\n", path,
			(unsigned int)st.st_uid);
}

/* ---- registers ---- */

static json_t *register_to_json(const struct store *s, const char *vm,
				const struct ticket_acceptor *a)
{
	struct ticket_stamp stamp = ticket_acceptor_stamp(a);

	return json_pack("{s:i, s:s, s:s, s:o, s:o, s:o, s:o, s:o, s:s}", "format", FORMAT,
			 "id", s->id, "vm", vm, "promised",
			 ballot_to_json(&a->stored.promised), "accepted",
			 ballot_to_json(&a->stored.accepted), "value",
			 ticket_to_json(&a->stored.value), "stamp", stamp_to_json(&stamp),
			 "roster", roster_to_json(&a->stored.roster), "born", s->born);
}

/* A register of version 0.3.0 has no stamp, and gets the same one at each start. */
static int standing_from_json(const char *id, struct ticket_acceptor *a, const json_t *o,
			      char *err, size_t err_bytes)
{
	struct ticket_stamp stamp;
	int rc = member_stamp(o, "stamp", &stamp, err, err_bytes);

	if (rc < 0)
		return rc;
	if (stamp.id == 0) {
		stamp.id = seat_id_from(strtoull(id + strlen(id) / 2, NULL, 16));
		stamp.standing = a->stored.accepted.n > 0 ? TICKET_VOTER : TICKET_FOUNDER;
	}
	a->stored.id = stamp.id;
	a->stored.standing = stamp.standing;
	return member_roster(o, "roster", &a->stored.roster, err, err_bytes);
}

static int draw(void *random, size_t bytes, char *err, size_t err_bytes)
{
	if (gnutls_rnd(GNUTLS_RND_RANDOM, random, bytes) < 0)
		return set_err(err, err_bytes, -EIO, "cannot get random numbers");
	return 0;
}

/* It is stored with the first promise. */
static int new_id(struct ticket_acceptor *a, enum ticket_standing standing, char *err,
		  size_t err_bytes)
{
	int rc = draw(&a->stored.id, sizeof(a->stored.id), err, err_bytes);

	a->stored.id = seat_id_from(a->stored.id);
	a->stored.standing = standing;
	return rc;
}

static bool is_a_copy(const struct store *s, const json_t *o)
{
	const char *born = json_string_value(json_object_get(o, "born"));

	return born != NULL && born[0] != '\0' && strcmp(born, s->born) != 0;
}

static int register_from_json(const char *id, const char *vm,
			      struct ticket_acceptor *a, const json_t *o,
			      char *err, size_t err_bytes)
{
	char text[VM_NAME_MAX + 1];
	uint64_t format;
	int rc;

	rc = member_uint(o, "format", FORMAT, FORMAT, &format, err, err_bytes);
	if (rc == 0)
		rc = member_text(o, "id", text, sizeof(text), err, err_bytes);
	if (rc == 0 && strcmp(text, id) != 0)
		return set_err(err, err_bytes, -EBADMSG,
			       "id: does not match this witness's identity file");
	if (rc == 0)
		rc = member_text(o, "vm", text, sizeof(text), err, err_bytes);
	if (rc == 0 && strcmp(text, vm) != 0)
		return set_err(err, err_bytes, -EBADMSG, "vm: the register belongs to %s",
			       text);
	if (rc == 0)
		rc = member_ballot(o, "promised", &a->stored.promised, err,
				   err_bytes);
	if (rc == 0)
		rc = member_ballot(o, "accepted", &a->stored.accepted, err,
				   err_bytes);
	if (rc == 0)
		rc = member_ticket(o, "value", &a->stored.value, err,
				   err_bytes);
	if (rc == 0 &&
	    ballot_cmp(&a->stored.accepted, &a->stored.promised) > 0)
		return set_err(err, err_bytes, -EBADMSG,
			       "accepted: greater than promised");
	return rc < 0 ? rc : standing_from_json(id, a, o, err, err_bytes);
}

static int read_register(const char *path, bool torn, json_t **out, char *err, size_t err_bytes)
{
	char name[PATH_MAX + 4];

	snprintf(name, sizeof(name), "%s%s", path, torn ? ".new" : "");
	return read_json(name, out, err, err_bytes);
}

int store_load(const struct store *s, const char *vm,
	       struct ticket_acceptor *a, char *err, size_t err_bytes)
{
	char path[PATH_MAX], why[256] = "";
	json_t *o = NULL;
	bool torn = false, is_new;
	int rc = path_of(path, s->dir, vm, ".register");

	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s: the path is too long",
			       s->dir);
	memset(&a->stored, 0, sizeof(a->stored));
	rc = draw(&a->entropy, sizeof(a->entropy), err, err_bytes);
	if (rc == 0)
		rc = twin_file_recover(path, &torn, err, err_bytes);
	if (rc == 0)
		rc = read_register(path, torn, &o, err, err_bytes);
	if (rc == 0 && register_from_json(s->id, vm, a, o, why, sizeof(why)) < 0)
		rc = set_err(err, err_bytes, -EBADMSG, "%s: damaged: %s", path, why);
	is_new = rc == -ENOENT;
	if (is_new || (rc == 0 && (torn || is_a_copy(s, o)))) {
		qb_log(LOG_NOTICE, "%s: the register is %s: no vote until the ticket is learnt", vm,
		       is_new ? "new" : torn ? "incomplete" : "a copy");
		rc = new_id(a, TICKET_LEARNER, err, err_bytes);
	}
	json_decref(o);
	/* A new register gets its room with its first store, which does not block the loop. */
	if (rc < 0 || is_new)
		return rc;
	rc = twin_file_keep_room(path);
	if (rc < 0)
		qb_log(LOG_ERR,
		       "%s: cannot reserve space: %s; ticket requests are refused until space is "
		       "free", path, strerror(-rc));
	return 0;
}

int store_save(const struct store *s, const char *vm,
	       const struct ticket_acceptor *a, char *err, size_t err_bytes)
{
	char path[PATH_MAX];
	int rc = path_of(path, s->dir, vm, ".register");

	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s: the path is too long",
			       s->dir);
	return twin_file_store(path, register_to_json(s, vm, a), err, err_bytes);
}

int store_check(const struct store *s, char *err, size_t err_bytes)
{
	char path[PATH_MAX];

	if (path_of(path, s->dir, CHECK, "") < 0)
		return set_err(err, err_bytes, -ENAMETOOLONG, "%s: the path is too long", s->dir);
	return twin_file_store(path, json_pack("{s:i}", "format", FORMAT), err, err_bytes);
}

/* ---- VMs that were learnt ---- */

#define NOTE ".nodes"

static int remove_vm(const struct store *s, const char *vm, char *err, size_t err_bytes)
{
	static const char *const files[] = { ".register", ".register.new", NOTE, NOTE ".new" };
	char path[PATH_MAX];
	int rc = 0;

	for (size_t i = 0; i < ARRAY_LEN(files) && rc == 0; i++) {
		rc = path_of(path, s->dir, vm, files[i]);
		if (rc == 0 && unlink(path) < 0 && errno != ENOENT)
			rc = -errno;
	}
	if (rc == 0)
		rc = twin_file_sync_dir(path);
	return rc < 0 ? set_err(err, err_bytes, rc, "cannot remove %s: %s", path, strerror(-rc)) : 0;
}

int store_note(const struct store *s, const char *vm, const json_t *nodes, char *err,
	       size_t err_bytes)
{
	char path[PATH_MAX];

	if (nodes == NULL)
		return remove_vm(s, vm, err, err_bytes);
	if (path_of(path, s->dir, vm, NOTE) < 0)
		return set_err(err, err_bytes, -ENAMETOOLONG, "%s: the path is too long", s->dir);
	return twin_file_store_plain(path, json_pack("{s:O}", "nodes", nodes), err, err_bytes);
}

int store_each_noted(const struct store *s, store_noted_fn *fn, void *ctx, char *err,
		     size_t err_bytes)
{
	struct dirent **entry;
	int n = scandir(s->dir, &entry, NULL, alphasort);

	if (n < 0)
		return set_err(err, err_bytes, -errno, "%s: %s", s->dir, strerror(errno));
	for (int i = 0; i < n; i++) {
		char *vm = entry[i]->d_name, *suffix = strrchr(vm, '.'), path[PATH_MAX];
		json_t *o = NULL;

		if (suffix != NULL && strcmp(suffix, NOTE) == 0 && path_of(path, s->dir, vm, "") == 0) {
			*suffix = '\0';
			if (vm_name_ok(vm))
				fn(ctx, vm, read_json(path, &o, NULL, 0) == 0 ?
						    json_object_get(o, "nodes") : NULL);
		}
		json_decref(o);
		free(entry[i]);
	}
	free(entry);
	return 0;
}

/* ---- identity ---- */

static int new_identity(struct store *s, const struct witness_config *c, char *err, size_t err_bytes);

static void read_birth(struct store *s, const char *path)
{
	struct statx st;

	if (statx(AT_FDCWD, path, 0, STATX_BTIME, &st) == 0 && (st.stx_mask & STATX_BTIME) != 0)
		snprintf(s->born, sizeof(s->born), "%lld.%09u", (long long)st.stx_btime.tv_sec,
			 st.stx_btime.tv_nsec);
}

static int read_identity(struct store *s, const struct witness_config *c,
			 char *err, size_t err_bytes)
{
	char path[PATH_MAX], why[128] = "", name[VM_NAME_MAX + 1] = "";
	uint64_t format;
	json_t *o = NULL;
	int rc;

	rc = path_of(path, s->dir, "identity", "");
	if (rc == 0 && access(path, F_OK) < 0 && errno == ENOENT)
		rc = new_identity(s, c, err, err_bytes);
	if (rc == 0)
		rc = read_json(path, &o, err, err_bytes);
	if (rc < 0)
		return rc;
	read_birth(s, path);
	rc = member_uint(o, "format", FORMAT, FORMAT, &format, why,
			 sizeof(why));
	if (rc == 0)
		rc = member_name(o, "witness", false, name, why, sizeof(why));
	if (rc == 0)
		rc = member_text(o, "id", s->id, sizeof(s->id), why,
				 sizeof(why));
	json_decref(o);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s: damaged: %s", path,
			       why);
	if (strcmp(name, c->name) != 0)
		return set_err(err, err_bytes, -EINVAL,
			       "%s: this is the state of witness %s, not of %s",
			       path, name, c->name);
	return 0;
}

static int take_lock(struct store *s, char *err, size_t err_bytes)
{
	char path[PATH_MAX];
	int rc = path_of(path, s->dir, "lock", "");

	s->lock_fd = -1;
	if (mkdir(s->dir, 0700) < 0 && errno != EEXIST)
		return set_err(err, err_bytes, -errno, "%s: %s", s->dir, strerror(errno));
	if (rc == 0) {
		s->lock_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
		rc = s->lock_fd < 0 ? -errno : 0;
	}
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s: %s", path,
			       strerror(-rc));
	hand_over(s->dir, path);
	if (flock(s->lock_fd, LOCK_EX | LOCK_NB) < 0) {
		close(s->lock_fd);
		s->lock_fd = -1;
		return set_err(err, err_bytes, -EADDRINUSE,
			       "%s: remus-witness is already running", path);
	}
	return 0;
}

int store_open(struct store *s, const struct witness_config *c, char *err,
	       size_t err_bytes)
{
	int rc;

	memset(s, 0, sizeof(*s));
	s->dir = c->state_dir;
	rc = take_lock(s, err, err_bytes);
	if (rc == 0)
		rc = read_identity(s, c, err, err_bytes);
	if (rc < 0)
		store_close(s);
	return rc;
}

void store_close(struct store *s)
{
	if (s->lock_fd >= 0)
		close(s->lock_fd);
	s->lock_fd = -1;
}

/* ---- making it ---- */

static int write_identity(const struct store *s, const struct witness_config *c,
			  char *err, size_t err_bytes)
{
	char path[PATH_MAX];
	int rc = path_of(path, s->dir, "identity", "");

	if (rc == 0)
		rc = json_file_store(path,
				     json_pack("{s:i, s:s, s:s}", "format",
					       FORMAT, "witness", c->name,
					       "id", s->id),
				     err, err_bytes);
	if (rc == 0)
		hand_over(s->dir, path);
	return rc;
}

static int new_identity(struct store *s, const struct witness_config *c, char *err, size_t err_bytes)
{
	uint8_t id[16];

	if (draw(id, sizeof(id), err, err_bytes) < 0)
		return -EIO;
	hex_encode(s->id, id, sizeof(id));
	return write_identity(s, c, err, err_bytes);
}
