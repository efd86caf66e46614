/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_host.c - what QEMU and processor of this host are, and what the
 * peer is told of that.
 */
#include <errno.h>
#include <qb/qbdefs.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config_value.h"
#include "driver_qemu_priv.h"
#include "machine_id.h"
#include "qemu_args.h"
#include "qemu_firmware.h"
#include "util.h"

#ifndef REMUS_PKGLIBDIR
#define REMUS_PKGLIBDIR "/usr/lib/remus-ha"
#endif

/* An error that may pass is no reason to do without the library. */
static int find_preload(struct driver *d, char *err, size_t err_bytes)
{
	const char *lib = getenv("REMUS_TRACK_LIB");
	int error;

	if (lib == NULL)
		lib = REMUS_PKGLIBDIR "/libremus-track.so";
	error = access(lib, R_OK) == 0 ? 0 : errno;
	if (error == EIO || error == ENOMEM)
		return set_err(err, err_bytes, -error, "%s: %s", lib, strerror(error));
	if (error != 0)
		qb_log(LOG_WARNING,
		       "%s: %s: %s; only the tracker compare works, and QEMU runs as root",
		       d->cfg->name, lib, strerror(error));
	d->host.preload = error == 0 ? lib : NULL;
	return 0;
}

int qemu_look_around(struct driver *d, char *err, size_t err_bytes)
{
	const struct vm_config *cfg = d->cfg;
	/* No removable device yet: those are compared with each checkpoint's instead. */
	struct qemu_start s = { .cfg = qemu_view(d), .have_net = true };
	char version[256], cpu[8192] = "", features[256] = "";
	const char *binary = cfg->qemu_binary != NULL ? cfg->qemu_binary :
							QEMU_BINARY;
	unsigned int v[3] = { 0 };
	int rc;

	rc = qemu_args_check(cfg->qemu_args, err, err_bytes);
	if (rc < 0)
		return rc;
	rc = qemu_version(binary, version, sizeof(version), &d->host.sandbox, err, err_bytes);
	if (rc == 0)
		rc = find_preload(d, err, err_bytes);
	if (rc < 0)
		return rc;
	if (d->host.preload != NULL)
		rc = qemu_can_leave(binary, d->host.preload, user_from_name(cfg->name),
				    cfg->stored > 0 ? cfg->run_dir : NULL, &d->host.leave);
	if (rc < 0)
		return set_err(err, err_bytes, rc,
			       "cannot find out whether %s can drop root: %s; start remusd again",
			       binary, strerror(-rc));
	if (d->host.preload != NULL && d->host.leave == QEMU_STAYS_ROOT)
		qb_log(LOG_WARNING,
		       "%s: QEMU runs as root: it cannot switch to an unprivileged user here, or "
		       "that user could not reach the disks through %s", cfg->name,
		       cfg->run_dir);
	d->host.kvm = cfg->accel == VM_ACCEL_KVM ||
		      (cfg->accel == VM_ACCEL_AUTO && qemu_kvm_usable());
	s.kvm = d->host.kvm;
	qemu_host_cpu(cpu, sizeof(cpu));
	qemu_fingerprint(&s, version, cpu, d->host.fingerprint);
	if (!vm_config_uefi(cfg)) /* which is in flashes of its own: qemu_uefi.h */
		d->host.firmware_path = qemu_firmware_find(binary, cfg->qemu_args, err, err_bytes);
	if (d->host.firmware_path == NULL && !vm_config_uefi(cfg))
		qb_log(LOG_WARNING,
		       "%s: a guest that is taken over here will not survive a reboot: %s",
		       cfg->name, err);
	qemu_host_features(features, sizeof(features));
	d->host.digest = qemu_digest(&s, features);
	/* "QEMU emulator version 7.2.22 (Debian ...)" */
	if (sscanf(version, "QEMU emulator version %u.%u.%u", &v[0], &v[1],
		   &v[2]) < 2)
		qb_log(LOG_WARNING, "%s: cannot find QEMU's version in '%s'", cfg->name,
		       version);
	d->host.version = MACHINE_VERSION(v[0], v[1], v[2]);
	snprintf(d->host.emulator, sizeof(d->host.emulator), "%u.%u.%u", v[0], v[1], v[2]);
	return 0;
}

/* Neighbours that compare this start a standby of their own "q35": a guest of
 * another type is nothing for them. */
void qemu_get_fingerprint(struct driver *d, uint8_t out[16])
{
	memcpy(out, d->host.fingerprint, sizeof(d->host.fingerprint));
	if (qemu_runs(d) && strcmp(d->guest.machine, d->host.own_machine) != 0)
		out[0] ^= 0xff;
}

/* 0: it tells none. */
static uint32_t version_of(const char *machine)
{
	unsigned int major, minor;

	return sscanf(machine, "pc-q35-%u.%u", &major, &minor) == 2 ||
	       sscanf(machine, "pc-i440fx-%u.%u", &major, &minor) == 2 ?
	       MACHINE_VERSION(major, minor, 0) : 0;
}

uint64_t qemu_machine(struct driver *d)
{
	uint32_t type = qemu_runs(d) ? version_of(d->guest.machine) : 0;

	if (type != 0 && strncmp(d->guest.machine, "pc-i440fx", 9) == 0)
		type |= MACHINE_I440FX;
	return machine_id_make(d->host.version, type, d->host.digest);
}

/* QEMU's releases have a type of their own for each minor version. */
bool qemu_has_machine(const struct driver *d, const char *type)
{
	return d->host.version == 0 || version_of(type) <= d->host.version;
}
