/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * vm_notify.c - see vm_notify.h.
 *
 * The unit stays Type=simple.  With Type=notify, a remusd of an older version, which never
 * says READY=1, would be killed at the end of TimeoutStartSec, and its guest with it.
 */
#include "vm_notify.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define LINE_MAX_BYTES 512

static struct sockaddr_un to;
static socklen_t to_bytes; /* 0: nowhere */
static char told[LINE_MAX_BYTES];

/* systemd takes the word of the main process only (NotifyAccess=exec), and complains about
 * others'.  From version 248 on it says which process that is (systemd.exec(5)). */
static bool is_main_process(void)
{
	const char *pid = getenv("SYSTEMD_EXEC_PID");

	return pid == NULL || strtol(pid, NULL, 10) == (long)getpid();
}

void notify_init(void)
{
	const char *path = getenv("NOTIFY_SOCKET");
	size_t n = path == NULL ? 0 : strlen(path);

	/* '@': an abstract name.  Others, such as vsock:, are of virtual machines. */
	if (n > 1 && n < sizeof(to.sun_path) && (path[0] == '/' || path[0] == '@') &&
	    is_main_process()) {
		to.sun_family = AF_UNIX;
		memcpy(to.sun_path, path, n);
		if (path[0] == '@')
			to.sun_path[0] = '\0';
		to_bytes = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + n);
	}
	unsetenv("NOTIFY_SOCKET");
	unsetenv("SYSTEMD_EXEC_PID");
}

bool notify_wanted(void)
{
	return to_bytes != 0;
}

void notify_status(const char *line)
{
	char text[LINE_MAX_BYTES + 32];
	int fd, n;

	if (!notify_wanted() || strcmp(line, told) == 0)
		return;
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return;
	/* READY=1 for a unit that an administrator has made Type=notify. */
	n = snprintf(text, sizeof(text), "READY=1\nSTATUS=%.*s", LINE_MAX_BYTES - 1, line);
	if (sendto(fd, text, (size_t)n, MSG_NOSIGNAL, (struct sockaddr *)&to, to_bytes) == n)
		snprintf(told, sizeof(told), "%s", line);
	close(fd);
}

/* ---- the line ---- */

static int copied_percent(const struct vm_status *s)
{
	return s->sync_total_pages == 0
		       ? -1
		       : (int)(s->sync_done_pages * 100 / s->sync_total_pages);
}

static void primary_line(const struct vm_status *s, char *line, size_t bytes)
{
	const char *held = s->output_held_ms > 0 ? ", its output is held" : "";

	if (s->state == STATE_PROTECTED && s->link_up)
		snprintf(line, bytes, "runs here, protected by %s", s->peer);
	else if (s->state == STATE_PROTECTED || !s->link_up || status_is_unfit(s))
		snprintf(line, bytes, "runs here, not protected%s%s%s", held,
			 s->reason[0] == '\0' ? "" : ": ", s->reason);
	else if (copied_percent(s) >= 0)
		snprintf(line, bytes, "runs here, not protected%s: syncing to %s, %d %%", held,
			 s->peer, copied_percent(s));
	else
		snprintf(line, bytes, "runs here, not protected%s: syncing to %s", held, s->peer);
}

static void backup_line(const struct vm_status *s, char *line, size_t bytes)
{
	if (status_is_unfit(s))
		snprintf(line, bytes, "backup, unfit: %s", s->unfit);
	else if (s->state == STATE_STANDBY)
		snprintf(line, bytes, "backup, could take over from %s", s->peer);
	else if (s->link_up)
		snprintf(line, bytes, "backup, syncing from %s", s->peer);
	else
		snprintf(line, bytes, "backup, empty: waits for %s%s%s", s->peer,
			 s->reason[0] == '\0' ? "" : ": ", s->reason);
}

void notify_line(const struct vm_status *s, char *line, size_t bytes)
{
	if (s->state == STATE_FAILED)
		snprintf(line, bytes, "failed: %s", s->reason);
	else if (s->role == ROLE_PRIMARY)
		primary_line(s, line, bytes);
	else
		backup_line(s, line, bytes);
	/* systemd reads a line for each assignment. */
	for (; *line != '\0'; line++)
		if ((unsigned char)*line < 0x20)
			*line = ' ';
}
