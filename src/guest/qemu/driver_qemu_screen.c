/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_screen.c - the guest's screen, by VNC.
 *
 * Only the emulator of a guest that runs listens, and only once it runs: an address that
 * somebody else has costs the screen, and neither a guest nor its protection (S10).
 */
#include <qb/qbdefs.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "driver_qemu_priv.h"

#define VNC_PORT 5900
#define AGAIN_NS ((uint64_t)10 * 1000000000)

static void on_again(void *data)
{
	qemu_show_screen(data);
}

static void on_listening(void *ctx, int rc, const json_t *value, const char *why)
{
	struct driver *d = ctx;
	const char *at = d->cfg->display;

	(void)value;
	if (rc == 0) {
		qb_log(LOG_INFO, "%s: the display is at vnc:%s", d->cfg->name, at);
		return;
	}
	if (!d->qemu.screen_told)
		qb_log(LOG_WARNING, "%s: cannot open the display at vnc:%s: %s; retrying",
		       d->cfg->name, at, why);
	d->qemu.screen_told = true;
	loop_timer_set(&d->qemu.screen_timer, d->loop, QB_LOOP_LOW, AGAIN_NS, d, on_again);
}

/* display-update, since QEMU 7.1. */
void qemu_show_screen(struct driver *d)
{
	const char *at = d->cfg->display, *colon;
	char host[64], port[16];
	bool six;

	if (at == NULL)
		return;
	six = at[0] == '[';
	colon = strrchr(at, ':');
	snprintf(host, sizeof(host), "%.*s", (int)(colon - at) - 2 * six, at + six);
	snprintf(port, sizeof(port), "%d", VNC_PORT + atoi(colon + 1));
	qemu_command(d, "display-update",
		     json_pack("{s:s, s:[{s:s, s:s, s:s}]}", "type", "vnc", "addresses", "type",
			       "inet", "host", host, "port", port),
		     on_listening, COMMAND_MS);
}
