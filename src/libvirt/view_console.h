/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * view_console.h - the guest's serial console on a pseudoterminal, which libvirt can open.
 *
 * QEMU serves one client, so it is connected only while the terminal is open, and under the lock
 * of `remusctl console`.  Output that the terminal does not take is discarded: QEMU would make the
 * guest wait for a slow reader.
 */
#ifndef REMUS_VIEW_CONSOLE_H
#define REMUS_VIEW_CONSOLE_H

#include <poll.h>
#include <stdbool.h>
#include <stddef.h>

struct view_console {
	const char *socket_path;
	char pty[32];		/* "": no console */
	int master, qemu, lock; /* -1: closed */
	bool told;		/* the terminal's user knows why there is no connection */
	char typed[256];	/* that QEMU has not taken yet */
	size_t typed_bytes;
};

/* `socket_path` is borrowed; with "" the other functions do nothing.  0 or -errno. */
int view_console_open(struct view_console *c, const char *socket_path);
/* What to wait for.  No event announces that the terminal was opened. */
void view_console_events(const struct view_console *c, struct pollfd p[2]);
/* Call it after those events, and several times a second.  It never blocks. */
void view_console_step(struct view_console *c);
void view_console_close(struct view_console *c);

#endif
