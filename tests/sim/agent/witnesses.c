/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witnesses.c - a real witness on each host, as with `witness = nodes`, and the way to it.
 *
 * Nodes reach each other's over corosync's network or the replication link, and the third machine's
 * over the clients' network.  A report that has nothing new costs no message: the board
 * (report_board.h) hands its receipt in, as another remusd of the node would.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "report_board.h"
#include "witness_client.h"
#include "witness_list.h"
#include "witness_priv.h"
#undef EACH_VM

#include "../roster_watch.h"
#include "cluster_world.h"

#define SLOW_SYNC_MS 300
#define DISK_CHECK_MS (4 * SECOND)
#define LEAVE_MS (3 * SECOND)
#define CONNECTIONS 4 /* of one remusd to one witness */

static struct host {
	struct witness_config *config;
	struct witness *witness; /* NULL: it does not run */
	struct ticket_acceptor stored[VMS_MAX];
	enum witness_disk_state disk;
	uint64_t syncs_ms;		     /* that the request under way has waited for */
	unsigned int connections[NODES_MAX]; /* that each node has open */
} hosts[NODES_MAX];
static struct roster_watch rosters[VMS_MAX];
static unsigned int lost_percent;

static struct witness_now now(void)
{
	return (struct witness_now){ now_boot_ms(), DATE_S * SECOND + world.now_ms };
}

static bool reaches(const struct node *n, const struct node *host)
{
	if (host >= world.node + world.nodes)
		return connects(CLIENTS, n, host);
	return connects(RING, n, host) || connects(REPLICATION, n, host);
}

/* ---- its disk ---- */

static struct ticket_acceptor *stored(struct host *h, const char *vm)
{
	return &h->stored[instance_of(vm, world.node)->vm - world.vm];
}

static bool can_store(const struct host *h)
{
	return h->disk != DISK_BROKEN && state_dir_works(&world.node[h - hosts]);
}

static int sync_disk(struct host *h, char *err, size_t err_bytes)
{
	const struct node *n = &world.node[h - hosts];

	if (drive_of(n, STATE_DIR) == DRIVE_HANGS)
		h->syncs_ms += PATIENCE_MS;
	else if (drive_of(n, STATE_DIR) == DRIVE_SLOW)
		h->syncs_ms += n->slow_ms;
	else
		h->syncs_ms += h->disk == DISK_SLOW ? SLOW_SYNC_MS : 1;
	return can_store(h) ? 0 : set_err(err, err_bytes, -EROFS, "the disk fails");
}

bool witness_keeps_up(const struct node *host)
{
	return state_dir_works(host) &&
	       (drive_of(host, STATE_DIR) != DRIVE_SLOW || host->slow_ms < WITNESS_TIMEOUT_MS);
}

struct ticket_acceptor *witness_files(const struct node *host)
{
	return hosts[host - world.node].stored;
}

static int load(void *host, const char *vm, struct ticket_acceptor *a, char *err, size_t err_bytes)
{
	struct ticket_acceptor *s = stored(host, vm);

	if (s->stored.id == 0) {
		s->stored.id = seat_id_from(draw(0, INT64_MAX));
		s->stored.standing = TICKET_LEARNER;
	}
	a->stored = s->stored;
	a->entropy = draw(0, INT64_MAX);
	return sync_disk(host, err, err_bytes);
}

static int save(void *host, const char *vm, const struct ticket_acceptor *a, char *err,
		size_t err_bytes)
{
	int rc = sync_disk(host, err, err_bytes);

	if (rc < 0)
		return rc;
	stored(host, vm)->stored = a->stored;
	if (!roster_watch_stored(&rosters[instance_of(vm, world.node)->vm - world.vm],
				 world.node[(struct host *)host - hosts].name, a))
		violate("roster: that of %s has changed without both majorities", vm);
	return 0;
}

/* The IDs in a roster tell whose it is. */
static void allow_roster(const struct roster *r)
{
	for (size_t k = 0; k < world.vms; k++)
		roster_watch_allow(&rosters[k], &r->now);
}

WRAP(void, roster_found, struct roster *r, const struct voters *v, unsigned int present)
{
	__real_roster_found(r, v, present);
	allow_roster(r);
}

WRAP(void, roster_restrict, struct roster *r, const struct voters *v, unsigned int present)
{
	__real_roster_restrict(r, v, present);
	allow_roster(r);
}

static int note(void *host, const char *vm, const json_t *nodes, char *err, size_t err_bytes)
{
	(void)vm;
	(void)nodes;
	return sync_disk(host, err, err_bytes);
}

/* ---- its life ---- */

void witnesses_begin(void)
{
	memset(rosters, 0, sizeof(rosters));
	lost_percent = 0;
	for (struct host *h = hosts; h < hosts + NODES_MAX; h++)
		*h = (struct host){ .config = h->config };
}

static void recall_vms(struct host *h)
{
	json_t *nodes = must(json_array());

	EACH_NODE(n)
		json_array_append_new(nodes, json_string(n->name));
	EACH_VM(v)
		if (stored(h, v->name)->stored.id != 0) /* a failed disk shows in each answer */
			(void)witness_recall(h->witness, v->name, nodes, now_boot_ms(), NULL, 0);
	json_decref(nodes);
}

void witness_start(const struct node *host)
{
	struct host *h = &hosts[host - world.node];
	const struct witness_disk disk = { .load = load, .save = save, .note = note, .ctx = h };
	char err[256];

	if (!world.witnesses || !host->up || h->witness != NULL)
		return;
	if (h->config == NULL &&
	    witness_config_of_node(&h->config, host->name, "/", err, sizeof(err)) < 0)
		die("%s", err);
	h->config->key.count = VM_KEY_BYTES_MIN;
	if (witness_new(&h->witness, h->config, &disk, now(), err, sizeof(err)) < 0)
		die("%s", err);
	recall_vms(h);
}

void witness_kill(const struct node *host)
{
	witness_free(hosts[host - world.node].witness);
	hosts[host - world.node].witness = NULL;
}

static bool may_exit(const void *host)
{
	const struct witness *w = ((const struct host *)host)->witness;

	return w == NULL || !witness_is_needed(w, now_boot_ms());
}

void witness_stop(struct task *t, const struct node *host)
{
	struct host *h = &hosts[host - world.node];

	oracle_fault(NULL, AGE_WITNESSES_MS);
	if (h->witness != NULL)
		witness_leave(h->witness);
	await(t, may_exit, h, LEAVE_MS);
	witness_kill(host);
}

void witness_set_disk(const struct node *host, enum witness_disk_state state)
{
	hosts[host - world.node].disk = state;
}

void witnesses_lose(unsigned int percent)
{
	lost_percent = percent;
}

void witness_has_stalled(const struct node *host, uint64_t ms)
{
	struct witness *w = hosts[host - world.node].witness;

	if (w == NULL)
		return;
	w->ticked_ms = now_boot_ms() - ms;
	witness_tick(w, now_boot_ms());
}

void witnesses_tick(void)
{
	for (struct host *h = hosts; h < hosts + world.hosts; h++)
		if (h->witness != NULL && world.now_ms % DISK_CHECK_MS == 0)
			witness_disk_checked(h->witness,
					     can_store(h) &&
						     witness_keeps_up(&world.node[h - hosts]));
}

bool witnesses_grant_alone(const struct instance *i)
{
	const struct ticket_acceptor *latest = stored(hosts, i->vm->name);

	for (struct host *h = hosts; h < hosts + world.hosts; h++)
		if (ballot_cmp(&stored(h, i->vm->name)->stored.accepted, &latest->stored.accepted) >
		    0)
			latest = stored(h, i->vm->name);
	return latest->stored.value.state == TICKET_ALONE &&
	       is(latest->stored.value.holder, i->node->name);
}

const struct ticket *witness_ticket_for(const struct instance *i, const struct node *host)
{
	struct host *h = &hosts[host - world.node];

	if (h->witness == nullptr || !reaches(i->node, host))
		return nullptr;
	return &stored(h, i->vm->name)->stored.value;
}

json_t *witness_evidence_for(const struct node *asker, const struct node *host)
{
	const struct witness *w = hosts[host - world.node].witness;

	return w != NULL && reaches(asker, host) ? witness_view(w, "", now_boot_ms()) : NULL;
}

WRAP(void, witness_list_read, struct witness_list *out, const struct vm_config *cfg,
     const char *self)
{
	(void)cfg;
	(void)self;
	for (out->n = 0; out->n < world.hosts; out->n++)
		memcpy(out->witness[out->n].name, world.node[out->n].name,
		       sizeof(world.node->name));
}

/* ---- witness_client.h ---- */

struct witness_client {
	struct instance *instance;
	uint32_t timeout_ms;
};

struct message {
	struct witness_client from;
	pid_t pid;
	unsigned int to;
	const char *path;
	json_t *body; /* the request, and then the answer */
	int rc;
	witness_done done;
	void *ctx;
};

int witness_client_new(struct witness_client **out, const struct witness_client_config *c,
		       qb_loop_t *loop, char *err, size_t err_bytes)
{
	*out = must(malloc(sizeof(**out)));
	**out = (struct witness_client){ (struct instance *)loop, c->timeout_ms };
	return set_err(err, err_bytes, 0, "%s", "");
}

void witness_client_free(struct witness_client *c)
{
	free(c);
}

static void deliver_answer(void *message)
{
	struct message *m = message;

	if (m->from.instance->d.pid == m->pid)
		m->done(m->ctx, m->to, m->rc, m->body, m->rc == 0 ? "" : strerror(-m->rc));
	json_decref(m->body);
	free(m);
}

/* A message crosses as JSON values, unsigned.  Text and signatures would take a third of the time. */
static json_t *in_transit;

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wunused-parameter"
/* NOLINTBEGIN(misc-unused-parameters,readability-non-const-parameter) */

WRAP(int, witness_auth_check, const struct witness_auth *a, const struct witness_key *key,
     const char *method, const char *path, const void *body, size_t bytes)
{
	return 0;
}

WRAP(struct nonces *, nonces_new, void)
{
	return must(malloc(1));
}

WRAP(int, nonces_add, struct nonces *n, const char *nonce, uint64_t now_ms, uint64_t until_ms)
{
	return 0;
}

WRAP(json_t *, witness_json_parse, const char *text, size_t bytes, char *err, size_t err_bytes)
{
	return json_incref(in_transit);
}

WRAP(char *, json_dumps, const json_t *reply, size_t flags)
{
	json_decref(in_transit);
	in_transit = json_incref((json_t *)reply);
	return NULL;
}

/* NOLINTEND(misc-unused-parameters,readability-non-const-parameter) */
#pragma GCC diagnostic pop

static int serve(struct host *h, struct message *m)
{
	struct witness_auth auth = { .time_ms = now().wall_ms };
	struct witness_reply reply;

	snprintf(auth.node, sizeof(auth.node), "%s", m->from.instance->node->name);
	snprintf(auth.witness, sizeof(auth.witness), "%s", h->config->name);
	snprintf(auth.nonce, sizeof(auth.nonce), "%016" PRIx64 "%016" PRIx64, draw(0, INT64_MAX),
		 ++world.serial);	       /* receipts are made from it */
	h->witness->ticked_ms = now_boot_ms(); /* only a frozen host stalls it */
	in_transit = m->body;
	witness_request(h->witness, m->path, &auth, "", 0, now(), &reply);
	m->body = in_transit;
	in_transit = NULL;
	return reply.status == 200 ? 0 : -EBUSY;
}

static bool is_lost(const struct message *m)
{
	return lost_percent != 0 && m->from.instance->node != &world.node[m->to] &&
	       pick(100) < lost_percent;
}

/* On a connection that is open already.  libcurl closes it after the timeout (multi_done() in
 * lib/multi.c), and a new one needs both directions. */
static bool arrives_one_way(const struct node *from, const struct node *host)
{
	unsigned int *open = &hosts[host - world.node].connections[from - world.node];

	if (host >= world.node + world.nodes || *open == 0 ||
	    !(sends(RING, from, host) || sends(REPLICATION, from, host)) || pick(4) != 0)
		return false;
	--*open;
	return true;
}

static void deliver_request(void *message)
{
	struct message *m = message;
	struct host *h = &hosts[m->to];
	const struct node *from = m->from.instance->node, *to = &world.node[m->to];
	bool lost = is_lost(m);

	h->syncs_ms = 0;
	if (reaches(from, to))
		h->connections[from - world.node] = CONNECTIONS * (unsigned int)world.vms;
	if (!lost && (reaches(from, to) || arrives_one_way(from, to)))
		m->rc = h->witness != NULL ? serve(h, m) : -ECONNREFUSED;
	if (lost || !reaches(from, to) || h->syncs_ms >= m->from.timeout_ms)
		m->rc = -ETIMEDOUT;
	event_in(m->rc == -ETIMEDOUT ? m->from.timeout_ms : h->syncs_ms + draw(1, 3),
		 m->from.instance, deliver_answer, m);
}

int witness_client_post(struct witness_client *c, unsigned int witness, const char *path,
			const json_t *body, witness_done done, void *ctx)
{
	struct message *m = must(malloc(sizeof(*m)));

	*m = (struct message){
		*c, c->instance->d.pid, witness, path, json_incref((json_t *)body), 0, done, ctx
	};
	event_in(draw(1, draw(0, 50) == 0 ? 40 : 3), NULL, deliver_request, m);
	return 0;
}

/* ---- report_board.h; run_dir is the VM's name ---- */

struct report_board {
	const struct instance *instance;
	uint64_t receipt[WITNESSES_MAX];
};

int report_board_open(struct report_board **out, const char *run_dir,
		      const struct witness_address witness[WITNESSES_MAX], const char *self)
{
	(void)witness;
	*out = must(calloc(1, sizeof(**out)));
	(*out)->instance = instance_of(run_dir, node_named(self));
	return 0;
}

void report_board_close(struct report_board *b)
{
	free(b);
}

void report_board_pin(struct report_board *b, unsigned int witness, uint64_t receipt,
		      uint64_t now_ms)
{
	(void)now_ms;
	b->receipt[witness] = receipt;
}

uint64_t report_board_covered_until(const struct report_board *b, unsigned int witness,
				    unsigned int interval_ms)
{
	const struct node *n = b->instance->node;
	struct witness *w = hosts[witness].witness;
	struct watched *v;

	if (w == NULL || b->receipt[witness] == 0 || !reaches(n, &world.node[witness]))
		return 0;
	v = witness_find_vm(w, b->instance->vm->name);
	for (unsigned int k = 0; v != NULL && k < w->callers; k++)
		if (v->receipt[k].number == b->receipt[witness] &&
		    v->receipt[k].stores == witness_stores(w, v) &&
		    v->receipt[k].leaving == w->leaving &&
		    v->receipt[k].id == v->acceptor.stored.id &&
		    ballot_cmp(&v->receipt[k].told, &v->acceptor.stored.accepted) == 0) {
			struct evidence_report r =
				v->evidence.report[evidence_node(&v->evidence, n->name)];

			if (evidence_reported(&v->evidence, n->name, &r, now_boot_ms()) < 0)
				die("a receipt is of an unknown node");
			return now_boot_ms() + interval_ms;
		}
	return 0;
}

void report_board_vouch(struct report_board *b, uint64_t until_ms)
{
	(void)b;
	(void)until_ms;
}

unsigned int report_board_collect(struct report_board *b, unsigned int witness, uint64_t now_ms,
				  uint64_t receipts[WITNESS_RECEIPTS_MAX])
{
	(void)b;
	(void)witness;
	(void)now_ms;
	receipts[0] = 0;
	return 0;
}

void report_board_answered(struct report_board *b, uint64_t receipt, bool holds, uint64_t now_ms)
{
	(void)b;
	(void)receipt;
	(void)holds;
	(void)now_ms;
}
