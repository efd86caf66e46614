/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_console.c - where remusctl finds the guest's serial console, or why there is none.
 *
 * The emulator listens at RUN_DIR/NAME.console (console() in qemu_cmdline.c), for root
 * alone.  Who may ask remusd may have the console too: the socket, and beside it the file
 * by whose lock remusctl knows who has it now, are given to the definition's group when
 * somebody asks.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "vm_internal.h"

static void not_here(struct vm *vm, struct ipc_request *req)
{
	const char *name = vm->env.cfg->name, *peer = env_peer(&vm->env)->name;
	struct vm_status st = { 0 };

	if (vm_is_backup(vm))
		standby_status(vm->standby, &st);
	if (st.link_up)
		ipc_reply_error(req, "the guest runs on %s: run 'remusctl console %s' there", peer,
				name);
	else
		ipc_reply_error(req, "the guest does not run here (%s), and %s is not connected: "
				"see 'remusctl status %s' on both nodes",
				vm_phase_name(vm), peer, name);
}

/* The emulator has opened what it needs, and is in a directory of root's: nobody else
 * can have put another file there. */
static int open_to_group(const char *path, gid_t group, mode_t mode)
{
	if (group == 0)
		return 0;
	return lchown(path, (uid_t)-1, group) < 0 || chmod(path, mode) < 0 ? -errno : 0;
}

static void make_lock(const char *path, gid_t group)
{
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);

	if (fd < 0)
		return; /* /run is full: then nobody is told who has the console */
	close(fd);
	open_to_group(path, group, 0660);
}

void vm_console(struct vm *vm, struct ipc_request *req)
{
	const struct vm_config *cfg = vm->env.cfg;
	char path[PATH_MAX], lock[PATH_MAX + 8];
	struct stat st;
	int rc;

	if (!vm_has_guest(vm)) {
		not_here(vm, req);
		return;
	}
	if (strcmp(cfg->driver, "xen") == 0) {
		ipc_reply_error(req, "Xen provides a domain's console: run 'xl console %s'",
				cfg->name);
		return;
	}
	if (!cfg->serial) {
		ipc_reply_error(req,
				"its configuration has no console: write 'console = on' on both "
				"nodes, and boot the guest again");
		return;
	}
	snprintf(path, sizeof(path), "%s/%s.console", cfg->run_dir, cfg->name);
	snprintf(lock, sizeof(lock), "%s.lock", path);
	if (strlen(path) >= sizeof(((struct sockaddr_un *)NULL)->sun_path)) {
		ipc_reply_error(req, "%s is too long for a socket path: choose a shorter run_dir",
				path);
		return;
	}
	if (lstat(path, &st) < 0 || !S_ISSOCK(st.st_mode)) {
		ipc_reply_error(req, "the guest was started without %s, by an older remusd: it has "
				"one after 'remusctl move %s'", path, cfg->name);
		return;
	}
	rc = open_to_group(path, cfg->group, 0660);
	if (rc < 0) {
		ipc_reply_error(req, "%s: %s", path, strerror(-rc));
		return;
	}
	make_lock(lock, cfg->group);
	ipc_reply_ok(req, json_pack("{s:s, s:s}", "path", path, "lock", lock));
}
