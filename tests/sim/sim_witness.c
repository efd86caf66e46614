/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sim_witness.c - a real witness (witness.h) on each of three hosts, as with `witness = nodes`.
 *
 * This file stands for the program around it: its timer, its disk, its crashes.  A write takes
 * time, and a crash during a write leaves either register.
 */
#include "sim_witness.h"

#include <errno.h>
#include <string.h>

constexpr uint64_t TICK_NS = 100 * MS;

const char *const host_names[HOSTS] = { "a", "b", "c" };
const struct witness_key sim_key = { .count = VM_KEY_BYTES_MIN };

static struct host {
	struct witness *witness; /* nullptr: it does not run */
	struct witness_config *config;
	unsigned int life;
	uint64_t restart_at;
	struct ticket_acceptor disk, writing; /* only `stored`; they differ during a write */
	json_t *nodes;			      /* as noted on the disk */
} hosts[HOSTS];

static struct witness_now now()
{
	return (struct witness_now){ .boot_ms = world.now / MS, .wall_ms = host_wall_ms() };
}

/* ---- the disk ---- */

static int load(void *host, const char *, struct ticket_acceptor *a, char *, size_t)
{
	struct host *h = host;

	if (h->disk.stored.id == 0) {
		h->disk.stored.id = seat_id_from(rnd(INT64_MAX));
		h->disk.stored.standing = TICKET_LEARNER;
		h->writing = h->disk;
	}
	a->stored = h->disk.stored;
	a->entropy = rnd(INT64_MAX);
	return 0;
}

static int save(void *host, const char *, const struct ticket_acceptor *a, char *, size_t)
{
	((struct host *)host)->writing = *a;
	return -EINPROGRESS;
}

static int note(void *host, const char *, const json_t *names, char *, size_t)
{
	struct host *h = host;

	json_decref(h->nodes);
	h->nodes = json_deep_copy(names);
	return h->nodes == nullptr ? -ENOMEM : 0;
}

/* A write that is not `complete` leaves either register. */
static void end_write(struct host *h, bool complete)
{
	if (complete || one_in(2))
		h->disk = h->writing;
	h->writing = h->disk;
}

const struct ticket *witnesses_ticket()
{
	const struct ticket_acceptor *latest = &hosts[0].disk;

	for (const struct host *h = hosts; h < hosts + HOSTS; h++)
		if (ballot_cmp(&h->disk.stored.accepted, &latest->stored.accepted) > 0)
			latest = &h->disk;
	return &latest->stored.value;
}

/* ---- requests ---- */

static void on_written(void *post, uint64_t life);
static void resume(void *post, uint64_t life);

static void answer_or_wait(struct post *p, struct witness_reply *reply)
{
	if (reply->status == WITNESS_WRITING)
		world_at(rnd_delay(world.k.witness_disk_ns), nullptr, on_written, p,
			 hosts[p->to].life);
	else if (reply->status == WITNESS_QUEUED)
		world_at(MS + rnd(world.k.witness_disk_ns), nullptr, resume, p, hosts[p->to].life);
	else
		post_answer(p, reply);
}

static void resume(void *post, uint64_t life)
{
	struct post *p = post;
	struct witness_reply reply;

	if (hosts[p->to].life != life)
		return;
	witness_resume(hosts[p->to].witness, p->path, &p->auth, p->body, strlen(p->body), now(),
		       &reply);
	answer_or_wait(p, &reply);
}

static void on_written(void *post, uint64_t life)
{
	struct host *h = &hosts[((struct post *)post)->to];
	bool fails;

	if (h->life != life)
		return;
	fails = world.faults && one_in(UINT64_C(4) * world.k.disk_fails);
	end_write(h, !fails);
	witness_stored(h->witness, "vm", fails ? -EIO : 0, fails ? "the disk fails" : "");
	resume(post, life);
}

void witness_receive(struct post *p)
{
	struct host *h = &hosts[p->to];
	char header[WITNESS_AUTH_MAX];
	struct witness_reply reply;
	struct witness_auth auth;
	const char *why;
	unsigned int refusal;

	if (h->witness == nullptr) {
		if (one_in(2)) /* else its host is off */
			post_answer(p, nullptr);
		return;
	}
	witness_auth_to_header(&p->auth, header);
	refusal = witness_head(h->witness, "POST", p->path, (int64_t)strlen(p->body), header, now(),
			       &auth, &why);
	if (refusal != 0)
		witness_refusal(&reply, refusal, why);
	else
		witness_request(h->witness, p->path, &auth, p->body, strlen(p->body), now(),
				&reply);
	answer_or_wait(p, &reply);
}

/* ---- start and end ---- */

static void start(unsigned int i)
{
	struct host *h = &hosts[i];
	const struct witness_disk disk = { .load = load, .save = save, .note = note, .ctx = h };
	char err[256];
	int rc;

	say("witness %s: starts", host_names[i]);
	rc = witness_config_of_node(&hosts[i].config, host_names[i], "/", err, sizeof(err));
	if (rc == 0) {
		hosts[i].config->key = sim_key;
		rc = witness_new(&h->witness, hosts[i].config, &disk, now(), err, sizeof(err));
	}
	if (rc == 0 && h->nodes != nullptr)
		rc = witness_recall(h->witness, "vm", h->nodes, now().boot_ms, err, sizeof(err));
	if (rc < 0)
		violate("witness %s does not start: %s", host_names[i], err);
}

static void end(unsigned int i)
{
	witness_free(hosts[i].witness);
	witness_config_free(hosts[i].config);
	hosts[i].witness = nullptr;
	hosts[i].config = nullptr;
	hosts[i].life++;
}

void witness_crash(unsigned int host, uint64_t restart_at)
{
	if (hosts[host].witness == nullptr)
		return;
	say("witness %s: crashes", host_names[host]);
	world.n->witness_crashes++;
	end_write(&hosts[host], false);
	end(host);
	hosts[host].restart_at = restart_at;
}

static void tick(void *, uint64_t)
{
	for (unsigned int i = 0; i < HOSTS; i++) {
		if (hosts[i].witness == nullptr && world.now >= hosts[i].restart_at)
			start(i);
		if (hosts[i].witness == nullptr)
			continue;
		witness_tick(hosts[i].witness, now().boot_ms);
		if (one_in(10))
			witness_disk_checked(hosts[i].witness, true);
	}
	world_at(TICK_NS, nullptr, tick, nullptr, 0);
}

void witnesses_reset()
{
	for (unsigned int i = 0; i < HOSTS; i++) {
		end(i);
		json_decref(hosts[i].nodes);
		hosts[i] = (struct host){};
	}
	posts_reset();
}

void witnesses_start()
{
	tick(nullptr, 0);
}
