/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * driver_xen_start.c - the helper is started and followed, and what its end means.
 *
 *   boot(), activate(), a reboot   helper: BUILT -> the gate is put on the vif -> GO -> RUNNING
 *
 *   the helper ends
 *     and the guest has rebooted   its domain is removed, and a new one is made
 *     and the guest has ended      xen_discard()
 *     after GO                     a successor tends the same domain
 *     before GO                    what it made is removed; a restore or a reboot is tried again
 */
#include <errno.h>
#include <fcntl.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "driver_xen_priv.h"
#include "arrival.h"
#include "util.h"
#include "xen_orphan.h"

#define PIPE_BYTES (1 << 20)
/* Well below the time after which vm_check_hang() would end the guest. */
#define SUSPEND_MS_MAX 5000

/* ---- words to the helper ---- */

void xen_drop_helper(struct driver *d)
{
	xen_child_kill(d->helper);
	xen_child_kill(d->writer);
	xen_feed_hang_up(d);
	d->dropped = d->helper != NULL;
	d->ready = false;
}

void xen_tell(struct driver *d, enum xen_word word)
{
	const uint32_t ms = d->cfg->output_timeout_ms;
	const struct xen_say m = {
		.word = word,
		.patience_ms = ms > 0 && ms < SUSPEND_MS_MAX ? ms : SUSPEND_MS_MAX,
	};

	if (xen_child_say(d->helper, &m) < 0)
		xen_drop_helper(d);
}

/* ---- its words ---- */

static void decline(struct driver *d, const char *why)
{
	snprintf(d->error, sizeof(d->error), "%s", why);
	xen_drop_helper(d);
}

/* A standby domain that was fed with one boot must not be fed with the next: libxc would retain
 * the records of vCPUs that the next has not started yet.  Every version makes a new one when the
 * configuration differs, and libxl ignores a member that it does not know. */
static int note_config(struct driver *d, const struct xen_say *m, const char *config, size_t bytes)
{
	char *named;

	if (bytes == 0 || config[0] != '{')
		return -EBADMSG;
	if (asprintf(&named, XEN_CONFIG_HEAD "%.*s", m->domid, m->emulator.major, m->emulator.minor,
		     (int)bytes - 1, config + 1) < 0)
		return -ENOMEM;
	free(d->config);
	d->config = named;
	return 0;
}

/* The gate first: from its first instant on the guest's output is held. */
static void run_domain(struct driver *d, const struct xen_say *m)
{
	char err[300];

	d->has_emulated_nic = false;
	for (unsigned int i = 0; i < m->vifs.n; i++)
		d->has_emulated_nic |= m->vifs.vif[i].emulated[0] != '\0';
	if (m->several_interfaces && !d->several_interfaces && d->state == XEN_BOOTING) {
		decline(d, "it has several vifs or an emulated NIC, unlike the file of the key 'xl' when "
			   "remusd started: correct that file, and restart remusd on both nodes");
		return;
	}
	if (d->ev->interface(d->ctx, &m->vifs, err, sizeof(err)) < 0) {
		decline(d, err);
		return;
	}
	qb_log(LOG_INFO, "%s: domain %u, its first interface %s", d->cfg->name, m->domid,
	       m->vifs.vif[0].name);
	d->claim = XEN_CLAIM_GUEST;
	d->domid = m->domid;
	d->no_reboot = m->no_reboot;
	xen_note(d);
	if (d->arrives && arrival_claim(d->cfg, ARRIVAL_REMUSD) < 0) {
		d->claim = XEN_CLAIM_MARKED;
		decline(d, "the guest stays with xl");
	} else {
		d->arrives = false;
		xen_tell(d, XEN_GO);
	}
	xen_note(d);
}

void xen_run_built(struct driver *d)
{
	struct xen_say m = d->built;

	if (m.word != XEN_BUILT || d->writer != NULL)
		return;
	d->built.word = 0;
	run_domain(d, &m);
}

/* A stream whose writer has died ends too, behind an older checkpoint: the domain waits until the
 * writer is known to have written all. */
static void built(struct driver *d, const struct xen_say *m, const char *config,
		  size_t config_bytes)
{
	int rc = note_config(d, m, config, config_bytes);

	if (rc < 0) {
		decline(d, strerror(-rc));
	} else if (d->state == XEN_STANDBY) {
		decline(d, "Xen has ended its restore early");
	} else {
		d->built = *m;
		xen_run_built(d);
	}
}

static void end_reset(struct driver *d, int rc, const char *why)
{
	d->reset = XEN_RESET_NONE;
	d->ev->was_reset(d->ctx, rc, why);
}

static void runs(struct driver *d)
{
	if (d->rebooting)
		qb_log(LOG_NOTICE, "%s: the guest boots again", d->cfg->name);
	d->ready = true;
	d->rebooting = false;
	xen_succeeded(d);
	if (d->state == XEN_RESUMING_GUEST)
		xen_tell(d, XEN_RESUME);
	if (d->reset == XEN_RESET_DUE)
		xen_tell(d, XEN_RESET);
	else if (d->reset == XEN_RESET_BOOTS)
		end_reset(d, 0, "");
	if (d->powerdown_due)
		xen_tell(d, XEN_POWERDOWN);
	if (d->state != XEN_BOOTING && d->state != XEN_ACTIVATING)
		return;
	d->state = XEN_GUEST_RUNS;
	xen_forgive(d);
	d->ev->running(d->ctx, 0, "");
}

static void domain_ended(struct driver *d, const struct xen_say *m)
{
	snprintf(d->error, sizeof(d->error), "the domain has ended before it ran");
	if (m->never_ran && d->claim == XEN_CLAIM_GUEST)
		d->claim = XEN_CLAIM_MARKED;
	if (d->claim == XEN_CLAIM_GUEST)
		d->end = m->life;
	if (d->reset == XEN_RESET_DUE)
		d->reset = XEN_RESET_BOOTS;
	d->no_emulator = false;
	xen_note(d);
}

static void on_said(void *ctx, const struct xen_say *m, const char *config,
		    size_t config_bytes)
{
	struct driver *d = ctx;

	qb_log(LOG_TRACE, "%s: helper: %s %s", d->cfg->name,
	       xen_word_to_str(m->word), m->why);
	if (m->word == XEN_CLAIMS) { /* the destroyer needs it, also after a kill */
		d->claim = m->claim;
		d->domid = m->domid;
	}
	if (m->word == XEN_FAILED) /* its writer may have failed first, for that reason */
		snprintf(d->error, sizeof(d->error), "%s", m->why);
	if (d->leaving || d->dropped)
		return;
	switch (m->word) {
	case XEN_BUILT: built(d, m, config, config_bytes); break;
	case XEN_RUNNING: runs(d); break;
	case XEN_SETTLED: xen_settled(d); break;
	case XEN_RESUMED: xen_resumed(d); break;
	case XEN_OVERDUE: xen_overdue(d); break;
	case XEN_TRIED: xen_emulator_tried(d, &m->emulator); break;
	case XEN_NO_EMULATOR:
		qb_log(LOG_ERR, "%s: the guest's device model has died", d->cfg->name);
		d->no_emulator = true;
		break;
	case XEN_NO_RESET: end_reset(d, m->rc, m->why); break;
	case XEN_WARNS: qb_log(LOG_WARNING, "%s: %s", d->cfg->name, m->why); break;
	case XEN_SAVED: xen_saved(d, m->rc, m->why); break;
	case XEN_WAITS: snprintf(d->refuses, sizeof(d->refuses), "%s", m->why); break;
	case XEN_GONE: domain_ended(d, m); break;
	case XEN_FAILED:
		if (m->rc == -ENOENT && d->domain_kept)
			xen_forget_kept(d);
		break;
	default: break;
	}
}

/* ---- its end ---- */

static const char *how_it_ended(enum xen_life life)
{
	switch (life) {
	case XEN_LIFE_POWERED_OFF:
	case XEN_LIFE_REBOOTED: return DRIVER_POWERED_OFF; /* by on_reboot = "destroy" */
	case XEN_LIFE_CRASHED:
	case XEN_LIFE_WATCHDOG: return "the guest crashed";
	default: return "the domain was destroyed";
	}
}

static void guest_ended(struct driver *d)
{
	if ((d->end == XEN_LIFE_CRASHED || d->end == XEN_LIFE_WATCHDOG) && d->ev->incident != NULL)
		d->ev->incident(d->ctx, d->end == XEN_LIFE_CRASHED ? GUEST_PANICS : GUEST_WATCHDOG_FIRES);
	if (d->end != XEN_LIFE_REBOOTED || d->no_reboot) {
		d->powered_off = d->end == XEN_LIFE_POWERED_OFF || d->end == XEN_LIFE_REBOOTED;
		xen_discard_void(d, &(struct copy_facts){ .ended = true }, how_it_ended(d->end));
		return;
	}
	qb_log(LOG_NOTICE, "%s: the guest reboots", d->cfg->name);
	d->rebooting = d->unswept = true;
	xen_image_forget_domain(d->image);
	xen_next_soon(d);
}

/* No guest has run in what it made. */
static void start_failed(struct driver *d)
{
	d->unswept = true;
	if (d->rebooting)
		xen_try_again(d, "the guest cannot boot again");
	else if (d->state == XEN_BOOTING || d->takes_up) /* the image is blank */
		xen_discard_void(d, &(struct copy_facts){ .empty = true }, d->error);
	else
		xen_feed_lost(d);
}

static void on_helper_ended(void *ctx, int code)
{
	struct driver *d = ctx;

	if (d->error[0] == '\0' && (!d->dropped || d->state != XEN_STANDBY))
		snprintf(d->error, sizeof(d->error), "the helper %s; see %.300s",
			 code < 0 ? "was killed" : "has exited", d->log);
	xen_child_free(d->helper);
	d->helper = NULL;
	if (d->state == XEN_GUEST_RUNS && !d->rebooting && !d->leaving)
		d->since_ns = now_mono_ns();
	xen_drop_helper(d);
	xen_close_pipe(d);
	d->refuses[0] = '\0';
	d->built.word = 0;
	if (d->leaving) {
		d->unswept |= d->state == XEN_STANDBY;
		xen_next(d);
		return;
	}
	if (xen_life_is_over(d->end))
		guest_ended(d);
	else if (d->claim == XEN_CLAIM_GUEST)
		xen_try_again(d, "the domain needs a new helper");
	else
		start_failed(d);
	if (!d->leaving)
		xen_stream_lost(d);
}

/* ---- its start ---- */

int xen_start_helper(struct driver *d, const struct xen_task *task, int from)
{
	static const struct xen_child_events events = {
		.said = on_said,
		.ended = on_helper_ended,
	};
	int ends[2], rc;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return set_err(d->error, sizeof(d->error), -errno, "cannot create a pipe: %s",
			       strerror(errno));
	/* The guest stands still while its pages go through here. */
	fcntl(ends[0], F_SETPIPE_SZ, PIPE_BYTES);
	rc = xen_read_pipe(d, ends[0]);
	if (rc < 0)
		set_err(d->error, sizeof(d->error), rc, "the helper's pipe: %s", strerror(-rc));
	else
		rc = xen_fork(d, &d->helper, task, ends[1], from, &events);
	close(ends[1]);
	if (rc < 0)
		xen_close_pipe(d);
	return rc;
}

void xen_replace_helper(struct driver *d)
{
	struct xen_task t = xen_task_for(d, d->claim == XEN_CLAIM_GUEST ? XEN_TEND : XEN_BOOT);

	t.config = d->rebooting ? d->config : NULL;
	t.unpause = d->rebooting || d->state < XEN_GUEST_RUNS;
	t.held = d->state == XEN_SUSPENDED || d->state == XEN_RESUMING_GUEST;
	if (xen_start_helper(d, &t, -1) < 0)
		xen_try_again(d, "the domain needs a new helper");
}

/* ---- ops ---- */

static void begin(struct driver *d, enum xen_state_of_driver state)
{
	d->state = state;
	d->since_ns = now_mono_ns();
}

int xen_boot(struct driver *d, const int *net_fd, char *err, size_t err_bytes)
{
	struct xen_task t = xen_task_for(d, XEN_BOOT);
	char saved[PATH_MAX];
	int rc;

	(void)net_fd;
	t.cfg = d->cfg->xl;
	if (d->state != XEN_EMPTY || d->leaving)
		return set_err(err, err_bytes, -EBUSY, "a guest already exists here");
	/* That of a failed call is still blank. */
	if (d->image == NULL && xen_image_new(&d->image, d->npages) < 0)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	d->arrives = arrival_waits(d->cfg);
	t.saved = d->arrives ? xen_saved_path(d->cfg, saved) : NULL;
	rc = xen_start_helper(d, &t, -1);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s", d->error);
	begin(d, XEN_BOOTING);
	return 0;
}

int xen_standby(struct driver *d, const int *net_fd, char *err, size_t err_bytes)
{
	(void)net_fd;
	if (d->state != XEN_EMPTY || d->leaving)
		return set_err(err, err_bytes, -EBUSY, "a guest already exists here");
	begin(d, XEN_PREPARING);
	xen_sweep(d);
	return 0;
}

void xen_prepared(struct driver *d)
{
	int rc = d->image != NULL ? 0 : xen_image_new(&d->image, d->npages);

	if (rc == 0)
		rc = xen_take_kept(d);
	if (rc == -EINPROGRESS)
		return;
	if (rc < 0) { /* what was kept is still in its file */
		xen_discard_void(d, &(struct copy_facts){ .empty = true }, strerror(-rc));
		return;
	}
	xen_succeeded(d);
	d->state = XEN_STANDBY;
	xen_note(d);
	d->ev->standby(d->ctx, 0, "");
}
