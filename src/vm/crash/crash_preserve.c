/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crash_preserve.c - the steps of vm_keep.c, in the keeper, which may block; see crash.h. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "crash.h"
#include "epoch_note.h"
#include "line_buffer.h"
#include "owner_lock.h"
#include "arrival.h"
#include "qemu_orphan.h"
#include "ram_file.h"
#include "unix_connect.h"
#include "util.h"
#include "xen_copy.h"
#include "xen_orphan.h"

#define RETRY_MS 200
#define ANSWER_BYTES 4096

struct rescue {
	const struct vm_config *cfg;
	const int *fd;
	struct qemu_note *qemu;
	const struct xen_note *xen; /* at most one of the two is in use */
	struct qemu_files files;
	struct kept kept;
	char err[512];
};

/* A step returns 0, -ESRCH if the copy is lost, or another -errno; both with a line. */
#define FAIL(r, rc, ...) set_err((r)->err, sizeof((r)->err), rc, __VA_ARGS__)

/* A lock file that was removed is replaced, unless another remusd has done so: it may have the VM. */
static int check_lock(struct rescue *r)
{
	char path[PATH_MAX];
	struct stat st;
	int fd, rc;

	if (fstat(r->fd[KEEPER_LOCK], &st) < 0 || st.st_nlink > 0)
		return 0;
	fd = open(kept_path(path, r->cfg, ".lock"), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	rc = fd < 0 ? -errno : owner_lock_take(fd, 0);
	if (rc == 0)
		rc = owner_lock_sign(fd);
	if (rc == 0 && dup3(fd, r->fd[KEEPER_LOCK], O_CLOEXEC) < 0)
		rc = -errno;
	if (fd >= 0)
		close(fd); /* which leaves the lock orphaned, so that the next remusd waits */
	if (rc < 0)
		return FAIL(r, rc == -ENOENT || rc == -EADDRINUSE ? -ESRCH : rc,
			    "%s was removed, and cannot be locked again: %s", path, strerror(-rc));
	return 0;
}

static bool insist(struct rescue *r, int (*step)(struct rescue *r))
{
	for (int rc, logged = 0; (rc = check_lock(r)) < 0 || (rc = step(r)) < 0; logged = rc) {
		if (rc != logged)
			qb_log(LOG_ERR, "%s: %s%s", r->cfg->name, r->err,
			       rc == -ESRCH ? "" : "; trying again");
		if (rc == -ESRCH)
			return false;
		(void)poll(NULL, 0, RETRY_MS);
	}
	return true;
}

/* ---- the store ---- */

static bool store_runs(const struct rescue *r)
{
	return poll(&(struct pollfd){ r->fd[KEEPER_STORE], POLLIN, 0 }, 1, 0) <= 0;
}

/* remus-store(8) has the requests.  `file` goes along, unless it is -1.  -EPROTO: it is refused. */
static int ask_store(struct rescue *r, const char *request, int file, char **answer)
{
	static char text[ANSWER_BYTES];
	struct line_buffer in = LINE_BUFFER_OF(text);
	char path[PATH_MAX], line[64];
	int fd = unix_connect(kept_path(path, r->cfg, ".store"), SOCK_STREAM), rc = fd;

	snprintf(line, sizeof(line), "%s\n", request);
	*answer = text;
	if (fd >= 0) {
		rc = (int)unix_send(fd, line, strlen(line), 0, &file, file >= 0);
		if (rc >= 0)
			rc = line_buffer_await(&in, fd, UINT64_MAX, answer);
		close(fd);
	}
	if (rc < 0 && !store_runs(r))
		return FAIL(r, -ESRCH, "the disk store has exited too");
	if (rc < 0)
		return FAIL(r, rc, "cannot ask the disk store: %s", strerror(-rc));
	return strncmp(*answer, "ok", 2) == 0 ?
		       0 :
		       FAIL(r, -EPROTO, "the disk store: %s: %s", request, *answer);
}

static int tell_store(struct rescue *r, const char *request, int file)
{
	char *answer;

	return ask_store(r, request, file, &answer);
}

/* 1 if it holds a guest's writes, 0, or -errno. */
static int store_holds(struct rescue *r)
{
	char *answer;
	int rc;

	if (r->fd[KEEPER_STORE] < 0)
		return 0;
	rc = ask_store(r, "status", -1, &answer);
	return rc < 0 ? rc : strstr(answer, " mode=held ") != NULL;
}

static int retain(struct rescue *r)
{
	int rc, file = memfd_create("retained", MFD_CLOEXEC);
	char request[40];

	if (file < 0)
		return FAIL(r, -errno, "cannot save the held disk writes: %s", strerror(errno));
	snprintf(request, sizeof(request), "retain %" PRIu64, r->kept.disks_epoch);
	rc = tell_store(r, request, file);
	if (rc == 0 && (rc = kept_retain(&r->kept, r->cfg, file, true)) < 0)
		FAIL(r, rc, "cannot store the held disk writes: %s", strerror(-rc));
	close(file);
	return rc;
}

/* ---- the steps ---- */

static int claim_arrival(struct rescue *r)
{
	int rc = r->qemu->arrives || r->xen->arrives ? arrival_claim(r->cfg, ARRIVAL_REMUSD) : 0;

	if (rc == -EEXIST)
		return FAIL(r, -ESRCH, "the guest stays with %s",
			    r->xen->arrives ? "xl" : "libvirt");
	return rc < 0 ? FAIL(r, rc, "%s: %s", r->cfg->run_dir, strerror(-rc)) : 0;
}

/* A pause waits for all writes, and a held one may wait for room.  Any may wait for its disk's limit. */
static int open_valve(struct rescue *r)
{
	int holds = store_holds(r);

	if (holds < 0 || r->fd[KEEPER_STORE] < 0)
		return holds;
	return tell_store(r, holds > 0 ? "valve open" : "valve limits", -1);
}

static int save_guest(struct rescue *r)
{
	int64_t bytes = qemu_orphan_save(r->qemu, r->fd, &r->files);
	int rc = bytes < 0 ? (int)bytes : kept_set_state(&r->kept, r->files.state, (size_t)bytes);

	if (rc == -ESRCH)
		return FAIL(r, rc, "the guest has ended");
	return rc < 0 ? FAIL(r, rc, "cannot save the guest's devices: %s", strerror(-rc)) : 0;
}

/* The domain keeps its devices, but NAME.kept has to have a state. */
static int pause_domain(struct rescue *r)
{
	if (kept_set_state(&r->kept, "", 1) < 0)
		return FAIL(r, -ENOMEM, "out of memory");
	return xen_orphan_pause(xen_libxl, r->cfg, r->xen->domid, r->err, sizeof(r->err));
}

static int note_lost_writes(struct rescue *r)
{
	char *answer;
	int rc;

	if (r->fd[KEEPER_STORE] < 0)
		return 0;
	rc = ask_store(r, "lost", -1, &answer);
	if (rc == 0)
		kept_set_lost(&r->kept, answer);
	return rc;
}

static int secure_guest_writes(struct rescue *r)
{
	int holds = store_holds(r);

	if (holds <= 0)
		return holds;
	return r->cfg->shared ? retain(r) : tell_store(r, "finish", -1);
}

static int copy_checkpoint(struct rescue *r)
{
	const struct epoch_note *note = keeper_note(NOTE_EPOCH);

	r->kept.stream = note->stream;
	r->kept.epoch = note->epoch;
	r->kept.chain = note->chain;
	r->kept.disks_epoch = note->disks_epoch;
	r->kept.committed_ns = note->committed_ns;
	return kept_set_state(&r->kept, note->state, note->state_bytes) < 0 ?
		       FAIL(r, -ENOMEM, "out of memory") :
		       0;
}

/* Replicated disks have a journal.  A store that has taken shared disks over has written the checkpoint
 * to them, which then is as good as a paused guest.  Without a store the memory is still of use. */
static int secure_checkpoint_writes(struct rescue *r)
{
	int rc;

	if (!r->cfg->shared || r->fd[KEEPER_STORE] < 0)
		return 0;
	rc = store_holds(r);
	if (rc > 0) {
		r->kept.ran = true;
		r->kept.disks_epoch = 0;
	}
	if (rc >= 0)
		rc = retain(r);
	return rc == -ESRCH ? 0 : rc;
}

static int name_memory(struct rescue *r)
{
	struct stat st;

	if (fstat(r->files.ram_fd, &st) < 0)
		return FAIL(r, -ESRCH, "the guest's memory is gone");
	r->kept.ram_bytes = (uint64_t)st.st_size;
	if (ram_file_find(r->files.ram_fd, r->cfg->ram_dir, r->cfg->name, r->kept.ram))
		return 0;
	return qemu_files_keep(&r->files, r->cfg->ram_dir, r->cfg->name, r->kept.ram, r->err,
			       sizeof(r->err));
}

static int copy_image(struct rescue *r)
{
	int rc = xen_kept_file(r->cfg, r->kept.ran ? -1 : r->fd[KEEPER_RAM], r->xen->image_bytes,
			       r->kept.ram);

	r->kept.ram_bytes = r->xen->image_bytes;
	return rc < 0 ? FAIL(r, rc, "cannot preserve the guest in ram_dir or state_dir: %s",
			     strerror(-rc)) :
			0;
}

static int publish(struct rescue *r)
{
	int rc = kept_stage(&r->kept, r->cfg, true, r->err, sizeof(r->err));

	if (rc == 0 && (rc = kept_publish(r->cfg)) < 0)
		FAIL(r, rc, "%s: %s", r->cfg->run_dir, strerror(-rc));
	return rc;
}

static int put_back(struct rescue *r)
{
	int rc = kept_put_back(r->cfg);

	return rc < 0 ? FAIL(r, rc == -ENOENT ? -ESRCH : rc, "%s: %s", r->cfg->run_dir,
			     strerror(-rc)) :
			0;
}

static int begin(struct rescue *r)
{
	return kept_init(&r->kept) < 0 ? FAIL(r, -ENOMEM, "out of memory") : 0;
}

static bool is_xen(const struct rescue *r)
{
	return r->xen->memory != MEMORY_VOID;
}

static bool memory_is(enum kept_memory what)
{
	const struct qemu_note *qemu = keeper_note(NOTE_QEMU);
	const struct xen_note *xen = keeper_note(NOTE_XEN);

	return qemu->memory == what || xen->memory == what;
}

bool crash_guest_has_run(void)
{
	return memory_is(MEMORY_RUNS);
}

static bool secure(struct rescue *r, const struct epoch_note *note)
{
	if (memory_is(MEMORY_RUNS)) {
		r->kept.ran = true;
		r->kept.epoch = note->guest_epoch;
		return insist(r, claim_arrival) && insist(r, open_valve) &&
		       insist(r, is_xen(r) ? pause_domain : save_guest) &&
		       insist(r, note_lost_writes) && insist(r, secure_guest_writes);
	}
	return memory_is(MEMORY_RESTS) && note->image == IMAGE_CHECKPOINT &&
	       insist(r, copy_checkpoint) && insist(r, secure_checkpoint_writes);
}

bool crash_preserve(const struct vm_config *cfg, const int fd[KEEPER_FDS], unsigned int crashes)
{
	const struct epoch_note *note = keeper_note(NOTE_EPOCH);
	struct rescue r = {
		.cfg = cfg,
		.fd = fd,
		.qemu = keeper_note(NOTE_QEMU),
		.xen = keeper_note(NOTE_XEN),
		.files = { .ram_fd = fd[KEEPER_RAM],
			   .state_fd = fd[KEEPER_STATE],
			   .dir_fd = fd[KEEPER_RAM_DIR] },
	};
	char path[PATH_MAX];
	bool kept;

	if (access(kept_path(path, cfg, KEPT_WHOLE), F_OK) == 0)
		return true;
	if (memory_is(MEMORY_RESTS) && note->image == IMAGE_RESUMED)
		return insist(&r, put_back);
	kept = insist(&r, begin);
	r.kept.machine = r.qemu->machine;
	r.kept.protect = note->protect;
	r.kept.crashes = crashes;
	kept = kept && secure(&r, note) && insist(&r, is_xen(&r) ? copy_image : name_memory) &&
	       insist(&r, publish);
	kept_free(&r.kept);
	free(r.files.state);
	free(r.files.named);
	return kept;
}
