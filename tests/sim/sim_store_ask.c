/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sim_store_ask.c - a store's process and its control socket, behind store_process.h and
 * store_ask.h: each connection has a thread, which answers in its own time. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sim_guest.h"
#include "sim_store.h"
#include "store_ask.h"
#include "store_process.h"
#include "util.h"

#define QUESTIONS_MAX STORE_ASK_QUESTIONS_MAX

struct store_process {
	struct store_process *next;
	struct store_process_start s;
	struct store *store;
	bool freed;
};

struct question {
	char line[16];
	uint64_t n, asked_at;
	store_answer answer;
	void *ctx;
	int rc;
	char text[80];
};

/* Kept until the schedule ends, as connections are (sim_net.h). */
struct store_ask {
	struct store_ask *next;
	struct store *store;
	unsigned int life;
	void (*lost)(void *ctx, const char *why);
	void *ctx;
	bool closed, serving, full;
	struct question queue[QUESTIONS_MAX]; /* a ring */
	unsigned int asked, served, told;
};

static struct store_ask *asks;
static struct store_process *processes;

static bool fails(void)
{
	return world.faults && one_in(world.k.store_fails);
}

/* ---- the process ---- */

static void begin(void *data, uint64_t arg)
{
	struct store_process *p = data;

	(void)arg;
	if (p->freed)
		return;
	if (fails()) {
		p->s.ended(p->s.ctx, "the model of a store did not start");
		return;
	}
	say("%s: its store starts", p->store->n->name);
	store_start(p->store, p->s.epoch);
	p->s.ready(p->s.ctx);
}

int store_process_start(struct store_process **out,
			const struct store_process_start *s, char *err,
			size_t err_bytes)
{
	struct node *n = node_of_loop(s->loop);
	struct store_process *p;

	if (effect(n) && fails())
		return set_err(err, err_bytes, -EIO, "no store today");
	p = calloc(1, sizeof(*p));
	if (p == NULL)
		abort();
	p->next = processes;
	processes = p;
	p->s = *s;
	p->store = &stores[n->id];
	*out = p;
	if (n->crashed)
		return 0;
	if (p->store->up)
		violate("store: %s starts a second one", n->name);
	world_at(rnd_delay(10 * world.k.store_ns), n, begin, p, 0);
	return 0;
}

pid_t store_process_pid(const struct store_process *p)
{
	(void)p;
	return 0;
}

void store_process_free(struct store_process *p)
{
	if (p == NULL)
		return;
	p->freed = true;
	if (!p->store->n->crashed) /* else its end is the kernel's business */
		store_dies(p->store);
}

static void tell_end(void *data, uint64_t arg)
{
	struct store_process *p = data;

	(void)arg;
	if (!p->freed)
		p->s.ended(p->s.ctx, "it was killed");
}

static void crash(struct store *s)
{
	struct node *n = s->n;

	world.n->store_deaths++;
	say("%s: its store dies", n->name);
	store_dies(s);
	for (struct store_process *p = processes; p != NULL; p = p->next)
		if (p->store == s && !p->freed)
			world_at(rnd_delay(world.k.job_ns), n, tell_end, p, 0);
}

void store_trouble(struct node *n)
{
	struct store *s = &stores[n->id];
	uint64_t ns = rnd(one_in(2) ? 10 * SEC : 300 * MS);

	if (!s->up || n->vm == NULL || s->hung_until > world.now)
		return;
	switch (rnd(3)) {
	case 0: crash(s); break;
	case 1:
		/* A backup's is given up some time, however long it would be. */
		if (s->mode == STORE_BACKUP && one_in(3))
			ns = FOR_EVER;
		s->disk_hangs = one_in(2);
		say("%s: its %s hangs%s", n->name, s->disk_hangs ? "disk" : "store",
		    ns == FOR_EVER ? " for ever" : "");
		s->hung_since = world.now;
		s->hung_until = world.now + ns;
		break;
	default:
		say("%s: its journal is full", n->name);
		s->failing_until = world.now + ns;
	}
}

/* ---- the control socket ---- */

static int do_it(struct store *s, struct question *q)
{
	if (strcmp(q->line, "seal") == 0)
		return store_seal(s, q->n);
	if (strcmp(q->line, "seal-last") == 0) {
		s->open.flushed = true;
		return store_seal(s, q->n);
	}
	if (strcmp(q->line, "mark-last") == 0)
		return 0; /* the model has no lineage */
	if (strcmp(q->line, "commit") == 0)
		return store_commit(s, q->n);
	if (strcmp(q->line, "await") == 0)
		return store_journalled(s, q->n);
	if (strcmp(q->line, "takeover") == 0)
		return store_takeover(s, q->n);
	if (strcmp(q->line, "through") == 0)
		return store_through(s);
	if (strcmp(q->line, "discard") == 0)
		return store_discard(s);
	if (strcmp(q->line, "hold") == 0)
		s->mode = s->mode == STORE_THROUGH ? STORE_HELD : s->mode;
	else if (strcmp(q->line, "status") == 0)
		snprintf(q->text, sizeof(q->text), "mode=%s disks=%s whole=%s differs=0",
			 s->mode == STORE_THROUGH ? "through" : "held",
			 store_failing(s) ? "failing" : "good",
			 s->whole ? "yes" : "no");
	else if (strcmp(q->line, "sync") == 0)
		store_sync(s);
	else if (strcmp(q->line, "prove") == 0)
		snprintf(q->text, sizeof(q->text), "proof=%s",
			 proof_result_to_str(store_failing(s) ? PROOF_FAILED : PROOF_GOOD));
	else if (strcmp(q->line, "waits") == 0)
		snprintf(q->text, sizeof(q->text), "disk_ms=%" PRIu64,
			 s->hung_until > world.now ? (world.now - s->hung_since) / MS : 0);
	else if (strncmp(q->line, "valve ", 6) != 0 && strcmp(q->line, "rest") != 0)
		violate("store: %s asks it for \"%s\"", s->n->name, q->line);
	return 0;
}

static void tell(void *data, uint64_t arg)
{
	struct store_ask *a = data;
	struct question q = a->queue[a->told % QUESTIONS_MAX];

	(void)arg;
	if (a->closed)
		return;
	a->told++;
	if (q.answer != NULL)
		q.answer(q.ctx, q.rc < 0 ? -EIO : 0, q.text);
}

static void serve(void *data, uint64_t life);

static void serve_later(struct store_ask *a)
{
	if (a->serving || a->served == a->asked || !a->store->up)
		return;
	a->serving = true;
	store_at(a->store, rnd_delay(world.k.store_ns), serve, a);
}

static void serve(void *data, uint64_t life)
{
	struct store_ask *a = data;
	struct question *q = &a->queue[a->served % QUESTIONS_MAX];

	if (!(a->store->disk_hangs && strcmp(q->line, "waits") == 0 &&
	      a->store->up && a->store->life == life) &&
	    !store_acts(a->store, life, serve, a))
		return;
	q->rc = do_it(a->store, q);
	a->serving = false;
	if (q->rc == -EAGAIN)
		return; /* store_news() */
	say("%s: store: %s %" PRIu64 ": %s", a->store->n->name, q->line, q->n,
	    q->rc < 0 ? strerror(-q->rc) : "ok");
	if (q->rc < 0)
		snprintf(q->text, sizeof(q->text), "%s", strerror(-q->rc));
	a->served++;
	world_at(rnd_delay(world.k.job_ns), a->store->n, tell, a, 0);
	serve_later(a);
}

int store_ask_open(struct store_ask **out, qb_loop_t *loop, const char *path,
		   void (*lost)(void *ctx, const char *why), void *ctx)
{
	struct node *n = node_of_loop(loop);
	struct store_ask *a;

	(void)path;
	if (!stores[n->id].up)
		return -ECONNREFUSED;
	a = calloc(1, sizeof(*a));
	if (a == NULL)
		abort();
	a->next = asks;
	asks = a;
	a->store = &stores[n->id];
	a->life = a->store->life;
	a->lost = lost;
	a->ctx = ctx;
	*out = a;
	return 0;
}

void store_ask_close(struct store_ask *a)
{
	if (a != NULL)
		a->closed = true;
}

static void tell_lost(void *data, uint64_t arg)
{
	struct store_ask *a = data;

	(void)arg;
	if (a->closed)
		return;
	if (a->told != a->served) /* what was written before that is read first */
		world_at(MS / 10, a->store->n, tell_lost, a, 0);
	else
		a->lost(a->ctx, "the store has closed its control socket");
}

void store_ask_number(struct store_ask *a, const char *line, uint64_t n,
		      store_answer answer, void *ctx)
{
	struct question *q = &a->queue[a->asked % QUESTIONS_MAX];

	if (a->closed)
		violate("store: %s is asked on a closed socket", line);
	if (!effect(a->store->n) || a->full)
		return;
	if (a->asked - a->told == QUESTIONS_MAX) {
		a->full = true;
		world_at(0, a->store->n, tell_lost, a, 0);
		return;
	}
	memset(q, 0, sizeof(*q));
	snprintf(q->line, sizeof(q->line), "%s", line);
	q->n = n;
	q->asked_at = world.now;
	q->answer = answer;
	q->ctx = ctx;
	a->asked++;
	if (a->store->life == a->life)
		serve_later(a);
}

void store_ask(struct store_ask *a, const char *line, store_answer answer, void *ctx)
{
	const struct node *n = a->store->n;

	/* Writing through again would end the link to the backup. */
	if (strcmp(line, "hold") == 0 && !n->crashed && n->driver->phase != G_SUSPENDING)
		violate("store: %s holds the writes for a pause that has not begun", n->name);
	store_ask_number(a, line, 0, answer, ctx);
}

/* No schedule attaches a disk. */
void store_ask_files(struct store_ask *a, const char *line, const int *fd, size_t fds,
		     store_answer answer, void *ctx)
{
	(void)fd;
	(void)fds;
	store_ask(a, line, answer, ctx);
}

int store_ask_to_share(struct store_ask *a, store_answer answer, void *ctx)
{
	(void)answer;
	(void)ctx;
	a->store->count = 1;
	return 0;
}

uint64_t store_ask_count(const struct store_ask *a)
{
	return a->store->count;
}

void store_ask_note_pause(struct store_ask *a, bool paused)
{
	a->store->is_told_of_pause = paused;
}

struct store_page *store_ask_page(__attribute__((unused)) const struct store_ask *a)
{
	return NULL; /* its guests read nothing */
}

uint64_t store_ask_waits_ns(const struct store_ask *a)
{
	return a->told == a->asked ?
		       0 :
		       world.now - a->queue[a->told % QUESTIONS_MAX].asked_at + 1;
}

void store_news(struct store *s)
{
	for (struct store_ask *a = asks; a != NULL; a = a->next)
		if (a->store == s && a->life == s->life)
			serve_later(a);
	if (s->served != NULL)
		link_wake(s->served);
}

void store_asks_lost(struct store *s)
{
	for (struct store_ask *a = asks; a != NULL; a = a->next)
		if (a->store == s && a->life == s->life && !a->closed)
			world_at(rnd_delay(world.k.job_ns), s->n, tell_lost, a, 0);
}

void store_asks_clear(void)
{
	while (asks != NULL) {
		struct store_ask *a = asks;

		asks = a->next;
		free(a);
	}
	while (processes != NULL) {
		struct store_process *p = processes;

		processes = p->next;
		free(p);
	}
}
