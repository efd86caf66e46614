/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remusctl_snapshot.c - the command snapshot: images of disks of one epoch.
 *
 * Asked of the store itself, whose socket is open to root alone.  It has no right to make
 * files, and is given them.  They have no name until they are whole.
 */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "archive.h"
#include "disk_traits.h"
#include "durable_file.h"
#include "line_buffer.h"
#include "remote.h"
#include "remusctl_images.h"
#include "remusctl_quiesce.h"
#include "unix_connect.h"
#include "util.h"
#include "vm_config.h"

/* ---- the files ---- */

static int make_file(struct image *i, char *err, size_t err_bytes)
{
	char dir[PATH_MAX], part[PATH_MAX];
	struct stat st;

	if (lstat(i->path, &st) == 0)
		return set_err(err, err_bytes, -EEXIST, "%s: %s", i->path,
			       strerror(EEXIST));
	strcpy(dir, i->path);
	i->fd = open(dirname(dir), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	if (i->fd < 0 && (errno == EOPNOTSUPP || errno == EISDIR || errno == EINVAL) &&
	    snprintf(part, sizeof(part), "%s.part", i->path) < (int)sizeof(part)) {
		i->fd = open(part, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		if (i->fd >= 0)
			strcpy(i->part, part);
		else if (errno == EEXIST)
			return set_err(err, err_bytes, -EEXIST,
				       "%s is an unfinished snapshot: remove it, unless one is under way",
				       part);
	}
	return i->fd >= 0 ? 0 : set_err(err, err_bytes, -errno, "%s: %s", i->path,
					strerror(errno));
}

/* NFS rejects every flag of renameat2() with EINVAL.  link() does not replace a file either. */
static int rename_new(const char *from, const char *to)
{
	if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0)
		return 0;
	if (errno != EINVAL && errno != ENOSYS && errno != EOPNOTSUPP)
		return -1;
	return link(from, to) < 0 ? -1 : unlink(from);
}

static int name_file(struct image *i, char *err, size_t err_bytes)
{
	char at[40];
	int rc;

	snprintf(at, sizeof(at), "/proc/self/fd/%d", i->fd);
	rc = i->part[0] != '\0' ? rename_new(i->part, i->path)
				: linkat(AT_FDCWD, at, AT_FDCWD, i->path,
					 AT_SYMLINK_FOLLOW);
	if (rc < 0)
		return set_err(err, err_bytes, -errno, "%s: %s", i->path,
			       strerror(errno));
	i->part[0] = '\0';
	rc = durable_file_sync_dir(i->path);
	return rc < 0 ? set_err(err, err_bytes, rc, "cannot sync the directory of %s: %s", i->path,
				strerror(-rc)) :
			0;
}

static void close_files(struct images *v)
{
	for (unsigned int i = 0; i < v->n; i++) {
		if (v->of[i].part[0] != '\0')
			unlink(v->of[i].part);
		if (v->of[i].fd >= 0)
			close(v->of[i].fd);
	}
}

/* ---- taking them ---- */

/* The names of the disks with their files, and the answer, however long that takes. */
static enum ctl_exit ask_store(const struct ctl *ctl, struct quiesce *q, int fd,
			       const struct images *v, char *err, size_t err_bytes)
{
	char text[1024], line[VM_DISKS_MAX * 16 + 16], *answer = NULL;
	struct line_buffer b = { .data = text, .room = sizeof(text) - 1 };
	size_t n = (size_t)snprintf(line, sizeof(line),
				    ctl->quiesce ? "snapshot-notify" : "snapshot");
	int files[VM_DISKS_MAX];

	for (unsigned int i = 0; i < v->n; i++) {
		n += (size_t)snprintf(line + n, sizeof(line) - n, " disk%d", v->of[i].disk->number);
		files[i] = v->of[i].fd;
	}
	line[n++] = '\n';
	if (unix_send(fd, line, n, 0, files, v->n) > 0)
		while (line_buffer_await(&b, fd, UINT64_MAX, &answer) == 0 &&
		       strcmp(answer, "begun") == 0)
			if (quiesce_end(ctl, q, CTL_DONE, err, err_bytes) != CTL_DONE)
				return CTL_REFUSED;
	if (answer == NULL) { /* an incomplete line */
		text[b.bytes] = '\0';
		answer = text;
	}
	if (strcmp(answer, "ok") == 0)
		return CTL_DONE;
	set_err(err, err_bytes, -EIO, "%s", strncmp(answer, "error ", 6) == 0 ?
		answer + 6 : "the disk store has exited: try again");
	return CTL_REFUSED;
}

/* ---- of which moment they are ---- */

struct moment {
	time_t time; /* 0: not known */
	bool current;
	char text[64];
};

static void set_moment(struct moment *m, time_t when, bool current)
{
	struct tm tm;

	*m = (struct moment){ .time = when, .current = current };
	if (when == 0 || gmtime_r(&when, &tm) == NULL ||
	    strftime(m->text, sizeof(m->text), "%Y-%m-%d %H:%M:%S UTC", &tm) == 0)
		strcpy(m->text, "an unknown time");
}

void snapshot_tell_time(const char *vm, time_t when, bool current)
{
	struct moment m;

	set_moment(&m, when, current);
	fflush(stdout); /* whose lines are a script's */
	fprintf(stderr, "%s: snapshot: as of %s%s\n", vm, m.text, current ? "" : ", and stale");
}

/* Version 0.1.0 tells only its role. */
static bool is_current(const json_t *status)
{
	const json_t *current = json_object_get(status, "disks_current");

	if (current != NULL)
		return json_is_true(current);
	return status_view(status).role == SEEN_PRIMARY ||
	       (status_view(status).state == SEEN_STANDBY && status_view(status).link_up);
}

static enum ctl_exit find_moment(const struct ctl *ctl, struct moment *m, char *err,
				 size_t err_bytes)
{
	json_t *status = NULL;
	time_t now = time(NULL);
	enum ctl_exit x = ctl_request(ctl, json_pack("{s:s}", "cmd", "status"), &status, err,
				      err_bytes);
	bool current = is_current(status);

	set_moment(m, current ? now : (time_t)show_num(status, "disks_written"), current);
	if (x == CTL_DONE && !current && !ctl->stale && status_view(status).disks != SEEN_TORN) {
		set_err(err, err_bytes, -ESTALE,
			"the disks here may be stale: they were last written at %s, and this node "
			"is not a connected backup of the guest: take the snapshot on %s, or add "
			"--stale", m->text, show_str(status, "peer"));
		x = CTL_REFUSED;
	}
	json_decref(status);
	return x;
}

static int set_time(const struct image *i, const struct moment *m, char *err, size_t err_bytes)
{
	const struct timespec times[2] = { { .tv_nsec = UTIME_OMIT }, { .tv_sec = m->time } };

	return m->time == 0 || futimens(i->fd, times) == 0 ? 0 :
		set_err(err, err_bytes, -errno, "%s: %s", i->path, strerror(errno));
}

static void tell(const struct ctl *ctl, struct vm_config *cfg, const struct images *v,
		 const struct moment *m)
{
	char why[200];
	int self = vm_config_self(cfg, NULL, why, sizeof(why)) == 1;

	if (ctl->json) {
		printf("{\"ok\": true, \"time\": %lld, \"current\": %s%s}\n", (long long)m->time,
		       m->current ? "true" : "false", ctl->quiesce ? ", \"quiesced\": true" : "");
		return;
	}
	for (unsigned int i = 0; i < v->n; i++)
		if (strcmp(v->of[i].path, ctl->more[0]) == 0)
			printf("%s: snapshot: done: %s\n", ctl->vm, v->of[i].path);
		else
			printf("%s: snapshot: done: %s is %s\n", ctl->vm,
			       v->of[i].path, v->of[i].disk->path[self]);
	snapshot_tell_time(ctl->vm, m->time, m->current);
}

static enum ctl_exit make_files(struct images *v, char *err, size_t err_bytes)
{
	for (unsigned int i = 0; i < v->n; i++)
		if (v->of[i].fd < 0 && make_file(&v->of[i], err, err_bytes) < 0)
			return CTL_REFUSED;
	return CTL_DONE;
}

static enum ctl_exit take_here(const struct ctl *ctl, const struct vm_config *cfg, struct images *v,
			       struct moment *moment, char *err, size_t err_bytes)
{
	char path[PATH_MAX];
	struct quiesce quiesce = { 0 };
	enum ctl_exit x;
	int fd;

	snprintf(path, sizeof(path), "%s/%s.store", cfg->run_dir, cfg->name);
	fd = unix_connect(path, SOCK_STREAM);
	if (fd < 0) {
		set_err(err, err_bytes, fd, fd == -EACCES ?
			"only root may take a snapshot" :
			"the disk store is not running on this node: 'remusctl status' shows why");
		return fd == -EACCES ? CTL_REFUSED : CTL_NO_ANSWER;
	}
	x = make_files(v, err, err_bytes);
	if (x == CTL_DONE && !cfg->shared)
		x = find_moment(ctl, moment, err, err_bytes);
	if (x == CTL_DONE && ctl->quiesce) {
		x = quiesce_begin(ctl, &quiesce, fd, err, err_bytes);
		set_moment(moment, time(NULL), true);
	}
	if (x == CTL_DONE)
		x = ask_store(ctl, &quiesce, fd, v, err, err_bytes);
	x = quiesce_end(ctl, &quiesce, x, err, err_bytes);
	close(fd);
	return x;
}

enum ctl_exit ctl_snapshot_into(const struct ctl *ctl, const struct vm_config *cfg,
				struct images *v, char *err, size_t err_bytes)
{
	struct moment moment;

	return take_here(ctl, cfg, v, &moment, err, err_bytes);
}

static enum ctl_exit take(const struct ctl *ctl, struct vm_config *cfg,
			  struct images *v, struct moment *moment, char *err, size_t err_bytes)
{
	enum ctl_exit x = images_choose(ctl, cfg, v, err, err_bytes);

	set_moment(moment, time(NULL), true);
	if (x == CTL_DONE && ctl->remote == NULL && disks_check_applied(ctl, cfg, err, err_bytes) < 0)
		x = CTL_REFUSED;
	if (x == CTL_DONE && ctl->remote == NULL)
		x = take_here(ctl, cfg, v, moment, err, err_bytes);
	else if (x == CTL_DONE && (x = make_files(v, err, err_bytes)) == CTL_DONE)
		x = remote_snapshot(ctl, v, err, err_bytes);
	for (unsigned int i = 0; x == CTL_DONE && i < v->n; i++)
		if (set_time(&v->of[i], moment, err, err_bytes) < 0 ||
		    name_file(&v->of[i], err, err_bytes) < 0)
			x = CTL_REFUSED;
	close_files(v);
	return x;
}

enum ctl_exit snapshot_disks(const struct ctl *ctl, struct vm_config *cfg, char *dir, json_t **moment,
			     char *err, size_t err_bytes)
{
	static struct images v;
	struct ctl into = *ctl;
	struct moment m;
	enum ctl_exit x;

	into.more = &dir;
	x = take(&into, cfg, &v, &m, err, err_bytes);
	*moment = json_pack("{s:I, s:b}", "time", (json_int_t)m.time, "current", m.current);
	return x;
}

enum ctl_exit ctl_snapshot(const struct ctl *ctl, char *err, size_t err_bytes)
{
	static struct images v;
	char path[PATH_MAX];
	struct vm_config *cfg;
	struct moment moment;
	enum ctl_exit x;

	if (ctl->n_more != 1) {
		set_err(err, err_bytes, -EINVAL, "snapshot takes the name of one new file "
			"(remusctl help)");
		return CTL_USAGE;
	}
	snprintf(path, sizeof(path), "%s/%s.conf", ctl->config_dir, ctl->vm);
	if (vm_config_load(&cfg, path, err, err_bytes) < 0)
		return CTL_USAGE;
	if (ctl->full || ctl->since != NULL || strcmp(ctl->more[0], "-") == 0)
		x = archive_write(ctl, cfg, err, err_bytes);
	else if ((x = take(ctl, cfg, &v, &moment, err, err_bytes)) == CTL_DONE)
		tell(ctl, cfg, &v, &moment);
	vm_config_free(cfg);
	return x;
}
