/* SPDX-License-Identifier: GPL-2.0-or-later */
/* site_restore.c - `remusctl site restore`: each VM of the archives' directory is restored and adopted. */
#include <unistd.h>

#include "archive/archive_days.h"
#include "archive/restore/restore.h"
#include "change/site/site.h"
#include "import/import_commands.h"
#include "node/node_files.h"
#include "util.h"

static enum ctl_exit restore_files(const struct ctl *ctl, const char *archive, char *err,
				   size_t err_bytes)
{
	struct restore r = {
		.ctl = ctl, .args.input = archive, .err = err, .err_bytes = err_bytes
	};
	const enum ctl_exit x = restore_run(&r);

	for (size_t i = 0; i < json_array_size(r.notes); i++)
		ctl_warn("%s", json_string_value(json_array_get(r.notes, i)));
	restore_free(&r);
	return x;
}

/* The schedule's directory names the VM's former nodes, to keep another cluster out (schedule_dir.c). */
static int succeed_former_site(const struct ctl *ctl, struct cib *c, const char *archive, char *err,
			       size_t err_bytes)
{
	const char *dir = pool_part(&c->pool, archive, (size_t)(strrchr(archive, '/') - archive));
	const char *claim = pool_format(&c->pool, "%s/.%s.nodes", dir, ctl->vm);
	struct site_settings site;

	if (site_settings_read(c, &site, err, err_bytes) < 0)
		return -EINVAL;
	if (!node_same_file(site.archive_dir, dir) || unlink(claim) == 0 || errno == ENOENT)
		return 0;
	return set_err(err, err_bytes, -errno, "cannot remove %s: %s", claim, strerror(errno));
}

/* A configuration without a resource is what an interrupted run leaves. */
static enum ctl_exit rebuild(const struct ctl *ctl, struct cib *c, const char *archive, char *err,
			     size_t err_bytes)
{
	const bool has_files =
		access(pool_format(&c->pool, "%s/%s.conf", ctl->config_dir, ctl->vm), F_OK) == 0;
	json_t *status = nullptr;
	enum ctl_exit x = CTL_DONE;

	ctl_tell(NEWS_CHANGE, "%s: %s", ctl->vm,
		 has_files ? "its files are here already, and stay" :
			     pool_format(&c->pool, "restore from %s", archive));
	if (!has_files)
		x = restore_files(ctl, archive, err, err_bytes);
	if (x != CTL_DONE || ctl->dry_run)
		return x;
	if (succeed_former_site(ctl, c, archive, err, err_bytes) < 0)
		return CTL_REFUSED;
	x = vm_adopt(ctl, &(struct adopt_args){}, &status, err, err_bytes);
	json_decref(status);
	return x;
}

static bool is_named(const char *vm, char *const *names, int n)
{
	while (n > 0 && !same(names[n - 1], vm))
		n--;
	return n > 0;
}

/* One VM's failure does not hold up the others. */
static enum ctl_exit rebuild_all(struct ctl ctl, struct cib *c, json_t *newest, char *const *names,
				 int n, char *err, size_t err_bytes)
{
	unsigned int failures = 0;
	json_t *archive;

	json_object_foreach(newest, ctl.vm, archive) {
		if (n > 0 && !is_named(ctl.vm, names, n))
			continue;
		if (cib_resource_of(c, ctl.vm) != nullptr)
			ctl_tell(NEWS_STEP, "%s: the cluster has it, and it stays as it is",
				 ctl.vm);
		else if (n == 0 && archive_is_retired(json_string_value(archive), ctl.vm))
			ctl_warn(
				"%s: left out, for the VM was removed or scheduled anew after its last archive: name it to restore it",
				ctl.vm);
		else if (rebuild(&ctl, c, json_string_value(archive), err, err_bytes) != CTL_DONE) {
			ctl_warn("%s: %s", ctl.vm, err);
			failures++;
		}
	}
	return failures == 0 ?
		       CTL_DONE :
		       set_err(err, err_bytes, CTL_REFUSED,
			       "site restore: failed for %u of the VMs; it is safe to run the command again",
			       failures);
}

static int find(const char *dir, json_t *newest, char *const *names, int n, char *err,
		size_t err_bytes)
{
	if (archive_find_newest(dir, newest, err, err_bytes) < 0)
		return -EIO;
	for (int i = 0; i < n; i++)
		if (json_object_get(newest, names[i]) == nullptr)
			return set_err(err, err_bytes, -ENOENT, "%s has no archive %s-YYYY-MM-DD",
				       dir, names[i]);
	return json_object_size(newest) > 0 ?
		       0 :
		       set_err(err, err_bytes, -ENOENT,
			       "%s has no archive NAME-YYYY-MM-DD: is the storage mounted?", dir);
}

enum ctl_exit site_restore(const struct ctl *ctl, const char *dir, char *const *names, int n,
			   char *err, size_t err_bytes)
{
	json_t *newest = json_object();
	enum ctl_exit x = CTL_REFUSED;
	struct cib c = {};

	if (find(dir, newest, names, n, err, err_bytes) == 0 &&
	    cib_read(&c, CIB_QUERY_MS, err, err_bytes) == 0)
		x = rebuild_all(*ctl, &c, newest, names, n, err, err_bytes);
	cib_free(&c);
	json_decref(newest);
	return x;
}
