/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node_remove.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "archive/last_inquiry.h"
#include "archive/own_store.h"
#include "child_run.h"
#include "command/command.h"
#include "discard.h"
#include "disk_file.h"
#include "disk_image.h"
#include "file_erase.h"
#include "journal.h"
#include "key_file.h"
#include "lineage.h"
#include "owner_lock.h"
#include "read_file.h"
#include "ticket.h"
#include "ticket_json.h"
#include "undo.h"
#include "util.h"
#include "view_marker.h"

#define AGENT_DIR "/run/remus"
#define STOP_MS 20000
#define VIEW_MS 10000
#define DEPTH_MAX 4

struct removal {
	const struct node_files *files;
	const struct vm_config *const *cfg;
	struct remove_reply *reply;
	char *err;
	size_t err_bytes;
	bool erases; /* the files may have guest data */
};

/* ---- stop ---- */

/* remusd's lock, so that none starts meanwhile.  The descriptor, or -errno with a line. */
static int lock_out_remusd(const struct removal *r, unsigned int wait_ms)
{
	const struct vm_config *c = r->cfg[0];
	char path[PATH_MAX];
	int fd, rc = 0;

	snprintf(path, sizeof(path), "%s/%s.lock", c->run_dir, c->name);
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd >= 0)
		rc = owner_lock_take(fd, wait_ms);
	else if (errno == ENOENT)
		fd = open("/dev/null", O_RDONLY | O_CLOEXEC); /* none has run since the boot */
	if (fd < 0)
		return set_err(r->err, r->err_bytes, -EIO, "%s: %s", path, strerror(errno));
	if (rc == 0)
		return fd;
	close(fd);
	if (rc == -EADDRINUSE)
		return set_err(r->err, r->err_bytes, -EBUSY,
			       "remusd still runs: stop it, and try again");
	return set_err(r->err, r->err_bytes, rc, "cannot lock %s: %s", path, strerror(-rc));
}

static int stop_remusd(const struct removal *r)
{
	struct ctl ctl = { .vm = r->files->vm,
			   .config_dir = r->files->dir,
			   .cmd = "remove",
			   .timeout_ms = STOP_MS };
	json_t *status = NULL, *reply = NULL;
	enum ctl_exit x = CTL_DONE;
	const char *obstacle;

	if (node_has_remusd(ctl.vm))
		x = ctl_request(&ctl, json_pack("{s:s}", "cmd", "status"), &status, r->err,
				r->err_bytes);
	obstacle = node_remove_obstacle(status, node_has_preserved(r->cfg[0]));
	if (x == CTL_DONE && obstacle == NULL && status != NULL)
		x = ctl_request(&ctl, json_pack("{s:s, s:b}", "cmd", "stop", "if_empty", true),
				&reply, r->err, r->err_bytes);
	json_decref(status);
	json_decref(reply);
	if (obstacle != NULL)
		return set_err(r->err, r->err_bytes, -EBUSY, "%s", obstacle);
	return x == CTL_DONE ? 0 : -EIO;
}

/* A file of the store that cannot be read counts as one that `has_content`. */
static bool store_file_has(const struct vm_config *c, const char *name,
			   bool (*has_content)(const struct store_file *file, uint64_t bytes))
{
	struct disk_file file = { .fd = -1 };
	char path[PATH_MAX];
	bool has;

	snprintf(path, sizeof(path), "%s/%s.disks/%s", c->state_dir, c->name, name);
	file.fd = open(path, O_RDONLY | O_CLOEXEC);
	if (file.fd < 0)
		return errno != ENOENT;
	has = disk_file_measure(&file) < 0 ||
	      has_content(&(struct store_file){ &disk_file_ops, &file }, file.bytes);
	close(file.fd);
	return has;
}

static bool has_writes(const struct store_file *file, uint64_t bytes)
{
	struct journal *j = NULL;
	const bool has = journal_open(&j, file, bytes, 0) < 0 || !journal_empty(j);

	journal_close(j);
	return has;
}

static bool has_older_blocks(const struct store_file *file, uint64_t bytes)
{
	const struct undo_config log = { .file = *file, .file_bytes = bytes };
	struct undo *u = NULL;
	const bool has = undo_open(&u, &log) < 0 || undo_older(u) != NULL;

	undo_close(u);
	return has;
}

/* Disks that no store has opened are new, and get no journal just for this. */
static int summarize(const struct removal *r, struct disk_summary *out)
{
	struct vm_config c = *r->cfg[0];
	int self = node_self(&c);
	char path[PATH_MAX];

	if (self < 0)
		return set_err(r->err, r->err_bytes, -ENOENT, "%s has no line for this node",
			       r->files->conf);
	*out = (struct disk_summary){ .condition = DISKS_NEW };
	c.self = 0;
	for (struct vm_disk *d = c.disk; d < c.disk + c.disks; d++) {
		struct disk_image image;
		int rc;

		d->path[0] = vm_disk_path(d, (unsigned int)self);
		rc = d->readonly ? -ENOENT : disk_image_peek(d->path[0], &image);
		if (rc == 0 ? !image.blank : rc != -ENOENT)
			out->content |= UINT32_C(1) << d->number;
	}
	snprintf(path, sizeof(path), "%s/%s.disks", c.state_dir, c.name);
	if (access(path, F_OK) < 0 && errno == ENOENT)
		return 0;
	return ctl_disks_summary(&c, true, out, r->err, r->err_bytes);
}

static int reply_summary(const struct removal *r)
{
	char hex[DISK_SUMMARY_HEX_BYTES];
	struct disk_summary s;
	int rc = summarize(r, &s);

	if (rc != 0)
		return rc;
	disk_summary_to_hex(hex, &s);
	r->reply->disks = message_copy_text(r->reply, hex);
	if (r->reply->disks == NULL)
		return set_err(r->err, r->err_bytes, -ENOMEM, "out of memory");
	return 0;
}

/* The blocks that a cut resync has replaced would go with the state directory.  Other disks are not
 * opened: after an export libvirt has them. */
static int bring_back_disks(const struct removal *r)
{
	struct disk_summary unused;
	int rc;

	if (!store_file_has(r->cfg[0], "undo", has_older_blocks))
		return 0;
	rc = summarize(r, &unused);
	return rc == -ENOENT ? 0 : rc; /* the disks are gone */
}

static int step_stop(const struct removal *r, bool with_disks)
{
	const struct vm_config *c = r->cfg[0];
	char path[PATH_MAX], ignored[8];
	int fd, rc = stop_remusd(r);
	struct ticket t;

	if (rc < 0)
		return rc;
	fd = lock_out_remusd(r, STOP_MS);
	if (fd < 0)
		return fd;
	if (ticket_load(&t, node_ticket_path(c, path), ignored, sizeof(ignored)) == 0) {
		r->reply->generation = t.generation;
		r->reply->ticket = t.state;
		r->reply->holder = message_copy_text(r->reply, t.holder);
	}
	if (c->stored > 0 && !c->shared)
		rc = with_disks ? reply_summary(r) : bring_back_disks(r);
	r->reply->unwritten = store_file_has(c, "journal", has_writes);
	close(fd);
	return rc;
}

/* ---- files ---- */

static void leave(const struct removal *r, const char *path, const char *why)
{
	char clean[PATH_MAX];

	json_object_set_new(r->reply->left, text_clean(path, clean, sizeof(clean)),
			    json_string(why));
}

/* The disks, then one that is half attached, then NULL. */
static const struct vm_disk *image_of(const struct vm_config *c, unsigned int i)
{
	if (c == NULL || i > c->disks)
		return NULL;
	return i < c->disks ? &c->disk[i] : vm_config_new_disk(c);
}

static bool names_file(void *path, const struct vm_config *c)
{
	const char *const files[] = { c ? c->kernel : NULL, c ? c->initrd : NULL,
				      c ? c->firmware : NULL, c ? c->xl : NULL,
				      c ? c->witness_key : NULL };

	for (size_t i = 0; i < ARRAY_LEN(files); i++)
		if (files[i] != NULL && node_same_file(files[i], path))
			return true;
	for (unsigned int i = 0; image_of(c, i) != NULL; i++)
		for (unsigned int n = 0; n < c->nodes; n++)
			if (node_same_file(vm_disk_path(image_of(c, i), n), path))
				return true;
	return false;
}

static int remove_path(const struct removal *r, const char *path, unsigned int depth);

/* NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX bounds it */
static int remove_entries(const struct removal *r, const char *path, unsigned int depth)
{
	DIR_AUTO DIR *dir = opendir(path);
	char inner[PATH_MAX];
	struct dirent *e;
	int rc = 0;

	while (rc == 0 && dir != NULL && (e = readdir(dir)) != NULL)
		if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0 &&
		    snprintf(inner, sizeof(inner), "%s/%s", path, e->d_name) < PATH_MAX)
			rc = remove_path(r, inner, depth + 1);
	return rc;
}

/* No image is deleted, wherever it lies.  Symbolic links are not followed. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static int remove_path(const struct removal *r, const char *path, unsigned int depth)
{
	char copy[PATH_MAX];
	struct stat st;
	int rc = 0;

	snprintf(copy, sizeof(copy), "%s", path);
	if (lstat(path, &st) < 0 && errno == ENOENT)
		return 0;
	if (names_file(copy, r->cfg[0]) || names_file(copy, r->cfg[1]) ||
	    node_files_others(r->files, names_file, copy))
		return 0;
	if (lstat(path, &st) == 0 && S_ISDIR(st.st_mode) && depth < DEPTH_MAX)
		rc = remove_entries(r, path, depth);
	else if (r->erases && (rc = file_erase_path(path)) < 0)
		return set_err(r->err, r->err_bytes, -EIO, "cannot erase %s: %s", path,
			       strerror(-rc));
	if (rc < 0 || remove(path) == 0 || errno == ENOENT)
		return rc;
	if (errno != ENOTEMPTY)
		return set_err(r->err, r->err_bytes, -EIO, "cannot remove %s: %s", path,
			       strerror(errno));
	leave(r, path, "not empty");
	return 0;
}

/* web.db.lock is not web's if there is a VM web.db. */
static bool is_of_longer_name(const struct removal *r, const char *name)
{
	char path[PATH_MAX];

	for (const char *dot = name + strlen(r->files->vm); (dot = strchr(dot + 1, '.')) != NULL;) {
		snprintf(path, sizeof(path), "%s/%.*s.conf", r->files->dir, (int)(dot - name),
			 name);
		if (access(path, F_OK) == 0)
			return true;
	}
	return false;
}

/* Is `end` one of `ends`, alone or before a dot? */
static bool has_end(const char *end, const char *const *ends)
{
	for (; *ends != NULL; ends++)
		if (strncmp(end, *ends, strlen(*ends)) == 0 &&
		    strchr(".", end[strlen(*ends)]) != NULL)
			return true;
	return false;
}

/* The files DIR/PREFIXNAME.END; without `ends`, with any END. */
static int sweep(const struct removal *r, const char *path, const char *prefix,
		 const char *const *ends)
{
	char head[VM_NAME_MAX + 16], file[PATH_MAX];
	size_t n = (size_t)snprintf(head, sizeof(head), "%s%s.", prefix, r->files->vm);
	DIR_AUTO DIR *dir = opendir(path);
	struct dirent *e;
	int rc = 0;

	if (dir == NULL && errno != ENOENT)
		return set_err(r->err, r->err_bytes, -EIO, "%s: %s", path, strerror(errno));
	while (rc == 0 && dir != NULL && (e = readdir(dir)) != NULL)
		if (strncmp(e->d_name, head, n) == 0 &&
		    (ends == NULL || has_end(e->d_name + n, ends)) &&
		    !is_of_longer_name(r, e->d_name + strlen(prefix)) &&
		    snprintf(file, sizeof(file), "%s/%s", path, e->d_name) < PATH_MAX)
			rc = remove_path(r, file, 0);
	return rc;
}

/* Only run_dir is all ours, unless it serves as another directory too. */
static int remove_state(const struct removal *r, const struct vm_config *c,
			const struct discard_permit *permit)
{
	static const char *const store[] = { "disks", NULL };
	static const char *const state[] = { "ticket",	"history",  "older",
					     "alerted", "archives", NULL };
	static const char *const ram[] = { "kept", "ram", NULL };
	static const char *const run[] = { "lock",	"store",  "link",    "nbd",	"qemu",
					   "copy",	"again",  "console", "resumed", "firmware",
					   "addresses", "alerts", NULL };
	bool mixed = node_same_file(c->run_dir, c->state_dir) ||
		     node_same_file(c->run_dir, r->files->dir);
	struct removal erasing = *r;
	int rc;

	if (!discard_allowed(permit, COPY_PRESERVED))
		return set_err(r->err, r->err_bytes, -EBUSY, "%s",
			       node_remove_obstacle(NULL, true));
	erasing.erases = true;
	rc = sweep(&erasing, c->state_dir, "", store);
	if (rc == 0)
		rc = sweep(r, c->state_dir, "", state);
	if (rc == 0)
		rc = sweep(r, c->ram_dir, "remus-", ram);
	if (rc == 0)
		rc = sweep(r, c->run_dir, "", mixed ? run : NULL);
	return rc;
}

static void list_images(const struct removal *r, const struct vm_config *c)
{
	int self = node_self(c);

	for (unsigned int i = 0; self >= 0 && image_of(c, i) != NULL; i++) {
		const struct vm_disk *d = image_of(c, i);
		const char *path = vm_disk_path(d, (unsigned int)self);

		if (path[0] == '/' && access(path, F_OK) == 0)
			leave(r, path,
			      d->bus == VM_DISK_FLASH ? "UEFI variables" :
			      d->bus == VM_DISK_TPM   ? "TPM state" :
							"disk");
	}
	if (c->console != NULL && access(c->console, F_OK) == 0)
		leave(r, c->console, "console log");
}

static int systemctl(const char *verb, const char *unit)
{
	const char *const argv[] = { "systemctl", "--quiet", verb, unit, NULL };

	return child_run(&(struct child_run){
		.argv = argv, .in = CHILD_NULL, .out = CHILD_NULL, .err = CHILD_NULL });
}

static int disable_unit(const struct removal *r)
{
	char unit[VM_NAME_MAX + 32], pattern[PATH_MAX];
	bool enabled;
	glob_t found;

	snprintf(unit, sizeof(unit), "remusd@%s.service", r->files->vm);
	snprintf(pattern, sizeof(pattern), "/etc/systemd/system/*.wants/%s", unit);
	enabled = glob(pattern, 0, NULL, &found) == 0;
	globfree(&found);
	if (access("/run/systemd/system", F_OK) == 0)
		(void)systemctl("reset-failed", unit); /* fails for a unit that is not loaded */
	if (enabled && systemctl("disable", unit) != 0)
		return set_err(r->err, r->err_bytes, -EIO,
			       "'systemctl disable %s' has failed: run it, and try again", unit);
	return 0;
}

static int step_state(const struct removal *r, uint64_t next_vm_id)
{
	char path[PATH_MAX];
	/* The unit and the agent do not belong to a VM of another directory. */
	bool installed = node_same_file(r->files->dir, REMUS_CONFDIR);
	int fd = lock_out_remusd(r, 0), rc = fd < 0 ? fd : 0;
	struct discard_permit permit =
		decide_removal(COPY_PRESERVED, NULL,
			       node_has_preserved(r->cfg[0]) || node_has_preserved(r->cfg[1]));

	if (rc == 0 && installed && discard_allowed(&permit, COPY_PRESERVED))
		rc = disable_unit(r);
	for (size_t i = 0; rc == 0 && i < 2 && r->cfg[i] != NULL; i++) {
		rc = remove_state(r, r->cfg[i], &permit);
		list_images(r, r->cfg[i]);
	}
	if (rc == 0 && next_vm_id != 0 && access(r->cfg[0]->state_dir, F_OK) == 0)
		rc = ticket_mark_removed(next_vm_id, node_ticket_path(r->cfg[0], path), r->err,
					 r->err_bytes);
	if (rc == 0 && installed)
		rc = sweep(r, AGENT_DIR, "", NULL);
	if (fd >= 0)
		close(fd);
	return rc;
}

static int remove_key(const struct removal *r, const char *path)
{
	char other[PATH_MAX + 8];
	int rc;

	if (node_files_key_is_shared(r->files, path)) {
		if (access(path, F_OK) == 0)
			leave(r, path, "key, also of another VM");
		return 0;
	}
	snprintf(other, sizeof(other), "%s" KEY_FILE_OTHER, path);
	rc = remove_path(r, other, DEPTH_MAX);
	return rc < 0 ? rc : remove_path(r, path, DEPTH_MAX);
}

/* remus-libvirt undefines its domain when the configuration is gone; then the name is free. */
static void await_view(const struct removal *r)
{
	uint64_t end = now_mono_ns() + VIEW_MS * NS_PER_MS;
	char marker[PATH_MAX];

	snprintf(marker, sizeof(marker), VIEW_MARKER, r->files->vm);
	while (access(marker, F_OK) == 0 && now_mono_ns() < end)
		usleep(50 * 1000);
	if (access(marker, F_OK) == 0)
		leave(r, r->files->vm, "libvirt domain, until libvirt responds");
}

/* The key goes last: with it, a node that has lost its configuration still answers. */
static int step_config(const struct removal *r)
{
	static const char *const ends[] = { "allow",	   "conf.next", "conf.new",
					    "libvirt.xml", "vnc",	NULL };
	int rc;

	if (node_has_remusd(r->files->vm) || node_has_preserved(r->cfg[0]))
		return set_err(r->err, r->err_bytes, -EBUSY, "the VM is in use again: stop it");
	rc = sweep(r, r->files->dir, "", ends);
	if (rc == 0)
		rc = node_files_forget(r->files, r->err, r->err_bytes);
	if (rc == 0)
		rc = remove_path(r, r->files->conf, DEPTH_MAX);
	for (size_t i = 0; rc == 0 && i < 2 && r->cfg[i] != NULL; i++)
		rc = remove_key(r, r->cfg[i]->key_file);
	if (rc == 0 && node_same_file(r->files->dir, REMUS_CONFDIR))
		await_view(r);
	return rc;
}

static int serve_remove(struct node_call *c, const struct remove_request *q,
			struct remove_reply *reply)
{
	const struct vm_config *const cfg[2] = { c->conf.cfg, c->next.cfg };
	const struct removal r = { c->files, cfg, reply, NODE_ERR(c), false };

	reply->left = message_own(reply, json_object());
	if (cfg[0] == NULL && access(c->files->conf, F_OK) == 0)
		return NODE_FAIL(c, -EINVAL, "%s is invalid: 'remusctl apply %s' repairs it",
				 c->files->conf, c->files->vm);
	if (cfg[0] == NULL)
		return 0;
	if (strcmp(q->step, "state") == 0)
		return step_state(&r, q->next_vm_id);
	if (strcmp(q->step, "config") == 0)
		return step_config(&r);
	return step_stop(&r, strcmp(q->step, "disks") == 0);
}
NODE_DEFINE(remove, "remove", nullptr, NODE_LOCK);
