/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_process.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "child.h"
#include "config_value.h"
#include "disk_image.h"
#include "disk_job.h"
#include "distribution.h"
#include "encryption.h"
#include "resting_timer.h"
#include "sandbox.h"
#include "unix_connect.h"
#include "util.h"

#ifndef REMUS_PKGLIBDIR
#define REMUS_PKGLIBDIR "/usr/lib/remus-ha"
#endif

#define LOOK_MS 5 /* does it accept? */
#define WORDS_MAX (VM_DISKS_MAX + 24)

static const char *const sockets[] = { "nbd", "store", "link" };

#define RETAINED_FD 3
#define PAUSED_WRITER "paused-writer" /* in run_dir: a symbolic link whose text is a process id */

struct store_process {
	struct store_process_start s;
	char *argv[WORDS_MAX];
	int fd[RETAINED_FD + 1]; /* as the store gets them */
	struct disk_job *job; /* prepares the files */
	bool has_returned;    /* store_process_start() */
	int rc;		      /* of the start */
	char err[PATH_MAX + 400];
	struct child *child;
	struct loop_timer timer; /* the next look */
};

/* ---- what must be there ---- */

static const char *plugin(void)
{
	const char *path = getenv("REMUS_STORE_PLUGIN");

	return path != NULL ? path : REMUS_PKGLIBDIR "/remus-store.so";
}

int store_process_look(char *err, size_t err_bytes)
{
	char nbdkit[PATH_MAX];

	if (!program_path("nbdkit", nbdkit))
		return set_err(err, err_bytes, -ENOENT,
			       "a VM with disks needs nbdkit, which is missing: install the "
			       "package nbdkit");
	if (access(plugin(), R_OK) < 0)
		return set_err(err, err_bytes, -ENOENT,
			       "a VM with disks needs %s: %s: remus-ha was built without "
			       "remus-store",
			       plugin(), strerror(errno));
	return 0;
}

/* ---- the command ---- */

static void socket_path(const struct vm_config *c, const char *which,
			char out[PATH_MAX])
{
	snprintf(out, PATH_MAX, "%s/%s.%s", c->run_dir, c->name, which);
}

/* Of a store that was killed: nbdkit takes no name that exists. */
static void remove_sockets(const struct vm_config *c)
{
	char path[PATH_MAX];
	struct stat st;

	for (size_t i = 0; i < ARRAY_LEN(sockets); i++) {
		socket_path(c, sockets[i], path);
		if (lstat(path, &st) == 0 && S_ISSOCK(st.st_mode))
			unlink(path);
	}
}

int store_make_state_dir(const struct vm_config *c, char path[PATH_MAX], char *err,
			 size_t err_bytes)
{
	snprintf(path, PATH_MAX, "%s/%s.disks", c->state_dir, c->name);
	if (mkdir(path, 0700) < 0 && errno != EEXIST)
		return set_err(err, err_bytes, -errno, "%s: %s", path,
			       strerror(errno));
	return 0;
}

int store_set_paused_writer(const struct vm_config *c, pid_t pid)
{
	char path[PATH_MAX], text[24];

	socket_path(c, PAUSED_WRITER, path);
	if (unlink(path) < 0 && errno != ENOENT)
		return -errno;
	snprintf(text, sizeof(text), "%ld", (long)pid);
	return pid != 0 && symlink(text, path) < 0 ? -errno : 0;
}

static bool has_paused_writer(const struct vm_config *c)
{
	char path[PATH_MAX], text[24] = "";
	long pid;

	socket_path(c, PAUSED_WRITER, path);
	if (readlink(path, text, sizeof(text) - 1) < 0)
		return false;
	pid = strtol(text, NULL, 10);
	return pid > 0 && (kill((pid_t)pid, 0) == 0 || errno == EPERM);
}

static int make_room(const struct vm_config *c, char *err, size_t err_bytes)
{
	int rc = 0;

	for (unsigned int i = 0; rc == 0 && i < c->disks; i++)
		rc = disk_image_make_room(&c->disk[i], c->disk[i].path[c->self], err, err_bytes);
	return rc;
}

/* One more word at the end of argv. */
static int add(char **argv, size_t *n, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));

static int add(char **argv, size_t *n, const char *fmt, ...)
{
	va_list ap;
	int r;

	va_start(ap, fmt);
	r = vasprintf(&argv[*n], fmt, ap);
	va_end(ap);
	if (r < 0) {
		argv[*n] = NULL;
		return -ENOMEM;
	}
	++*n;
	return 0;
}

static bool exposes_a_disk(const struct vm_config *c)
{
	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++)
		if (!d->readonly && encryption_is_bypassed(c, d->path[c->self]))
			return true;
	return false;
}

static int make_argv(const struct store_process_start *s, char **argv)
{
	const struct vm_config *c = s->cfg;
	size_t n = 0;
	int rc = 0;

	rc |= add(argv, &n, "nbdkit");
	rc |= add(argv, &n, "--foreground");
	rc |= add(argv, &n, "--unix=%s/%s.nbd", c->run_dir, c->name);
	rc |= add(argv, &n, "%s", plugin());
	for (int i = 0; i == 0 || i < vm_config_default_number(c, c->disks); i++)
		rc |= vm_config_stored(c, i) == NULL ?
			      add(argv, &n, "disk=none") :
			      add(argv, &n, "disk=disk%d:%s", i, vm_config_stored(c, i)->path[c->self]);
	rc |= add(argv, &n, "state=%s/%s.disks", c->state_dir, c->name);
	rc |= add(argv, &n, "control=%s/%s.store", c->run_dir, c->name);
	rc |= add(argv, &n, "link=%s/%s.link", c->run_dir, c->name);
	rc |= add(argv, &n, "memory=%dM", STORE_MEMORY_MIB);
	rc |= add(argv, &n, "spill=%dM", STORE_SPILL_MIB);
	rc |= add(argv, &n, "formers=%u", c->former_copies);
	rc |= add(argv, &n, "verify=%u", c->verify_every_s);
	rc |= add(argv, &n, "verify_rate=%" PRIu64, c->verify_rate);
	if (c->shared)
		rc |= add(argv, &n, "shared=yes");
	if (c->durable != NULL && strcmp(c->durable, "memory") == 0)
		rc |= add(argv, &n, "durable=memory");
	if (s->epoch != 0)
		rc |= add(argv, &n, "epoch=%" PRIu64, s->epoch);
	if (s->retained_fd != NULL)
		rc |= add(argv, &n, "retained=/proc/self/fd/%d", RETAINED_FD);
	else if (s->retained != NULL)
		rc |= add(argv, &n, "retained=%s", s->retained);
	if (s->stale)
		rc |= add(argv, &n, "stale=yes");
	if (has_paused_writer(c))
		rc |= add(argv, &n, "paused_writer=yes");
	return rc == 0 ? 0 : -ENOMEM;
}

/* ---- its life ---- */

/* nbdkit's, of accepts(), and behind the reason why it did not start. */
static bool idle_words(const char *line, bool said)
{
	return strstr(line, "sending newstyle handshake") != NULL ||
	       (said && strncmp(line, "Use 'nbdkit --help'", 19) == 0);
}

static void on_ended(void *ctx, const char *why)
{
	struct store_process *p = ctx;

	loop_timer_cancel(&p->timer);
	p->s.ended(p->s.ctx, why);
}

/* A connection that says nothing, where one costs nothing. */
static bool accepts(const struct vm_config *c, const char *which)
{
	char path[PATH_MAX];
	int fd;

	socket_path(c, which, path);
	fd = unix_connect(path, SOCK_STREAM);
	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

/* To the emulator, which connects anew when the store was started anew. */
static bool hand_over(const struct vm_config *c)
{
	char path[PATH_MAX];

	socket_path(c, "nbd", path);
	return chown(path, user_from_name(c->name), (gid_t)-1) == 0 || geteuid() != 0 ||
	       errno == EINVAL; /* no such user in this container: it stays root */
}

static void look(void *data);

static void look_again(struct store_process *p)
{
	/* Out of memory: nobody could tell that it is ready. */
	if (loop_timer_set(&p->timer, p->s.loop, QB_LOOP_MED, LOOK_MS * NS_PER_MS, p, look) < 0)
		child_signal(p->child, SIGKILL);
}

/* nbdkit listens when the plugin has made its own sockets, and not before. */
static void look(void *data)
{
	struct store_process *p = data;

	if (!accepts(p->s.cfg, "nbd") || !hand_over(p->s.cfg)) {
		look_again(p);
		return;
	}
	p->s.ready(p->s.ctx);
}

static void release(struct store_process *p)
{
	for (size_t i = 0; p != NULL && p->argv[i] != NULL; i++)
		free(p->argv[i]);
	if (p != NULL && p->s.retained_fd != NULL && p->fd[RETAINED_FD] >= 0)
		close(p->fd[RETAINED_FD]);
	free(p);
}

/* Found out by a job, because a disk's file server may hang. */
struct prepared {
	bool creates, exposes;
};

static int prepare_files(const struct vm_config *c, void *result, char *err, size_t err_bytes)
{
	char state[PATH_MAX];
	int rc = store_process_look(err, err_bytes);

	if (rc == 0)
		rc = store_make_state_dir(c, state, err, err_bytes);
	if (rc == 0)
		rc = make_room(c, err, err_bytes);
	*(struct prepared *)result = (struct prepared){ disk_images_are_created(c), exposes_a_disk(c) };
	return rc;
}

static int spawn(struct store_process *p, const struct prepared *found)
{
	char log[PATH_MAX];
	struct child_start c = {
		.loop = p->s.loop,
		.what = "the disk store",
		.argv = p->argv,
		.fd = p->fd,
		.fds = p->s.retained_fd != NULL ? RETAINED_FD + 1 : 0,
		.log = log,
		.kept_as = KEEPER_STORE,
		.idle_words = idle_words,
		.ended = on_ended,
		.ctx = p,
	};
	size_t n = 0;

	while (p->argv[n] != NULL)
		n++;
	if ((found->creates && add(p->argv, &n, "create=yes") < 0) ||
	    (found->exposes && add(p->argv, &n, "exposed=yes") < 0))
		return set_err(p->err, sizeof(p->err), -ENOMEM, "out of memory");
	socket_path(p->s.cfg, "store.log", log);
	remove_sockets(p->s.cfg);
	return child_start(&p->child, &c, p->err, sizeof(p->err));
}

static void on_prepared(void *ctx, void *found, int rc, const char *err)
{
	struct store_process *p = ctx;

	p->rc = rc < 0 ? set_err(p->err, sizeof(p->err), rc, "%s", err) : spawn(p, found);
	if (p->rc == 0)
		look_again(p);
	else if (p->has_returned)
		on_ended(p, p->err);
}

int store_process_start(struct store_process **out,
			const struct store_process_start *s, char *err,
			size_t err_bytes)
{
	static const struct disk_job_kind kind = { prepare_files, on_prepared, NULL, sizeof(struct prepared) };
	struct store_process *p = calloc(1, sizeof(*p));
	int rc;

	if (p == NULL || make_argv(s, p->argv) < 0) {
		release(p);
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	}
	p->s = *s;
	if (s->retained_fd != NULL)
		p->fd[RETAINED_FD] = fcntl(*s->retained_fd, F_DUPFD_CLOEXEC, 0);
	if (p->fd[RETAINED_FD] < 0)
		p->rc = set_err(p->err, sizeof(p->err), -errno, "%s", strerror(errno));
	else
		disk_job_run(&p->job, &kind, s->cfg, &(struct prepared){}, p);
	if (p->rc < 0) {
		rc = set_err(err, err_bytes, p->rc, "%s", p->err);
		release(p);
		return rc;
	}
	p->has_returned = true;
	*out = p;
	return 0;
}

pid_t store_process_pid(const struct store_process *p)
{
	return child_pid(p->child);
}

void store_process_free(struct store_process *p)
{
	if (p == NULL)
		return;
	loop_timer_cancel(&p->timer);
	disk_job_cancel(&p->job);
	child_leave(p->child);
	sandbox_forget(SANDBOX_STORE);
	release(p);
}
