/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * standby.c - see standby.h.  Top to bottom: feeding the engine, its actions,
 * the frames of an epoch, life.  The handshake is in standby_link.c.
 */
#include "standby.h"

#include <assert.h>
#include <errno.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "env_calls.h"
#include "epoch_note.h"
#include "handshake.h"
#include "page_range.h"
#include "standby_priv.h"
#include "util.h"

#define CALLED_OFF "a switchover was called off while the guest was loaded, so a resync follows"

static void do_actions(struct standby *s, const struct commit_actions *out);

/* The primary then sends all that differs. */
static void discard_torn(struct standby *s, const char *why)
{
	struct discard_permit permit =
		discard_decide(COPY_CHECKPOINT, &(struct copy_facts){ .torn = true });
	bool connected = s->conn != NULL;

	qb_log(LOG_CRIT, "%s: epoch %llu discarded: %s", standby_vm_name(s),
	       (unsigned long long)s->engine.committed, why);
	standby_discard_checkpoint(s, &permit);
	standby_close_conn(s);
	standby_feed(s, CEV_LINK_DOWN, true);
	if (connected)
		s->events->parted(s->ctx, STANDBY_CLOSED);
}

static void describe_checkpoint(const struct standby *s, struct kept *k)
{
	k->stream = s->engine.stream;
	k->epoch = s->engine.committed;
	/* With another chain the primary sends no deltas to the next remusd either (S5). */
	k->chain = s->engine.chain + s->proof.has_loaded;
	k->disks_epoch = disks_epoch(s->env->disks, k->epoch);
	k->committed_ns = s->committed_ns;
}

static void note_checkpoint(const struct standby *s, const void *state, size_t bytes)
{
	struct kept k;

	describe_checkpoint(s, &k);
	epoch_note_checkpoint(&k, state, bytes);
}

void standby_note_load(struct standby *s)
{
	size_t bytes;
	const void *state = receiver_device_state(s->receiver, &bytes);

	s->proof.has_loaded = true;
	note_checkpoint(s, state, bytes);
}

/* S2: some of the committed epoch may not be in the image yet, so the rest comes first. */
static void end_now(struct standby *s)
{
	const void *state;
	size_t bytes;

	if (!s->ends)
		return;
	s->ends = false;
	if (receiver_commit(s->receiver) < 0) {
		discard_torn(s, "the disk has lost a part of it");
		return;
	}
	state = receiver_device_state(s->receiver, &bytes);
	note_checkpoint(s, state, bytes);
	driver_committed(s->env, receiver_changed(s->receiver), state, bytes);
}

static void feed_event(struct standby *s, const struct commit_event *ev)
{
	struct commit_actions out;

	end_now(s);
	commit_step(&s->engine, ev, &out);
	if (s->engine.committed == 0 || s->engine.state == COMMIT_ACTIVE)
		epoch_note_image(IMAGE_NOTHING);
	do_actions(s, &out);
}

void standby_feed(struct standby *s, enum commit_event_type type, bool good)
{
	struct commit_event ev = { .type = type, .good = good };

	feed_event(s, &ev);
}

void standby_drop_link(struct standby *s, const char *why)
{
	qb_log(LOG_ERR, "%s: connection from the primary dropped: %s", standby_vm_name(s), why);
	standby_close_conn(s);
	standby_feed(s, CEV_LINK_DOWN, true);
	s->events->parted(s->ctx, STANDBY_CLOSED);
}

/* The store's frames can fill the queue of a live connection.  The primary would wait for
 * this frame for ever; after a reconnection it learns from HELLO what is here. */
void standby_send_frame(struct standby *s, const uint8_t *frame, size_t bytes)
{
	if (s->conn != NULL && conn_send(s->conn, frame, bytes) == -EAGAIN)
		standby_drop_link(s, "its send queue is full");
}

/* ---- actions ---- */

static void send_ack(struct standby *s, uint64_t epoch, uint64_t chain)
{
	struct wire_ack ack = { .epoch = epoch, .chain = chain };
	uint8_t frame[WIRE_SMALL_MAX];

	fitness_send(s->env, ROLE_BACKUP, &s->fitness, s->conn);
	standby_send_frame(s, frame, wire_put_ack(frame, &ack));
	if (s->conn != NULL)
		conn_flush(s->conn);
}

static void on_noted(void *ctx, int rc, const struct permit *permit,
		     const char *why)
{
	struct standby *s = ctx;

	(void)permit;
	s->note_under_way = false;
	if (rc < 0 && s->conn != NULL) {
		standby_refuse_told(s, s->conn, rc, why);
		standby_away_note(s, AWAY_HUNG_UP);
		standby_disks_disconnect(s);
		standby_part(s);
		standby_feed(s, CEV_LINK_DOWN, true);
		return;
	}
	standby_feed(s, CEV_TICKET_STORED, rc == 0);
}

static void store_ticket(struct standby *s)
{
	struct arbiter_request r = {
		.move = ARBITER_NOTE,
		.told = { .generation = s->told.generation,
			  .state = TICKET_PROTECTED },
	};

	env_conn_patient(s->env, s->conn, false);
	if (s->note_under_way)
		return; /* it comes again, with the next ACK */
	strcpy(r.told.holder, env_peer(s->env)->name);
	strcpy(r.told.backup, env_self(s->env)->name);
	if (arbiter_ask(s->env, &r, on_noted, s) < 0)
		return;
	s->note_under_way = true;
	s->noted = r.told;
}

/* Of what was stored, whatever was told since. */
static void send_ticket_ack(struct standby *s)
{
	struct wire_ticket t = { .generation = s->noted.generation,
				 .state = WIRE_TICKET_PROTECTED };
	uint8_t frame[WIRE_SMALL_MAX];

	s->events->relied_on(s->ctx);
	standby_check_fitness(s); /* the primary says "protected" on this frame */
	standby_proof_trial(s);
	standby_send_frame(s, frame,
			   wire_put_ticket(frame, WIRE_TICKET_ACK, &t));
}

static void send_handover_ack(struct standby *s, uint64_t epoch)
{
	const struct ticket *t = arbiter_ticket(s->env);
	struct wire_handover h = { .generation = t->generation,
				   .epoch = epoch };
	uint8_t frame[WIRE_SMALL_MAX];

	standby_check_fitness(s); /* the primary ends its guest on this frame */
	standby_send_frame(s, frame,
		   wire_put_handover(frame, WIRE_HANDOVER_ACK, &h));
}

static bool decoder_failed(const struct standby *s)
{
	return s->receiver != NULL && receiver_error(s->receiver) == -EIO;
}

static void refuse(struct standby *s, unsigned int code, const char *text)
{
	if (s->conn != NULL)
		standby_refuse_conn(s, s->conn, code, text);
}

/* The whole epoch is in this host's memory, and nothing can fail any more: the ACK does not
 * wait until a large one is in the image. */
static void commit(struct standby *s)
{
	epoch_note_image(IMAGE_NOTHING);
	standby_disks_commit(s);
	s->committed_ns = now_mono_ns();
	s->ends = true;
	if (!receiver_apply(s->receiver, STANDBY_APPLY_AT_ONCE))
		end_now(s);
}

static void do_actions(struct standby *s, const struct commit_actions *out)
{
	for (unsigned int i = 0; i < out->n; i++) {
		uint64_t epoch = out->a[i].epoch, chain = out->a[i].chain;

		qb_log(LOG_TRACE, "%s: %s %llu", standby_vm_name(s),
		       commit_action_to_str(out->a[i].type),
		       (unsigned long long)epoch);
		switch (out->a[i].type) {
		case CACT_VOID:
			s->resyncs++;
			break;
		case CACT_OVERWRITE:
		case CACT_STAGE: break; /* receiver_begin() does it */
		case CACT_UNSTAGE: receiver_drop(s->receiver); break;
		case CACT_COMMIT: commit(s); break;
		case CACT_SEND_ACK: send_ack(s, epoch, chain); break;
		case CACT_STORE_TICKET: store_ticket(s); break;
		case CACT_SEND_TICKET_ACK: send_ticket_ack(s); break;
		case CACT_SEND_HANDOVER_ACK:
			send_handover_ack(s, epoch);
			break;
		case CACT_REFUSE_PROTOCOL:
			refuse(s, WIRE_REFUSE_PROTOCOL,
			       decoder_failed(s) ? "its page decoder has failed, and is restarted"
						 : "a message is malformed or out of order");
			break;
		case CACT_REFUSE_DIGEST:
			refuse(s, WIRE_REFUSE_DIGEST,
			       "an epoch's digest is wrong");
			break;
		case CACT_REFUSE_SUPERSEDED:
			refuse(s, WIRE_REFUSE_SUPERSEDED,
			       "the guest was activated here");
			break;
		case CACT_CLOSE_LINK:
			standby_close_conn(s);
			s->events->parted(s->ctx, s->left ? STANDBY_LEFT
							  : STANDBY_CLOSED);
			break;
		case CACT_LOAD:
			receiver_seal(s->receiver);
			standby_disks_load(s);
			break;
		case CACT_REFUSE_ACTIVATE:
			/* It was there when the arbiter was asked. */
			s->events->loading(s->ctx, -ENODATA,
					   "the committed epoch is gone");
			break;
		}
	}
}

/* ---- the frames of an epoch ---- */

static bool epoch_is_open(const struct standby *s)
{
	return s->engine.state == COMMIT_DIRECT ||
	       s->engine.state == COMMIT_STAGING;
}

/* Only a void checkpoint is overwritten.  One that may take over stays, although the primary has a
 * newer copy now: it could fail before the epoch is complete. */
static struct discard_permit permit_to_overwrite(const struct standby *s)
{
	struct copy_facts known = { 0 };

	standby_facts(s, &known);
	return discard_decide(COPY_CHECKPOINT, &(struct copy_facts){
		.superseded = known.superseded && !s->note_under_way });
}

static void got_begin(struct standby *s, const uint8_t *payload, size_t len)
{
	struct commit_event ev = { .type = CEV_BEGIN };
	struct wire_begin b;

	s->end_again = false; /* it was another connection's */
	s->disks_idle = false;
	if (wire_get_begin(payload, len, &b) < 0) {
		standby_feed(s, CEV_DATA, false);
		return;
	}
	ev.stream = b.stream;
	ev.epoch = b.epoch;
	ev.chain = b.base_chain;
	ev.direct = (b.flags & WIRE_BEGIN_DIRECT) != 0;
	ev.permit = permit_to_overwrite(s);
	feed_event(s, &ev);
	if (epoch_is_open(s) && s->proof.has_loaded && !ev.direct) {
		refuse(s, WIRE_REFUSE_DIGEST, CALLED_OFF);
		standby_drop_link(s, CALLED_OFF);
	}
	/* Refused, or open as the engine says: only then is it begun. */
	if (epoch_is_open(s)) {
		assert(!s->ends); /* S2: the stage is in the image */
		if (s->engine.state == COMMIT_DIRECT)
			b.flags |= WIRE_BEGIN_DIRECT;
		receiver_begin(s->receiver, &b);
		if (s->engine.catches_up)
			receiver_may_spill(s->receiver, s->env->cfg->state_dir);
		s->told_progress = 0;
		s->proof.has_loaded = false;
	}
}

/* An old primary does not wait for PROGRESS: what comes in a burst may take seconds
 * to write.  Between two looks at the clock, and at heartbeats, it is so much. */
static void rest_after_work(struct standby *s, uint64_t records)
{
	s->work += records;
	if (s->work < STANDBY_WORK_RECORDS || s->conn == NULL)
		return;
	s->work = 0;
	conn_rest(s->conn, false);
}

void standby_tell_progress(struct standby *s)
{
	struct wire_progress pr = { .page_records = receiver_records(s->receiver) };
	uint8_t frame[WIRE_SMALL_MAX];

	if (pr.page_records < s->told_progress + PACE_TOLD_RECORDS)
		return;
	s->told_progress = pr.page_records;
	standby_send_frame(s, frame, wire_put_progress(frame, &pr));
}

static void on_news(void *ctx)
{
	struct standby *s = ctx;

	if (!epoch_is_open(s))
		return;
	if (receiver_error(s->receiver) < 0)
		standby_feed(s, CEV_DATA, false);
	else
		standby_tell_progress(s);
}

static void got_pages(struct standby *s, const uint8_t *payload, size_t len)
{
	uint64_t before = epoch_is_open(s) ? receiver_records(s->receiver) : 0;

	standby_feed(s, CEV_DATA,
	     epoch_is_open(s) &&
		     receiver_pages(s->receiver, payload, len) == 0);
	if (!epoch_is_open(s))
		return;
	s->has_memory = true;
	/* A range is much to look at, and few records. */
	rest_after_work(s, page_range_is(payload, len)
				   ? STANDBY_WORK_RECORDS
				   : receiver_records(s->receiver) - before);
	standby_tell_progress(s);
}

/* The frame comes again until all is in the image. */
static void go_on_ending(struct standby *s)
{
	s->end_again = receiver_apply(s->receiver,
				      (uint64_t)STANDBY_APPLY_PAGES * receiver_threads(s->receiver));
	if (s->end_again)
		conn_rest(s->conn, true);
	else
		end_now(s);
}

static void got_end(struct standby *s, const uint8_t *payload, size_t len)
{
	struct commit_event ev = { .type = CEV_END };
	struct wire_end end;
	char why[256] = "";

	if (s->end_again) {
		s->end_again = false;
		if (s->ends) /* nothing else has come between */
			go_on_ending(s);
		return;
	}
	if (wire_get_end(payload, len, &end) < 0 || !epoch_is_open(s)) {
		standby_feed(s, CEV_DATA, false);
		return;
	}
	if (standby_disks_wait(s, end.epoch))
		return;
	ev.epoch = end.epoch;
	ev.chain = end.chain;
	ev.good = receiver_matches(s->receiver, &end, why, sizeof(why));
	if (!ev.good && receiver_error(s->receiver) < 0) {
		standby_feed(s, CEV_DATA, false); /* no reason for a full resync */
		return;
	}
	if (!ev.good)
		qb_log(LOG_ERR, "%s: epoch %llu dropped: %s",
		       standby_vm_name(s),
		       (unsigned long long)end.epoch, why);
	feed_event(s, &ev);
	s->end_again = s->ends;
	if (s->end_again)
		conn_rest(s->conn, true);
}

static void got_ticket(struct standby *s, const uint8_t *payload, size_t len)
{
	if (wire_get_ticket(payload, len, &s->told) < 0 ||
	    s->told.state != WIRE_TICKET_PROTECTED)
		standby_feed(s, CEV_DATA, false);
	else
		standby_feed(s, CEV_TICKET, true);
}

void standby_take_handover(struct standby *s, uint64_t epoch)
{
	feed_event(s, &(struct commit_event){ .type = CEV_HANDOVER, .epoch = epoch });
}

static void got_handover(struct standby *s, const uint8_t *payload, size_t len)
{
	struct wire_handover h;

	if (wire_get_handover(payload, len, &h) < 0 ||
	    h.generation !=
		    arbiter_ticket(s->env)->generation) {
		standby_feed(s, CEV_DATA, false);
		return;
	}
	end_now(s);
	standby_proof_handover(s, h.epoch);
}

/* ENDED closes nothing yet: what the guest still does until it is gone is
 * acknowledged. */
static void got_refuse(struct standby *s, const uint8_t *payload, size_t len)
{
	struct wire_refuse r;
	bool known = wire_get_refuse(payload, len, &r) == 0;

	if (known && r.code == WIRE_REFUSE_ENDED) {
		qb_log(LOG_INFO, "%s: the primary reports: %s", standby_vm_name(s), r.text);
		s->left = true;
		return;
	}
	qb_log(LOG_ERR, "%s: the primary refused this node%s%s", standby_vm_name(s),
	       known ? ": " : "", known ? r.text : "");
	standby_close_conn(s);
	standby_feed(s, CEV_LINK_DOWN, true);
	if (known && r.code == WIRE_REFUSE_DIGEST) /* S2: the guest never had this memory */
		discard_torn(s, r.text);
	/* A primary that says BUSY is alive, and is to reach the witnesses first. */
	s->events->parted(s->ctx, known && r.code == WIRE_REFUSE_BUSY ? STANDBY_CLOSED : STANDBY_LOST);
}

/* The store holds writes of the next epoch as any others, and a takeover forgets them. */
static void got_writes(struct standby *s, unsigned int type, const uint8_t *payload, size_t len)
{
	const bool is_early = !epoch_is_open(s) && type == WIRE_DISK_DATA && s->disks_taken != 0;
	const bool good = (is_early || epoch_is_open(s)) && standby_disks_got(s, type, payload, len);

	if (!is_early || !good)
		standby_feed(s, CEV_DATA, good);
}

void standby_got_frame(struct standby *s, unsigned int type,
		      const uint8_t *payload, size_t len)
{
	if (standby_blocks_wait(s, type))
		return;
	switch (type) {
	case WIRE_BEGIN: got_begin(s, payload, len); break;
	case WIRE_PAGES: got_pages(s, payload, len); break;
	case WIRE_BLOCKS: standby_got_blocks(s, payload, len); break;
	case WIRE_DEVICE:
		standby_feed(s, CEV_DATA,
		     epoch_is_open(s) &&
			     receiver_device(s->receiver, payload, len) == 0);
		break;
	case WIRE_OUTPUT:
		standby_feed(s, CEV_DATA,
		     epoch_is_open(s) &&
			     receiver_output(s->receiver, payload, len) == 0);
		break;
	case WIRE_AUDIT: standby_got_audit(s, payload, len); break;
	case WIRE_RESYNC: standby_got_resync(s, payload, len); break;
	case WIRE_END: got_end(s, payload, len); break;
	case WIRE_DISK_STATE:
		if (!standby_disks_got(s, type, payload, len))
			standby_feed(s, CEV_DATA, false);
		break;
	case WIRE_DISK_DATA:
	case WIRE_DISK_END: got_writes(s, type, payload, len); break;
	case WIRE_DISK_IDLE:
		s->disks_idle = s->engine.state == COMMIT_STAGING && s->disks_taken != 0 &&
				s->disks_taken == disks_epoch(s->env->disks, s->engine.committed);
		standby_feed(s, CEV_DATA, s->disks_idle);
		break;
	case WIRE_TICKET: got_ticket(s, payload, len); break;
	case WIRE_HANDOVER: got_handover(s, payload, len); break;
	case WIRE_REFUSE: got_refuse(s, payload, len); break;
	case WIRE_PROBE: standby_got_probe(s); break;
	case WIRE_ADDRESSES:
		if (addresses_unpack(&s->env->addresses, payload, len) < 0)
			standby_feed(s, CEV_DATA, false);
		else if (s->env->addresses.ips.n > 0) /* the NICs' filters need them */
			s->env->gops->recheck(s->env->gate);
		break;
	case WIRE_FITNESS:
		if (fitness_receive(s->env, &s->fitness, payload, len) < 0)
			standby_feed(s, CEV_DATA, false);
		break;
	case WIRE_CONFIG:
		if (peer_config_receive(&s->env->config, payload, len) < 0)
			standby_feed(s, CEV_DATA, false);
		break;
	case WIRE_BUILD:
		if (peer_version_receive(&s->peer_version, payload, len) < 0)
			standby_feed(s, CEV_DATA, false);
		break;
	default: standby_feed(s, CEV_DATA, false);
	}
}

/* ---- life ---- */

int standby_new(struct standby **out, struct env *env,
		const struct standby_events *events, void *ctx, char *err,
		size_t err_bytes)
{
	const struct vm_node *self = env_self(env);
	struct standby *s = calloc(1, sizeof(*s));
	struct conn_params p = env_conn(env, &standby_conn_ops, s);
	int rc;

	if (s == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	s->env = env;
	s->events = events;
	s->ctx = ctx;
	commit_init(&s->engine);
	rc = conn_listen(&s->listener, &p, (const struct sockaddr *)&self->addr,
			 self->addr_bytes, err, err_bytes);
	if (rc < 0) {
		free(s);
		return rc;
	}
	conn_listener_expect(s->listener, (const struct sockaddr *)&env_peer(env)->addr);
	*out = s;
	return 0;
}

static void forget_all(struct standby *s);

/* After the driver's end. */
void standby_free(struct standby *s)
{
	if (s == NULL)
		return;
	forget_all(s);
	disks_forget(s->env->disks, s);
	conn_listener_close(s->listener);
	free(s);
}

int standby_ready(struct standby *s)
{
	int rc = receiver_new(&s->receiver, driver_ram(s->env), driver_npages(s->env),
			      s->env->apart, s->env->cfg->encode_threads);

	if (rc == 0 && driver_hears_of_changes(s->env))
		receiver_tell(s->receiver, driver_changes, s->env);
	if (rc == 0)
		rc = receiver_watch(s->receiver, s->env->loop, on_news, s);
	return rc;
}

void standby_disconnect(struct standby *s)
{
	bool connected = s->conn != NULL;

	conn_close(s->noting);
	s->noting = NULL;
	standby_close_conn(s);
	if (connected)
		standby_feed(s, CEV_LINK_DOWN, true);
}

static void forget_all(struct standby *s)
{
	epoch_note_image(IMAGE_NOTHING);
	standby_close_conn(s);
	loop_timer_cancel(&s->load);
	if (s->noting != NULL)
		conn_close(s->noting);
	s->noting = NULL;
	receiver_free(s->receiver);
	s->receiver = NULL;
	s->has_memory = false;
	s->ends = false;
	s->proof.has_loaded = false;
	s->disks_copied = s->disks_lost = false;
	commit_init(&s->engine);
}

/* A connected primary has the guest, unless it has said that it ends it. */
void standby_facts(const struct standby *s, struct copy_facts *facts)
{
	const struct ticket *t = arbiter_ticket(s->env);

	if (s->engine.committed == 0 || s->engine.state == COMMIT_ACTIVE ||
	    s->env->guest == ENV_EMPTY)
		facts->empty = true;
	if (s->disks_lost)
		facts->torn = true;
	if (s->conn != NULL && !s->left && !s->engine.handed_over)
		facts->other_as_new = facts->other_may_run = true;
	if (t->state == TICKET_ALONE && strcmp(t->holder, env_self(s->env)->name) != 0)
		facts->superseded = true;
}

void standby_discard_checkpoint(struct standby *s, const struct discard_permit *permit)
{
	if (!discard_allowed(permit, COPY_CHECKPOINT))
		return;
	end_now(s);
	commit_init(&s->engine);
	standby_feed(s, CEV_LINK_UP, true);
}

bool standby_close(struct standby *s, const struct discard_permit *permit)
{
	if (!discard_allowed(permit, COPY_CHECKPOINT))
		return false;
	forget_all(s);
	return true;
}

static void keep_segment(void *ctx, const void *frame, size_t len)
{
	struct kept *k = ctx;

	segments_put(k->output, frame, len, 0);
}

int standby_keep(struct standby *s, struct kept *k)
{
	const void *state;
	size_t bytes;

	if (!commit_restorable(&s->engine) || s->disks_lost)
		return -ENODATA;
	/* S4 in small: no acknowledgement of what is not kept. */
	standby_close_conn(s);
	standby_feed(s, CEV_LINK_DOWN, true);
	describe_checkpoint(s, k);
	receiver_drain_output(s->receiver, keep_segment, k);
	state = receiver_device_state(s->receiver, &bytes);
	return kept_set_state(k, state, bytes);
}

static void restore_segment(void *ctx, const void *frame, size_t len)
{
	receiver_put_output(ctx, frame, len);
}

int standby_restore(struct standby *s, struct kept *k)
{
	int rc = receiver_restore(s->receiver, k->state, k->state_bytes);

	if (rc < 0)
		return rc;
	segments_drain(k->output, 0, restore_segment, s->receiver);
	s->has_memory = true;
	s->disks_copied = true;
	commit_restore(&s->engine, k->stream, k->epoch, k->chain);
	s->committed_ns = now_mono_ns();
	driver_committed(s->env, receiver_changed(s->receiver), k->state,
			k->state_bytes);
	if (k->committed_ns != 0 && k->committed_ns < s->committed_ns) {
		driver_committed_ago(s->env, s->committed_ns - k->committed_ns);
		s->committed_ns = k->committed_ns;
	}
	if (k->crashes > 0)
		s->parted_ms = now_boot_ms();
	if (k->ran)
		epoch_note_image(IMAGE_RESUMED);
	else
		note_checkpoint(s, k->state, k->state_bytes);
	return 0;
}

int standby_may_activate(const struct standby *s, bool peer_is_dead, char *err,
			 size_t err_bytes)
{
	if (!commit_restorable(&s->engine))
		return set_err(err, err_bytes, -ENODATA,
			       "this node has no committed epoch to start from");
	if (s->disks_lost)
		return set_err(err, err_bytes, -ESTALE,
			       STANDBY_DISKS_LOST ": if no other node has the guest, 'remusctl "
						  "start' boots it again");
	if (s->conn != NULL && !peer_is_dead && !s->engine.handed_over)
		return set_err(err, err_bytes, -EBUSY,
			       "the primary %s is connected, and runs the guest: use move, "
			       "or demote there",
			       env_peer(s->env)->name);
	return 0;
}

static void put_segment(void *ctx, const void *frame, size_t len)
{
	struct standby *s = ctx;

	gate_put(s->env, frame, len);
}

void standby_put_output(struct standby *s)
{
	end_now(s);
	receiver_drain_output(s->receiver, put_segment, s);
}

void standby_load(struct standby *s)
{
	standby_feed(s, CEV_ACTIVATE, true);
}

void standby_loaded(struct standby *s, bool runs)
{
	standby_feed(s, CEV_LOADED, runs);
}

bool standby_handed_over(const struct standby *s)
{
	return s->engine.handed_over;
}

bool standby_is_fed(const struct standby *s)
{
	return s->conn != NULL && commit_restorable(&s->engine) && !s->engine.handed_over;
}

uint64_t standby_epoch(const struct standby *s)
{
	return s->engine.committed;
}

/* Why activation would fail; "": nothing is known against it. */
static const char *activation_error(const struct standby *s)
{
	const char *why = driver_unfit(s->env);

	return why[0] != '\0' ? why : s->env->aops->unfit(s->env->arbiter);
}

void standby_check_fitness(struct standby *s)
{
	standby_away_check(s);
	if (arbiter_ticket(s->env)->state == TICKET_PROTECTED) /* the times change with the arbiter */
		env_conn_patient(s->env, s->conn, false);
	fitness_set(s->env, FITNESS_ACTIVATION, activation_error(s));
	fitness_send(s->env, ROLE_BACKUP, &s->fitness, s->conn);
	peer_config_send(&s->env->config, s->conn);
}

void standby_status(const struct standby *s, struct vm_status *out)
{
	const char *unfit = activation_error(s);
	struct conn_stats cs;

	/* A connected primary must not leave for an unfit backup.  Without one the checkpoint may
	 * be the last copy, and "syncing" would let the agent boot over it (S10). */
	out->state = STATE_SYNCING;
	if (commit_restorable(&s->engine) && s->disks_lost)
		unfit = STANDBY_DISKS_LOST;
	else if (commit_restorable(&s->engine) && (unfit[0] == '\0' || s->conn == NULL))
		out->state = STATE_STANDBY;
	out->reason = unfit[0] != '\0' ? unfit
					: conn_listener_waits(s->listener);
	fitness_view(s->env, ROLE_BACKUP, &s->fitness, out);
	out->epoch_committed = s->engine.committed;
	out->link_up = s->conn != NULL;
	if (s->conn != NULL) {
		out->peer_version = s->peer_version.build.version;
		conn_stats(s->conn, &cs);
		out->rtt_us = cs.rtt_us;
		out->silence_us = cs.silence_us;
	}
	out->resyncs_full = s->resyncs;
	out->lag_ms = commit_restorable(&s->engine)
			      ? (now_mono_ns() - s->committed_ns) / 1000000u
			      : 0;
}
