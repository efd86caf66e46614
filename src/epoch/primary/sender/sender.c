/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sender.c - see sender.h: the sender's life, and its part of the loop. */
#include "sender.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "handshake.h"
#include "sender_priv.h"
#include "util.h"

static void slice(void *data);

void sender_schedule(struct sender *s)
{
	if (s->conn == NULL || (s->job == JOB_NONE && !s->open))
		return;
	if (loop_soon(&s->soon) < 0)
		conn_want_room(s->conn); /* room() tries again */
}

int sender_new(struct sender **out, const struct sender_params *p)
{
	struct sender *s = calloc(1, sizeof(*s));
	int rc;

	if (s == NULL)
		return -ENOMEM;
	s->p = *p;
	loop_soon_init(&s->soon, p->loop, slice, s);
	s->digest = digest_new();
	s->output = segments_new();
	if (s->p.cache_bytes == 0)
		s->p.cache_bytes = page_history_auto_bytes(p->npages);
	rc = s->digest == NULL || s->output == NULL
		     ? -ENOMEM
		     : page_history_new(&s->history, p->npages, s->p.cache_bytes);
	if (rc == 0)
		rc = sender_pages_init(s);
	if (rc < 0) {
		sender_free(s);
		return rc;
	}
	*out = s;
	return 0;
}

/* From now on time is added to that figure of the statistics; NULL: to none. */
static void wait_for(struct sender *s, uint64_t *waited_ns)
{
	uint64_t now_ns;

	if (waited_ns == s->waited_ns)
		return;
	now_ns = now_mono_ns();
	if (s->waited_ns != NULL)
		*s->waited_ns += now_ns - s->waits_since_ns;
	s->waited_ns = waited_ns;
	s->waits_since_ns = now_ns;
}

void sender_free(struct sender *s)
{
	if (s == NULL)
		return;
	loop_soon_cancel(&s->soon);
	page_view_close(&s->view);
	sender_pages_free(s);
	digest_free(s->digest);
	segments_free(s->output);
	page_history_free(s->history);
	free(s->device_old);
	free(s);
}

void sender_set_ram(struct sender *s, const uint8_t *ram)
{
	s->p.ram = ram;
}

void sender_set_compression(struct sender *s, enum compression c)
{
	if (c == s->p.compression)
		return;
	s->p.compression = c;
	memset(&s->chooser, 0, sizeof(s->chooser));
}

enum compression sender_mode(const struct sender *s)
{
	return s->p.compression == COMPRESSION_AUTO ? compression_now(&s->chooser) : s->p.compression;
}

void sender_set_conn(struct sender *s, struct conn *c, uint32_t capabilities)
{
	sender_drop_frames(s);
	page_view_close(&s->view);
	wait_for(s, NULL);
	s->conn = c;
	sender_blocks_connect(s, (capabilities & HANDSHAKE_CAP_BLOCKS) != 0);
	pace_start(&s->pace);
	if (c != NULL)
		pace_widen(&s->pace, conn_path_rtt_us(c));
	s->page_bytes = REMUS_PAGE_SIZE;
	s->conn_bytes = s->ended_bytes = s->room_max = 0;
	s->ack_ns = s->unacked_since_ns = 0;
	s->disks = NULL;
	s->job = JOB_NONE;
	s->open = false;
	s->device_old_blocks = 0;
}

void sender_room(struct sender *s)
{
	sender_disks_frames(s);
}

bool sender_is_open(const struct sender *s)
{
	return s->open;
}

void sender_count(struct sender *s, size_t bytes)
{
	s->conn_bytes += bytes;
	if (s->syncs)
		s->stats.live_bytes_sent += bytes;
	else
		s->stats.bytes_sent += bytes;
}

void sender_count_pages(struct sender *s, uint64_t pages)
{
	s->stats.pages += pages;
	if (s->syncs)
		s->stats.live_bytes_raw += pages * REMUS_PAGE_SIZE;
	else
		s->stats.bytes_raw += pages * REMUS_PAGE_SIZE;
}

/* An epoch without its BEGIN would be refused, and the link be lost for that:
 * without room now it is tried again before anything else of the epoch. */
static bool send_begin(struct sender *s)
{
	uint8_t frame[WIRE_SMALL_MAX];
	size_t bytes = wire_put_begin(frame, &s->begin);

	if (s->begun)
		return true;
	if (s->conn == NULL || conn_send(s->conn, frame, bytes) < 0)
		return false;
	s->begun = true;
	sender_count(s, bytes);
	return true;
}

void sender_begin(struct sender *s, uint64_t stream, uint64_t epoch,
		  bool direct, uint64_t base_chain, struct page_bitmap *sent)
{
	s->begin = (struct wire_begin){
		.stream = stream,
		.epoch = epoch,
		.flags = (direct ? WIRE_BEGIN_DIRECT : 0) |
			 WIRE_BEGIN_HASHED,
		.base_chain = direct ? 0 : base_chain,
	};
	s->open = true;
	s->begun = s->syncs = false;
	s->epoch = epoch;
	s->base_chain = s->begin.base_chain;
	s->records = 0;
	s->sent = sent;
	s->device_next = 0;
	s->device_done = s->output_done = s->disks_done = false;
	digest_start_hashed(s->digest);
	send_begin(s);
}

static void begin_pass(struct sender *s, struct page_bitmap *todo, bool syncs)
{
	if (s->conn == NULL)
		return;
	s->job = JOB_LIVE;
	s->syncs = syncs;
	s->todo = todo;
	s->next = 0;
	sender_look_for_empty(s);
	sender_schedule(s);
}

void sender_live(struct sender *s, struct page_bitmap *todo)
{
	begin_pass(s, todo, true);
}

void sender_ahead(struct sender *s, struct page_bitmap *todo)
{
	begin_pass(s, todo, false);
}

void sender_live_stop(struct sender *s)
{
	if (s->job != JOB_LIVE)
		return;
	page_view_close(&s->view);
	wait_for(s, NULL);
	s->job = JOB_NONE;
	s->todo = NULL;
	s->paced = false;
	sender_disks_between(s);
}

static void look_at_link(struct sender *s)
{
	/* What was sent ahead a moment ago is no sign of a link that is behind. */
	uint64_t ahead_bytes = s->conn_bytes - s->ended_bytes;
	struct compression_sample sample = {
		.now_ns = now_mono_ns(),
		.sent_bytes = s->ended_bytes,
		.unsent_bytes = max_u64(conn_unsent_bytes(s->conn), ahead_bytes) - ahead_bytes,
		.encode_ns = s->encode_ns,
		.ahead_ns = s->ahead_ns,
		.ack_ns = s->ack_ns,
	};

	if (s->unacked_since_ns != 0)
		sample.ack_ns = sample.now_ns - s->unacked_since_ns;
	compression_next(&s->chooser, &sample);
	s->encode_ns = s->ahead_ns = 0;
	s->capture_epoch = s->epoch;
	s->unacked_since_ns = sample.now_ns;
}

static void go_on(struct sender *s)
{
	if (s->paced && pace_may_send(&s->pace))
		sender_schedule(s);
}

bool sender_waits_for_backup(const struct sender *s)
{
	return s != NULL && s->paced;
}

uint64_t sender_backup_backlog(const struct sender *s)
{
	return pace_backlog(&s->pace);
}

void sender_progress(struct sender *s, uint64_t records)
{
	pace_told(&s->pace, records);
	go_on(s);
}

void sender_acked(struct sender *s, uint64_t epoch)
{
	pace_acked(&s->pace, epoch);
	go_on(s);
	if (s->unacked_since_ns == 0 || epoch != s->capture_epoch)
		return;
	s->ack_ns = now_mono_ns() - s->unacked_since_ns;
	s->unacked_since_ns = 0;
}

void sender_capture(struct sender *s, const struct capture *c)
{
	if (s->conn == NULL)
		return;
	look_at_link(s);
	s->job = JOB_CAPTURE;
	s->syncs = false;
	s->capture = c;
	s->next = 0;
	sender_schedule(s);
}

void sender_distrust(struct sender *s, gfn_t gfn)
{
	page_history_forget(s->history, gfn);
}

void sender_distrust_all(struct sender *s)
{
	page_history_forget_all(s->history);
	s->device_old_blocks = 0;
}

/* ---- the loop ---- */

static void end_live(struct sender *s)
{
	page_view_close(&s->view);
	s->job = JOB_NONE;
	sender_disks_between(s);
	s->p.events->live_done(s->p.ctx);
}

static void look_at_flow(struct sender *s, uint64_t now_ns)
{
	struct compression_flow flow = {
		.now_ns = now_ns,
		.busy_ns = s->stats.busy_ns,
		.wait_ns = s->stats.link_wait_ns + s->stats.backup_wait_ns,
		.plain_bytes = s->plain_bytes,
		.sent_bytes = s->conn_bytes,
	};

	if (s->p.compression != COMPRESSION_AUTO || !compression_wants_flow(&s->chooser, now_ns))
		return;
	flow.unsent_bytes = conn_unsent_bytes(s->conn);
	compression_flows(&s->chooser, &flow);
}

/* Up to a slice of pages, in frames.  0: no page is left; 1: there are; -EAGAIN */
static int send_pages(struct sender *s)
{
	uint64_t began_ns, took_ns;
	int rc;

	if (!sender_has_pages(s))
		return 0;
	/* The backup has enough to do: sender_progress() and sender_acked() go on. */
	s->paced = !pace_may_send(&s->pace);
	if (s->paced)
		return -EAGAIN;
	began_ns = now_mono_ns();
	look_at_flow(s, began_ns);
	rc = s->job == JOB_LIVE ? sender_empty(s) : 0;
	if (rc == 0)
		rc = sender_take_pages(s);
	took_ns = now_mono_ns() - began_ns;
	s->stats.busy_ns += took_ns;
	*(s->job == JOB_LIVE && !s->syncs ? &s->ahead_ns : &s->encode_ns) += took_ns;
	return rc < 0 ? rc : sender_has_pages(s);
}

/* One slice of work from the loop.  An event may change what is being sent, so
 * it is the last thing done. */
static void slice(void *data)
{
	struct sender *s = data;
	int rc;

	if (s->conn == NULL || (s->open && !send_begin(s)))
		return;
	wait_for(s, NULL);
	s->paced = false;
	rc = sender_push(s);
	if (rc == 0 && s->job == JOB_DISKS && sender_send_disks(s) > 0)
		sender_schedule(s);
	if (rc == 0 && s->job != JOB_LIVE && s->job != JOB_CAPTURE)
		return;
	if (rc == 0)
		rc = send_pages(s);
	if (rc < 0) /* room() comes, or word of the backup */
		wait_for(s, s->paced ? &s->stats.backup_wait_ns : &s->stats.link_wait_ns);
	else if (rc > 0)
		sender_schedule(s);
	else if (s->job == JOB_LIVE)
		end_live(s);
	else if (sender_end_capture(s) > 0)
		sender_schedule(s);
}

void sender_stats(const struct sender *s, struct sender_stats *out)
{
	if (s == NULL) {
		*out = (struct sender_stats){ 0 };
		return;
	}
	*out = s->stats;
	if (s->waited_ns == &s->stats.link_wait_ns)
		out->link_wait_ns += now_mono_ns() - s->waits_since_ns;
	if (s->waited_ns == &s->stats.backup_wait_ns)
		out->backup_wait_ns += now_mono_ns() - s->waits_since_ns;
	out->conn_bytes = s->conn_bytes;
	out->compression = sender_mode(s);
	out->threads = s->threads;
}
