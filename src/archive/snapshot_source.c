/* SPDX-License-Identifier: GPL-2.0-or-later */
/* snapshot_source.c - see snapshot_source.h.  The requests are those of remus-store(8), whose socket is
 * open to root alone.  The store has no right to make files, and is given them. */
#include "snapshot_source.h"

#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "archive/restore/restore.h"
#include "copy_manners.h"
#include "disk_traits.h"
#include "line_buffer.h"
#include "node/node_files.h"
#include "command/remusd_replies.h"
#include "quiesce.h"
#include "remote_disks.h"
#include "status_replica.h"
#include "store_lend.h"
#include "store_view.h"
#include "unix_connect.h"
#include "util.h"

#define STORE_GONE "the disk store has exited: try again"
#define CHECKPOINT_MS 10000 /* its journals may be on busy storage */
#define INHERITED_FD_MIN 10 /* libnbd gives qemu-nbd its own socket as 3 */

/* ---- of which moment they are ---- */

static bool is_current(const json_t *status)
{
	return json_is_true(json_object_get(status, "disks_current"));
}

bool source_is_current(const struct ctl *ctl, struct vm_config *cfg, const json_t *status)
{
	struct disks_rest found;
	char ignored[8];

	if (status == NULL)
		return disks_rest_here(ctl, cfg, NULL, &found, ignored, sizeof(ignored)) == 0;
	return cfg->shared ? status_view(status).runs_guest : is_current(status);
}

/* Returns the epoch that the snapshot must have, or 0.  The last committed one has all that clients have
 * seen, but an idle guest's may be a second old: so a newer one is asked for, where that is possible. */
static uint64_t ask_for_checkpoint(const struct source *s, const json_t *status)
{
	const bool on_backup = status_view(status).state == SEEN_STANDBY &&
			       status_view(status).link_up;
	uint64_t epoch = (uint64_t)remusd_status_of(status).epoch_committed;
	enum ctl_exit x = CTL_DONE;
	struct ctl ctl = *s->ctl;
	json_t *reply = NULL;
	char why[512] = "";

	if (!on_backup && !status_is_replicated(status))
		return 0;
	if (on_backup && !ctl_is_served(ctl.config_dir))
		return epoch;
	ctl.timeout_ms = CHECKPOINT_MS;
	if (on_backup)
		x = remote_open(&ctl.remote, s->ctl, why, sizeof(why));
	if (x == CTL_DONE)
		x = ctl_request(&ctl, json_pack("{s:s}", "cmd", "checkpoint"), &reply, why,
				sizeof(why));
	if (x == CTL_DONE)
		epoch = remusd_reply_of(reply).epoch;
	else
		ctl_warn("%s: the snapshot is of the last checkpoint, and may lack writes that no "
			 "client knows of yet: %s",
			 ctl.vm, why);
	remote_close(ctl.remote);
	json_decref(reply);
	return epoch;
}

/* remusd sends its store the commit, and does not wait for the reply.  The store serves each connection
 * in a thread of its own, so our next request could overtake the commit.  Idle disks skip epochs. */
static enum ctl_exit await_commit(const struct source *s, uint64_t epoch, char *err,
				  size_t err_bytes)
{
	const uint64_t deadline_ns =
		now_mono_ns() + job_stall_s(s->args->stall_s) * (1000 * NS_PER_MS);
	struct store_view v;

	if (epoch == 0)
		return CTL_DONE;
	while (now_mono_ns() < deadline_ns && store_view_ask(s->store, deadline_ns, &v)) {
		if (v.through || v.committed >= min_u64(v.sealed, epoch))
			return CTL_DONE;
		(void)poll(NULL, 0, STORE_VIEW_POLL_MS);
	}
	return set_err(err, err_bytes, CTL_REFUSED,
		       "the disk store has not confirmed the guest's last writes: see "
		       "'remusctl status %s'",
		       s->ctl->vm);
}

static enum ctl_exit find_moment(struct source *s, char *err, size_t err_bytes)
{
	json_t *status = NULL;
	char text[64];
	enum ctl_exit x =
		ctl_request(s->ctl, json_pack("{s:s}", "cmd", "status"), &status, err, err_bytes);

	s->current = is_current(status);
	if (!s->current)
		s->time = (time_t)remusd_status_of(status).disks_written;
	if (x == CTL_DONE && !s->current && !s->args->stale &&
	    status_view(status).disks != SEEN_TORN)
		x = set_err(
			err, err_bytes, CTL_REFUSED,
			"the disks here may be stale: they were last written at %s, and this node "
			"is not a connected backup of the guest: take the snapshot on %s, or add "
			"--stale",
			utc_text(s->time, text, "an unknown time"), remusd_status_of(status).peer);
	if (x == CTL_DONE && !s->args->stale &&
	    json_array_size(json_object_get(json_object_get(status, "verify"), "disputed")) > 0)
		x = set_err(err, err_bytes, CTL_REFUSED, DISKS_DISPUTED);
	if (x == CTL_DONE && !s->args->quiesce)
		x = await_commit(s, ask_for_checkpoint(s, status), err, err_bytes);
	json_decref(status);
	return x;
}

/* ---- the store ---- */

/* 1: the guest has written meanwhile.  The store sends nothing unasked but its last error. */
static int ask(int store, const char *request, const int *files, unsigned int n_files, char *err,
	       size_t err_bytes)
{
	char text[1024], *answer = NULL;
	struct line_buffer b = LINE_BUFFER_OF(text);

	if (unix_send(store, request, strlen(request), MSG_NOSIGNAL, files, n_files) <= 0 ||
	    line_buffer_await(&b, store, UINT64_MAX, &answer) != 0)
		answer = NULL;
	if (answer != NULL && strncmp(answer, "ok", 2) == 0)
		return strcmp(answer, "ok written=yes") == 0;
	return set_err(err, err_bytes, -EIO, "%s",
		       answer != NULL && strncmp(answer, "error ", 6) == 0 ? answer + 6 :
									     STORE_GONE);
}

static int ask_for_disks(struct source *s, const char *verb, const int *files, char *err,
			 size_t err_bytes)
{
	char line[VM_DISKS_MAX * 16 + 64];
	size_t n = (size_t)snprintf(line, sizeof(line), "%s", verb);

	for (unsigned int i = 0; i < s->v->n; i++)
		n += (size_t)snprintf(line + n, sizeof(line) - n, " disk%d",
				      s->v->of[i].disk->number);
	snprintf(line + n, sizeof(line) - n, "\n");
	return ask(s->store, line, files, s->v->n, err, err_bytes);
}

/* Only the store keeps the files, so their space comes back when it lets go. */
static int borrow(struct source *s, char *err, size_t err_bytes)
{
	int files[VM_DISKS_MAX], rc = 0;
	unsigned int n = 0;
	char verb[32], path[PATH_MAX];

	while (rc == 0 && n < s->v->n) {
		snprintf(path, sizeof(path), "%s/%s.part-XXXXXX", s->cfg->state_dir, s->cfg->name);
		files[n] = mkostemp(path, O_CLOEXEC);
		if (files[n] >= 0)
			n++;
		else
			rc = -errno;
		if (rc == 0 && unlink(path) < 0)
			rc = -errno;
	}
	if (rc < 0)
		set_err(err, err_bytes, rc, "%s: %s", path, strerror(-rc));
	/* This command gives up first, and names the cause. */
	snprintf(verb, sizeof(verb), "lend %u", job_stall_s(s->args->stall_s) + 2);
	if (rc == 0)
		rc = ask_for_disks(s, verb, files, err, err_bytes);
	while (n > 0)
		close(files[--n]);
	return rc;
}

static enum ctl_exit take_from_store(struct source *s, char *err, size_t err_bytes)
{
	struct quiesce q = { 0 };
	enum ctl_exit x = s->cfg->shared ? CTL_DONE : find_moment(s, err, err_bytes);

	if (x == CTL_DONE && s->args->quiesce) {
		x = quiesce_begin(s->ctl, &q, s->store, err, err_bytes);
		s->time = time(NULL);
		s->current = true;
	}
	job_waits_for(JOB_DISKS);
	if (x == CTL_DONE && borrow(s, err, err_bytes) < 0)
		x = CTL_REFUSED;
	job_waits_for(JOB_OTHER);
	return quiesce_end(s->ctl, &q, x, err, err_bytes);
}

/* ---- the beginning and the end ---- */

static int connect_to(const struct source *s, const char *which)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s.%s", s->cfg->run_dir, s->cfg->name, which);
	return unix_connect(path, SOCK_STREAM);
}

static enum ctl_exit take_here(struct source *s, struct node_look *look, char *err,
			       size_t err_bytes)
{
	s->store = connect_to(s, "store");
	if (s->store == -EACCES)
		return set_err(err, err_bytes, CTL_REFUSED, "only root may take a snapshot");
	if (s->store >= 0) {
		s->kind = SOURCE_LENT;
		return take_from_store(s, err, err_bytes);
	}
	if (node_has_remusd(s->cfg->name))
		return set_err(
			err, err_bytes, CTL_NO_ANSWER,
			"the disk store is not running on this node: 'remusctl status' shows why");
	s->kind = SOURCE_AT_REST;
	return source_take_at_rest(s, look, err, err_bytes) < 0 ? CTL_REFUSED : CTL_DONE;
}

static void reset(struct source *s)
{
	*s = (struct source){ .ctl = s->ctl,
			      .args = s->args,
			      .cfg = s->cfg,
			      .v = s->v,
			      .time = time(NULL),
			      .current = true,
			      .store = -1,
			      .hold = -1 };
	for (unsigned int i = 0; i < VM_DISKS_MAX; i++)
		s->fd[i] = -1;
}

enum ctl_exit source_begin_here(struct source *s, char *err, size_t err_bytes)
{
	const int self = node_self(s->cfg);
	struct node_look look = { 0 };
	enum ctl_exit x = CTL_REFUSED;

	reset(s);
	if (disks_check_applied(s->ctl, s->cfg, s->args->disk == NULL, &look, err, err_bytes) == 0)
		x = take_here(s, &look, err, err_bytes);
	node_group_close(look.group);
	if (x != CTL_DONE || self < 0)
		return x;
	snprintf(s->node, sizeof(s->node), "%s", s->cfg->listed[self].name);
	for (unsigned int i = 0; i < s->v->n; i++)
		s->id[i] = disk_id(vm_disk_path(s->v->of[i].disk, (unsigned int)self));
	return x;
}

enum ctl_exit source_begin(struct source *s, char *err, size_t err_bytes)
{
	enum ctl_exit x = CTL_DONE;
	char ignored[8]; /* `err` names that node already */

	reset(s);
	job_waits_for(JOB_OTHER);
	s->remote = s->ctl->remote;
	if (s->remote == NULL)
		x = source_begin_here(s, err, err_bytes);
	if (x != CTL_DONE && s->node[0] != '\0')
		(void)remote_open_node(&s->remote, s->ctl, s->node, ignored, sizeof(ignored));
	if (s->remote != NULL)
		x = remote_source_begin(s, err, err_bytes);
	job_waits_for(JOB_TARGET);
	return x;
}

static int confirm(struct source *s, char *err, size_t err_bytes)
{
	switch (s->kind) {
	case SOURCE_LENT:
		return ask(s->store, "end\n", NULL, 0, err, err_bytes);
	case SOURCE_AT_REST:
		return source_check_still_at_rest(s, err, err_bytes);
	case SOURCE_REMOTE:
		return remote_source_end(s, err, err_bytes);
	case SOURCE_NONE:
		break;
	}
	return 0;
}

enum ctl_exit source_end(struct source *s, enum ctl_exit x, char *err, size_t err_bytes)
{
	job_waits_for(JOB_DISKS);
	if (x == CTL_DONE && confirm(s, err, err_bytes) < 0)
		x = CTL_REFUSED;
	/* A read that the store has refused says less than the store itself. */
	else if (x != CTL_DONE && s->kind == SOURCE_LENT && s->reading != NULL)
		(void)confirm(s, err, err_bytes);
	if (s->store >= 0)
		close(s->store);
	if (s->hold >= 0)
		close(s->hold);
	for (unsigned int i = 0; i < VM_DISKS_MAX; i++)
		if (s->fd[i] >= 0)
			close(s->fd[i]);
	if (s->remote != s->ctl->remote)
		remote_close(s->remote);
	job_waits_for(JOB_TARGET);
	return x;
}

const char *source_path(const struct source *s, const struct image *i)
{
	const int self = node_self(s->cfg);

	for (unsigned int n = 0; n < s->cfg->nodes; n++)
		if (strcmp(s->cfg->listed[n].name, s->node) == 0)
			return vm_disk_path(i->disk, n);
	return vm_disk_path(i->disk, self < 0 ? 0 : (unsigned int)self);
}

/* ---- reading ---- */

static int tell_passed(struct source *s, uint64_t at, char *err, size_t err_bytes)
{
	char line[64];
	int rc;

	snprintf(line, sizeof(line), "passed disk%d %" PRIu64 "\n", s->reading->disk->number, at);
	job_waits_for(JOB_DISKS);
	rc = ask(s->store, line, NULL, 0, err, err_bytes);
	if (rc < 0)
		s->reading = NULL; /* the loan has ended */
	return rc;
}

/* The work includes the way to the target, which may be a disk that the guest's syncs wait for. */
static int pass_and_rest(void *ctx, uint64_t at, char *err, size_t err_bytes)
{
	struct source *s = ctx;
	const int written = tell_passed(s, s->in_order ? at : 0, err, err_bytes);
	const uint64_t now = now_mono_ns();

	if (written < 0)
		return written;
	if (written)
		s->busy_until_ns = now + COPY_BUSY_NS;
	if (now < s->busy_until_ns)
		copy_rest(now - s->worked_ns);
	s->worked_ns = now_mono_ns();
	return 0;
}

static void aim(struct source *s, const struct image *i, bool in_order, struct image_reader *r)
{
	s->reading = i;
	s->in_order = in_order;
	s->worked_ns = now_mono_ns();
	r->name = source_path(s, i);
	r->place = JOB_DISKS;
	r->passed = s->kind == SOURCE_LENT ? pass_and_rest : NULL;
	r->ctx = s;
}

static int file_of(const struct source *s, const struct image *i)
{
	return s->fd[i - s->v->of];
}

/* A socket to the store's exports, which the store holds while s->hold is open; see remus-store(8). */
static int connect_held(struct source *s, char *err, size_t err_bytes)
{
	const int fd = connect_to(s, "nbd");
	int rc;

	if (s->hold >= 0)
		close(s->hold);
	s->hold = connect_to(s, "store");
	if (fd < 0 || s->hold < 0)
		rc = set_err(err, err_bytes, -EIO, STORE_GONE);
	else
		rc = ask(s->hold, "hold\n", &fd, 1, err, err_bytes);
	if (rc < 0 && fd >= 0)
		close(fd);
	return rc < 0 ? rc : fd;
}

int source_open(struct source *s, const struct image *i, bool last, struct image_reader *r,
		char *err, size_t err_bytes)
{
	char name[32];
	int fd;

	aim(s, i, last, r);
	if (s->kind == SOURCE_REMOTE)
		return remote_source_open(s, false, r, err, err_bytes);
	if (s->kind != SOURCE_LENT) {
		const int rc = image_open_file(r, file_of(s, i), err, err_bytes);

		if (s->bytes[i - s->v->of] != 0)
			r->bytes = s->bytes[i - s->v->of];
		return rc;
	}
	snprintf(name, sizeof(name), STORE_LENT_EXPORT "disk%d", i->disk->number);
	fd = connect_held(s, err, err_bytes);
	return fd < 0 ? fd : image_open_export(r, fd, name, err, err_bytes);
}

/* qemu-nbd inherits the socket and its hold, so the hold lasts as long as qemu-nbd reads. */
static int open_lent_qcow2(struct source *s, const struct image *i, struct image_reader *r,
			   char *err, size_t err_bytes)
{
	const int fd = connect_held(s, err, err_bytes);
	int socket, hold, rc;

	if (fd < 0)
		return fd;
	socket = fcntl(fd, F_DUPFD, INHERITED_FD_MIN);
	hold = fcntl(s->hold, F_DUPFD, INHERITED_FD_MIN);
	if (socket < 0 || hold < 0) {
		rc = set_err(err, err_bytes, -errno, "%s: %s", r->name, strerror(errno));
	} else {
		json_t *file = json_pack("{s:s, s:{s:s, s:o}, s:o}", "driver", "nbd", "server",
					 "type", "fd", "str", json_sprintf("%d", socket), "export",
					 json_sprintf(STORE_LENT_EXPORT "disk%d", i->disk->number));

		rc = image_open_qemu(r, image_options("qcow2", file, NULL), false, err, err_bytes);
	}
	if (socket >= 0)
		close(socket);
	if (hold >= 0)
		close(hold);
	close(fd);
	return rc;
}

int source_open_qcow2(struct source *s, const struct image *i, struct image_reader *r, char *err,
		      size_t err_bytes)
{
	aim(s, i, false, r);
	if (s->kind == SOURCE_REMOTE)
		return remote_source_open(s, true, r, err, err_bytes);
	if (s->kind == SOURCE_LENT)
		return open_lent_qcow2(s, i, r, err, err_bytes);
	return image_open_qemu(r, image_options("qcow2", image_file_options(file_of(s, i)), NULL),
			       false, err, err_bytes);
}

int source_done_with(struct source *s, const struct image *i, char *err, size_t err_bytes)
{
	s->reading = i;
	if (s->kind == SOURCE_REMOTE)
		return remote_source_done(s, err, err_bytes);
	return s->kind == SOURCE_LENT && tell_passed(s, UINT64_MAX, err, err_bytes) < 0 ? -EIO : 0;
}
