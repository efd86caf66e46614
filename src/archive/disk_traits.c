/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_traits.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive.h"
#include "node/node_files.h"
#include "child_run.h"
#include "disk_identity.h"
#include "disk_image.h"
#include "guard_record.h"
#include "node/node_group.h"
#include "read_file.h"
#include "util.h"

#define PIECE_BYTES ((size_t)64 << 10)

static bool open_disk(struct disk_file *f, const char *path)
{
	f->fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	return f->fd >= 0 && disk_file_measure(f) == 0;
}

uint64_t disk_id(const char *path)
{
	struct disk_identity identity;
	struct disk_file f = { 0 };
	bool known = open_disk(&f, path) && disk_identity_of(&f, &identity) == 0;

	if (f.fd >= 0)
		close(f.fd);
	return known ? identity.id : 0;
}

uint64_t disk_birth_ms(const char *path)
{
	struct statx st;

	if (statx(AT_FDCWD, path, 0, STATX_TYPE | STATX_BTIME, &st) < 0 || !S_ISREG(st.stx_mode) ||
	    (st.stx_mask & STATX_BTIME) == 0)
		return 0;
	return (uint64_t)st.stx_btime.tv_sec * 1000 + st.stx_btime.tv_nsec / NS_PER_MS;
}

/* QEMU's user writes a qcow2 header, and must not make qemu-img read another file. */
static bool is_plain_qcow2(const char *path)
{
	struct disk_image i;

	return disk_image_peek(path, &i) == 0 && i.qcow2 && !i.backing_file && !i.data_file;
}

static void read_start(const char *path, uint8_t *head)
{
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return;
	if (read_fully(fd, head, DISK_HEAD_BYTES) < 0)
		memset(head, 0, DISK_HEAD_BYTES);
	close(fd);
}

void disk_read_head(const char *path, bool qcow2, const char *scratch, uint8_t *head)
{
	char raw[PATH_MAX], from[PATH_MAX + 8], to[PATH_MAX + 8], size[32], ignored[8];

	memset(head, 0, DISK_HEAD_BYTES);
	if (!qcow2) {
		read_start(path, head);
		return;
	}
	snprintf(from, sizeof(from), "if=%s", path);
	snprintf(to, sizeof(to), "of=%s", archive_path(raw, scratch, "head"));
	snprintf(size, sizeof(size), "bs=%zu", DISK_HEAD_BYTES);
	if (is_plain_qcow2(path) &&
	    archive_run(ARGS("qemu-img", "dd", "-U", "-f", "qcow2", "-O", "raw", size, "count=1",
			     from, to),
			CHILD_NULL, CHILD_NULL, ignored, sizeof(ignored)) == 0)
		read_start(raw, head);
}

static bool has_only_zeroes(const char *path)
{
	static uint8_t piece[PIECE_BYTES];
	struct disk_file f = { 0 };
	bool blank = open_disk(&f, path);

	for (uint64_t at = 0, n; blank && at < f.bytes; at += n) {
		n = disk_file_hole(&f, at, f.bytes - at);
		if (n > 0)
			continue;
		n = min_u64(PIECE_BYTES, f.bytes - at);
		blank = pread(f.fd, piece, n, (off_t)at) == (ssize_t)n && is_all_zero(piece, n);
	}
	if (f.fd >= 0)
		close(f.fd);
	return blank;
}

bool disk_has_no_data(const char *path, bool qcow2, const char *scratch)
{
	char empty[PATH_MAX], ignored[8];
	struct stat st;
	int fd;

	if (stat(path, &st) < 0)
		return errno == ENOENT;
	if (S_ISREG(st.st_mode) && st.st_size == 0)
		return true;
	if (!qcow2 || !is_plain_qcow2(path))
		return has_only_zeroes(path);
	fd = open(archive_path(empty, scratch, "empty"), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return false;
	close(fd);
	/* Images of different sizes are equal if the rest of the larger one is zero: qemu-img(1). */
	return archive_compare(ARGS("qemu-img", "compare", "-q", "-U", "-f", "qcow2", "-F", "raw",
				    path, empty),
			       path, ignored, sizeof(ignored)) == 0;
}

/* ---- the disks that remusd has ---- */

/* Only the disks.  NULL: no remusd answers. */
static struct vm_config *running_disks(const struct ctl *ctl)
{
	static const char key[] = "disk = ";
	struct config_lines lines = { 0 };
	struct vm_config *running = NULL;
	json_t *reply = NULL, *line;
	char ignored[8];
	bool known = ctl_request(ctl, json_pack("{s:s}", "cmd", "config"), &reply, ignored,
				 sizeof(ignored)) == CTL_DONE;
	size_t i;

	json_array_foreach(remusd_reply_of(reply).values, i, line) {
		const char *text = json_string_value(line);

		if (known && text != NULL && strncmp(text, key, strlen(key)) == 0)
			known = config_lines_add(&lines, "disk", text + strlen(key), 1) == 0;
	}
	if (known)
		running = vm_config_skim(&lines);
	config_lines_free(&lines);
	json_decref(reply);
	return running;
}

/* remusd leaves out the lines that are not UTF-8. */
static bool can_be_reported(const struct vm_config *c)
{
	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++)
		for (unsigned int i = 0; i < VM_NODES_MAX && d->path_on[i] != NULL; i++) {
			json_t *path = json_string(d->path_on[i]);

			if (path == NULL)
				return false;
			json_decref(path);
		}
	return true;
}

static bool share_a_path(const struct vm_disk *a, const struct vm_disk *b)
{
	for (unsigned int i = 0; i < VM_NODES_MAX; i++)
		for (unsigned int j = 0; j < VM_NODES_MAX; j++)
			if (a->path_on[i] != NULL && b->path_on[j] != NULL &&
			    strcmp(a->path_on[i], b->path_on[j]) == 0)
				return true;
	return false;
}

/* The disk of `c` that `other` has under another number, or NULL. */
static const struct vm_disk *renumbered(const struct vm_config *c, const struct vm_config *other)
{
	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++)
		for (const struct vm_disk *e = other->disk; e < other->disk + other->disks; e++)
			if (!d->readonly && !e->readonly && d->number != e->number &&
			    share_a_path(d, e))
				return d;
	return NULL;
}

/* Of this node's store.  Before its first run there is none, and no disks. */
static int load_record(const struct vm_config *cfg, struct guard_record *record, char *err,
		       size_t err_bytes)
{
	struct disk_file f = { 0 };
	char path[PATH_MAX];
	int rc;

	snprintf(path, sizeof(path), "%s/%s.disks/guard", cfg->state_dir, cfg->name);
	record->disks = 0;
	f.fd = open(path, O_RDONLY | O_CLOEXEC);
	rc = f.fd < 0 ? -errno : disk_file_measure(&f);
	if (rc == 0 && f.bytes != 0)
		rc = guard_record_load(&(struct store_file){ &disk_file_ops, &f }, record);
	if (f.fd >= 0)
		close(f.fd);
	record->disks = min_u64(record->disks, HELD_DISKS_MAX);
	if (rc == 0 || rc == -ENOENT)
		return 0;
	return set_err(err, err_bytes, rc, "cannot read %s: %s: check its file system", path,
		       strerror(-rc));
}

/* The number under which the store has last seen that file; -1: none. */
static int recorded_number(const struct guard_record *record, const char *disk)
{
	const uint64_t id = disk_id(disk);

	for (unsigned int i = 0; id != 0 && i < record->disks; i++)
		if (record->disk[i].id == id)
			return (int)i;
	return -1;
}

static int serve_disk_numbers(struct node_call *c, const struct nothing *,
			      struct disk_numbers_reply *r)
{
	static struct guard_record record;
	const int rc = load_record(c->conf.cfg, &record, NODE_ERR(c));

	for (unsigned int i = 0; i < record.disks; i++)
		r->numbers |= (uint32_t)(record.disk[i].bytes != 0) << i;
	return rc < 0 ? rc : 0;
}
NODE_DEFINE(disk_numbers, "disk-numbers", nullptr, NODE_CONFIG);

/* A line that gives its number means it. */
int disks_check_numbers(const struct vm_config *cfg, char *err, size_t err_bytes)
{
	static struct guard_record record;
	const int self = node_self(cfg);
	const int rc = self < 0 ? 0 : load_record(cfg, &record, err, err_bytes);

	if (rc < 0)
		return rc;
	for (const struct vm_disk *d = cfg->disk; self >= 0 && d < cfg->disk + cfg->disks; d++) {
		const char *path = vm_disk_path(d, (unsigned int)self);
		const int was = d->readonly || d->numbered ? -1 : recorded_number(&record, path);

		if (was >= 0 && was != d->number)
			return set_err(
				err, err_bytes, -ESTALE,
				"%s:%u: %s was disk %d, and is %d by its place in the file: add "
				"number=%d to that line",
				cfg->path, d->line, path, was, d->number, was);
	}
	return 0;
}

static bool has_disk(const struct vm_config *c, const struct vm_disk *d)
{
	for (unsigned int i = 0; c != NULL && i < c->disks; i++)
		if (share_a_path(d, &c->disk[i]))
			return true;
	return false;
}

/* `apply` makes such a disk wait for a boot, at which data on it count as foreign. */
static const struct vm_disk *added_alone(const struct vm_config *cfg, const struct node_group *g)
{
	for (const struct vm_disk *d = cfg->disk; d < cfg->disk + cfg->disks; d++) {
		unsigned int asked = 0, have = 0;

		for (const struct node_member *m = g->member; m < g->member + g->members; m++) {
			asked += m != g->self && m->conf.cfg != NULL;
			have += m != g->self &&
				(has_disk(m->conf.cfg, d) || has_disk(m->next.cfg, d));
		}
		if (!d->readonly && asked > 0 && have == 0)
			return d;
	}
	return NULL;
}

/* A node that was no part of the last boot has that configuration as its next one. */
static int check_with_nodes(const struct ctl *ctl, const struct vm_config *cfg,
			    struct node_look *look, char *err, size_t err_bytes)
{
	const struct node_group *g =
		!cfg->shared && ctl_is_served(ctl->config_dir) ? node_look(look, ctl) : NULL;
	const struct vm_disk *added;
	int rc = 0;

	if (g == NULL)
		return 0;
	for (const struct node_member *m = g->member; rc == 0 && m < g->member + g->members; m++) {
		const struct vm_disk *d = m->conf.cfg != NULL ? renumbered(cfg, m->conf.cfg) : NULL;

		if (d != NULL && (m->next.cfg == NULL || renumbered(cfg, m->next.cfg) != NULL))
			rc = set_err(
				err, err_bytes, -ESTALE,
				"%s:%u: %s is disk %d here, but another on %s: run 'remusctl apply "
				"%s' on the node whose file was edited",
				cfg->path, d->line, d->path_on[0], d->number, m->node.name,
				ctl->vm);
	}
	if (rc == 0 && (added = added_alone(cfg, g)) != NULL)
		return set_err(
			err, err_bytes, -ESTALE,
			"%s:%u: no other node has the disk %s: run 'remusctl apply %s' on the "
			"node whose file was edited",
			cfg->path, added->line, added->path_on[0], ctl->vm);
	return rc == 0 && g->absent > 0 ? disks_check_numbers(cfg, err, err_bytes) : rc;
}

int disks_check_applied(const struct ctl *ctl, const struct vm_config *cfg, bool of_all,
			struct node_look *look, char *err, size_t err_bytes)
{
	struct vm_config *running = can_be_reported(cfg) ? running_disks(ctl) : NULL;
	int rc = node_has_remusd(cfg->name) ? 0 : check_with_nodes(ctl, cfg, look, err, err_bytes);

	for (unsigned int i = 0; running != NULL && rc == 0 && i < cfg->disks; i++) {
		const struct vm_disk *d = &cfg->disk[i];
		const struct vm_disk *has = d->readonly ? d : vm_config_stored(running, d->number);

		if (!d->readonly && (has == NULL || !share_a_path(d, has)))
			rc = set_err(err, err_bytes, -ESTALE,
				     "%s:%u: disk %d is %s here, but remusd has %s: undo the edit, "
				     "or run 'remusctl apply %s'",
				     cfg->path, d->line, d->number, d->path_on[0],
				     has != NULL ? has->path_on[0] : "none", ctl->vm);
	}
	for (int number = 0; running != NULL && rc == 0 && of_all && number < VM_DISKS_MAX;
	     number++)
		if (vm_config_stored(running, number) != NULL &&
		    vm_config_stored(cfg, number) == NULL)
			rc = set_err(
				err, err_bytes, -ESTALE,
				"%s lacks the disk %s, which remusd has: undo the edit, or run "
				"'remusctl apply %s'",
				cfg->path, vm_config_stored(running, number)->path_on[0], ctl->vm);
	vm_config_free(running);
	return rc;
}
