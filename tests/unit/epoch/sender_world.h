/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sender_world.h - sender, link and receiver: the world that the tests of sender.c
 * live in.
 *
 * It does what primary.c and standby.c do with sender, capture, inflight and
 * receiver, and nothing of the engines; and it checks at each END that the image
 * is the guest's memory as it was captured.  The queue has little room, and at
 * times none.
 */
#ifndef SENDER_WORLD_H
#define SENDER_WORLD_H

#include "page_range.h"
#include "page_record.h"
#include "../segment_frames.h"
#include "sender_guest.h"

/* ---- the primary ---- */

static inline void collect(struct world *w)
{
	page_bitmap_or(&w->todo, &w->dirty);
	page_bitmap_clear_all(&w->dirty);
}

static inline void capture(struct world *w)
{
	uint64_t epoch = w->next_epoch;
	struct inflight_slot *s = inflight_find(&w->inflight, epoch);
	struct snapshot *snap = w->snap[epoch % 16];

	sender_live_stop(w->sender);
	w->ahead = false;
	w->next_epoch++;
	if (s == NULL)
		s = inflight_open(&w->inflight, epoch);
	assert_non_null(s);
	collect(w);
	capture_pages(&w->capture, &w->todo);
	page_bitmap_or(&s->pages, &w->todo);
	page_bitmap_clear_all(&w->todo);
	assert_int_equal(capture_device(&w->capture, w->device,
					w->device_bytes), 0);
	memcpy(snap->ram, w->ram, RAM_BYTES);
	memcpy(snap->device, w->device, w->device_bytes);
	snap->device_bytes = w->device_bytes;
	w->held = capture_overflows(&w->capture);
	w->overflows += w->held;
	w->sending = true;
	w->sending_epoch = epoch;
	if (!sender_is_open(w->sender))
		sender_begin(w->sender, STREAM, epoch, false, w->sent_chain,
			     &s->pages);
	sender_capture(w->sender, &w->capture);
}

static inline void live_pass(struct world *w)
{
	collect(w);
	w->passes++;
	w->conn.on_reserve = w->still ? NULL : while_it_is_read;
	changing = w->still ? NULL : w;
	sender_live(w->sender, &w->todo);
}

static inline void on_live_done(void *ctx)
{
	struct world *w = ctx;

	if (w->ahead) {
		w->ahead = false;
		return;
	}
	assert_true(w->live);
	/* Every bit is cleared as its page is sent. */
	assert_int_equal(page_bitmap_count(&w->todo), 0);
	w->conn.on_reserve = NULL;
	changing = NULL;
	if (w->passes < 3) {
		live_pass(w);
		return;
	}
	w->live = false;
	capture(w);
}

static inline void on_sent(void *ctx, uint64_t epoch, uint64_t chain)
{
	struct world *w = ctx;
	struct inflight_slot *s = inflight_find(&w->inflight, epoch);

	assert_true(w->sending);
	assert_int_equal(epoch, w->sending_epoch);
	assert_non_null(s);
	assert_false(sender_is_open(w->sender));
	s->sent = true;
	s->chain = chain;
	w->sent_chain = chain;
	w->in_flight++;
	w->sending = w->held = w->first = false;
	capture_done(&w->capture);
}

/* So many connections have sent something in the epoch. */
static inline unsigned int output_of(uint64_t epoch)
{
	return (unsigned int)(epoch * 7 % 4);
}

static inline void on_output(void *ctx, uint64_t epoch, struct segments *out)
{
	struct world *w = ctx;
	uint8_t frame[SEGMENT_BYTES_MAX];

	assert_int_equal(epoch, w->sending_epoch);
	for (unsigned int port = 1; port <= output_of(epoch); port++)
		segments_put(out, frame, segment4(frame, port, ACK, 100 + port,
						  (uint8_t)epoch), 0);
}

static const struct sender_events events = {
	.live_done = on_live_done,
	.output = on_output,
	.sent = on_sent,
};

/* ---- the link ---- */

static inline void connect_link(struct world *w)
{
	bool direct = w->full ||
		      !inflight_proves(&w->inflight, w->committed, w->chain);
	struct inflight_slot *s;

	w->conn.used = 0;
	w->conn.room_wanted = w->conn.refuse_sends = w->conn.down = false;
	sender_set_conn(w->sender, &w->conn, HANDSHAKE_CAPABILITIES);
	if (direct) {
		page_bitmap_set_all(&w->todo);
		sender_distrust_all(w->sender);
		inflight_restart(&w->inflight, 0, 0);
	} else {
		w->partial += w->losses > 0;
		w->sent_chain = w->chain;
		inflight_restart(&w->inflight, w->committed, w->chain);
	}
	w->full = false;
	w->up = w->live = w->first = true;
	w->in_flight = 0;
	w->passes = 0;
	s = inflight_open(&w->inflight, w->next_epoch);
	sender_begin(w->sender, STREAM, w->next_epoch, direct, w->sent_chain,
		     &s->pages);
	assert_true(sender_is_open(w->sender));
	live_pass(w);
}

static inline void lose_link(struct world *w)
{
	struct page_bitmap *todo = &w->todo;

	/* the backup */
	receiver_drop(w->receiver);
	if (w->open && (w->begin.flags & WIRE_BEGIN_DIRECT))
		w->committed = w->chain = 0;
	w->open = false;
	/* the primary */
	sender_set_conn(w->sender, NULL, 0);
	assert_false(sender_is_open(w->sender));
	inflight_forget(&w->inflight, todo);
	capture_done(&w->capture);
	for (gfn_t g = page_bitmap_next(todo, 0); g < NPAGES;
	     g = page_bitmap_next(todo, g + 1))
		sender_distrust(w->sender, g);
	w->up = w->live = w->ahead = w->sending = w->held = false;
	w->conn.on_reserve = NULL;
	changing = NULL;
	w->losses++;
	/* Nothing is sent without a connection, whatever is still due. */
	sender_room(w->sender);
	while (fake_turn())
		;
}

/* ---- the backup ---- */

struct output {
	uint64_t epoch;
	unsigned int n;
};

static inline void take_output(void *ctx, const void *frame, size_t len)
{
	struct output *o = ctx;
	const uint8_t *f = frame;

	assert_int_equal(len, 54 + 100 + f[35]);
	assert_int_equal(f[len - 1], (uint8_t)o->epoch);
	o->n++;
}

static inline void check_output(struct world *w, uint64_t epoch)
{
	struct output o = { .epoch = epoch };

	receiver_drain_output(w->receiver, take_output, &o);
	assert_int_equal(o.n, output_of(epoch));
}

static inline void check_commit(struct world *w, uint64_t epoch)
{
	const struct snapshot *snap = w->snap[epoch % 16];
	size_t bytes;
	const void *device = receiver_device_state(w->receiver, &bytes);

	assert_true(memcmp(w->image, snap->ram, RAM_BYTES) == 0);
	assert_int_equal(bytes, snap->device_bytes);
	if (bytes > 0)
		assert_memory_equal(device, snap->device, bytes);
}

static inline void got_end(struct world *w, const uint8_t *payload, size_t len)
{
	struct wire_end end;
	char why[256] = "";

	assert_true(w->open);
	assert_int_equal(wire_get_end(payload, len, &end), 0);
	assert_int_equal(end.epoch, w->begin.epoch);
	assert_int_equal(end.page_records, receiver_records(w->receiver));
	if (!receiver_matches(w->receiver, &end, why, sizeof(why))) {
		if (!w->may_mismatch)
			fail_msg("epoch %llu: %s",
				 (unsigned long long)end.epoch, why);
		w->mismatches++;
		w->full = true;
		lose_link(w);
		return;
	}
	receiver_commit(w->receiver);
	w->open = false;
	w->committed = end.epoch;
	w->chain = end.chain;
	w->commits++;
	if (!w->may_mismatch)
		check_commit(w, end.epoch);
	check_output(w, end.epoch);
}

static inline void got_begin(struct world *w, const uint8_t *payload, size_t len)
{
	assert_false(w->open);
	assert_int_equal(wire_get_begin(payload, len, &w->begin), 0);
	assert_int_equal(w->begin.stream, STREAM);
	w->open = true;
	if (w->begin.flags & WIRE_BEGIN_DIRECT) {
		assert_int_equal(w->begin.base_chain, 0);
		w->committed = w->chain = 0;
	} else {
		assert_int_equal(w->begin.base_chain, w->chain);
		assert_true(w->begin.epoch > w->committed);
	}
	receiver_begin(w->receiver, &w->begin);
}

/* Packed is sent to who takes it, when it is wanted. */
static inline void saw_payload(struct world *w, const uint8_t *payload)
{
	if (payload[0] == PAGE_RANGE_VERSION) {
		w->ranges++;
		return;
	}
	assert_true(payload[0] == PAGE_RECORD_VERSION ||
		    payload[0] == PAGE_COLUMNS_VERSION);
	if (payload[0] == PAGE_COLUMNS_VERSION) {
		assert_true(!(w->never_packed && payload[1] != 0));
		w->packed += payload[1] != 0;
		w->columns++;
	}
}

/* One frame arrives; false when none was under way. */
static inline bool deliver(struct world *w)
{
	const uint8_t *payload;
	struct wire_header h;

	if (!w->up || !fake_peek(&w->conn, &h, &payload))
		return false;
	switch (h.type) {
	case WIRE_BEGIN: got_begin(w, payload, h.payload_bytes); break;
	case WIRE_PAGES:
		assert_true(w->open);
		saw_payload(w, payload);
		assert_int_equal(receiver_pages(w->receiver, payload,
						h.payload_bytes), 0);
		if (w->committed <= w->inflight.acked)
			sender_progress(w->sender,
					receiver_records(w->receiver));
		break;
	case WIRE_DEVICE:
		assert_true(w->open);
		saw_payload(w, payload);
		assert_int_equal(receiver_device(w->receiver, payload,
						 h.payload_bytes), 0);
		break;
	case WIRE_OUTPUT:
		assert_true(w->open);
		assert_int_equal(receiver_output(w->receiver, payload,
						 h.payload_bytes), 0);
		break;
	case WIRE_END: got_end(w, payload, h.payload_bytes); break;
	default: fail_msg("frame %u", h.type);
	}
	if (w->up)
		fake_pop(&w->conn);
	return true;
}

/* ---- the world ---- */

static inline struct world *world_of_threads(unsigned int threads, uint64_t seed,
				      uint64_t cache_bytes,
				      uint64_t capture_bytes,
				      enum compression compression)
{
	struct world *w = calloc(1, sizeof(*w));
	struct sender_params p = {
		.npages = NPAGES, .cache_bytes = cache_bytes,
		.compression = compression, .events = &events,
		.threads = threads,
	};

	assert_non_null(w);
	loops_thread = pthread_self();
	before_writing = NULL;
	w->seed = seed;
	w->next_epoch = 1;
	w->conn.max = 96 << 10;
	w->conn.ctx = w;
	for (int i = 0; i < 16; i++)
		assert_non_null(w->snap[i] = malloc(sizeof(*w->snap[i])));
	p.ram = w->ram;
	p.ctx = w;
	assert_int_equal(page_bitmap_init(&w->dirty, NPAGES), 0);
	assert_int_equal(page_bitmap_init(&w->todo, NPAGES), 0);
	assert_int_equal(capture_init(&w->capture, w->ram, NPAGES,
				      capture_bytes), 0);
	assert_int_equal(inflight_init(&w->inflight, IN_FLIGHT, NPAGES), 0);
	assert_int_equal(sender_new(&w->sender, &p), 0);
	assert_int_equal(receiver_new(&w->receiver, w->image, NPAGES, NULL, 1), 0);
	fill(w, w->ram, RAM_BYTES / 2);
	memset(w->image, 0xee, RAM_BYTES); /* of an earlier life */
	return w;
}

static inline struct world *world_new(uint64_t seed, uint64_t cache_bytes,
			       uint64_t capture_bytes,
			       enum compression compression)
{
	return world_of_threads(1, seed, cache_bytes, capture_bytes,
				compression);
}

static inline void world_free(struct world *w)
{
	sender_free(w->sender);
	sender_free(NULL);
	assert_null(fake_due);
	receiver_free(w->receiver);
	receiver_free(NULL);
	capture_free(&w->capture);
	inflight_free(&w->inflight);
	page_bitmap_free(&w->dirty);
	page_bitmap_free(&w->todo);
	for (int i = 0; i < 16; i++)
		free(w->snap[i]);
	free(w);
}

static inline void ack(struct world *w)
{
	struct inflight_slot *s;

	if (!w->up || w->committed <= w->inflight.acked)
		return;
	s = inflight_find(&w->inflight, w->committed);
	if (s == NULL || !s->sent)
		return;
	assert_int_equal(s->chain, w->chain);
	clock_ns += (uint64_t)w->backup_us * 1000;
	sender_acked(w->sender, w->committed);
	inflight_acked(&w->inflight, s);
	w->in_flight = 0;
	for (unsigned int i = 0; i < w->inflight.n; i++)
		w->in_flight += w->inflight.slot[i].epoch != 0 &&
				w->inflight.slot[i].sent;
}

static inline void maybe_capture(struct world *w)
{
	if (w->up && !w->live && !w->sending && w->in_flight < IN_FLIGHT)
		capture(w);
}

/* Pages of the next epoch, while the guest runs; a pass under way gets more of them. */
static inline void maybe_ahead(struct world *w)
{
	if (!w->up || w->live || w->sending || w->in_flight >= IN_FLIGHT)
		return;
	collect(w);
	if (w->ahead)
		return;
	if (!sender_is_open(w->sender))
		sender_begin(w->sender, STREAM, w->next_epoch, false, w->sent_chain,
			     &inflight_open(&w->inflight, w->next_epoch)->pages);
	w->ahead = true;
	sender_ahead(w->sender, &w->todo);
}

static inline void room(struct world *w)
{
	if (!w->conn.room_wanted || w->conn.used > w->conn.max / 2)
		return;
	w->conn.room_wanted = w->conn.refuse_sends = false;
	sender_room(w->sender);
}

static inline void one_step(struct world *w, unsigned int loss_in)
{
	switch (rnd(w, 10)) {
	case 0:
		for (uint64_t n = rnd(w, 40); n > 0; n--)
			guest_writes(w);
		break;
	case 1:
		if (rnd(w, 3) == 0)
			maybe_capture(w);
		else
			maybe_ahead(w);
		break;
	case 2: ack(w); break;
	case 3: case 4: fake_turn(); break;
	case 5: room(w); break;
	case 6:
		/* as little room as can be, at any moment */
		if (w->up && rnd(w, 4) == 0)
			w->conn.refuse_sends = w->conn.room_wanted = true;
		break;
	default: deliver(w);
	}
	if (!w->up)
		connect_link(w);
	else if (loss_in != 0 && rnd(w, loss_in) == 0)
		lose_link(w);
}

/* Let everything that is under way arrive. */
static inline void settle(struct world *w)
{
	bool idle = false;

	for (int i = 0; i < 100000; i++) {
		idle = !fake_turn();
		w->conn.refuse_sends = false;
		room(w);
		idle = !deliver(w) && idle && fake_due == NULL;
		ack(w);
		if (idle && w->up && !w->live && !w->sending)
			return;
		if (!w->up)
			connect_link(w);
	}
	fail_msg("it never came to rest");
}

/* The guest's memory as it is now is what the backup will hold. */
static inline void final_epoch(struct world *w)
{
	settle(w);
	capture(w);
	settle(w);
	assert_true(memcmp(w->image, w->ram, RAM_BYTES) == 0);
}

#endif
