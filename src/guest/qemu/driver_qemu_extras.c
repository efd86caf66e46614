/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_extras.c - a guest keeps its UEFI firmware and its generation ID from host to host
 * (qemu_extras.h).  Both are on QEMU's command line, so a standby that has others is replaced.
 *
 * The firmware has megabytes.  It goes with the states of a connection only until the backup has
 * committed one.  A failure costs the guest its firmware at the next reboot, and no more.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <string.h>
#include <sys/random.h>

#include "driver_qemu_priv.h"
#include "util.h"

static void warn_of_firmware(struct driver *d, const char *what, int rc)
{
	if (!d->guest.uefi_warned)
		qb_log(LOG_WARNING,
		       "%s: cannot %s the guest's firmware in %s: %s; after a takeover it "
		       "may reboot with that host's",
		       d->cfg->name, what, d->cfg->run_dir, strerror(-rc));
	d->guest.uefi_warned = true;
}

int qemu_extras_begin(struct driver *d, const struct qemu_survey *s, char *err, size_t err_bytes)
{
	const struct vm_config *cfg = d->cfg;
	struct qemu_genid random = { 0 }; /* without one QEMU chooses, and a takeover changes it */
	bool boot = s->scope == SURVEY_BOOT;
	int rc = s->firmware_rc;

	if (boot) {
		if (getrandom(&random, sizeof(random), 0) != sizeof(random))
			random = (struct qemu_genid){ 0 };
		d->guest.genid = qemu_genid_choose(cfg->qemu_args, cfg->restored, &random);
	}
	if (!vm_config_uefi(cfg) ||
	    (!boot && d->kept != NULL && uefi_copy_find(&d->guest.uefi, cfg) == 0))
		return 0;
	if (s->no_firmware[0] != '\0')
		return set_err(err, err_bytes, -ENOENT, "%s", s->no_firmware);
	if (rc == 0)
		rc = uefi_copy_store(&d->guest.uefi, cfg, s->firmware, s->firmware_bytes);
	if (rc < 0)
		warn_of_firmware(d, "store", rc);
	return 0;
}

/* ---- the primary ---- */

void qemu_peer_has_epoch(struct driver *d, bool has)
{
	d->guest.peer_has_epoch = has;
}

static uint32_t firmware_to_send(const struct driver *d)
{
	return d->guest.peer_has_epoch ? 0 : d->guest.uefi.bytes;
}

size_t qemu_extras_room(const struct driver *d)
{
	return QEMU_EXTRAS_ROOM + firmware_to_send(d);
}

size_t qemu_put_extras(struct driver *d, uint8_t *state, size_t bytes)
{
	struct qemu_extras x = { .asleep = d->qemu.sleep.saved,
				 .genid = d->guest.genid,
				 .uefi_digest = d->guest.uefi.digest,
				 .uefi_bytes = firmware_to_send(d) };
	int rc = x.uefi_bytes == 0 ?
			 0 :
			 uefi_copy_read(&d->guest.uefi, state + bytes + QEMU_EXTRAS_BYTES);

	if (rc < 0) {
		warn_of_firmware(d, "read", rc);
		x.uefi_bytes = 0;
	}
	if (d->qemu.rpc != NULL)
		x.uncached = rpc_page(d->qemu.rpc)->uncached;
	return bytes + qemu_extras_put(state + bytes, &x);
}

/* ---- the standby ---- */

void qemu_learn_extras(struct driver *d, const void *device_state, size_t bytes)
{
	struct qemu_extras x;
	int rc = -ENODATA;

	qemu_extras_get(device_state, bytes, &x);
	d->standby.asleep = x.asleep;
	d->standby.uncached = x.uncached;
	d->guest.genid = x.genid;
	if (x.uefi_digest == 0 || x.uefi_digest == d->guest.uefi.digest || !vm_config_uefi(d->cfg))
		return;
	if (x.uefi_bytes != 0 && uefi_digest(x.uefi, x.uefi_bytes) == x.uefi_digest)
		rc = uefi_copy_store(&d->guest.uefi, d->cfg, x.uefi, x.uefi_bytes);
	if (rc < 0)
		warn_of_firmware(d, "store", rc);
}

void qemu_note_extras(struct driver *d)
{
	d->qemu.genid = d->guest.genid;
	d->qemu.uefi_digest = d->guest.uefi.digest;
}

bool qemu_needs_other_extras(const struct driver *d)
{
	return d->qemu.uefi_digest != d->guest.uefi.digest ||
	       memcmp(&d->qemu.genid, &d->guest.genid, sizeof(d->guest.genid)) != 0;
}
