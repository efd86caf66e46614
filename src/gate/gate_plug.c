/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gate_plug.c - the gate for guests whose frames never pass through remusd:
 * Xen vifs and kernel TAPs.  Each interface has a plug (plug_port.h).
 *
 * Fail closed (S7): the plug is the kernel's and outlives us plugged.  OPEN is
 * not the kernel's pass-through mode, which would outlive us too: it is a burst
 * every BURST_NS, each "close what came so far, let it out" under a look at the
 * ticket's clock.  A remusd that is killed, stopped or hung makes no burst.
 * Cost: in OPEN a frame waits up to BURST_NS.  While the guest is silent, its next frame
 * starts the bursts again.
 *
 *   CLOSED   the IFBs are down: frames are dropped at the redirection
 *   HOLDING  the IFBs are up, plugged
 *   OPEN     the IFBs are up, plugged, with bursts
 *
 * sch_plug knows one closed set of frames at a time.  So a barrier that comes
 * while the last closed set is not acknowledged yet makes no new one: its frames
 * wait for the next barrier after the acknowledgement, and for that one's epoch.
 * Later than they might, never earlier.
 *
 * destroy() undoes the redirection: the guest must be gone.
 *
 * Counting is the kernel's: `released` and `held` come from the qdisc.  Frames
 * dropped while CLOSED are counted at the redirection (tc -s filter), not in
 * `dropped`; towards the guest nothing passes here, so inbound stays 0.
 * release() returns the number of sets that it let out, however many frames that
 * were.
 */
#ifdef HAVE_LIBNL_ROUTE

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net_watch.h"
#include "plug_port.h"
#include "resting_timer.h"
#include "util.h"

#define BURST_NS 5000000u
#define SILENT_BURST_NS 200000000u
#define HEARD_MAX 32 /* more than the socket holds; a flood must not hold up the loop */

struct gate {
	const struct plug_io *io;
	void *io_ctx;
	qb_loop_t *loop;
	char *vm;
	struct plug_port port[2 * VM_NICS_MAX]; /* see struct guest_vif */
	unsigned int ports; /* 0: attach() will come */
	bool had_port;	    /* and then may be for a guest that reboots */
	struct net_watch *watch;
	enum gate_state state;
	uint64_t open_epoch;
	struct permit ticket;
	struct loop_timer timer;
	size_t limit;
	void (*waits)(void *ctx);
	void *waits_ctx;
	int heard[2 * VM_NICS_MAX]; /* plug_io.listen() of each port; negative: none */
	bool listens;		    /* the loop polls them */
};

/* ---- output that waits ---- */

static void stop_listening(struct gate *g)
{
	for (unsigned int i = 0; g->listens && i < g->ports; i++)
		if (g->heard[i] >= 0)
			qb_loop_poll_del(g->loop, g->heard[i]);
	g->listens = false;
}

static void on_timer(void *data);

static int on_heard(int32_t fd, int32_t revents, void *data)
{
	struct gate *g = data;

	(void)fd;
	(void)revents;
	stop_listening(g);
	if (g->state == GATE_OPEN)
		on_timer(g);
	else
		g->waits(g->waits_ctx);
	return 0;
}

/* Before sets are closed.  A port that can close none keeps what it has heard: those frames need
 * another turn.  False: no frame has come since the last call. */
static bool take_heard(struct gate *g)
{
	bool any = false;

	for (unsigned int i = 0; i < g->ports; i++) {
		if (g->heard[i] < 0 || g->port[i].closed) {
			any = true;
			continue;
		}
		for (int n = 0; n < HEARD_MAX && (recv(g->heard[i], NULL, 0, 0) == 0 || errno != EAGAIN); n++)
			any = true;
	}
	return any;
}

/* After a failure, output waits for the next timer. */
static void start_listening(struct gate *g)
{
	for (unsigned int i = 0; !g->listens && i < g->ports; i++)
		if (g->heard[i] >= 0)
			(void)qb_loop_poll_add(g->loop, QB_LOOP_HIGH, g->heard[i], POLLIN, g, on_heard);
	g->listens = true;
}

/* ---- creation ---- */

static void close_ports(struct gate *g)
{
	stop_listening(g);
	while (g->ports > 0) {
		plug_port_close(&g->port[--g->ports]);
		if (g->heard[g->ports] >= 0)
			close(g->heard[g->ports]);
	}
}

static int open_port(struct gate *g, const char *name, char *err, size_t err_bytes)
{
	int rc, *heard = &g->heard[g->ports];
	struct plug_port *p = &g->port[g->ports++];

	*p = (struct plug_port){ .io = g->io, .io_ctx = g->io_ctx, .vm = g->vm,
				 .limit = g->limit };
	*heard = -1;
	rc = plug_port_open(p, name, err, err_bytes);
	if (rc == 0 && g->waits != NULL && (*heard = g->io->listen(g->io_ctx, p->vif)) < 0)
		qb_log(LOG_WARNING, "%s: gate: interval = auto cannot see the output of '%s': %s",
		       g->vm, name, strerror(-*heard));
	return rc;
}

/* The interface is somebody else's, also in its bridge. */
static int open_card(struct gate *g, const struct vm_nic *nic, char *err,
		     size_t err_bytes)
{
	if (nic->vlan != 0)
		return set_err(err, err_bytes, -EOPNOTSUPP,
			       "gate plug cannot set the VLAN of '%s': write gate = relay, or "
			       "leave vlan out", nic->tap);
	net_watch_add(g->watch, nic, NULL);
	return open_port(g, nic->tap, err, err_bytes);
}

static void plug_destroy(struct gate *g)
{
	if (g == NULL)
		return;
	loop_timer_cancel(&g->timer);
	net_watch_free(g->watch);
	close_ports(g);
	g->io->close(g->io_ctx);
	free(g->vm);
	free(g);
}

int gate_plug_create_on(struct gate **out, const struct gate_config *cfg,
			qb_loop_t *loop, const struct plug_io *io,
			void *io_ctx, char *err, size_t err_bytes)
{
	struct gate *g = calloc(1, sizeof(*g));
	int rc = 0;

	*out = NULL;
	if (g != NULL)
		g->vm = strdup(cfg->vm);
	if (g != NULL && g->vm != NULL)
		g->watch = net_watch_new(g->vm);
	if (g == NULL || g->watch == NULL) {
		if (g != NULL)
			free(g->vm);
		free(g);
		io->close(io_ctx);
		return set_err(err, err_bytes, -ENOMEM, "gate of %s: out of memory",
			       cfg->vm);
	}
	g->io = io;
	g->io_ctx = io_ctx;
	g->loop = loop;
	g->limit = cfg->queue_bytes;
	g->waits = cfg->waits;
	g->waits_ctx = cfg->waits_ctx;
	for (unsigned int i = 0; cfg->nics == 0 && i < VM_NICS_MAX; i++)
		net_watch_add(g->watch, &cfg->vif[i], NULL);
	for (unsigned int i = 0; i < cfg->nics && rc == 0; i++)
		rc = open_card(g, &cfg->nic[i], err, err_bytes);
	if (rc < 0) {
		plug_destroy(g);
		return rc;
	}
	set_err(err, err_bytes, 0, "%s", "");
	*out = g;
	return 0;
}

static int plug_create(struct gate **out, const struct gate_config *cfg,
		       qb_loop_t *loop, char *err, size_t err_bytes)
{
	void *ctx;
	int rc = plug_kernel_open(&ctx);

	*out = NULL;
	if (rc < 0)
		return set_err(err, err_bytes, rc,
			       "gate of %s: cannot open an rtnetlink socket: %s", cfg->vm,
			       strerror(-rc));
	return gate_plug_create_on(out, cfg, loop, &plug_kernel_io, ctx, err,
				   err_bytes);
}

static int plug_guest_fd(struct gate *g, unsigned int card)
{
	(void)g;
	(void)card;
	return -EOPNOTSUPP;
}

static int set_up(struct gate *g)
{
	int rc = 0;

	for (unsigned int i = 0; i < g->ports && rc == 0; i++)
		rc = plug_port_set_up(&g->port[i]);
	return rc;
}

/* Also of those behind one that fails: what it had held is dropped. */
static int renew(struct gate *g)
{
	int rc = 0;

	for (unsigned int i = 0; i < g->ports; i++) {
		int r = plug_port_renew(&g->port[i]);

		rc = rc < 0 ? rc : r;
	}
	return rc;
}

/* What the last guest's interface took with it is no loss: that guest is gone. */
static int plug_attach(struct gate *g, const struct guest_vifs *vifs, char *err,
		       size_t err_bytes)
{
	int rc = 0;

	g->had_port |= g->ports > 0;
	close_ports(g);
	for (const struct guest_vif *v = vifs->vif; v < vifs->vif + vifs->n && rc == 0; v++) {
		rc = open_port(g, v->name, err, err_bytes);
		if (rc == 0 && v->emulated[0] != '\0')
			rc = open_port(g, v->emulated, err, err_bytes);
	}
	if (rc == 0 && g->state != GATE_CLOSED)
		rc = set_up(g);
	if (rc < 0)
		close_ports(g);
	else
		net_watch_vifs(g->watch, vifs);
	return rc;
}

/* ---- states ---- */

static void leave_open(struct gate *g)
{
	memset(&g->ticket, 0, sizeof(g->ticket));
	g->state = GATE_HOLDING;
}

static void plug_hold(struct gate *g, uint64_t epoch)
{
	if (g->state == GATE_HOLDING && epoch < g->open_epoch) {
		qb_log(LOG_ERR,
		       "%s: gate: asked to hold epoch %" PRIu64 " while %" PRIu64 " is open; "
		       "continuing with the open epoch",
		       g->vm, epoch, g->open_epoch);
		return;
	}
	/* Once more, in case that failed in shut().  On failure it stays CLOSED,
	 * and barrier() will say so. */
	if (g->state == GATE_CLOSED && (renew(g) < 0 || set_up(g) < 0))
		return;
	g->open_epoch = epoch;
	leave_open(g);
}

static bool ticket_live(const struct gate *g)
{
	return permit_live(&g->ticket, now_boot_ns());
}

/* Close a set, unless one is closed, and let it out; false: no more now. */
static bool burst_once(struct gate *g, struct plug_port *p)
{
	if (plug_port_close_set(p, g->open_epoch) < 0)
		return false;
	if (!ticket_live(g)) {
		qb_log(LOG_WARNING,
		       "%s: gate: the ticket's lease has expired; output of epoch %" PRIu64 " is "
		       "held", g->vm, g->open_epoch);
		leave_open(g);
		return false;
	}
	return plug_port_release_set(p) == 0;
}

/* Everything that came so far. */
static void burst(struct gate *g)
{
	for (unsigned int i = 0; i < g->ports && g->state == GATE_OPEN; i++) {
		struct plug_port *p = &g->port[i];

		if (!p->closed || burst_once(g, p))
			burst_once(g, p);
	}
}

static int plug_barrier(struct gate *g, uint64_t epoch)
{
	int rc = 0;

	if (g->ports == 0)
		return -ENODEV;
	if (g->state == GATE_CLOSED || epoch < g->open_epoch) {
		qb_log(LOG_ERR, "%s: gate: barrier of epoch %" PRIu64
		       " while %s with epoch %" PRIu64 " open", g->vm, epoch,
		       gate_state_to_str(g->state), g->open_epoch);
		return -EINVAL;
	}
	g->open_epoch = epoch;
	burst(g);
	take_heard(g);
	start_listening(g);
	for (unsigned int i = 0; i < g->ports && rc == 0; i++)
		rc = plug_port_close_set(&g->port[i], epoch);
	if (rc < 0)
		return rc;
	g->open_epoch = epoch + 1;
	leave_open(g);
	return 0;
}

/* What the kernel's queue holds cannot be looked at. */
static void plug_segments(const struct gate *g, uint64_t epoch,
			  struct segments *out)
{
	(void)g;
	(void)epoch;
	(void)out;
}

static void plug_put(struct gate *g, const void *frame, size_t len)
{
	(void)g;
	(void)frame;
	(void)len;
}

static int plug_release(struct gate *g, const struct permit *permit)
{
	int rc = 0, n = 0;

	if (permit_kind(permit) != PERMIT_ACK)
		return -EPERM;
	for (unsigned int i = 0; i < g->ports && rc == 0; i++) {
		struct plug_port *p = &g->port[i];

		if (!p->closed || p->closed_epoch > permit_epoch(permit) ||
		    p->closed_epoch >= g->open_epoch)
			continue;
		if (!permit_in_time(permit, now_boot_ns())) {
			qb_log(LOG_WARNING,
			       "%s: gate: the acknowledgement of epoch %" PRIu64 " has expired; "
			       "output is held", g->vm, permit_epoch(permit));
			break;
		}
		rc = plug_port_release_set(p);
		n += rc == 0;
	}
	return rc < 0 ? rc : n;
}

static void arm_timer(struct gate *g, uint64_t ns)
{
	if (g->loop != NULL)
		loop_timer_set(&g->timer, g->loop, QB_LOOP_HIGH, ns, g, on_timer);
}

/* A frame is heard just before it is queued, so one more burst follows the last one that is heard. */
static void on_timer(void *data)
{
	struct gate *g = data;
	bool sends;

	if (g->state != GATE_OPEN)
		return;
	sends = take_heard(g);
	burst(g);
	if (!sends)
		start_listening(g);
	arm_timer(g, sends ? BURST_NS : SILENT_BURST_NS);
}

static int plug_open(struct gate *g, const struct permit *p)
{
	if (!permit_live(p, now_boot_ns()))
		return -EPERM;
	if (g->state == GATE_CLOSED || (g->ports == 0 && !g->had_port))
		return -EINVAL;
	g->ticket = *p;
	g->state = GATE_OPEN;
	burst(g);
	arm_timer(g, BURST_NS);
	return 0;
}

static void plug_shut(struct gate *g)
{
	if (g->state == GATE_CLOSED)
		return;
	leave_open(g);
	g->state = GATE_CLOSED;
	renew(g); /* failed: plugged, or down; hold() tries again */
}

static enum gate_state plug_state(const struct gate *g)
{
	if (g->state == GATE_OPEN && !ticket_live(g))
		return GATE_HOLDING;
	return g->state;
}

static void plug_stats(const struct gate *g, struct gate_stats *out)
{
	memset(out, 0, sizeof(*out));
	for (unsigned int i = 0; i < g->ports; i++)
		plug_port_stats(&g->port[i], out);
}

static void plug_network(struct gate *g, struct gate_network *out)
{
	net_watch_report(g->watch, out);
}

static void plug_recheck(struct gate *g)
{
	net_watch_hurry(g->watch);
}

const struct gate_ops gate_plug_ops = {
	.name = "plug",
	.create = plug_create,
	.guest_fd = plug_guest_fd,
	.set_nics = gate_fixed_nics,
	.attach = plug_attach,
	.hold = plug_hold,
	.barrier = plug_barrier,
	.segments = plug_segments,
	.put = plug_put,
	.announce = gate_announce_nothing,
	.give = gate_give_nothing,
	.pausing = gate_never_stops,
	.release = plug_release,
	.open = plug_open,
	.shut = plug_shut,
	.state = plug_state,
	.stats = plug_stats,
	.network = plug_network,
	.recheck = plug_recheck,
	.try_paths = gate_try_nothing,
	.destroy = plug_destroy,
};

#endif /* HAVE_LIBNL_ROUTE */
