/* SPDX-License-Identifier: GPL-2.0-or-later */
/* net_watch.c - see net_watch.h. */
#include "net_watch.h"

#include <netinet/ether.h>
#include <pthread.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net_check.h"
#include "thread.h"
#include "util.h"

#define CHECK_MS 1000
/* A fault counts at once, and ends after so many good checks: a flapping link stays bad. */
#define GOOD_CHECKS 3
/* A check that has not returned for so long is a fault itself. */
#define STUCK_MS 60000

struct net_watch {
	const char *vm;
	bool cleared; /* a guest may be running: the loop does no check */

	/* The checking thread's. */
	struct net_check check;
	unsigned int good; /* checks in a row */
	bool was_good;

	struct worker worker; /* its lock is for the rest */
	struct guest_vifs new_vifs;
	struct nic_ips ips[VM_NICS_MAX];
	char repaired[NET_LINE_BYTES]; /* to be logged */
	uint64_t checked_ns;
	struct gate_network now;
};

/* ---- the checking thread ---- */

static struct gate_card describe(const struct net_check *c, unsigned int index)
{
	const struct net_card *k = &c->card[index];
	const struct link *br = links_find(&c->links, k->path.bridge);
	struct gate_card card = {
		.nic[MAC_BYTES - 1] = (uint8_t)(index + 1),
		.vlan = k->nic.vlan,
		.has_uplink = k->path.uplink[0] != '\0',
		.has_gateway = k->nic.gateway[0] != 0,
		.has_filter = k->nic.filter[0] != '\0',
	};
	struct ether_addr mac;

	if (ether_aton_r(k->nic.mac, &mac) != NULL)
		memcpy(card.nic, mac.ether_addr_octet, MAC_BYTES);
	if (br != NULL)
		memcpy(card.host, br->mac, MAC_BYTES);
	if (k->tap != NULL)
		memcpy(card.prober, k->tap->prober, MAC_BYTES);
	snprintf(card.bridge, sizeof(card.bridge), "%s", k->path.bridge);
	return card;
}

static void check(struct net_watch *w)
{
	const char *why;

	pthread_mutex_lock(&w->worker.lock);
	for (unsigned int i = 0; i < w->new_vifs.n; i++)
		net_check_vif(&w->check, i, w->new_vifs.vif[i].name);
	w->new_vifs.n = 0;
	for (unsigned int i = 0; i < w->check.cards; i++)
		net_check_ips(&w->check, i, &w->ips[i]);
	pthread_mutex_unlock(&w->worker.lock);

	why = net_check_run(&w->check);
	w->good = why[0] == '\0' ? w->good + 1 : 0;

	pthread_mutex_lock(&w->worker.lock);
	if (w->check.repaired[0] != '\0') {
		snprintf(w->repaired, sizeof(w->repaired), "%s", w->check.repaired);
		w->now.recoveries++;
	}
	if (w->good == 0 || w->good >= GOOD_CHECKS || !w->was_good) {
		w->now.recoveries += w->good > 0 && w->now.why[0] != '\0';
		snprintf(w->now.why, sizeof(w->now.why), "%s", why);
		w->now.unsure = w->check.unsure;
		w->now.local = w->check.local;
	}
	w->now.cards = w->check.cards;
	for (unsigned int i = 0; i < w->check.cards; i++)
		w->now.card[i] = describe(&w->check, i);
	w->checked_ns = now_mono_ns();
	pthread_mutex_unlock(&w->worker.lock);
	w->was_good |= w->good > 0;
}

static void run(void *ctx)
{
	struct net_watch *w = ctx;

	while (worker_rest(&w->worker, CHECK_MS))
		check(w);
}

/* ---- the loop's thread ---- */

struct net_watch *net_watch_new(const char *vm)
{
	struct net_watch *w = calloc(1, sizeof(*w));

	if (w == NULL)
		return NULL;
	w->vm = vm;
	return w;
}

void net_watch_add(struct net_watch *w, const struct vm_nic *nic, struct tap *tap)
{
	net_check_add(&w->check, nic, tap);
}

bool net_watch_clear(struct net_watch *w)
{
	if (!worker_stop_if_resting(&w->worker))
		return false;
	w->was_good = false;
	w->cleared = true;
	w->checked_ns = now_mono_ns();
	net_check_fini(&w->check);
	memset(&w->check, 0, sizeof(w->check));
	return true;
}

void net_watch_hurry(struct net_watch *w)
{
	worker_wake(&w->worker);
}

void net_watch_vifs(struct net_watch *w, const struct guest_vifs *vifs)
{
	pthread_mutex_lock(&w->worker.lock);
	w->new_vifs = *vifs;
	pthread_mutex_unlock(&w->worker.lock);
}

void net_watch_ips(struct net_watch *w, unsigned int card, const struct nic_ips *ips)
{
	if (memcmp(&w->ips[card], ips, sizeof(*ips)) == 0) /* only this thread writes them */
		return;
	pthread_mutex_lock(&w->worker.lock);
	w->ips[card] = *ips;
	pthread_mutex_unlock(&w->worker.lock);
	net_watch_hurry(w);
}

/* Without a thread, the next report checks and tries again. */
static void start(struct net_watch *w)
{
	if (!w->cleared)
		check(w);
	w->cleared = false;
	if (worker_start(&w->worker, run, w) == 0)
		pthread_setname_np(w->worker.thread, "network");
}

void net_watch_report(struct net_watch *w, struct gate_network *out)
{
	char repaired[NET_LINE_BYTES];
	bool stuck;

	if (!w->worker.started && (w->check.cards > 0 || w->cleared))
		start(w);
	pthread_mutex_lock(&w->worker.lock);
	*out = w->now;
	stuck = w->worker.started && now_mono_ns() - w->checked_ns > STUCK_MS * NS_PER_MS;
	snprintf(repaired, sizeof(repaired), "%s", w->repaired);
	w->repaired[0] = '\0';
	pthread_mutex_unlock(&w->worker.lock);
	out->unsure |= stuck;
	out->local &= !stuck;
	if (stuck)
		strcpy(out->why, "the network check hangs: see whether 'ip link' hangs too");
	if (repaired[0] != '\0')
		qb_log(LOG_WARNING, "%s: network repaired: %s", w->vm, repaired);
}

void net_watch_free(struct net_watch *w)
{
	if (w == NULL)
		return;
	worker_stop(&w->worker, WORKER_FOREVER);
	net_check_fini(&w->check);
	free(w);
}
