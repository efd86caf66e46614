/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_qemu_direct.c - a pause by calls to the library in QEMU (pause_preload.c), in the place of
 * the commands of driver_qemu_pause.c.
 *
 * The stop and the save are posted together, so QEMU waits for remusd only before `cont`.
 *
 * The first pause of each QEMU is QMP's.  In it the library saves the devices once more, and must
 * write the same state.  If it fails to three times, or if any call fails later, QMP does the rest of
 * that pause and all further ones.
 */
#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "driver_qemu_priv.h"
#include "qemu_series.h"
#include "util.h"

#define PROOF_US 200000
/* KVM's timers and interrupt controllers run on in a pause, so two saves may differ a little. */
#define PROOF_UNEQUAL_MAX 256
/* A busy device may change between the two, such as the agent's channel when it gets room. */
#define PROOF_TRIES 3

static void give_up(struct driver *d, const char *what, int rc)
{
	if (d->qemu.direct.why_not[0] != '\0')
		return;
	snprintf(d->qemu.direct.why_not, sizeof(d->qemu.direct.why_not), "libremus-track.so %s%s%s",
		 what, rc < 0 ? ": " : "", rc < 0 ? strerror(-rc) : "");
	if (rc != -EPIPE) /* QEMU has exited, which is reported */
		qb_log(LOG_WARNING, "%s: pauses use QMP from now on: %s; see %s/%s.qemu.log",
		       d->cfg->name, d->qemu.direct.why_not, d->cfg->run_dir, d->cfg->name);
}

/* "": nothing. */
static const char *obstacle(const struct driver *d)
{
	if (d->qemu.direct.why_not[0] != '\0')
		return d->qemu.direct.why_not;
	if (!rpc_serves(d->qemu.rpc, RPC_STOP))
		return "libremus-track.so is not in QEMU, or QEMU does not export its commands";
	return "";
}

static const char *const short_pause_obstacles[RPC_OBSTACLES] = {
	[RPC_NO_OBSTACLE] = "",
	[RPC_UNKNOWN_QEMU] = "libremus-track.so does not know this QEMU's devices",
	[RPC_IOEVENTFDS] = "a virtio device has ioeventfds or packed rings",
	[RPC_SAVE_FAILS] = "libremus-track.so could not save the devices",
	[RPC_SAVE_DIFFERS] = "libremus-track.so has saved a device state that differs from QEMU's",
};

static void note_obstacle(struct driver *d)
{
	uint32_t o = rpc_page(d->qemu.rpc)->obstacle;

	if (o == RPC_NO_OBSTACLE || o >= RPC_OBSTACLES ||
	    d->qemu.direct.obstacle != RPC_NO_OBSTACLE)
		return;
	d->qemu.direct.obstacle = (enum rpc_obstacle)o;
	qb_log(LOG_WARNING, "%s: pauses stop all devices from now on: %s", d->cfg->name,
	       short_pause_obstacles[o]);
}

void qemu_direct_note_series(struct driver *d)
{
	d->qemu.direct.unqualified[0] = '\0';
	if (!d->host.program.proven)
		snprintf(
			d->qemu.direct.unqualified, sizeof(d->qemu.direct.unqualified),
			"QEMU %s is not qualified for short pauses: run 'remusctl qualify PEER --admit', "
			"then restart remusd",
			qemu_series_of(d->host.program.banner).name);
}

static bool is_qualified(const struct driver *d)
{
	return d->qemu.direct.unqualified[0] == '\0';
}

bool qemu_direct_undrained(const struct driver *d)
{
	return rpc_serves(d->qemu.rpc, RPC_ECHO) && rpc_page(d->qemu.rpc)->undrained != 0;
}

void qemu_pause_by(struct driver *d, struct driver_pauses *out)
{
	char *cause = d->qemu.direct.fallback_cause;

	if (!qemu_runs(d))
		return;
	*out = (struct driver_pauses){ .by = "qmp", .reason = obstacle(d) };
	if (out->reason[0] != '\0')
		return;
	out->by = d->qemu.direct.proven ? "library" : NULL;
	out->reason = is_qualified(d) ? short_pause_obstacles[d->qemu.direct.obstacle] :
					d->qemu.direct.unqualified;
	out->fallbacks = rpc_page(d->qemu.rpc)->fallbacks & INT64_MAX;
	/* QEMU may write anything there. */
	memcpy(cause, rpc_page(d->qemu.rpc)->fallback_cause, RPC_CAUSE_BYTES - 1);
	replace_unprintable(cause, strlen(cause));
	out->fallback_cause = cause;
}

/* ---- the proof ---- */

bool qemu_direct_needs_proof(const struct driver *d)
{
	return !d->qemu.direct.proven && obstacle(d)[0] == '\0';
}

static bool file_has(int fd, const uint8_t *state, size_t bytes)
{
	uint8_t part[4096];
	size_t unequal = 0;
	struct stat st;

	if (fstat(fd, &st) < 0 || (uint64_t)st.st_size != bytes)
		return false;
	for (size_t at = 0; at < bytes; at += sizeof(part)) {
		size_t n = min_u64(bytes - at, sizeof(part));

		if (pread(fd, part, n, (off_t)at) != (ssize_t)n)
			return false;
		for (size_t i = 0; i < n; i++)
			unequal += part[i] != state[at + i];
	}
	return unequal <= PROOF_UNEQUAL_MAX;
}

static void on_saved(void *ctx, int rc, uint64_t asleep);

/* If the host is too busy, the next pause tries again. */
void qemu_direct_prove(struct driver *d, size_t bytes)
{
	int rc;

	if (!qemu_direct_needs_proof(d) || rpc_outstanding(d->qemu.rpc, RPC_SAVE))
		return;
	rpc_listen(d->qemu.rpc, RPC_SAVE, on_saved, d);
	rc = ftruncate(d->files.state_fd, 0) < 0 ? -errno :
						   rpc_post(d->qemu.rpc, RPC_SAVE, QEMU_FD_STATE);
	if (rc == 0)
		rc = rpc_await(d->qemu.rpc, RPC_SAVE, PROOF_US, NULL);
	if (rc == 0 && file_has(d->files.state_fd, d->files.state, bytes))
		d->qemu.direct.proven = true;
	else if (rc == 0 && ++d->qemu.direct.unequal_proofs >= PROOF_TRIES)
		give_up(d, "saves a device state that differs from QMP's", 0);
	else if (rc < 0 && rc != -ETIMEDOUT)
		give_up(d, "cannot save the devices", rc);
}

/* ---- the pause ---- */

static int post(struct driver *d, enum rpc_call call, uint64_t value, rpc_reply_fn fn)
{
	int rc = rpc_post(d->qemu.rpc, call, value);

	rpc_listen(d->qemu.rpc, call, fn, d);
	return rc;
}

static void on_stopped(void *ctx, int rc, uint64_t ran)
{
	struct driver *d = ctx;

	if (d->qemu.dying || !d->qemu.direct.now)
		return;
	if (rc < 0) {
		give_up(d, "cannot stop the guest", rc);
		qemu_pause_again(d);
		return;
	}
	if (ran == 0 && d->qemu.direct.stop_events > 0)
		d->qemu.direct.stop_events--;
	qemu_pause_stopped(d, 0, NULL, "");
}

static void on_saved(void *ctx, int rc, uint64_t asleep)
{
	struct driver *d = ctx;

	if (d->qemu.dying || !d->qemu.direct.now)
		return;
	if (rc < 0)
		give_up(d, "cannot save the devices", rc);
	else
		d->qemu.sleep.saved = asleep == 1;
	qemu_pause_saved(d, rc, NULL, rc < 0 ? "xen-save-devices-state failed" : "");
}

/* The monitors of the pause have half a command each, so this takes the one for everything. */
static int cont_by_qmp(struct driver *d, int rc)
{
	give_up(d, "cannot resume the guest", rc);
	return qemu_command(d, "cont", NULL, qemu_pause_resumed, COMMAND_MS);
}

/* It has made no event.  So a STOP that was taken for its own is QEMU's, such as after a disk error. */
static void end_short_pause(struct driver *d, uint64_t took_us)
{
	bool halted = d->qemu.direct.stop_events == 0;

	d->qemu.direct.stop_events -= !halted;
	d->qemu.stop_us = 0;
	d->qemu.resume_us = took_us;
	qemu_pause_resumed(d, 0, NULL, "");
	if (d->qemu.dying)
		return;
	if (d->qemu.recover != NULL)
		qemu_recover_after_short_pause(d);
	else if (halted && d->state == QEMU_RUNNING)
		qemu_halted(d);
}

static void on_resumed(void *ctx, int rc, uint64_t short_us)
{
	struct driver *d = ctx;

	if (!d->qemu.dying && short_us == 0) /* the times of STOP and RESUME, for qemu_stood_us() */
		qmp_wait(d->qemu.pause[QEMU_SAVE], 0);
	if (d->qemu.dying)
		return;
	note_obstacle(d);
	if (rc == 0 && short_us != 0)
		end_short_pause(d, short_us);
	else if (rc == 0)
		qemu_pause_resumed(d, 0, NULL, "");
	else if (cont_by_qmp(d, rc) < 0)
		qemu_pause_resumed(d, rc, NULL, "cannot send 'cont'");
}

bool qemu_direct_begin(struct driver *d)
{
	int rc;

	d->qemu.direct.now = (d->qemu.direct.proven && obstacle(d)[0] == '\0') ||
			     qemu_sleep_needs_library(d);
	if (!d->qemu.direct.now)
		return false;
	rc = post(d, RPC_STOP,
		  d->qemu.direct.brief && is_qualified(d) && d->qemu.direct.proven &&
			  obstacle(d)[0] == '\0',
		  on_stopped);
	if (rc == 0) {
		d->qemu.direct.stop_events++;
		rc = post(d, RPC_SAVE, QEMU_FD_STATE, on_saved);
	}
	if (rc < 0)
		give_up(d, "cannot be called", rc);
	d->qemu.direct.now = rc == 0;
	return d->qemu.direct.now;
}

/* QMP's `cont` must not overtake the save. */
int qemu_direct_cont(struct driver *d)
{
	int rc = post(d, RPC_CONT, 0, on_resumed);

	return rc == 0 || d->state == QEMU_SAVING ? rc : cont_by_qmp(d, rc);
}
