/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_choice.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "util.h"

static bool is_disk(const struct vm_disk *d, const char *path)
{
	return strcmp(d->path[0], path) == 0 || strcmp(d->path[1], path) == 0;
}

/* The one that is meant, of those in the store. */
static const struct vm_disk *find_disk(const char *disk, const struct vm_config *cfg, char *err,
				       size_t err_bytes)
{
	const struct vm_disk *found = NULL;

	if (cfg->stored == 0) {
		set_err(err, err_bytes, -ENOENT, "%s: the VM has no writable disk", cfg->path);
		return NULL;
	}
	for (unsigned int i = 0; i < cfg->disks; i++)
		if (!cfg->disk[i].readonly && (disk == NULL || is_disk(&cfg->disk[i], disk))) {
			if (found != NULL && disk == NULL) {
				set_err(err, err_bytes, -EINVAL,
					"the VM has several disks: choose one with --disk %s or "
					"another path from %s, or name a directory for all of them",
					found->path[0], cfg->path);
				return NULL;
			}
			found = &cfg->disk[i];
		}
	if (found == NULL)
		set_err(err, err_bytes, -ENOENT, "%s: the VM has no writable disk '%s'", cfg->path,
			disk);
	return found;
}

static bool is_directory(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

/* A directory takes all of them, by the names that the store has for them. */
enum ctl_exit images_choose(const char *out, const char *disk, const struct vm_config *cfg,
			    struct images *v, char *err, size_t err_bytes)
{
	const struct vm_disk *d = NULL;
	bool all = disk == NULL && cfg->stored > 0 && is_directory(out);

	if (!all && (d = find_disk(disk, cfg, err, err_bytes)) == NULL)
		return CTL_USAGE;
	for (unsigned int i = 0; i < cfg->disks; i++) {
		struct image *to = &v->of[v->n];
		int n;

		if (cfg->disk[i].readonly || (!all && &cfg->disk[i] != d))
			continue;
		*to = (struct image){ .disk = &cfg->disk[i], .fd = -1 };
		n = all ? snprintf(to->path, sizeof(to->path), "%s/%s.disk%d", out, cfg->name,
				   to->disk->number) :
			  snprintf(to->path, sizeof(to->path), "%s", out);
		if (n >= (int)sizeof(to->path)) {
			set_err(err, err_bytes, -ENAMETOOLONG, "%s: %s", out,
				strerror(ENAMETOOLONG));
			return CTL_USAGE;
		}
		v->n++;
	}
	return CTL_DONE;
}
