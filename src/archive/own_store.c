/* SPDX-License-Identifier: GPL-2.0-or-later */
/* own_store.c - see own_store.h. */
#include "own_store.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "node/node_files.h"
#include "store_process.h"
#include "util.h"

static void say(const char *text)
{
	(void)text; /* what it finds changed is what this command has changed, or accepts */
}

int own_store_lock(const struct vm_config *cfg, char *err, size_t err_bytes)
{
	char path[PATH_MAX];
	int fd, rc;

	store_restore_lock_path(cfg, path);
	if (mkdir(cfg->run_dir, 0755) != 0 && errno != EEXIST)
		return set_err(err, err_bytes, -errno, "%s: %s", cfg->run_dir, strerror(errno));
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return set_err(err, err_bytes, -errno, "%s: %s", path, strerror(errno));
	/* remusd holds a shared lock for a moment; another restore is waited for. */
	rc = flock(fd, LOCK_EX) == 0 ? fd : -errno;
	if (rc < 0)
		close(fd);
	return rc < 0 ? set_err(err, err_bytes, rc, "%s: %s", path, strerror(-rc)) : fd;
}

int own_store_open(struct own_store *o, const struct vm_config *cfg, char *err, size_t err_bytes)
{
	struct store_config c = { .state = o->state,
				  .formers = cfg->former_copies,
				  .say = say,
				  .memory_bytes = (uint64_t)STORE_MEMORY_MIB << 20,
				  .spill_bytes = (uint64_t)STORE_SPILL_MIB << 20 };
	int rc = store_make_state_dir(cfg, o->state, err, err_bytes);

	for (unsigned int i = 0; i < cfg->disks; i++)
		if (!cfg->disk[i].readonly) {
			struct store_disk *d = &c.disk[cfg->disk[i].number];

			snprintf(d->name, sizeof(d->name), "disk%d", cfg->disk[i].number);
			d->path = cfg->disk[i].path[cfg->self];
		}
	c.disks = (unsigned int)vm_config_default_number(cfg, cfg->disks);
	return rc == 0 ? store_open(&o->s, &c, err, err_bytes) : rc;
}

int own_store_close(struct own_store *o, int rc, char *err, size_t err_bytes)
{
	store_close(o->s);
	if (rc == -EUCLEAN)
		return set_err(err, err_bytes, rc,
			       "the disks here are inconsistent after an unfinished sync or "
			       "restore: name the other node as the source, or restore an image");
	if (rc == -ENODATA)
		return set_err(err, err_bytes, rc,
			       "a disk here is blank, and would replace the other node's data: "
			       "restore an image to it");
	if (rc == -ESTALE)
		return set_err(err, err_bytes, rc,
			       "the other disks here are not as the guest left them, and would "
			       "replace the other node's: restore it there, or restore all disks");
	return rc == 0 ? 0 : set_err(err, err_bytes, rc, "%s: %s", o->state, strerror(-rc));
}

int own_store_open_here(struct own_store *o, const struct vm_config *cfg, bool for_use,
			struct disk_summary *out, char *err, size_t err_bytes)
{
	const int self = node_self(cfg);
	struct vm_config here = *cfg;
	int rc, lock = self < 0 ? set_err(err, err_bytes, -ENOENT, "%s has no line for this node",
					  cfg->path) :
				  own_store_lock(cfg, err, err_bytes);

	if (lock < 0)
		return lock;
	here.self = 0; /* this node need not be of the pair */
	for (struct vm_disk *d = here.disk; d < here.disk + here.disks; d++)
		d->path[0] = vm_disk_path(d, (unsigned int)self);
	rc = own_store_open(o, &here, err, err_bytes);
	if (rc == 0) {
		rc = for_use ? store_bring_back(o->s) : 0;
		if (rc == 0)
			rc = store_rest(o->s);
		if (rc == 0 && !store_summary(o->s, out))
			rc = -EINVAL;
		if (rc == 0)
			return lock;
		rc = own_store_close(o, rc, err, err_bytes);
	}
	close(lock);
	return rc;
}

int ctl_disks_summary(const struct vm_config *cfg, bool for_use, struct disk_summary *out,
		      char *err, size_t err_bytes)
{
	struct own_store o;
	const int lock = own_store_open_here(&o, cfg, for_use, out, err, err_bytes);

	if (lock < 0)
		return lock;
	store_close(o.s);
	close(lock);
	return 0;
}
