/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_hardware.c - each new QEMU is asked what hardware it has built (S11).
 *
 * No answer ends a guest or a standby.  A question that QEMU refuses is logged.
 */
#include <errno.h>
#include <qb/qblog.h>

#include "driver_qemu_priv.h"
#include "qemu_ram_list.h"

static void on_ram_list(void *ctx, int r, const json_t *value, const char *why)
{
	struct driver *d = ctx;
	const char *list = r < 0 ? NULL : json_string_value(value);
	int rc = qemu_ram_list_check(list != NULL ? list : "", d->cfg->display != NULL,
				     qemu_blocks_flash(&d->blocks) != 0, d->unreplicated,
				     sizeof(d->unreplicated));

	if (rc == -EBADMSG)
		qb_log(LOG_WARNING, "%s: cannot check that all RAM blocks are replicated: %s",
		       d->cfg->name, r < 0 ? why : d->unreplicated);
	if (rc != -ENXIO)
		d->unreplicated[0] = '\0';
	qemu_ask_type(d);
}

void qemu_ask_hardware(struct driver *d)
{
	qemu_must_command(d, "human-monitor-command",
			  json_pack("{s:s}", "command-line", QEMU_RAM_LIST_COMMAND), on_ram_list);
}

const char *qemu_unreplicated(struct driver *d)
{
	return d->state == QEMU_EMPTY ? "" : d->unreplicated;
}
