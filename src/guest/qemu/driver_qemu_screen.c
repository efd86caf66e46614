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

#include "disk_job.h"
#include "driver_qemu_priv.h"
#include "util.h"
#include "vnc_password.h"

/* The wait between two tries doubles.  It begins short, because after an adoption libvirt's QEMU
 * keeps the port until it has ended. */
#define FIRST_WAIT_NS (250 * NS_PER_MS)
#define LONGEST_WAIT_NS (10000 * NS_PER_MS)

static void on_again(void *data)
{
	qemu_show_screen(data);
}

static void on_listening(void *ctx, int rc, const json_t *value, const char *why)
{
	struct driver *d = ctx;
	const char *at = d->cfg->display;
	uint64_t *wait_ns = &d->qemu.screen_wait_ns;

	(void)value;
	if (rc == 0) {
		qb_log(LOG_INFO, "%s: the display is at vnc:%s", d->cfg->name, at);
		return;
	}
	if (*wait_ns == 0)
		qb_log(LOG_WARNING, "%s: cannot open the display at vnc:%s: %s; retrying",
		       d->cfg->name, at, why);
	*wait_ns = *wait_ns == 0 ? FIRST_WAIT_NS : min_u64(2 * *wait_ns, LONGEST_WAIT_NS);
	loop_timer_set(&d->qemu.screen_timer, d->loop, QB_LOOP_LOW, *wait_ns, d, on_again);
}

/* display-update, since QEMU 7.1. */
static void open_port(struct driver *d)
{
	const char *at = d->cfg->display, *colon;
	char host[64], port[16];
	bool six;
	int rc;

	six = at[0] == '[';
	colon = strrchr(at, ':');
	snprintf(host, sizeof(host), "%.*s", (int)(colon - at) - 2 * six, at + six);
	snprintf(port, sizeof(port), "%d", VM_VNC_PORT + atoi(colon + 1));
	rc = qemu_command(d, "display-update",
			  json_pack("{s:s, s:[{s:s, s:s, s:s}]}", "type", "vnc", "addresses", "type",
				    "inet", "host", host, "port", port),
			  on_listening, COMMAND_MS);
	if (rc < 0)
		on_listening(d, rc, NULL, strerror(-rc));
}

/* ---- the password ---- */

struct password {
	char path[PATH_MAX], text[VNC_PASSWORD_BYTES];
};

static int read_password(__attribute__((unused)) const struct vm_config *c, void *data, char *err,
			 size_t err_bytes)
{
	struct password *p = data;

	return vnc_password_read(p->path, p->text, err, err_bytes);
}

static void on_password_set(void *ctx, int rc, const json_t *value, const char *why)
{
	if (rc == 0)
		open_port(ctx);
	else
		on_listening(ctx, rc, value, why);
}

static void on_password_read(void *ctx, void *data, int rc, const char *err)
{
	const struct password *p = data;

	if (rc != 0) {
		on_listening(ctx, rc, NULL, err);
		return;
	}
	rc = qemu_command(ctx, "change-vnc-password", json_pack("{s:s}", "password", p->text),
			  on_password_set, COMMAND_MS);
	if (rc < 0)
		on_listening(ctx, rc, NULL, strerror(-rc));
}

void qemu_show_screen(struct driver *d)
{
	static const struct disk_job_kind kind = { read_password, on_password_read, NULL,
						   sizeof(struct password) };
	struct password p = { .text = "" };

	if (d->cfg->display_password != NULL) {
		snprintf(p.path, sizeof(p.path), "%s", d->cfg->display_password);
		disk_job_cancel(&d->qemu.password_job);
		disk_job_run(&d->qemu.password_job, &kind, d->cfg, &p, d);
	} else if (d->cfg->display != NULL) {
		open_port(d);
	}
}
