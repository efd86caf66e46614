/* SPDX-License-Identifier: GPL-2.0-or-later */
/* verify.c - the verifier's life, and its thread that schedules, saves and reports. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <xxhash.h>

#include "thread.h"
#include "util.h"
#include "verify_priv.h"

#define NS_PER_S UINT64_C(1000000000)
#define TICK_NS NS_PER_S /* progress is saved and reported so often */

void verify_say(const struct store *s, const char *fmt, ...)
{
	char text[300];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	s->config.say(text);
}

void verify_wake(struct verifier *v)
{
	v->urgent = true;
	pthread_cond_broadcast(&v->changed);
}

void verify_wait_until(struct verifier *v, uint64_t mono_ns)
{
	thread_wait_until(&v->changed, &v->mutex, mono_ns);
}

int verify_save(struct store *s)
{
	struct verifier *v = s->verifier;
	const struct store_file f = { &disk_file_ops, &v->file };
	struct verify_state now;
	int rc = 0;

	pthread_mutex_lock(&v->saving);
	pthread_mutex_lock(&v->mutex);
	now = v->state;
	pthread_mutex_unlock(&v->mutex);
	if (v->save_error != 0 || memcmp(&now, &v->saved, sizeof(now)) != 0)
		rc = verify_state_save(&f, &now, &v->saves);
	if (rc == 0)
		v->saved = now;
	else if (rc != v->save_error)
		verify_say(s, "cannot write %s/verify: %s; retrying each second", s->config.state,
			   strerror(-rc));
	v->save_error = rc;
	pthread_mutex_unlock(&v->saving);
	return rc;
}

/* ---- decisions; `mutex` is held ---- */
static void want(struct verifier *v, enum verify_flag what)
{
	verify_want(&v->state, what);
	v->token++;
	verify_wake(v);
}

static void notice_unguarded(struct store *s)
{
	struct verifier *v = s->verifier;
	uint64_t count = s->unguarded;

	if (count != v->unguarded)
		want(v, VERIFY_WANT_OWED);
	v->unguarded = count;
}

void verify_rewind(struct verifier *v)
{
	v->generation++;
	v->next = v->state.cursor;
	v->open = 0;
	pthread_cond_broadcast(&v->changed);
}

static void hear_backup(struct verifier *v, uint64_t link)
{
	if (v->link != link) {
		verify_meet(&v->state, &v->heard, v->copied_all);
		v->link = link;
		places_add_all(&v->first, &v->state.disputed);
		v->peer_token = v->retry_ms = 0;
		verify_rewind(v);
	}
	if (v->heard_token != v->peer_token) {
		if ((v->heard.flags & VERIFY_WANT_REQUESTED) != 0)
			verify_want(&v->state, VERIFY_WANT_REQUESTED);
		if ((v->heard.flags & VERIFY_WANT_OWED) != 0)
			verify_want(&v->state, VERIFY_WANT_OWED);
	}
	v->peer_token = v->heard_token;
}

/* The backup asks for a pass on account of what only it knows.  It waits for the end of one that
 * runs, or each new finding would send that one back to the start. */
static void tend_backup(struct verifier *v, const struct verify_peer *peer)
{
	const bool is_idle = (v->state.flags & (VERIFY_RUNNING | VERIFY_WANTS)) == 0;

	if (v->backup_link != peer->link) {
		v->backup_link = peer->link;
		v->retry_ms = 0;
		if (!peer->places && places_count(&v->state.disputed) > 0)
			want(v, VERIFY_WANT_OWED);
	}
	if (is_idle && places_count(&v->state.unread) > 0 && now_boot_ms() >= v->retry_ms) {
		v->retry_ms = now_boot_ms() + VERIFY_RETRY_MS;
		want(v, VERIFY_WANT_OWED);
	}
}

/* A primary of version 0.5.0 takes no places, so they stay until its pass for them has ended. */
static void hear_primary(struct verifier *v, const struct verify_peer *peer)
{
	const struct verify_places own = v->state.disputed;

	verify_adopt(&v->state, &v->heard, v->heard_token == v->token);
	if (!peer->places && (v->heard.flags & (VERIFY_OWED | VERIFY_WANT_OWED)) != 0)
		places_add_all(&v->state.disputed, &own);
	v->primary_is_named = v->heard.named != 0;
}

/* It only has to differ from every other pass of these disks. */
static uint64_t new_pass(const struct verifier *v)
{
	const uint64_t seed[] = { v->state.pass, now_boot_ns(), (uint64_t)time(NULL) };

	return XXH3_64bits(seed, sizeof(seed)) | 1;
}

static void decide(struct store *s, const struct verify_peer *peer)
{
	struct verifier *v = s->verifier;

	notice_unguarded(s);
	if (peer->link != 0 && peer->backup)
		tend_backup(v, peer);
	else
		v->primary_is_named = false;
	if (v->link != 0 && v->link != peer->link) {
		v->link = 0;
		verify_rewind(v);
	}
	if (peer->link != 0 && v->heard_link == peer->link &&
	    (peer->backup || v->sending_link == peer->link)) {
		v->heard_link = 0;
		if (peer->backup)
			hear_primary(v, peer);
		else
			hear_backup(v, peer->link);
	}
	if (v->total == 0) /* the last disk has left */
		v->state = (struct verify_state){ .created_at = v->state.created_at };
	if (v->link == 0 || v->total == 0 ||
	    !verify_must_begin(&v->state, v->total, s->config.verify_every_s, (uint64_t)time(NULL),
			       !s->accepting.suspect && now_boot_ms() >= v->retry_ms))
		return;
	v->retry_ms = now_boot_ms() + VERIFY_RETRY_MS;
	verify_begin(&v->state, new_pass(v), v->total);
	verify_rewind(v);
}

/* ---- the thread ---- */
struct report {
	uint64_t link, token; /* link 0: nothing is to be sent */
	struct verify_state state;
};

/* The backup reports when a link begins, when it wants a pass, and what it cannot read; the primary
 * each change. */
static bool is_news(const struct report *now, const struct report *sent, bool backup)
{
	return now->link != 0 &&
	       (now->link != sent->link || now->token != sent->token ||
		memcmp(&now->state.unread, &sent->state.unread, sizeof(now->state.unread)) != 0 ||
		(!backup && memcmp(&now->state, &sent->state, sizeof(now->state)) != 0));
}

/* The backup has told its disputed places when the link began. */
static bool send_report(struct store *s, const struct verify_peer *peer, const struct report *r)
{
	uint8_t places[VERIFY_PLACES_FRAME_BYTES], state[VERIFY_STATE_FRAME_BYTES];

	if (peer->backup)
		verify_put_places(places, &r->state.unread, PLACES_UNREAD);
	else
		verify_put_places(places, &r->state.disputed,
				  r->state.named != 0 ? PLACES_NAMED : PLACES_DISPUTED);
	if (peer->places && !verify_send(s, r->link, places, sizeof(places)))
		return false;
	return verify_send(s, r->link, state, verify_put_state(state, &r->state, r->token));
}

/* What decides remusd's verdict (vm_verify.c), as bits. */
static unsigned int faults_of(const struct verify_state *st)
{
	return (verify_unrepaired(st) > 0) | (places_count(&st->disputed) > 0) << 1 |
	       (places_count(&st->unread) > 0) << 2;
}

/* remusd polls only once a second, and would say "protected" meanwhile. */
static void tell_remusd(struct store *s, const struct verify_peer *peer, unsigned int faults)
{
	uint8_t frame[STORE_FRAME_SMALL_MAX];

	if (peer->places && faults != s->verifier->told_faults &&
	    verify_send(s, peer->link, frame, store_frame_put(frame, STORE_FRAME_NEWS, 0)))
		s->verifier->told_faults = faults;
}

static void step(struct store *s, struct report *sent)
{
	struct verifier *v = s->verifier;
	const struct verify_peer peer = verify_peer(s);
	struct report now;

	pthread_mutex_lock(&v->mutex);
	decide(s, &peer);
	now = peer.backup ? (struct report){ peer.link, v->token, v->state } :
			    (struct report){ v->link, v->peer_token, v->state };
	pthread_mutex_unlock(&v->mutex);
	tell_remusd(s, &peer, faults_of(&now.state));
	/* A failure is logged and retried; the other node's copy is all the more useful then. */
	(void)verify_save(s);
	if (is_news(&now, sent, peer.backup) && send_report(s, &peer, &now))
		*sent = now;
}

static void *run(void *ctx)
{
	struct store *s = ctx;
	struct verifier *v = s->verifier;
	struct report sent = { 0 };

	pthread_mutex_lock(&v->mutex);
	while (!v->stop) {
		uint64_t tick = now_mono_ns() + TICK_NS;

		v->urgent = false;
		pthread_mutex_unlock(&v->mutex);
		step(s, &sent);
		pthread_mutex_lock(&v->mutex);
		while (!v->stop && !v->urgent && now_mono_ns() < tick)
			verify_wait_until(v, tick);
	}
	pthread_mutex_unlock(&v->mutex);
	return NULL;
}

/* ---- requests ---- */
int verify_note_unguarded(struct store *s)
{
	if (s->verifier == NULL)
		return 0;
	pthread_mutex_lock(&s->verifier->mutex);
	notice_unguarded(s);
	pthread_mutex_unlock(&s->verifier->mutex);
	return verify_save(s);
}

int verify_note_named(struct store *s)
{
	struct verifier *v = s->verifier;

	if (v == NULL)
		return 0;
	pthread_mutex_lock(&v->mutex);
	notice_unguarded(s);
	verify_name(&v->state);
	v->token++;
	verify_wake(v);
	pthread_mutex_unlock(&v->mutex);
	return verify_save(s);
}

void verify_dispute(struct store *s, struct place_range r)
{
	struct verifier *v = s->verifier;

	if (v == nullptr)
		return;
	pthread_mutex_lock(&v->mutex);
	places_add(&v->state.disputed, r);
	v->token++; /* a state that the primary has sent before does not replace it */
	verify_wake(v);
	pthread_mutex_unlock(&v->mutex);
}

int verify_note_difference(struct store *s, struct place_range r)
{
	verify_dispute(s, r);
	return s->verifier == nullptr ? 0 : verify_save(s);
}

bool verify_is_disputed(struct store *s, struct place_range r)
{
	struct verifier *v = s->verifier;
	bool disputed;

	if (v == nullptr)
		return false;
	pthread_mutex_lock(&v->mutex);
	disputed = v->state.named == 0 && places_overlap(&v->state.disputed, r);
	pthread_mutex_unlock(&v->mutex);
	return disputed;
}

void verify_note_blank(struct store *s, uint32_t disks)
{
	struct verifier *v = s->verifier;

	if (v == nullptr)
		return;
	pthread_mutex_lock(&v->mutex);
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++)
		if ((disks >> i & 1) != 0)
			places_remove(&v->state.disputed,
				      (struct place_range){ block_place(i, 0),
							    block_place(i + 1, 0) });
	pthread_mutex_unlock(&v->mutex);
}

/* A new pass records the hashes again.  One that runs has counted positions over all disks, and ends. */
void verify_resize(struct store *s, unsigned int disk, uint64_t bytes)
{
	struct verifier *v = s->verifier;

	if (v == NULL) {
		s->disk[disk].bytes = bytes;
		return;
	}
	pthread_mutex_lock(&v->claiming);
	pthread_mutex_lock(&v->mutex);
	v->total += bytes - s->disk[disk].bytes;
	s->disk[disk].bytes = bytes;
	verify_rewind(v);
	v->next = v->total;
	want(v, VERIFY_WANT_OWED);
	pthread_mutex_unlock(&v->mutex);
	pthread_mutex_unlock(&v->claiming);
}

void verify_reopen(struct store *s, unsigned int disk, int direct)
{
	if (s->verifier != NULL)
		disk_file_replace(&s->verifier->disk[disk].direct, direct);
}

bool verify_is_current(struct store *s)
{
	struct verifier *v = s->verifier;
	bool current;

	if (v == NULL)
		return true;
	pthread_mutex_lock(&v->mutex);
	current = v->unguarded == s->unguarded && verify_unrepaired(&v->state) == 0 &&
		  (v->state.flags & (VERIFY_OWED | VERIFY_WANT_OWED)) == 0;
	pthread_mutex_unlock(&v->mutex);
	return current;
}

int verify_request(struct store *s, char *err, size_t err_bytes)
{
	enum verify_obstacle obstacle = verify_peer(s).obstacle;

	if (s->verifier == NULL)
		return set_err(err, err_bytes, -ENOTSUP,
			       "the disks are shared, so there is no replica to compare");
	if (obstacle == VERIFY_NO_PEER)
		return set_err(err, err_bytes, -ENOTCONN, "%s", verify_obstacle_to_text(obstacle));
	pthread_mutex_lock(&s->verifier->mutex);
	want(s->verifier, VERIFY_WANT_REQUESTED);
	pthread_mutex_unlock(&s->verifier->mutex);
	return 0;
}

static unsigned int risks_of(struct store *s, const struct verify_state *st)
{
	return (st->damaged != 0) << RISK_DAMAGE | s->lacks_undo << RISK_NO_UNDO |
	       hashes_fail(store_hashes(s)) << RISK_NO_HASHES;
}

void verify_note_damage(struct store *s, unsigned int disk, uint64_t at)
{
	struct verifier *v = s->verifier;

	pthread_mutex_lock(&v->mutex);
	v->state.damaged = 1;
	verify_wake(v);
	pthread_mutex_unlock(&v->mutex);
	verify_say(s,
		   "disk %s is damaged at byte %" PRIu64
		   ", and no connected node has those data intact: check the guest's files",
		   s->config.disk[disk].name, at);
}

void verify_status(struct store *s, struct verify_status *out)
{
	struct verifier *v = s->verifier;
	const struct verify_peer peer = verify_peer(s);
	uint64_t now = (uint64_t)time(NULL), unrepaired, mended_here, mended_there;
	struct verify_state st;
	bool named, suspect;

	*out = (struct verify_status){ 0 };
	if (v == NULL)
		return;
	pthread_mutex_lock(&v->mutex);
	notice_unguarded(s);
	st = v->state;
	mended_here = v->mended_here;
	mended_there = v->mended_there;
	named = peer.backup ? v->primary_is_named : st.named != 0;
	pthread_mutex_unlock(&v->mutex);
	suspect = s->accepting.suspect || (!named && places_count(&st.disputed) > 0);
	unrepaired = min_u64(verify_unrepaired(&st), v->total);
	*out = (struct verify_status){
		.phase = (st.flags & (VERIFY_RUNNING | VERIFY_WANTS)) == 0 ? VERIFY_PHASE_IDLE :
			 peer.link == 0					   ? VERIFY_PHASE_WAITING :
									     VERIFY_PHASE_RUNNING,
		.obstacle = peer.link != 0 && !peer.backup && suspect ? VERIFY_SUSPECT :
									peer.obstacle,
		.done_bytes = (st.flags & VERIFY_WANTS) != 0 ? 0 : st.cursor,
		.total_bytes = st.total != 0 ? st.total : v->total,
		.differed_bytes = max_u64(st.differed, unrepaired),
		.unreadable_bytes = st.unreadable,
		.unrepaired_bytes = unrepaired,
		.repaired_bytes = st.repaired,
		.completed_at = st.completed_at,
		.due_at = verify_due_at(&st, s->config.verify_every_s, now),
		.risks = risks_of(s, &st),
		.named = named,
		.mended_here_bytes = mended_here,
		.mended_there_bytes = mended_there,
		.disputed = st.disputed,
		.unread = st.unread,
	};
}

/* ---- life ---- */
static struct verifier *verifier_new(void)
{
	struct verifier *v = calloc(1, sizeof(*v));

	if (v == NULL)
		return NULL;
	v->file.fd = -1;
	v->generation = v->token = 1;
	v->unread_since_ns = now_mono_ns();
	pthread_mutex_init(&v->saving, NULL);
	pthread_mutex_init(&v->claiming, NULL);
	pthread_mutex_init(&v->mutex, NULL);
	pthread_cond_init(&v->changed, NULL);
	return v;
}

static int open_state(struct store *s)
{
	struct verifier *v = s->verifier;
	const struct store_file f = { &disk_file_ops, &v->file };
	int dir = open(s->config.state, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int rc = dir < 0 ? -errno : disk_file_make(&v->file, dir, "verify", VERIFY_FILE_BYTES);

	if (dir >= 0)
		close(dir);
	if (rc == 0)
		rc = disk_file_grow(&v->file, VERIFY_FILE_BYTES);
	if (rc == 0)
		rc = verify_state_load(&f, (uint64_t)time(NULL), &v->state, &v->saves);
	return rc == 0 ? verify_note_unguarded(s) : rc;
}

int verify_open(struct store *s, char *err, size_t err_bytes)
{
	struct verifier *v;
	int rc = 0;

	if (s->config.shared)
		return 0;
	v = s->verifier = verifier_new();
	for (unsigned int i = 0; v != NULL && rc == 0 && i < VERIFY_WORKERS; i++)
		rc = verify_worker_init(&v->worker[i], s, i);
	if (v == NULL || rc != 0)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++) {
		verify_disk_open(&v->disk[i], &s->disk[i]);
		v->total += s->disk[i].bytes;
	}
	rc = open_state(s);
	return rc == 0 ?
		       0 :
		       set_err(err, err_bytes, rc, "%s/verify: %s", s->config.state, strerror(-rc));
}

int verify_start(struct store *s)
{
	struct verifier *v = s->verifier;
	int rc;

	if (v == NULL)
		return 0;
	rc = thread_start(&v->thread, run, s);
	v->started = rc == 0;
	for (struct verify_worker *w = v->worker; rc == 0 && w < v->worker + VERIFY_WORKERS; w++) {
		rc = thread_start(&w->thread, verify_worker_run, w);
		w->started = rc == 0;
	}
	return rc;
}

void verify_stop(struct store *s)
{
	struct verifier *v = s->verifier;

	if (v == NULL)
		return;
	pthread_mutex_lock(&v->mutex);
	v->stop = true;
	verify_wake(v);
	pthread_mutex_unlock(&v->mutex);
	for (struct verify_worker *w = v->worker; w < v->worker + VERIFY_WORKERS; w++)
		if (w->started)
			pthread_join(w->thread, NULL);
	if (v->started)
		pthread_join(v->thread, NULL);
}

void verify_close(struct store *s)
{
	struct verifier *v = s->verifier;

	if (v == NULL)
		return;
	if (v->started)
		(void)verify_save(s); /* logged; the next store goes by the previous state */
	for (struct verify_worker *w = v->worker; w < v->worker + VERIFY_WORKERS; w++)
		verify_worker_fini(w);
	for (unsigned int i = 0; i < HELD_DISKS_MAX; i++)
		verify_disk_close(&v->disk[i]);
	disk_file_close(&v->file);
	pthread_cond_destroy(&v->changed);
	pthread_mutex_destroy(&v->mutex);
	pthread_mutex_destroy(&v->claiming);
	pthread_mutex_destroy(&v->saving);
	free(v);
	s->verifier = NULL;
}
