/* SPDX-License-Identifier: GPL-2.0-or-later */
/* snapshot_rest.c - the disks of a VM that is off, as a source; see snapshot_source.h. */
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "archive/restore/restore.h"
#include "lineage.h"
#include "node/node_files.h"
#include "own_store.h"
#include "read_file.h"
#include "snapshot_source.h"
#include "util.h"

#define STARTED_MEANWHILE "the VM was started, or a disk was changed, during the copy: try again"

static void stamp_with(uint64_t *stamp, const struct stat *st)
{
	const uint64_t what[] = { st->st_ino, (uint64_t)st->st_size, (uint64_t)st->st_mtim.tv_sec,
				  (uint64_t)st->st_mtim.tv_nsec };

	*stamp += XXH3_64bits(what, sizeof(what));
}

/* No lock is held, so that a boot never waits for the copy.  A store writes to its own files before it
 * writes to a disk, and a boot on another node takes a newer ticket. */
static uint64_t stamp_of(const struct source *s, const char *state, uint64_t generation)
{
	DIR_AUTO DIR *dir = opendir(state);
	uint64_t stamp = s->cfg->shared ? generation : 0;
	const struct dirent *e;
	struct stat st;

	while (dir != NULL && (e = readdir(dir)) != NULL)
		if (fstatat(dirfd(dir), e->d_name, &st, 0) == 0 && S_ISREG(st.st_mode))
			stamp_with(&stamp, &st);
	for (unsigned int i = 0; i < s->v->n; i++)
		if (fstat(s->fd[i], &st) == 0 && S_ISREG(st.st_mode))
			stamp_with(&stamp, &st);
	return stamp;
}

static const char *state_path(const struct source *s, char path[PATH_MAX])
{
	snprintf(path, PATH_MAX, "%s/%s.disks", s->cfg->state_dir, s->cfg->name);
	return path;
}

/* A remusd that starts meanwhile waits for the store, so it is looked for between the steps. */
static int check_hashes(const struct source *s, struct store *store, const struct image *i,
			char *err, size_t err_bytes)
{
	constexpr uint64_t STEP_BYTES = UINT64_C(16) << 20;
	const unsigned int disk = (unsigned int)i->disk->number;
	const uint64_t bytes = store_disk_bytes(store, disk);
	const char *path = source_path(s, i);
	uint64_t at = 0;
	int rc = 0;

	job_step("checking", path, bytes);
	while (rc == 0 && at < bytes && !node_has_remusd(s->cfg->name)) {
		job_waits_for(JOB_DISKS);
		job_step_at(at);
		rc = store_check_hashes(store, disk, &at, min_u64(bytes, at + STEP_BYTES));
	}
	job_step_end();
	if (rc == -EBADMSG)
		return set_err(
			err, err_bytes, rc,
			"%s on %s has changed at byte %" PRIu64
			" since the guest wrote it: check that drive; "
			"--stale now saves it as it is; on the VM's other node, it saves that node's own disks",
			path, s->cfg->listed[node_self(s->cfg)].name, at);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s: %s", path, strerror(-rc));
	return at < bytes ? set_err(err, err_bytes, -EBUSY, STARTED_MEANWHILE) : 0;
}

static int check_found(struct source *s, const struct disk_summary *found, char *err,
		       size_t err_bytes)
{
	if (found->torn || found->unrecovered)
		return set_err(
			err, err_bytes, -EUCLEAN,
			"the disks here are inconsistent after an unfinished sync, restore or "
			"write: take the snapshot on another node");
	if (!s->current)
		s->time = (time_t)(found->written_ms / 1000);
	if (s->current && (found->condition >= DISKS_LOST || disks_lost_writes(found))) {
		s->current = false;
		if (!s->args->stale)
			return set_err(
				err, err_bytes, -ESTALE,
				"a disk here is blank, or was changed or replaced since the guest ran: "
				"take the snapshot on another node, or add --stale");
	}
	return 0;
}

/* The journal may have acknowledged writes that are not on the disks yet. */
static int settle_disks(struct source *s, char *err, size_t err_bytes)
{
	struct disk_summary found;
	struct own_store o;
	bool is_ordered;
	int rc, lock;

	if (s->cfg->shared || (access(state_path(s, o.state), F_OK) < 0 && errno == ENOENT))
		return 0;
	lock = own_store_open_here(&o, s->cfg, true, &found, err, err_bytes);
	if (lock < 0)
		return lock;
	rc = check_found(s, &found, err, err_bytes);
	if (rc == 0 && !s->args->stale && store_is_disputed(o.s))
		rc = set_err(err, err_bytes, -ESTALE, DISKS_DISPUTED);
	/* --stale takes only such damage as is on record. */
	is_ordered = s->args->stale && (found.condition >= DISKS_LOST || store_is_disputed(o.s) ||
					store_knows_damage(o.s));
	for (unsigned int i = 0; rc == 0 && i < s->v->n; i++) {
		s->bytes[i] = store_disk_bytes(o.s, (unsigned int)s->v->of[i].disk->number);
		if (!is_ordered)
			rc = check_hashes(s, o.s, &s->v->of[i], err, err_bytes);
	}
	store_close(o.s);
	close(lock);
	return rc;
}

int source_take_at_rest(struct source *s, struct node_look *look, char *err, size_t err_bytes)
{
	const int self = node_self(s->cfg);
	char why[400], state[PATH_MAX];
	struct disks_rest found;
	int rc;

	if (self < 0)
		return set_err(err, err_bytes, -ENOENT, "%s has no line for this node",
			       s->cfg->path);
	if (node_has_preserved(s->cfg))
		return set_err(
			err, err_bytes, -EBUSY,
			"a preserved guest waits here for the next remusd: start remusd first");
	rc = disks_rest_here(s->ctl, s->cfg, look, &found, why, sizeof(why));
	s->current = rc == 0;
	if (rc < 0 && !s->args->stale)
		memcpy(s->node, found.elsewhere, sizeof(s->node));
	if (rc < 0 && (s->cfg->shared || !s->args->stale))
		return set_err(err, err_bytes, rc,
			       "remusd does not run here, and %s: take the snapshot there%s", why,
			       s->cfg->shared ? "" : ", or add --stale");
	for (unsigned int i = 0; i < s->v->n; i++) {
		const char *path = vm_disk_path(s->v->of[i].disk, (unsigned int)self);

		s->fd[i] = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
		if (s->fd[i] < 0)
			return set_err(err, err_bytes, -errno, "%s: %s", path, strerror(errno));
	}
	rc = settle_disks(s, err, err_bytes);
	s->stamp = stamp_of(s, state_path(s, state), found.generation);
	return rc;
}

int source_check_still_at_rest(struct source *s, char *err, size_t err_bytes)
{
	char ignored[8], state[PATH_MAX];
	struct disks_rest found = { 0 };

	if (node_has_remusd(s->cfg->name) ||
	    (s->cfg->shared &&
	     disks_rest_here(s->ctl, s->cfg, NULL, &found, ignored, sizeof(ignored)) < 0) ||
	    stamp_of(s, state_path(s, state), found.generation) != s->stamp)
		return set_err(err, err_bytes, -EBUSY, STARTED_MEANWHILE);
	return 0;
}
