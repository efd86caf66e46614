/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * xen_helper.c - see xen_helper.h.  It is always in one of the waits, or in Xen.
 *
 *	build -> WAIT_GO -> WAIT_RUN <-> save(): live -> suspend -> postcopy
 *	                                           ^      checkpoint <-'
 *
 * Every wait looks for the domain's end, and for remusd's.
 */
#include "xen_helper.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/types.h>
#include <unistd.h>

#include "util.h"

/* The live copy does not go round faster than this. */
#define ROUND_MS 100
/* The first pause takes what was written during the last round.  So the live copy goes on until
 * a round is short; a guest that writes faster than it is read has to be slowed by the pauses. */
#define SHORT_ROUND_MS 1000
#define ROUNDS_MAX 8
/* After so long, a new guest without a connected vif is taken to have no driver for it. */
#define BOOT_MS 60000
#define STANDBY_NAME_MAX 160

struct helper {
	const struct xen_task *t;
	const struct xen_ops *ops;
	void *xen;
	uint32_t domid;
	enum xen_claim claim;
	enum xen_life end; /* once xen_life_is_over() */
	bool never_ran;
	bool orphan;	/* remusd has ended */
	bool deaf;	/* words fail for another reason: a successor takes over */
	bool finish;	/* the stream is to end */
	bool settled;
	uint64_t round_began_ms;
	bool no_emulator;
	uint32_t patience_ms, waited_ms; /* for the guest to suspend */
	uint64_t boots_until_ms; /* 0: this helper has not booted the guest */
	int nice;	/* outside of a pause */
	bool held;	/* suspended until RESUME */
	bool powerdown, reset, announce; /* these are due */
	bool leave;	/* and is to stay so without us */
};

const char *xen_word_to_str(unsigned int w)
{
	static const char *const names[] = {
		"?", "GO", "SAVE", "SUSPEND", "RESUME", "LEAVE", "FINISH",
		"POWERDOWN", "RESET", "ANNOUNCE",
		"CLAIMS", "BUILT", "RUNNING", "SETTLED", "RESUMED", "LEFT",
		"SAVED", "WAITS", "GONE", "FAILED", "TRIED", "OVERDUE", "NO_EMULATOR",
		"NO_RESET", "WARNS",
	};

	return names[w < ARRAY_LEN(names) ? w : 0];
}

static bool is_done(const struct helper *h)
{
	return xen_life_is_over(h->end) || h->orphan || h->deaf || h->leave;
}

/* ---- words ---- */

/* No other errno proves that remusd is gone. */
static void words_failed(struct helper *h, int error)
{
	if (error == EPIPE || error == ECONNRESET)
		h->orphan = true;
	else
		h->deaf = true;
}

static void say_more(struct helper *h, const struct xen_say *m,
		     const char *config)
{
	struct iovec iov[2] = {
		{ .iov_base = (void *)m, .iov_len = sizeof(*m) },
		{ .iov_base = (void *)config,
		  .iov_len = config != NULL ? strlen(config) : 0 },
	};
	struct msghdr msg = { .msg_iov = iov, .msg_iovlen = 2 };

	if (sendmsg(h->t->words, &msg, MSG_NOSIGNAL) < 0)
		words_failed(h, errno);
}

static void say(struct helper *h, enum xen_word word, int rc, const char *why)
{
	struct xen_say m = { .word = word, .rc = rc, .domid = h->domid, .claim = h->claim,
			     .life = h->end, .never_ran = h->never_ran };

	snprintf(m.why, sizeof(m.why), "%s", why);
	say_more(h, &m, NULL);
}

/* Xen may not report the reboot: it retains the first reason, which may be a suspend, and defers the
 * end while a vCPU waits for its device model (domain_shutdown() in xen/common/domain.c). */
static void reset(struct helper *h)
{
	char err[240] = "";
	int rc = h->ops->reset(h->xen, h->domid, err, sizeof(err));

	if (rc < 0)
		say(h, XEN_NO_RESET, rc, err);
	else
		h->end = XEN_LIFE_REBOOTED;
}

/* Not in a checkpoint: libxl would wait 60 s for the guest to acknowledge a shutdown. */
static void press_buttons(struct helper *h)
{
	char err[240] = "";

	if (h->held)
		return;
	if (h->announce && h->ops->announce(h->xen, h->domid, err, sizeof(err)) < 0)
		say(h, XEN_WARNS, 0, err);
	if (h->reset)
		reset(h);
	if (h->powerdown && !is_done(h) && h->ops->powerdown(h->xen, h->domid, err, sizeof(err)) < 0)
		say(h, XEN_WARNS, 0, err);
	h->announce = h->reset = h->powerdown = false;
}

/* The next word, 0 after `ms` without one; -1: it is over with the domain, or
 * with remusd. */
static int next_word(struct helper *h, int ms)
{
	struct pollfd p = { .fd = h->t->words, .events = POLLIN };
	struct xen_say m;
	ssize_t n;

	if (!is_done(h))
		press_buttons(h);
	if (is_done(h))
		return -1;
	if (poll(&p, 1, ms) <= 0)
		return 0;
	n = recv(h->t->words, &m, sizeof(m), 0);
	if (n != sizeof(m)) {
		words_failed(h, n == 0 ? EPIPE : n < 0 ? errno : EPROTO);
		return -1;
	}
	if (m.word == XEN_SUSPEND)
		h->patience_ms = m.patience_ms;
	if (m.word == XEN_FINISH)
		h->finish = true;
	switch (m.word) {
	case XEN_POWERDOWN: h->powerdown = true; break;
	case XEN_RESET: h->reset = true; break;
	case XEN_ANNOUNCE: h->announce = true; break;
	default: return (int)m.word;
	}
	return 0;
}

/* ---- keeping the guest running ---- */

static enum xen_life look(struct helper *h)
{
	enum xen_life life = h->ops->life(h->xen, h->domid);

	if (xen_life_is_over(life))
		h->end = life;
	return life;
}

/* Repeats a step until it works.  False: the guest or remusd has ended first.  Words stay
 * unread meanwhile; poll() reports a hangup unasked. */
static bool insist(struct helper *h, bool (*step)(struct helper *h), const char *what)
{
	struct pollfd p = { .fd = h->t->words };
	bool told = false;

	while (!step(h)) {
		look(h);
		if (!told && !is_done(h))
			say(h, XEN_WAITS, 0, what);
		told = true;
		if (!is_done(h) && poll(&p, 1, XEN_LOOK_MS) > 0 && (p.revents & POLLHUP) != 0)
			h->orphan = true;
		if (is_done(h))
			return false;
	}
	if (told)
		say(h, XEN_WAITS, 0, "");
	return true;
}

/* libxl also fails when the domain runs, and only xenstore was not told (domain_resume_done()). */
static bool try_resume(struct helper *h)
{
	return h->ops->resume(h->xen, h->domid) == 0 || look(h) == XEN_LIFE_THERE;
}

static bool go_on(struct helper *h)
{
	h->held = false;
	return insist(h, try_resume, "Xen to resume the domain");
}

static void look_at_emulator(struct helper *h)
{
	if (!is_done(h) && !h->no_emulator && h->ops->lacks_emulator(h->xen, h->domid)) {
		h->no_emulator = true;
		say(h, XEN_NO_EMULATOR, 0, "");
	}
}

/* A guest may answer a suspend after it was given up, or after the helper that asked has died. */
static void tend(struct helper *h)
{
	if (!is_done(h) && look(h) == XEN_LIFE_SUSPENDED && !h->held)
		go_on(h);
	look_at_emulator(h);
}

/* Until one of these words comes; -1 as above, or the stream is to end. */
static int wait_word(struct helper *h, enum xen_word a, enum xen_word b)
{
	for (;;) {
		int w = next_word(h, XEN_LOOK_MS);

		if (w < 0 || w == (int)a || w == (int)b)
			return w;
		if (w == 0)
			tend(h);
	}
}

/* ---- what save() calls ---- */

static int on_live(void *ctx, unsigned int rounds)
{
	struct helper *h = ctx;
	int w;

	if (rounds == 0)
		return 1;
	if (!h->settled &&
	    (now_boot_ms() - h->round_began_ms <= SHORT_ROUND_MS || rounds >= ROUNDS_MAX)) {
		h->settled = true;
		say(h, XEN_SETTLED, 0, "");
	}
	w = next_word(h, ROUND_MS);
	tend(h);
	h->round_began_ms = now_boot_ms();
	if (is_done(h) || h->finish)
		return -1;
	return w == XEN_SUSPEND ? 0 : 1;
}

/* A guest that waits for its device model would not serve alone either, so it is not overdue: its backup
 * is to take over. */
static bool emulator_answers(struct helper *h)
{
	struct xen_emulator_id id;
	char err[240];

	return h->ops->emulator(h->xen, h->domid, &id, err, sizeof(err)) == 0;
}

/* Looks are counted, not time: a stall of this host says nothing of the guest.  One that hangs can
 * still be reset. */
static bool on_suspend_waits(void *ctx)
{
	struct helper *h = ctx;

	look_at_emulator(h);
	if (look(h) == XEN_LIFE_THERE)
		h->waited_ms += XEN_LOOK_MS;
	if (h->waited_ms > h->patience_ms) {
		h->waited_ms = 0;
		if (emulator_answers(h))
			say(h, XEN_OVERDUE, 0, "");
		next_word(h, 0);
		press_buttons(h);
	}
	return !is_done(h) && !h->finish && !h->no_emulator;
}

/* Linux accepts a request to suspend before it can freeze its first process.  Its boot then hangs for 20 s
 * (do_suspend() in drivers/xen/manage.c), and libxl waits for 60 s.  False: the checkpoint is given up. */
static bool await_boot(struct helper *h)
{
	while (now_boot_ms() < h->boots_until_ms && h->ops->awaits_drivers(h->xen, h->domid)) {
		usleep(XEN_LOOK_MS * 1000);
		if (!on_suspend_waits(h))
			return false;
	}
	return true;
}

/* While the guest stands still for this process, it must not wait for a processor behind remusd, which
 * encodes the checkpoint meanwhile.  A refusal only makes the pause longer. */
static void hurry(const struct helper *h, bool guest_waits)
{
	(void)setpriority(PRIO_PROCESS, 0, guest_waits ? PRIO_MIN : h->nice);
}

static int on_suspend(void *ctx)
{
	struct helper *h = ctx;

	tend(h);
	h->waited_ms = 0;
	h->held = !is_done(h) && !h->no_emulator && await_boot(h) &&
		  h->ops->suspend(h->xen, h->domid, on_suspend_waits, h) == 0;
	hurry(h, h->held);
	return h->held;
}

static int on_postcopy(void *ctx)
{
	struct helper *h = ctx;
	int w = h->finish ? XEN_RESUME : wait_word(h, XEN_RESUME, XEN_LEAVE);

	h->leave = w == XEN_LEAVE;
	if (w != XEN_RESUME || !go_on(h))
		return 0;
	say(h, XEN_RESUMED, 0, "");
	hurry(h, false);
	return 1;
}

static int on_checkpoint(void *ctx)
{
	struct helper *h = ctx;

	/* FINISH may have come during the pause. */
	return !h->finish &&
	       wait_word(h, XEN_SUSPEND, XEN_FINISH) == XEN_SUSPEND;
}

static const struct xen_save_calls calls = {
	.live = on_live,
	.suspend = on_suspend,
	.postcopy = on_postcopy,
	.checkpoint = on_checkpoint,
};

/* One stream.  A domain that it left suspended goes on. */
static void save(struct helper *h)
{
	char err[240] = "";
	int rc;

	h->finish = h->settled = false;
	h->round_began_ms = now_boot_ms();
	rc = h->ops->save(h->xen, h->domid, h->t->out, &calls, h, err,
			  sizeof(err));
	hurry(h, false);
	if (is_done(h))
		return;
	h->held = false;
	tend(h);
	if (!is_done(h))
		say(h, XEN_SAVED, h->finish ? 0 : rc < 0 ? rc : -EIO,
		    h->finish ? "" : err);
}

/* ---- the end of a domain ---- */

/* S10: the only call of Xen's destroy(). */
static int destroy(struct helper *h, uint32_t domid, const struct discard_permit *permit)
{
	if (!discard_allowed(permit, COPY_GUEST) && !discard_allowed(permit, COPY_CHECKPOINT))
		return -EPERM;
	for (int tries = 0; tries < 50; tries++) {
		h->ops->destroy(h->xen, domid);
		if (h->ops->life(h->xen, domid) == XEN_LIFE_DESTROYED)
			return 0;
		usleep(100000);
	}
	return -EBUSY;
}

static int destroy_named(struct helper *h, const char *name, bool if_marked,
			 const struct discard_permit *permit)
{
	uint32_t domid;
	int rc = h->ops->find(h->xen, name, &domid);

	if (rc < 0)
		return rc == -ENOENT ? 0 : rc;
	rc = if_marked ? h->ops->marked(h->xen, domid) : 1;
	return rc == 1 ? destroy(h, domid, permit) : rc;
}

static int give_back(struct helper *h)
{
	return h->ops->unpause(h->xen, h->domid) == 0 || xen_life_is_over(look(h)) ? 0 : -EIO;
}

static void standby_name(const struct helper *h, char out[STANDBY_NAME_MAX])
{
	snprintf(out, STANDBY_NAME_MAX, "%s%s", h->t->name, XEN_STANDBY_SUFFIX);
}

/* The standby domain never runs under that name, and is made of the image: it is no copy. */
static int destroy_standby(struct helper *h)
{
	struct discard_permit derived =
		discard_decide(COPY_GUEST, &(struct copy_facts){ .empty = true });
	char standby[STANDBY_NAME_MAX];

	standby_name(h, standby);
	return destroy_named(h, standby, false, &derived);
}

static int clear(struct helper *h, const struct discard_permit *permit)
{
	int rc = 0;

	switch (h->claim) {
	case XEN_CLAIM_MARKED: rc = destroy_named(h, h->t->name, true, permit); break;
	case XEN_CLAIM_MADE: rc = destroy_named(h, h->t->name, false, permit); break;
	case XEN_CLAIM_FOREIGN: return give_back(h);
	case XEN_CLAIM_KEPT: break;
	case XEN_CLAIM_GUEST: return destroy(h, h->domid, permit);
	}
	return rc < 0 ? rc : destroy_standby(h);
}

/* The keeper preserves NAME, or the next remusd removes it. */
static int leave_orphan(struct helper *h)
{
	if (h->claim == XEN_CLAIM_GUEST)
		return h->ops->pause(h->xen, h->domid);
	return h->claim == XEN_CLAIM_FOREIGN ? give_back(h) : destroy_standby(h);
}

/* ---- jobs ---- */

static int fail_with(struct helper *h, int rc, const char *why)
{
	say(h, XEN_FAILED, rc, why);
	return 1;
}

static int fail(struct helper *h, const char *why)
{
	return fail_with(h, -EIO, why);
}

static int last_word(struct helper *h)
{
	if (h->leave)
		say(h, XEN_LEFT, 0, "");
	else if (xen_life_is_over(h->end))
		say(h, XEN_GONE, 0, "");
	return h->deaf;
}

static bool try_mark(struct helper *h)
{
	return h->ops->mark(h->xen, h->domid) == 0;
}

static bool try_unpause(struct helper *h)
{
	return h->ops->unpause(h->xen, h->domid) == 0;
}

/* The domain's vif is gated. */
static int serve(struct helper *h, bool unpause)
{
	if (unpause && (!insist(h, try_mark, "xenstore to take the domain's mark") ||
			!insist(h, try_unpause, "Xen to unpause the domain")))
		return last_word(h);
	h->never_ran = false;
	tend(h);
	if (!is_done(h))
		say(h, XEN_RUNNING, 0, "");
	if (h->held && wait_word(h, XEN_RESUME, XEN_LEAVE) == XEN_LEAVE)
		h->leave = true;
	else if (h->held && !is_done(h) && go_on(h))
		say(h, XEN_RESUMED, 0, "");
	while (wait_word(h, XEN_SAVE, XEN_SAVE) >= 0)
		save(h);
	return last_word(h);
}

/* There it is, and is paused.  Once remusd says so it runs. */
static int launch(struct helper *h, struct xen_domain *d)
{
	struct xen_say m = { .word = XEN_BUILT, .domid = h->domid, .no_reboot = d->no_reboot };
	bool fits = strlen(d->config) <= XEN_SAY_MAX - sizeof(m);
	char err[240] = "";

	/* No guest is held up for it. */
	if (h->ops->emulator(h->xen, h->domid, &m.emulator, err, sizeof(err)) < 0) {
		snprintf(m.why, sizeof(m.why), "the backup cannot compare its device model: %.180s", err);
		say(h, XEN_WARNS, 0, m.why);
	}
	m.vifs = d->vifs;
	m.several_interfaces = d->several_interfaces;
	if (fits)
		say_more(h, &m, d->config);
	free(d->config);
	if (!fits)
		return fail(h, "the domain's configuration is too long");
	if (wait_word(h, XEN_GO, XEN_GO) < 0)
		return last_word(h);
	h->claim = XEN_CLAIM_GUEST;
	return serve(h, true);
}

/* remusd has to know before the domain is touched, as the helper may die at any time. */
static bool claims(struct helper *h, enum xen_claim claim)
{
	h->claim = claim;
	say(h, XEN_CLAIMS, 0, "");
	return !is_done(h);
}

static int describe(struct helper *h, struct xen_domain *d)
{
	char err[240] = "";

	if (h->ops->describe(h->xen, h->domid, h->t->memory_bytes, &h->t->disks, d, err,
			     sizeof(err)) < 0)
		return fail(h, err);
	return 0;
}

/* A domain that somebody else made, and that we cannot protect, goes on. */
static int attach(struct helper *h)
{
	struct xen_domain d = { .config = NULL };

	if (describe(h, &d) != 0)
		return 1;
	if ((h->claim != XEN_CLAIM_KEPT && h->ops->marked(h->xen, h->domid) != 1 &&
	     !claims(h, XEN_CLAIM_FOREIGN)) ||
	    h->ops->pause(h->xen, h->domid) < 0) {
		free(d.config);
		return fail(h, "the domain cannot be paused");
	}
	tend(h);
	return launch(h, &d);
}

/* A domain that we made; `old` is its name if that is not NAME. */
static int launch_new(struct helper *h, const char *old)
{
	struct xen_domain d = { .config = NULL };

	h->never_ran = true;
	if (!try_mark(h))
		return fail(h, "the domain cannot be marked as remusd's");
	if (old != NULL && h->ops->rename(h->xen, h->domid, old, h->t->name) < 0)
		return fail(h, "the domain cannot be renamed: does another one have the name?");
	return describe(h, &d) != 0 ? 1 : launch(h, &d);
}

/* Before xl would take a PCI device, or open a disk that is not replicated. */
static int check_file(struct helper *h, char *err, size_t err_bytes)
{
	struct xen_needs needs;
	int rc = h->ops->inspect(h->xen, h->t->cfg, h->t->name, &needs, err, err_bytes);

	if (rc == 0)
		return xen_needs_met(&needs, h->t->memory_bytes, &h->t->disks, err, err_bytes);
	return rc == -ENODATA ? 0 : rc; /* describe() still comes */
}

static int restore_saved(struct helper *h)
{
	char standby[STANDBY_NAME_MAX], err[240] = "";

	standby_name(h, standby);
	if (h->ops->restore_saved(h->xen, h->t->saved, standby, &h->t->disks, &h->domid, err,
				  sizeof(err)) < 0)
		return fail(h, err);
	return launch_new(h, standby);
}

static int boot(struct helper *h)
{
	const struct xen_task *t = h->t;
	char err[240] = "";
	int rc = h->ops->find(h->xen, t->name, &h->domid);

	if (rc == 0)
		return attach(h);
	if (rc != -ENOENT)
		return fail(h, "cannot list the domains: does xenstored run?");
	if (t->cfg == NULL && t->config == NULL) {
		snprintf(err, sizeof(err),
			 "no domain %s runs here, and the configuration has no xl to boot it from",
			 t->name);
		return fail_with(h, -ENOENT, err);
	}
	if (t->config == NULL && check_file(h, err, sizeof(err)) < 0)
		return fail(h, err);
	if (!claims(h, XEN_CLAIM_MADE))
		return 1;
	if (t->config != NULL)
		rc = h->ops->create_again(h->xen, t->config, t->name, &t->disks, &h->domid, err,
					  sizeof(err));
	else
		rc = h->ops->create(h->xen, t->cfg, t->name, &t->disks, &h->domid, err,
				    sizeof(err));
	h->boots_until_ms = now_boot_ms() + BOOT_MS;
	return rc < 0 ? fail(h, err) : launch_new(h, NULL);
}

/* libxc takes any record that it cannot read for the primary's end, and succeeds with the
 * checkpoint before (remus_failover in restore() of xg_sr_restore.c). */
static bool was_read_to_its_end(int fd)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };

	return poll(&p, 1, 0) == 1 && p.revents == POLLHUP;
}

/* libxl starts the standby domain's device model only at the takeover. */
static int try_emulator(struct helper *h, const char *standby, char *err, size_t err_bytes)
{
	const struct xen_emulator_id *theirs = &h->t->emulator;
	struct xen_say m = { .word = XEN_TRIED };
	int rc = h->ops->create_trial(h->xen, h->t->config, standby, &h->domid, err, err_bytes);

	if (rc < 0)
		return rc == -ENODEV ? 0 : rc;
	rc = h->ops->emulator(h->xen, h->domid, &m.emulator, err, err_bytes);
	if (rc < 0)
		return rc;
	if (theirs->major != 0 &&
	    (theirs->major != m.emulator.major || theirs->minor != m.emulator.minor))
		return set_err(err, err_bytes, -EOPNOTSUPP,
			       "the device model is QEMU %u.%u here, and the guest's is %u.%u: "
			       "install that", m.emulator.major, m.emulator.minor, theirs->major,
			       theirs->minor);
	say_more(h, &m, NULL);
	rc = destroy_standby(h);
	return rc < 0 ? set_err(err, err_bytes, rc, "the domain of a trial cannot be removed") : 0;
}

static int restore(struct helper *h)
{
	char standby[STANDBY_NAME_MAX], err[240] = "";

	standby_name(h, standby);
	if (h->t->checkpoints && try_emulator(h, standby, err, sizeof(err)) < 0)
		return fail(h, err);
	if (h->ops->restore(h->xen, h->t->config, standby, h->t->in, h->t->checkpoints,
			    &h->domid, err, sizeof(err)) < 0)
		return fail(h, err);
	if (h->t->checkpoints && !was_read_to_its_end(h->t->in))
		return fail(h, "Xen has not read the last checkpoint");
	return launch_new(h, standby);
}

static int run_job(struct helper *h)
{
	switch (h->t->job) {
	case XEN_BOOT: return h->t->saved != NULL ? restore_saved(h) : boot(h);
	case XEN_RESTORE: return restore(h);
	case XEN_TEND: return serve(h, h->t->unpause);
	case XEN_DESTROY: break;
	}
	if (clear(h, &h->t->permit) < 0)
		return fail(h, "Xen or xenstore refuses; see the output of xl list");
	return 0;
}

/* A child does not inherit the lock (fcntl(2)). */
int xen_helper_lock(int log)
{
	struct flock all = { .l_type = F_WRLCK };

	return TEMP_FAILURE_RETRY(fcntl(log, F_SETLKW, &all)) < 0 ? -errno : 0;
}

int xen_helper_run(const struct xen_task *t)
{
	struct helper h = { .t = t, .ops = t->xen, .claim = t->claim, .domid = t->domid,
			    .held = t->held, .nice = getpriority(PRIO_PROCESS, 0) };
	char err[240] = "";
	int code;

	if (h.ops->open(&h.xen, err, sizeof(err)) < 0)
		return fail(&h, err);
	code = run_job(&h);
	if (h.orphan && !h.leave && t->job != XEN_DESTROY)
		code = leave_orphan(&h) < 0;
	h.ops->close(h.xen);
	return code;
}
