/* SPDX-License-Identifier: GPL-2.0-or-later */
/* console_lock.c - the guest's console on this node.  The emulator takes one client at a time and lets the next
 * one wait without a word; so whoever has the console holds a lock, in a file that says who that is. */
#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "read_file.h"
#include "remote.h"
#include "unix_connect.h"
#include "util.h"

#define TURN_NS UINT64_C(2000000000) /* an emulator that is busy answers later */
#define CONNECTING 2		     /* SS_CONNECTING in linux/net.h */

/* 0; -EWOULDBLOCK with a line that says who. */
static int take_lock(const char *path, int *fd, char *err, size_t err_bytes)
{
	const struct passwd *pw = getpwuid(getuid());
	const char *tty = ttyname(STDIN_FILENO);
	char who[128] = "";
	ssize_t r;

	*fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
	if (*fd < 0)
		return 0; /* remusd could not make it */
	if (flock(*fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK) {
		r = read(*fd, who, sizeof(who) - 1);
		close(*fd);
		*fd = -1;
		return set_err(err, err_bytes, -EWOULDBLOCK,
			       "%s has the console: only one user can connect at a time",
			       r > 0 ? who : "another user");
	}
	snprintf(who, sizeof(who), "%.40s on %.40s (process %ld)",
		 pw == NULL ? "somebody" : pw->pw_name, tty == NULL ? "no terminal" : tty,
		 (long)getpid());
	if (ftruncate(*fd, 0) < 0 || write(*fd, who, strlen(who)) < 0)
		return 0; /* /run is full; the lock counts */
	return 0;
}

/* Has the emulator taken our connection?  Until then it stands in the kernel's list as one
 * that is being made, under the path it goes to (net/unix/af_unix.c, unix_seq_show()). */
static bool waits_in_line(const char *path)
{
	struct file_lines f = file_lines_open("/proc/net/unix");
	bool waits = false;
	char state[3];

	while (!waits && file_lines_next(&f)) {
		const char *at = strchr(f.line, '/');

		waits = at != NULL && strcmp(at, path) == 0 &&
			sscanf(f.line, "%*s %*s %*s %*s %*s %2s", state) == 1 &&
			strtoul(state, NULL, 16) == CONNECTING;
	}
	return file_lines_close(&f) == 0 && waits;
}

static int await_turn(const char *path, char *err, size_t err_bytes)
{
	uint64_t end = now_mono_ns() + TURN_NS;

	while (waits_in_line(path)) {
		if (now_mono_ns() >= end)
			return set_err(err, err_bytes, -EBUSY,
				       "another program has the console, connected to %s: 'fuser "
				       "%s' shows which",
				       path, path);
		usleep(20 * 1000);
	}
	return 0;
}

enum ctl_exit ctl_console_open(const struct ctl *ctl, int *fd, int *lock, char *err,
			       size_t err_bytes)
{
	json_t *reply = NULL;
	enum ctl_exit x =
		ctl_request(ctl, json_pack("{s:s}", "cmd", "console"), &reply, err, err_bytes);
	const char *path = show_str(reply, "path");

	if (x == CTL_DONE && *lock < 0 &&
	    take_lock(show_str(reply, "lock"), lock, err, err_bytes) < 0)
		x = CTL_REFUSED;
	if (x == CTL_DONE) {
		*fd = unix_connect(path, SOCK_STREAM);
		if (*fd < 0) {
			set_err(err, err_bytes, *fd, "%s: %s", path, strerror(-*fd));
			x = CTL_REFUSED;
		} else if (await_turn(path, err, err_bytes) < 0) {
			close(*fd);
			x = CTL_REFUSED;
		}
	}
	json_decref(reply);
	return x;
}
