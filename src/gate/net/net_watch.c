/* SPDX-License-Identifier: GPL-2.0-or-later */
/* net_watch.c - see net_watch.h. */
#include "net_watch.h"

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
	pthread_t thread;
	bool started;
	bool cleared; /* a guest may be running: the loop does no check */

	/* The checking thread's. */
	struct net_check check;
	unsigned int good; /* checks in a row */
	bool was_good;

	pthread_mutex_t lock; /* for the rest */
	pthread_cond_t wake;
	bool stop, checking;
	char new_vif[IFNAMSIZ];
	char repaired[NET_LINE_BYTES]; /* to be logged */
	uint64_t checked_ns;
	struct gate_network now;
};

/* ---- the checking thread ---- */

static void check(struct net_watch *w)
{
	const char *why;

	pthread_mutex_lock(&w->lock);
	if (w->new_vif[0] != '\0')
		net_check_vif(&w->check, w->new_vif);
	w->new_vif[0] = '\0';
	pthread_mutex_unlock(&w->lock);

	why = net_check_run(&w->check);
	w->good = why[0] == '\0' ? w->good + 1 : 0;

	pthread_mutex_lock(&w->lock);
	if (w->check.repaired[0] != '\0') {
		snprintf(w->repaired, sizeof(w->repaired), "%s", w->check.repaired);
		w->now.recoveries++;
	}
	if (w->good == 0 || w->good >= GOOD_CHECKS || !w->was_good) {
		w->now.recoveries += w->good > 0 && w->now.why[0] != '\0';
		snprintf(w->now.why, sizeof(w->now.why), "%s", why);
	}
	w->checked_ns = now_mono_ns();
	pthread_mutex_unlock(&w->lock);
	w->was_good |= w->good > 0;
}

/* False: it is to stop. */
static bool rest(struct net_watch *w)
{
	uint64_t until_ns = now_mono_ns() + CHECK_MS * NS_PER_MS;
	bool go_on;

	pthread_mutex_lock(&w->lock);
	w->checking = false;
	while (!w->stop && thread_wait_until(&w->wake, &w->lock, until_ns))
		;
	go_on = w->checking = !w->stop;
	pthread_mutex_unlock(&w->lock);
	return go_on;
}

static void *run(void *arg)
{
	while (rest(arg))
		check(arg);
	return NULL;
}

/* ---- the loop's thread ---- */

struct net_watch *net_watch_new(const char *vm)
{
	struct net_watch *w = calloc(1, sizeof(*w));

	if (w == NULL)
		return NULL;
	w->vm = vm;
	pthread_mutex_init(&w->lock, NULL);
	pthread_cond_init(&w->wake, NULL);
	return w;
}

void net_watch_add(struct net_watch *w, const struct vm_nic *nic, struct tap *tap)
{
	net_check_add(&w->check, nic, tap);
}

bool net_watch_clear(struct net_watch *w)
{
	pthread_mutex_lock(&w->lock);
	w->stop = !w->checking;
	pthread_cond_signal(&w->wake);
	pthread_mutex_unlock(&w->lock);
	if (!w->stop)
		return false;
	if (w->started)
		pthread_join(w->thread, NULL);
	w->started = w->stop = w->was_good = false;
	w->cleared = true;
	w->checked_ns = now_mono_ns();
	net_check_fini(&w->check);
	memset(&w->check, 0, sizeof(w->check));
	return true;
}

void net_watch_vif(struct net_watch *w, const char *name)
{
	pthread_mutex_lock(&w->lock);
	snprintf(w->new_vif, sizeof(w->new_vif), "%s", name);
	pthread_mutex_unlock(&w->lock);
}

/* Without a thread, the next report checks and tries again. */
static void start(struct net_watch *w)
{
	if (!w->cleared)
		check(w);
	w->cleared = false;
	w->started = thread_start(&w->thread, run, w) == 0;
	if (w->started)
		pthread_setname_np(w->thread, "network");
}

void net_watch_report(struct net_watch *w, struct gate_network *out)
{
	char repaired[NET_LINE_BYTES];
	bool stuck;

	if (!w->started && (w->check.cards > 0 || w->cleared))
		start(w);
	pthread_mutex_lock(&w->lock);
	*out = w->now;
	stuck = w->started && now_mono_ns() - w->checked_ns > STUCK_MS * NS_PER_MS;
	snprintf(repaired, sizeof(repaired), "%s", w->repaired);
	w->repaired[0] = '\0';
	pthread_mutex_unlock(&w->lock);
	if (stuck)
		strcpy(out->why, "the network check hangs: see whether 'ip link' hangs too");
	if (repaired[0] != '\0')
		qb_log(LOG_WARNING, "%s: network repaired: %s", w->vm, repaired);
}

void net_watch_free(struct net_watch *w)
{
	if (w == NULL)
		return;
	pthread_mutex_lock(&w->lock);
	w->stop = true;
	pthread_cond_signal(&w->wake);
	pthread_mutex_unlock(&w->lock);
	if (w->started)
		pthread_join(w->thread, NULL);
	pthread_cond_destroy(&w->wake);
	pthread_mutex_destroy(&w->lock);
	net_check_fini(&w->check);
	free(w);
}
