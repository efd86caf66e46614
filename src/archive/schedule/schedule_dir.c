/* SPDX-License-Identifier: GPL-2.0-or-later */
/* schedule_dir.c - the directory that all nodes share; see schedule.h. */
#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/archive.h"
#include "durable_file.h"
#include "read_file.h"
#include "schedule.h"
#include "util.h"

#define DAY_PATTERN "-[0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9]"

/* ---- the marker ---- */

static int write_id(int fd)
{
	char text[SCHEDULE_ID_BYTES + 1];
	uint64_t id;
	int rc;

	if (getrandom(&id, sizeof(id), 0) != sizeof(id))
		return -errno;
	snprintf(text, sizeof(text), "%016" PRIx64 "\n", id);
	rc = write_fully(fd, text, strlen(text));
	return rc == 0 && fsync(fd) < 0 ? -errno : rc;
}

/* As `mkdir -p`.  Below an empty mount point the other nodes do not find the marker, and refuse. */
static int make_directory(const char *dir)
{
	char path[PATH_MAX];
	int rc = 0;

	snprintf(path, sizeof(path), "%s/", dir);
	for (char *slash = path; rc == 0 && (slash = strchr(slash + 1, '/')) != NULL;) {
		*slash = '\0';
		if (mkdir(path, slash[1] == '\0' ? 0700 : 0755) == 0)
			rc = durable_file_sync_dir(path);
		else if (errno != EEXIST)
			rc = -errno;
		*slash = '/';
	}
	return rc;
}

int schedule_dir_open(struct schedule_dir *d, const struct vm_config *cfg, const char *dir,
		      bool creates, char *err, size_t err_bytes)
{
	char path[PATH_MAX];
	struct stat st = { 0 };
	int rc;

	*d = (struct schedule_dir){ .cfg = cfg, .marker = -1 };
	snprintf(path, sizeof(path), ARCHIVE_MARKER, dir, cfg->name);
	job_waits_for(JOB_TARGET);
	rc = creates && access(dir, F_OK) < 0 ? make_directory(dir) : 0;
	if (rc < 0)
		return set_err(err, err_bytes, rc, "cannot create %s: %s", dir, strerror(-rc));
	d->marker = open(path, O_RDWR | O_NOFOLLOW | O_CLOEXEC | (creates ? O_CREAT : 0), 0600);
	if (d->marker < 0 && errno == EROFS && !creates) /* remus-node's view of /home */
		d->marker = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	rc = d->marker < 0 || fstat(d->marker, &st) < 0 ? -errno : 0;
	if (rc == -ENOENT && !creates)
		return set_err(
			err, err_bytes, rc,
			"%s is missing: mount the storage that all nodes share there, or run "
			"'remusctl schedule %s DIR' again",
			path, cfg->name);
	if (rc == 0 && creates && st.st_size == 0)
		rc = write_id(d->marker);
	if (rc == 0 && creates && futimens(d->marker, NULL) < 0)
		rc = -errno;
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s: %s", creates ? dir : path, strerror(-rc));
	d->began = st.st_mtime;
	if (pread(d->marker, d->id, sizeof(d->id) - 1, 0) != sizeof(d->id) - 1 ||
	    strspn(d->id, "0123456789abcdef") != sizeof(d->id) - 1)
		return set_err(err, err_bytes, -EINVAL,
			       "%s is damaged: remove it, and run 'remusctl schedule %s DIR' again",
			       path, cfg->name);
	return 0;
}

void schedule_dir_close(struct schedule_dir *d)
{
	if (d->marker >= 0)
		close(d->marker);
	free(d->archive);
}

int schedule_dir_renew(struct schedule_dir *d, const char *dir, char *err, size_t err_bytes)
{
	int rc = lseek(d->marker, 0, SEEK_SET) < 0 ? -errno : write_id(d->marker);

	if (rc == 0 && pread(d->marker, d->id, sizeof(d->id) - 1, 0) != sizeof(d->id) - 1)
		rc = -EIO;
	return rc < 0 ? set_err(err, err_bytes, rc, "%s: %s", dir, strerror(-rc)) : 0;
}

/* The file has a line for each node of the VM.  Nodes come and go, but not all at once. */
int schedule_dir_claim(const struct vm_config *cfg, const char *dir, bool writes, char *err,
		       size_t err_bytes)
{
	char path[PATH_MAX], found[VM_NODES_MAX * 256], ours[sizeof(found)] = "\n";
	bool is_ours = false;
	ssize_t n;
	int rc;

	snprintf(path, sizeof(path), "%s/.%s.nodes", dir, cfg->name);
	job_waits_for(JOB_TARGET);
	n = read_file_start(found, sizeof(found), "%s", path);
	if (n < 0 && n != -ENOENT)
		return set_err(err, err_bytes, (int)n, "%s: %s", path, strerror((int)-n));
	for (const struct vm_node *node = cfg->listed; node < cfg->listed + cfg->nodes; node++) {
		char *line = ours + strlen(ours) - 1;

		snprintf(line, 256, "\n%.64s %.128s\n", node->name, node->address);
		is_ours |= n > 0 && strstr(found, line) != nullptr;
	}
	if (n > 0 && !is_ours)
		return set_err(err, err_bytes, -EEXIST,
			       "%s has the archives of a VM %s on other nodes: use another "
			       "directory; if that VM is gone, delete %s",
			       dir, cfg->name, path);
	if (!writes || (n > 0 && strcmp(found, ours) == 0))
		return 0;
	rc = durable_file_write(path, ours, strlen(ours));
	/* Another node of the VM may write the same just now. */
	if (rc < 0 &&
	    (read_file_start(found, sizeof(found), "%s", path) < 0 || strcmp(found, ours) != 0))
		return set_err(err, err_bytes, rc, "%s: %s", path, strerror(-rc));
	return 0;
}

static enum ctl_exit draw_new_id(const struct ctl *, void *ctx, char *err, size_t err_bytes)
{
	const struct vm_config *cfg = *(const struct vm_config **)ctx;
	struct schedule_dir d;
	int rc = schedule_dir_open(&d, cfg, cfg->archive_dir, false, err, err_bytes);

	/* A directory of another cluster's VM stays as it is. */
	if (rc == 0)
		rc = schedule_dir_claim(cfg, cfg->archive_dir, false, err, err_bytes);
	if (rc == 0)
		rc = schedule_dir_renew(&d, cfg->archive_dir, err, err_bytes);
	schedule_dir_close(&d);
	return rc < 0 && rc != -EEXIST ? CTL_REFUSED : CTL_DONE;
}

enum ctl_exit schedule_dir_retire(const struct ctl *ctl, const struct vm_config *cfg, char *err,
				  size_t err_bytes)
{
	return copy_job_run(ctl, SCHEDULE_SHARE_S, cfg->archive_dir, draw_new_id, (void *)&cfg, err,
			    err_bytes);
}

/* NFS, CIFS and cluster file systems pass such a lock to their server, which ends it with its host. */
int schedule_dir_lock(struct schedule_dir *d, char *err, size_t err_bytes)
{
	struct flock all = { .l_type = F_WRLCK };

	if (fcntl(d->marker, F_OFD_SETLK, &all) == 0)
		return 0;
	return set_err(err, err_bytes, errno == EACCES ? -EAGAIN : -errno,
		       "cannot lock a file in %s: %s", d->cfg->archive_dir, strerror(errno));
}

/* ---- the archives ---- */

static bool is_named(const struct schedule_dir *d, const char *name, const char *rest)
{
	const size_t n = strlen(d->cfg->name);

	return strncmp(name, d->cfg->name, n) == 0 && fnmatch(rest, name + n, 0) == 0;
}

/* An index that cannot be read now may name an archive that is needed, so that is an error. */
static int add_archive(struct schedule_dir *d, const char *name, char *err, size_t err_bytes)
{
	struct schedule_archive *a = &d->archive[d->n];
	char path[PATH_MAX];
	json_t *index = NULL;
	struct stat st;
	int rc;

	job_waits_for(JOB_TARGET);
	rc = archive_read_index(&index, archive_path(path, d->cfg->archive_dir, name), d->cfg->name,
				err, err_bytes);
	if (strcmp(show_str(index, "vm"), d->cfg->name) == 0) {
		*a = (struct schedule_archive){
			.is_own = rc == 0 && is_named(d, name, DAY_PATTERN) &&
				  strcmp(show_str(index, "schedule"), d->id) == 0 &&
				  lstat(path, &st) == 0 && S_ISDIR(st.st_mode),
			.time = (time_t)show_num(index, "time")
		};
		snprintf(a->name, sizeof(a->name), "%s", name);
		snprintf(a->id, sizeof(a->id), "%s", show_str(index, "id"));
		snprintf(a->needs, sizeof(a->needs), "%s",
			 show_str(json_object_get(index, "since"), "id"));
		d->n++;
	}
	json_decref(index);
	if (rc < 0 && rc != -ENOTDIR && is_named(d, name, DAY_PATTERN)) {
		snprintf(d->damaged, sizeof(d->damaged), "%s", name);
		snprintf(d->damage, sizeof(d->damage), "%s", err);
	}
	if (rc == -EACCES && !is_named(d, name, "*")) /* such as lost+found */
		return 0;
	return rc == -ENOENT || rc == -ENOTDIR || rc == -EINVAL || rc == -ENOTSUP ? 0 : rc;
}

static int is_visible(const struct dirent *e)
{
	return e->d_name[0] != '.';
}

static int by_name(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

static int each_name(struct schedule_dir *d, bool lists,
		     int (*visit)(struct schedule_dir *d, const char *name, char *err,
				  size_t err_bytes),
		     char *err, size_t err_bytes)
{
	struct dirent **names;
	const int n = scandir(d->cfg->archive_dir, &names, is_visible, by_name);
	int rc = 0;

	if (n < 0)
		return set_err(err, err_bytes, -errno, "%s: %s", d->cfg->archive_dir,
			       strerror(errno));
	if (lists) {
		free(d->archive);
		d->n = 0;
		d->damaged[0] = '\0';
		d->archive = calloc((size_t)n + 1, sizeof(*d->archive));
		rc = d->archive == NULL ? set_err(err, err_bytes, -ENOMEM, "out of memory") : 0;
	}
	for (int i = 0; i < n; i++) {
		rc = rc < 0 ? rc : visit(d, names[i]->d_name, err, err_bytes);
		free(names[i]);
	}
	free(names);
	return rc;
}

int schedule_dir_list(struct schedule_dir *d, char *err, size_t err_bytes)
{
	return each_name(d, true, add_archive, err, err_bytes);
}

const struct schedule_archive *schedule_dir_newest(const struct schedule_dir *d, const char *day)
{
	for (size_t i = d->n; i-- > 0;)
		if (d->archive[i].is_own &&
		    strcmp(d->archive[i].name + strlen(d->cfg->name) + 1, day) <= 0)
			return &d->archive[i];
	return NULL;
}

/* ---- removing ---- */

static int sweep_name(struct schedule_dir *d, const char *name, __attribute__((unused)) char *err,
		      __attribute__((unused)) size_t err_bytes)
{
	char path[PATH_MAX];

	job_waits_for(JOB_TARGET);
	if (is_named(d, name, DAY_PATTERN ".part-??????"))
		workplace_remove(archive_path(path, d->cfg->archive_dir, name));
	return 0;
}

int schedule_dir_sweep(struct schedule_dir *d, char *err, size_t err_bytes)
{
	return each_name(d, false, sweep_name, err, err_bytes);
}

static int remove_file(const char *dir, const char *name, const char *end, char *err,
		       size_t err_bytes)
{
	char path[PATH_MAX];

	job_waits_for(JOB_TARGET);
	if (strchr(name, '/') != NULL ||
	    snprintf(path, sizeof(path), "%s/%s%s", dir, name, end) >= (int)sizeof(path))
		return set_err(err, err_bytes, -EINVAL, "%s/" ARCHIVE_INDEX " is damaged", dir);
	return unlink(path) == 0 || errno == ENOENT ?
		       0 :
		       set_err(err, err_bytes, -errno, "cannot remove %s: %s", path,
			       strerror(errno));
}

/* Only the files that its index names, and that one last: an interrupted removal is found again. */
static int remove_archive(const struct schedule_dir *d, const char *name, char *err,
			  size_t err_bytes)
{
	char dir[PATH_MAX];
	json_t *index = NULL;
	int rc = archive_read_index(&index, archive_path(dir, d->cfg->archive_dir, name),
				    d->cfg->name, err, err_bytes);
	const json_t *files = json_object_get(index, "files");

	for (size_t i = 0; rc == 0 && i < json_array_size(files); i++) {
		const json_t *f = json_array_get(files, i);

		rc = remove_file(dir, show_str(f, "name"), "", err, err_bytes);
		if (rc == 0 && json_object_get(f, "hashes") != NULL)
			rc = remove_file(dir, show_str(f, "name"), ARCHIVE_HASHES, err, err_bytes);
	}
	json_decref(index);
	if (rc == 0)
		rc = remove_file(dir, ARCHIVE_INDEX, "", err, err_bytes);
	if (rc == 0 && rmdir(dir) < 0)
		ctl_warn("%s stays, without its archive: %s", dir, strerror(errno));
	else if (rc == 0)
		ctl_tell(NEWS_CHANGE, "%s: schedule: removed %s", d->cfg->name, dir);
	return rc;
}

/* The newest first, so that each one that is left has its chain. */
int schedule_dir_prune(struct schedule_dir *d, const char *day, unsigned int keep, char *err,
		       size_t err_bytes)
{
	const struct schedule_archive *newest = schedule_dir_newest(d, day);
	int rc = 0;

	/* A later name is from a wrong clock or time zone, and must not push today's out. */
	for (size_t i = newest != NULL ? (size_t)(newest - d->archive) + 1 : 0; i < d->n; i++)
		d->archive[i].is_own = false;
	schedule_choose_kept(d->archive, d->n, keep);
	for (size_t i = d->n; rc == 0 && i-- > 0;)
		if (!d->archive[i].stays)
			rc = remove_archive(d, d->archive[i].name, err, err_bytes);
	return rc;
}
