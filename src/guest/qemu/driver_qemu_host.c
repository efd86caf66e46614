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

#include "driver_qemu_priv.h"
#include "machine_id.h"
#include "qemu_args.h"
#include "qemu_firmware.h"
#include "util.h"

#define NO_REBOOT "%s: a guest that is taken over here will not survive a reboot: "
#define PROBE_AGAIN_NS (2000 * NS_PER_MS)

/* An error that may pass is no reason to do without the library. */
static int find_preload(struct driver *d, char *err, size_t err_bytes)
{
	const char *lib = qemu_preload_path();
	int error = access(lib, R_OK) == 0 ? 0 : errno;
	if (error == EIO || error == ENOMEM)
		return set_err(err, err_bytes, -error, "%s: %s", lib, strerror(error));
	if (error != 0)
		qb_log(LOG_WARNING,
		       "%s: %s: %s; only the tracker compare works, and QEMU runs as root",
		       d->cfg->name, lib, strerror(error));
	d->host.preload = error == 0 ? lib : NULL;
	return 0;
}

static void find_firmware(struct driver *d)
{
	const struct vm_config *cfg = d->cfg;
	char err[512], *path;

	if (vm_config_uefi(cfg)) /* which is in flashes of its own: qemu_uefi.h */
		return;
	path = qemu_firmware_find(qemu_binary_of(cfg), qemu_firmware_name(cfg->qemu_args), err,
				  sizeof(err));
	if (path == NULL)
		qb_log(LOG_WARNING, NO_REBOOT "%s", cfg->name, err);
	else
		snprintf(d->host.firmware_path, sizeof(d->host.firmware_path), "%s", path);
	free(path);
}

static void warn_of_program(const struct driver *d)
{
	const struct vm_config *cfg = d->cfg;

	if (d->host.preload != NULL && d->host.program.leave == QEMU_STAYS_ROOT)
		qb_log(LOG_WARNING,
		       "%s: QEMU runs as root: it cannot switch to an unprivileged user here, or "
		       "that user could not reach the disks through %s", cfg->name,
		       cfg->run_dir);
	if (d->host.program.version == 0)
		qb_log(LOG_WARNING, "%s: cannot find QEMU's version in '%s'", cfg->name,
		       d->host.program.banner);
}

int qemu_look_around(struct driver *d, char *err, size_t err_bytes)
{
	const struct vm_config *cfg = d->cfg;
	/* No removable device yet: those are compared with each checkpoint's instead. */
	struct qemu_start s = { .cfg = qemu_view(d), .have_net = true };
	char cpu[8192] = "", features[256] = "";
	int rc;

	rc = qemu_args_check(cfg->qemu_args, err, err_bytes);
	if (rc == 0)
		rc = find_preload(d, err, err_bytes);
	if (rc == 0)
		rc = qemu_program_probe(&d->host.program, cfg, d->host.preload, err, err_bytes);
	if (rc < 0)
		return rc;
	warn_of_program(d);
	d->host.no_recovery = qemu_recover_find_program();
	d->host.audits = getenv(TRACKER_AUDIT_ENV) != NULL;
	d->host.kvm = cfg->accel == VM_ACCEL_KVM ||
		      (cfg->accel == VM_ACCEL_AUTO && qemu_kvm_usable());
	s.kvm = d->host.kvm;
	qemu_host_cpu(cpu, sizeof(cpu));
	qemu_fingerprint(&s, d->host.program.banner, cpu, d->host.fingerprint);
	find_firmware(d);
	qemu_host_features(features, sizeof(features));
	d->host.digest = qemu_digest(&s, features);
	qemu_host_model(features);
	d->host.seen = qemu_digest(&s, features);
	return 0;
}

/* ---- upgrades ----
 *
 * A new version may refuse the old one's options: QEMU 10.0 has no -runas.  A failed start is
 * a reason to probe too, since qemu_binary may be a script that stays the same. */

/* True: it is another one. */
static bool take_program(struct driver *d, const struct qemu_program *now)
{
	struct qemu_program *known = &d->host.program;

	d->host.doubted = false;
	if (now->stamp == known->stamp && strcmp(now->banner, known->banner) == 0)
		return false;
	qb_log(LOG_NOTICE, "%s: QEMU %s was replaced by %s; a guest gets that when it next boots or "
	       "resumes here", d->cfg->name, known->emulator, now->emulator);
	*known = *now;
	d->host.upgrades++;
	warn_of_program(d);
	return true;
}

void qemu_learn_host(struct driver *d, struct qemu_survey *s)
{
	if (s->probed)
		take_program(d, &s->program);
	if (vm_config_uefi(d->cfg))
		return;
	if (s->no_firmware[0] != '\0')
		qb_log(LOG_WARNING, NO_REBOOT "%s", d->cfg->name, s->no_firmware);
	else if (s->firmware_rc < 0)
		qb_log(LOG_WARNING, NO_REBOOT "%s: %s", d->cfg->name, s->bios_path,
		       strerror(-s->firmware_rc));
	strcpy(d->host.firmware_path, s->bios_path);
	d->standby.firmware = s->firmware;
	d->standby.firmware_bytes = s->firmware_bytes;
	s->firmware = NULL;
}

static void on_probed(void *ctx, const struct qemu_program *now)
{
	struct driver *d = ctx;

	d->host.probe_ns = now_mono_ns() + PROBE_AGAIN_NS;
	if (d->state < QEMU_STANDBY || d->state > QEMU_BARE) /* a guest keeps its QEMU's version */
		return;
	if (now == NULL ? d->standby.rehearsal.passed : take_program(d, now))
		qemu_rehearsal_hurry(d);
}

void qemu_look_beside(struct driver *d)
{
	struct qemu_host *h = &d->host;

	if (h->prober == NULL) /* without memory, the next call tries again */
		h->prober = qemu_prober_new(on_probed, d);
	if (h->prober != NULL && now_mono_ns() >= h->probe_ns)
		qemu_prober_run(h->prober, d->cfg, h->preload, h->doubted ? NULL : &h->program);
}

void qemu_host_free(struct driver *d)
{
	qemu_prober_free(d->host.prober);
}

/* ---- for the peer ---- */

/* Neighbours that compare this start a standby of their own "q35": a guest of
 * another type is nothing for them. */
void qemu_get_fingerprint(struct driver *d, uint8_t out[16])
{
	memcpy(out, d->host.fingerprint, sizeof(d->host.fingerprint));
	if (qemu_runs(d) && strcmp(d->guest.machine, d->host.own_machine) != 0)
		out[0] ^= 0xff;
}

uint64_t qemu_seen(struct driver *d)
{
	return d->host.seen;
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
	return machine_id_make(d->host.program.version, type, d->host.digest);
}

/* QEMU's releases have a type of their own for each minor version. */
bool qemu_has_machine(const struct driver *d, const char *type)
{
	return d->host.program.version == 0 || version_of(type) <= d->host.program.version;
}
