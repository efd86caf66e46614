/* SPDX-License-Identifier: GPL-2.0-or-later */
/* archive_work.c - unfinished files, and the programs that make them; see archive.h. */
#include <ftw.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "archive.h"
#include "child_run.h"
#include "util.h"

const char *archive_path(char out[PATH_MAX], const char *dir, const char *name)
{
	if (snprintf(out, PATH_MAX, "%s/%s", dir, name) >= PATH_MAX)
		out[0] = '\0';
	return out;
}

static int remove_entry(const char *path, __attribute__((unused)) const struct stat *st,
			__attribute__((unused)) int type, struct FTW *at)
{
	/* The directory itself comes last, and reports what stays. */
	if (remove(path) < 0 && at->level == 0)
		ctl_warn("cannot remove %s: %s", path, strerror(errno));
	return 0;
}

/* A finished archive has left that path.  A foreign tar file may have brought directories and links. */
void workplace_remove(const char *path)
{
	if (nftw(path, remove_entry, 16, FTW_DEPTH | FTW_PHYS) < 0 && errno != ENOENT)
		ctl_warn("cannot remove %s: %s", path, strerror(errno));
}

static void clear(void *ctx)
{
	workplace_remove(((const struct workplace *)ctx)->path);
}

int workplace_open(struct workplace *w, const char *prefix, char *err, size_t err_bytes)
{
	const char *tmp = getenv("TMPDIR");
	int rc, n = prefix != NULL ? snprintf(w->path, sizeof(w->path), "%s.part-XXXXXX", prefix) :
				     snprintf(w->path, sizeof(w->path), "%s/remus.part-XXXXXX",
					      tmp != NULL && tmp[0] == '/' ? tmp : "/var/tmp");

	errno = ENAMETOOLONG;
	if (n >= (int)sizeof(w->path) || mkdtemp(w->path) == NULL)
		return set_err(err, err_bytes, -errno, "%s: %s", w->path, strerror(errno));
	rc = guardian_start(&w->guardian, clear, w, err, err_bytes);
	if (rc < 0)
		clear(w);
	return rc;
}

void workplace_close(struct workplace *w)
{
	clear(w);
	guardian_dismiss(&w->guardian);
}

static int yield(__attribute__((unused)) void *ctx)
{
	(void)setpriority(PRIO_PROCESS, 0, 19); /* it works at any priority */
	return 0;
}

int archive_run(const char *const *argv, int in, int out, char *err, size_t err_bytes)
{
	return child_check((struct child_run){ .argv = argv,
					       .in = in,
					       .out = out,
					       .prepare = yield,
					       .death_signal = SIGKILL },
			   argv[0], err, err_bytes);
}

int archive_compare(const char *const *argv, const char *what, char *err, size_t err_bytes)
{
	return child_check((struct child_run){ .argv = argv,
					       .out = CHILD_NULL,
					       .prepare = yield,
					       .death_signal = SIGKILL,
					       .compares = true },
			   what, err, err_bytes);
}
