/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "view_stats.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "process_state.h"
#include "read_file.h"
#include "util.h"
#include "view_socket.h"

#define PLAIN_PROC VIEW_RUN_DIR "/proc"

int view_stats_unmount_proc(char *err, size_t err_bytes)
{
	if (umount2(PLAIN_PROC, MNT_DETACH) == 0 || errno == EINVAL || errno == ENOENT)
		return 0;
	return set_err(err, err_bytes, -errno, "cannot unmount " PLAIN_PROC ": %s",
		       strerror(errno));
}

int view_stats_mount_proc(char *err, size_t err_bytes)
{
	if (access(PLAIN_PROC "/self", F_OK) == 0 ||
	    ((mkdir(PLAIN_PROC, 0700) == 0 || errno == EEXIST) &&
	     mount("proc", PLAIN_PROC, "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) == 0))
		return 0;
	return set_err(err, err_bytes, -errno, "cannot mount " PLAIN_PROC ": %s", strerror(errno));
}

static int cover(const char *target, const char *source, char *err, size_t err_bytes)
{
	if (mount(source, target, "none", MS_BIND, NULL) < 0)
		return set_err(err, err_bytes, -errno, "cannot mount %s on %s: %s", source, target,
			       strerror(errno));
	return 0;
}

static bool cut_suffix(char *text, const char *suffix)
{
	size_t n = strlen(text), m = strlen(suffix);

	if (n < m || strcmp(text + n - m, suffix) != 0)
		return false;
	text[n - m] = '\0';
	return true;
}

/* Under systemd the domain's group is "libvirt" in the machine's scope.  With a CPU controller,
 * the main thread is in its child "emulator" (qemuProcessSetupPid()).  False: the domain has no
 * group of version 2. */
static bool find_cpu_stat(pid_t standin, char path[PATH_MAX])
{
	struct file_lines l = file_lines_open("/proc/%d/cgroup", (int)standin);
	bool found = false;

	while (!found && file_lines_next(&l)) {
		if (strncmp(l.line, "0::/", 4) != 0 ||
		    (!cut_suffix(l.line, "/emulator") &&
		     strcmp(strrchr(l.line, '/'), "/libvirt") != 0))
			continue;
		snprintf(path, PATH_MAX, "/sys/fs/cgroup%s/cpu.stat", l.line + 3);
		found = access(path, F_OK) == 0;
	}
	(void)file_lines_close(&l); /* an error is like no group */
	return found;
}

/* By a file of ours: QEMU shares its own group with remusd and the store. */
static int cover_group(struct view_stats *s, const char *target, char *err, size_t err_bytes)
{
	char source[] = VIEW_RUN_DIR "/cpu.stat.XXXXXX";
	struct view_stats first = { .qemu = s->qemu, .cpu_stat = mkostemp(source, O_CLOEXEC) };
	int rc;

	if (first.cpu_stat < 0)
		return set_err(err, err_bytes, -errno, "cannot create %s: %s", source,
			       strerror(errno));
	rc = fchmod(first.cpu_stat, 0644) < 0 ? -errno : view_stats_update(&first);
	if (rc < 0)
		rc = set_err(err, err_bytes, rc, "cannot write %s: %s", source, strerror(-rc));
	else
		rc = cover(target, source, err, err_bytes);
	close(first.cpu_stat);
	(void)unlink(source); /* a name that stays does no harm */
	if (rc < 0)
		return rc;
	s->cpu_stat = open(target, O_WRONLY | O_CLOEXEC);
	if (s->cpu_stat < 0)
		return set_err(err, err_bytes, -errno, "cannot open %s: %s", target,
			       strerror(errno));
	return 0;
}

int view_stats_begin(struct view_stats *s, const struct view_guest *g, pid_t standin,
		     const pid_t *thread, char *err, size_t err_bytes)
{
	char target[PATH_MAX], source[64];
	int rc;

	*s = (struct view_stats){ .qemu = g->qemu, .cpu_stat = -1 };
	snprintf(target, sizeof(target), "/proc/%d/stat", (int)standin);
	snprintf(source, sizeof(source), "/proc/%d/stat", (int)g->qemu);
	rc = cover(target, source, err, err_bytes);
	for (unsigned int i = 0; i < g->cpus && g->vcpu[i] != 0 && rc == 0; i++) {
		snprintf(target, sizeof(target), "/proc/%d/task/%d/stat", (int)standin,
			 (int)thread[i]);
		snprintf(source, sizeof(source), "/proc/%d/task/%d/stat", (int)g->qemu,
			 (int)g->vcpu[i]);
		rc = cover(target, source, err, err_bytes);
	}
	if (rc == 0 && find_cpu_stat(standin, target))
		rc = cover_group(s, target, err, err_bytes);
	return rc;
}

/* The times only grow, so the text never gets shorter. */
int view_stats_update(const struct view_stats *s)
{
	struct process_stat st;
	char text[128];
	int n;

	if (s->cpu_stat < 0)
		return 0;
	if (process_stat(s->qemu, 0, &st) < 0)
		return -ESRCH;
	n = snprintf(text, sizeof(text),
		     "usage_usec %" PRIu64 "\nuser_usec %" PRIu64 "\nsystem_usec %" PRIu64 "\n",
		     st.user_us + st.system_us, st.user_us, st.system_us);
	return pwrite(s->cpu_stat, text, (size_t)n, 0) < 0 ? -errno : 0;
}

/* By the descriptor: after `virsh destroy` the group is gone, and no path leads to the mount. */
int view_stats_end(struct view_stats *s)
{
	char path[32];
	int rc;

	if (s->cpu_stat < 0)
		return 0;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", s->cpu_stat);
	rc = umount2(path, MNT_DETACH) < 0 && errno != EINVAL ? -errno :
								0; /* EINVAL: not mounted */
	close(s->cpu_stat);
	s->cpu_stat = -1;
	return rc;
}
