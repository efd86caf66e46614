/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * remus-libvirt - shows the guests of this node as libvirt domains: remus-libvirt(7).
 *
 *   remus-libvirt           finds the VMs                     libvirtd
 *    `- follower, per VM    asks remusd; runs virsh --------->  |
 *        `- server          monitor, console, statistics <---- stand-in (this program too)
 *            `- relays      the display
 *
 * libvirt knows only the stand-in.  remusd does not know of any of them, and waits for none.
 */
#include <errno.h>
#include <fcntl.h>
#include <qb/qblog.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "config_names.h"
#include "config_value.h"
#include "log.h"
#include "read_file.h"
#include "signals.h"
#include "util.h"
#include "version.h"
#include "view_follow.h"
#include "view_guest.h"
#include "view_socket.h"
#include "view_standin.h"
#include "view_stats.h"
#include "view_virsh.h"

#define PROGRAM "remus-libvirt"

static const char usage[] =
	"usage: " PROGRAM " [--no-statistics | --undefine]\n"
	"Shows the VMs that remus-ha runs on this node as libvirt domains: remus-libvirt(7).\n"
	"  --no-statistics  mount nothing; the domains then appear idle\n"
	"  --undefine       remove the shut-off domains that the service has left, and exit\n";

/* `followers` maps the names of VMs to pids. */
static void reap(json_t *followers)
{
	const char *name;
	json_t *pid;
	void *next;

	json_object_foreach_safe(followers, next, name, pid)
	{
		if (waitpid((pid_t)json_integer_value(pid), NULL, WNOHANG) != 0)
			json_object_del(followers, name);
	}
}

/* Any user can give a socket the name of a remusd's, and not every file is a VM's. */
static int follow(json_t *followers, const char *name, bool statistics)
{
	struct view_guest g;
	pid_t pid;

	if (!vm_name_ok(name) || json_object_get(followers, name) != NULL ||
	    (view_guest_remusd(name) < 0 && !view_guest_configured(&g, name)))
		return 0;
	pid = view_follow_start(name, statistics);
	if (pid < 0)
		return pid;
	return json_object_set_new(followers, name, json_integer(pid)) < 0 ? -ENOMEM : 0;
}

/* By the sockets of ipc_name.h: a running VM's configuration and run_dir may be anywhere. */
static int follow_running(json_t *followers, bool statistics)
{
	struct file_lines sockets = file_lines_open("/proc/net/unix");
	char name[VM_NAME_MAX + 1];
	int rc = 0, read_rc;

	while (rc == 0 && file_lines_next(&sockets))
		if (sscanf(sockets.line, "%*[^@]@remus-ha/%64s", name) == 1)
			rc = follow(followers, name, statistics);
	read_rc = file_lines_close(&sockets);
	return rc != 0 ? rc : read_rc;
}

static int follow_configured(json_t *followers, bool statistics)
{
	CONFIG_NAMES(names, REMUS_CONFDIR);
	int rc = names.n == -ENOMEM ? names.n : 0;

	for (int i = 0; rc == 0 && i < names.n; i++)
		rc = follow(followers, names.of[i]->d_name, statistics);
	return rc;
}

/* Until this process exits; its children do not inherit the lock. */
static int lock_run_dir(char *err, size_t err_bytes)
{
	int fd = -1;

	if (mkdir(VIEW_RUN_DIR, 0700) == 0 || errno == EEXIST)
		fd = open(VIEW_RUN_DIR "/lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return set_err(err, err_bytes, -errno, "cannot create " VIEW_RUN_DIR "/lock: %s%s",
			       strerror(errno), geteuid() == 0 ? "" : "; run it as root");
	if (lockf(fd, F_TLOCK, 0) < 0)
		return set_err(err, err_bytes, -errno,
			       "it is already running: see 'systemctl status " PROGRAM "'");
	return 0;
}

/* SIGTERM ends it by the default action, and the children follow. */
static int run_service(bool statistics, char *err, size_t err_bytes)
{
	json_auto_t *followers = json_object();
	int rc = lock_run_dir(err, err_bytes);

	if (rc < 0)
		return rc;
	signals_block_stray();
	log_init(PROGRAM, true, 0);
	if (statistics && view_stats_mount_proc(err, err_bytes) < 0) {
		qb_log(LOG_WARNING, "the domains will appear idle: %s", err);
		statistics = false;
	}
	while ((rc = follow_running(followers, statistics)) == 0 &&
	       (rc = follow_configured(followers, statistics)) == 0) {
		sleep(1);
		reap(followers);
	}
	log_fini();
	return set_err(err, err_bytes, rc, "cannot follow this node's VMs: %s", strerror(-rc));
}

int main(int argc, char **argv)
{
	const char *option = argc == 2 ? argv[1] : "";
	char err[512];
	int rc;

	if (strcmp(option, "--help") == 0 || strcmp(option, "-h") == 0)
		return fputs(usage, stdout) < 0;
	if (strcmp(option, "--version") == 0)
		return printf(PROGRAM " (remus-ha) %s\n", remus_version) < 0;
	if (argc == 1 || strcmp(option, "--no-statistics") == 0) {
		rc = run_service(argc == 1, err, sizeof(err));
	} else if (strcmp(option, "--undefine") == 0) {
		rc = view_virsh_undefine_all(err, sizeof(err));
		if (view_stats_unmount_proc(err, sizeof(err)) < 0)
			rc = -EIO;
	} else if (view_standin_is_wanted(argv)) {
		rc = view_standin_run(argv, err, sizeof(err));
	} else {
		fputs(usage, stderr);
		return 2;
	}
	if (rc < 0)
		log_failure(PROGRAM, err);
	if (rc < 0 && view_standin_is_wanted(argv))
		view_standin_await_libvirt(argv);
	return rc < 0;
}
