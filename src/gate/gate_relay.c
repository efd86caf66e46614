/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * gate_relay.c - the gate for guests whose network device is a datagram socket.
 *
 *   card (QEMU) <--AF_UNIX datagrams--> remusd <--> TAP <--> bridge
 *   card (QEMU) <--   packet_socket.h  --> queue  <--> TAP <--> bridge
 *
 * Each card has a socket and a TAP of its own (struct port); the queue between them
 * is one (gate_core.h).  Nothing but this process joins the two sides, and a TAP is
 * not persistent: killed, the interface is gone; stopped or hung, nobody moves a
 * frame (S7).
 *
 * How much waits where: each socket takes SOCKET_BYTES, the queue queue_bytes.
 * Beyond that the guest's card (QEMU) sees a full socket, and waits.
 *
 * The TAP when it is full: a frame whose permit has come but which the kernel
 * refuses (ENOBUFS, EAGAIN, interface down) is dropped and counted, as a
 * network card does; it is not kept, so that order needs no second watermark.
 * Losing a frame is safe, a late or doubled one would not be.
 *
 * A ticket's clock is read before every single packet.  What remains is a stop
 * of the whole process between that look and the write() after it: at most
 * one packet, already under way when the ticket was good.
 *
 * Work per call is bounded by RELAY_SLICE, so that a flood delays neither heartbeats nor a pause.
 */
#include <errno.h>
#include <net/if.h>
#include <poll.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "gate_relay_priv.h"
#include "util.h"

#define CHECK_NS 100000000u  /* how soon an idle gate notices a dead ticket */
/* More work than a full socket holds. */
#define SOCKET_WORK (SOCKET_BYTES / 64 * gate_work(0))

/* A frame beyond the NIC's limit is dropped, as libvirt does with a guest's output. */
bool relay_is_in_limit(struct port *p, unsigned int way, size_t len)
{
	uint64_t now;

	if (p->limit[way].per_s == 0)
		return true;
	now = now_mono_ns();
	if (rate_wait_ns(&p->limit[way], p->paid_ns[way], now) != 0)
		return false;
	p->paid_ns[way] = rate_charge(&p->limit[way], p->paid_ns[way], len, now);
	return true;
}

bool relay_is_whole(struct port *p)
{
	if (p->tap.offload && !p->whole && p->guests >= 0)
		p->whole = packet_mode_get(p->guests) == PACKETS_WHOLE;
	return p->whole;
}

static uint64_t clock_ns(void *ctx)
{
	(void)ctx;
	return now_boot_ns();
}

static const struct gate_core_ops core_ops = {
	.emit = relay_emit,
	.now_boot_ns = clock_ns,
	.slice = RELAY_SLICE,
};

static int watch_tap(struct port *p)
{
	int rc;

	if (p->tap_watched)
		qb_loop_poll_del(p->gate->loop, p->tap.fd);
	rc = qb_loop_poll_add(p->gate->loop, QB_LOOP_MED, p->tap.fd, POLLIN, p, relay_on_tap);
	p->tap_watched = rc == 0;
	return rc;
}

/* A descriptor that epoll got while its TAP was deleted never wakes the loop, even once the TAP is
 * back: tun_chr_poll() in drivers/net/tun.c returns before poll_wait().  So each repair is followed
 * by a new registration. */
static void relay_network(struct gate *g, struct gate_network *out)
{
	bool repaired, usable;

	relay_follow_ips(g);
	net_watch_report(g->watch, out);
	repaired = out->recoveries != g->recoveries;
	usable = repaired || out->why[0] == '\0';
	g->recoveries = out->recoveries;
	for (unsigned int i = 0; usable && i < g->ports; i++) {
		struct port *p = g->port[i];
		int rc = p->tap_watched && !repaired ? 0 : watch_tap(p);

		if (rc < 0)
			set_err(out->why, sizeof(out->why), rc, "tap '%s': cannot poll it: %s",
				p->tap.name, strerror(-rc));
	}
	relay_probe_gateways(g, out);
}

/* ---- life ---- */

static void drop_pair(struct port *p)
{
	if (p->ours < 0)
		return;
	qb_loop_poll_del(p->gate->loop, p->ours);
	close(p->ours);
	close(p->guests);
	p->ours = p->guests = -1;
	p->whole = false;
}

/* Its TAP stays open. */
static void free_port(struct port *p)
{
	drop_pair(p);
	if (p->tap_watched)
		qb_loop_poll_del(p->gate->loop, p->tap.fd);
	segments_free(p->late);
	free(p);
}

static void relay_destroy(struct gate *g)
{
	if (g == NULL)
		return;
	loop_timer_cancel(&g->timer);
	loop_timer_cancel(&g->next_slice);
	net_watch_free(g->watch);
	for (unsigned int i = 0; i < g->ports; i++) {
		struct tap tap = g->port[i]->tap;

		free_port(g->port[i]);
		tap_close(&tap);
	}
	tap_worker_fini(&g->worker);
	gate_core_fini(&g->core);
	free(g);
}

/* What *out has after a failure, free_port() gives back. */
static int open_port(struct gate *g, const struct tap *tap, struct port **out, char *err,
		     size_t err_bytes)
{
	struct port *p = *out = malloc(sizeof(*p));
	int rc;

	if (p != NULL)
		*p = (struct port){
			.gate = g, .card = GATE_NO_CARD, .ours = -1, .guests = -1,
			.tap = *tap, .late = segments_new()
		};
	if (p == NULL || p->late == NULL)
		return set_err(err, err_bytes, -ENOMEM, "gate of %s: out of memory",
			       g->core.vm);
	rc = watch_tap(p);
	if (rc < 0)
		return set_err(err, err_bytes, rc, "tap '%s': cannot poll it: %s",
			       tap->name, strerror(-rc));
	return 0;
}

static struct port *find_port(const struct gate *g, const char *tap)
{
	for (unsigned int i = 0; i < g->ports; i++)
		if (strcmp(g->port[i]->tap.name, tap) == 0)
			return g->port[i];
	return NULL;
}

static int open_taps(struct gate *g, const struct vm_nic *nic, unsigned int nics, bool blocks,
		     char *err, size_t err_bytes)
{
	struct vm_nic fresh[VM_NICS_MAX] = { 0 };
	unsigned int n = 0;

	for (unsigned int i = 0; i < nics; i++)
		if (find_port(g, nic[i].tap) == NULL)
			fresh[n++] = nic[i];
	return tap_worker_open(&g->worker, fresh, n, blocks, err, err_bytes);
}

/* port[i] becomes that of nic[i]: the gate's, or a new one whose card is GATE_NO_CARD.  The watch
 * is left without a thread, which would use the TAPs that go. */
static int open_ports(struct gate *g, const struct vm_nic *nic, unsigned int nics, bool first,
		      struct port *port[VM_NICS_MAX], char *err, size_t err_bytes)
{
	const struct tap *tap = g->worker.tap;
	int rc = open_taps(g, nic, nics, first, err, err_bytes);

	for (unsigned int i = 0; i < nics && rc == 0; i++) {
		port[i] = find_port(g, nic[i].tap);
		if (port[i] == NULL)
			rc = open_port(g, tap++, &port[i], err, err_bytes);
	}
	if (rc == 0 && !first && !net_watch_clear(g->watch))
		rc = -EINPROGRESS;
	for (unsigned int i = 0; i < nics && rc < 0; i++)
		if (port[i] != NULL && port[i]->card == GATE_NO_CARD)
			free_port(port[i]);
	return rc;
}

static int set_ports(struct gate *g, const struct vm_nic *nic, unsigned int nics, bool first,
		     char *err, size_t err_bytes)
{
	struct port *port[VM_NICS_MAX] = { NULL };
	struct tap gone[VM_NICS_MAX] = { 0 };
	unsigned int to[GATE_NO_CARD + 1], n = 0;
	int rc = open_ports(g, nic, nics, first, port, err, err_bytes);

	if (rc != 0)
		return rc;
	for (unsigned int i = 0; i <= GATE_NO_CARD; i++)
		to[i] = GATE_NO_CARD;
	for (unsigned int i = 0; i < nics; i++) {
		if (port[i]->card != GATE_NO_CARD)
			to[port[i]->card] = i;
		port[i]->card = i;
		if (memcmp(port[i]->gateway, nic[i].gateway, sizeof(nic[i].gateway)) != 0)
			port[i]->unanswered = 0;
		memcpy(port[i]->gateway, nic[i].gateway, sizeof(nic[i].gateway));
		memcpy(port[i]->limit, nic[i].limit, sizeof(nic[i].limit));
		port[i]->learning = nwfilter_learning(&nic[i]);
		net_watch_add(g->watch, &nic[i], &port[i]->tap);
	}
	for (unsigned int i = 0; i < g->ports; i++)
		if (to[i] == GATE_NO_CARD) {
			gone[n++] = g->port[i]->tap;
			relay_forget_ips(g->port[i]);
			free_port(g->port[i]);
		}
	tap_worker_exchange(&g->worker, gone, n);
	memcpy(g->port, port, sizeof(port));
	g->ports = nics;
	gate_core_set_cards(&g->core, nic, nics, to);
	return 0;
}

static int relay_set_nics(struct gate *g, const struct vm_nic *nic, unsigned int nics, char *err,
			  size_t err_bytes)
{
	return set_ports(g, nic, nics, false, err, err_bytes);
}

static int relay_create(struct gate **out, const struct gate_config *cfg,
			qb_loop_t *loop, char *err, size_t err_bytes)
{
	struct gate *g = calloc(1, sizeof(*g));
	int rc;

	*out = NULL;
	if (g == NULL)
		return set_err(err, err_bytes, -ENOMEM, "gate of %s: out of memory",
			       cfg->vm);
	g->loop = loop;
	g->watchers = cfg->watchers;
	rc = gate_core_init(&g->core, cfg, &core_ops, g, err, err_bytes);
	if (rc == 0 && (g->watch = net_watch_new(g->core.vm)) == NULL)
		rc = set_err(err, err_bytes, -ENOMEM, "gate of %s: out of memory", cfg->vm);
	if (g->watchers.addresses != NULL) /* of a preserved guest */
		g->worker.ips = g->watchers.addresses->ips;
	if (rc == 0)
		rc = set_ports(g, cfg->nic, cfg->nics, true, err, err_bytes);
	g->worker.ips = (struct guest_ips){ 0 };
	if (rc < 0) {
		relay_destroy(g);
		return rc;
	}
	set_err(err, err_bytes, 0, "%s", "");
	*out = g;
	return 0;
}

static int relay_attach(struct gate *g, const struct guest_vifs *vifs, char *err,
		size_t err_bytes)
{
	(void)g;
	return set_err(err, err_bytes, -EOPNOTSUPP, "gate relay cannot hold "
		       "the output of '%s'", vifs->vif[0].name);
}

static int relay_guest_fd(struct gate *g, unsigned int card)
{
	struct port *p = card < g->ports ? g->port[card] : NULL;
	int sv[2], rc;

	if (p == NULL)
		return -EINVAL;
	drop_pair(p);
	segments_clear(p->late); /* another guest */
	if (socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0,
		       sv) < 0)
		return -errno;
	relay_set_buffer(p, sv[0], SOCKET_BYTES);
	relay_set_buffer(p, sv[1], SOCKET_BYTES);
	rc = qb_loop_poll_add(g->loop, QB_LOOP_MED, sv[0], POLLIN, p, relay_on_guest);
	if (rc < 0) {
		close(sv[0]);
		close(sv[1]);
		return rc;
	}
	p->ours = sv[0];
	p->guests = sv[1];
	p->stopped = false;
	if (p->tap.offload)
		packet_mode_set(p->guests, PACKETS_OFFERED);
	return p->guests;
}

/* ---- states ---- */

static void relay_hold(struct gate *g, uint64_t epoch)
{
	gate_core_hold(&g->core, epoch);
	relay_follow_queue(g);
}

static int relay_barrier(struct gate *g, uint64_t epoch)
{
	int rc;

	for (unsigned int i = 0; i < g->ports; i++) {
		rc = relay_take(g->port[i], RELAY_SLICE);
		if (rc == 0)
			continue;
		qb_log(LOG_ERR, "%s: gate: barrier: the guest's output for '%s' "
		       "cannot be read: %s", g->core.vm,
		       g->port[i]->tap.name, strerror(-rc));
		return rc;
	}
	rc = gate_core_barrier(&g->core, epoch);
	relay_follow_queue(g);
	return rc;
}

static void relay_segments(const struct gate *g, uint64_t epoch,
			   struct segments *out)
{
	gate_core_segments(&g->core, epoch, out);
}

static void relay_put(struct gate *g, const void *frame, size_t len)
{
	gate_core_put(&g->core, frame, len);
}

static int relay_release(struct gate *g, const struct permit *p)
{
	int n = gate_core_release(&g->core, p);

	relay_follow_queue(g);
	return n;
}

static void on_timer(void *data);

static void arm_timer(struct gate *g)
{
	if (!loop_timer_armed(&g->timer))
		loop_timer_set(&g->timer, g->loop, QB_LOOP_MED, CHECK_NS, g, on_timer);
}

/* An idle gate must not go on calling itself open; passing nothing is how it
 * finds out. */
static void on_timer(void *data)
{
	struct gate *g = data;

	gate_core_pass(&g->core);
	relay_follow_queue(g);
	if (g->core.state == GATE_OPEN)
		arm_timer(g);
}

static int relay_open(struct gate *g, const struct permit *p)
{
	int rc = gate_core_open(&g->core, p);

	if (rc < 0)
		return rc;
	arm_timer(g);
	relay_follow_queue(g);
	/* It runs; before, its cards would not have taken them in. */
	for (unsigned int i = 0; i < g->ports; i++)
		segments_drain(g->port[i]->late, now_boot_ns(), relay_send_inbound,
			       g->port[i]);
	return 0;
}

static void relay_shut(struct gate *g)
{
	gate_core_shut(&g->core);
	for (unsigned int i = 0; i < g->ports; i++)
		relay_take(g->port[i], SOCKET_WORK); /* CLOSED: counted as dropped */
	relay_follow_queue(g);
}

static enum gate_state relay_state(const struct gate *g)
{
	return gate_core_state(&g->core);
}

static void relay_stats(const struct gate *g, struct gate_stats *out)
{
	gate_core_stats(&g->core, out);
}

static void relay_recheck(struct gate *g)
{
	relay_follow_ips(g);
	net_watch_hurry(g->watch);
}

const struct gate_ops gate_relay_ops = {
	.name = "relay",
	.create = relay_create,
	.guest_fd = relay_guest_fd,
	.set_nics = relay_set_nics,
	.attach = relay_attach,
	.hold = relay_hold,
	.barrier = relay_barrier,
	.segments = relay_segments,
	.put = relay_put,
	.announce = relay_announce,
	.pausing = relay_pausing,
	.give = relay_give,
	.release = relay_release,
	.open = relay_open,
	.shut = relay_shut,
	.state = relay_state,
	.stats = relay_stats,
	.network = relay_network,
	.recheck = relay_recheck,
	.try_paths = relay_try_paths,
	.destroy = relay_destroy,
};
