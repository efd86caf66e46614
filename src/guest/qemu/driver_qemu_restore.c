/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_restore.c - what loading a device state does not bring, and the library restores
 * (resume_preload.c): the PCI cards' ROMs (qemu_roms.h) and the NICs' VLAN filters (qemu_vlans.h).
 */
#include <errno.h>
#include <qb/qblog.h>
#include <stdlib.h>

#include "driver_qemu_priv.h"
#include "machine_id.h"
#include "qemu_roms.h"
#include "qemu_vlans.h"

#define LEAVES_ROMS_EMPTY MACHINE_VERSION(8, 1, 0)

_Static_assert(QEMU_ROMS_MAX + (size_t)VM_NICS_MAX * 1024 <= RPC_ANNEX_BYTES, "all must fit");

static void warn_of_roms(const struct driver *d, int rc)
{
	qb_log(LOG_WARNING,
	       "%s: cannot pass on the ROMs of the guest's PCI cards: %s; after a takeover it "
	       "reboots with that host's",
	       d->cfg->name, strerror(-rc));
}

/* ---- the guest runs ---- */

/* QEMU may change the annex while it is read, so it is copied first. */
static int take_roms(struct driver *d, uint64_t bytes)
{
	struct named_list roms = { .bytes = bytes };
	int rc;

	if (bytes > QEMU_ROMS_MAX)
		return -EMSGSIZE;
	roms.data = malloc(bytes + 1);
	if (roms.data == NULL)
		return -ENOMEM;
	memcpy(roms.data, rpc_annex(d->qemu.rpc).data, bytes);
	rc = qemu_roms_put(&d->guest.firmware, &d->guest.firmware_bytes, &roms);
	free(roms.data);
	qemu_note_firmware(d);
	return rc;
}

static void on_roms(void *ctx, int rc, uint64_t bytes)
{
	struct driver *d = ctx;

	if (d->qemu.roms_changed) {
		qemu_fetch_roms(d);
		return;
	}
	if (rc == 0)
		rc = take_roms(d, bytes);
	if (rc < 0 && rc != -EPIPE) /* QEMU's exit is reported anyway */
		warn_of_roms(d, rc);
}

void qemu_fetch_roms(struct driver *d)
{
	int rc = rpc_post(d->qemu.rpc, RPC_ROMS, 0);

	rpc_listen(d->qemu.rpc, RPC_ROMS, on_roms, d);
	d->qemu.roms_changed = rc == -EBUSY;
	if (rc < 0 && rc != -EBUSY && rc != -EOPNOTSUPP)
		warn_of_roms(d, rc);
}

/* ---- the standby ---- */

const char *qemu_lacks_roms(const struct driver *d)
{
	if (d->state != QEMU_STANDBY || d->qemu.dying || !d->qemu.has_roms ||
	    rpc_serves(d->qemu.rpc, RPC_ROMS) || d->host.program.version < LEAVES_ROMS_EMPTY)
		return "";
	return "after a takeover the guest would reboot without its VGA BIOS or boot ROM: install "
	       "libremus-track.so and a QEMU that is built with modules";
}

void qemu_hand_over_rest(struct driver *d)
{
	struct qemu_standby *s = &d->standby;
	struct named_list list;
	int rc;

	if (d->qemu.rpc == NULL || !rpc_page(d->qemu.rpc)->restores_vlans)
		qemu_vlans_open(s->wanted, s->wanted_bytes, d->host.program.version);
	if (d->qemu.rpc == NULL)
		return;
	list = rpc_annex(d->qemu.rpc);
	if (qemu_vlans_get(s->wanted, s->wanted_bytes, &list) < 0)
		qb_log(LOG_WARNING,
		       "%s: cannot read a NIC's VLAN filter in the device state; if the guest "
		       "misses its VLANs, create them again there",
		       d->cfg->name);
	rc = qemu_roms_get(s->wanted, s->wanted_bytes, &list);
	if (rc < 0)
		warn_of_roms(d, rc);
	rpc_page(d->qemu.rpc)->restore_bytes = (uint32_t)list.bytes;
}
