/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * precopy.h, throttle.h and slowdown.h, in a model of a guest and a link with a time of its own.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "page.h"
#include "precopy.h"
#include "slowdown.h"
#include "util.h"

#define MS NS_PER_MS
#define STEP_NS (MS / 10)
#define FLOOR_NS (2 * MS)
#define INTERVAL_NS (25 * MS)
#define PAGES (1u << 19)
#define READ_PAGES 256

struct load {
	double writes, carries; /* pages a second */
	uint64_t set;		/* of the pages that are written; 0: all */
	bool by_device;		/* which is not slowed */
	double reads; /* pages a second from a disk, in requests of READ_PAGES, to new pages */
};

struct seen {
	uint64_t epochs, put_off, looks, sent, copied, read;
	uint64_t longest_pause, longest_epoch;
	double ran;
};

static struct model {
	struct precopy c;
	struct precopy_plan plan;
	struct page_bitmap unseen, asked, dirty, todo, sent;
	uint64_t now, due, epoch_began, capture_left, random;
	double writes, carries, reads; /* owed */
	struct precopy_reads admitted;
	uint64_t read_pages, sent_pages;
	bool passing;
	struct seen seen;
} m;

static int setup(void **state)
{
	(void)state;
	m = (struct model){ .now = MS, .due = INTERVAL_NS, .random = 1 };
	precopy_init(&m.c, 16384, m.now);
	return page_bitmap_init(&m.unseen, PAGES) | page_bitmap_init(&m.dirty, PAGES) |
	       page_bitmap_init(&m.todo, PAGES) | page_bitmap_init(&m.sent, PAGES) |
	       page_bitmap_init(&m.asked, PAGES);
}

static int teardown(void **state)
{
	(void)state;
	page_bitmap_free(&m.unseen);
	page_bitmap_free(&m.asked);
	page_bitmap_free(&m.dirty);
	page_bitmap_free(&m.todo);
	page_bitmap_free(&m.sent);
	return 0;
}

static uint64_t move(struct page_bitmap *to, struct page_bitmap *from)
{
	uint64_t before = page_bitmap_count(to);

	page_bitmap_or(to, from);
	page_bitmap_clear_all(from);
	return page_bitmap_count(to) - before;
}

#define EACH(g, b) \
	for (gfn_t g = page_bitmap_next(b, 0); (g) < PAGES; (g) = page_bitmap_next(b, (g) + 1))

static struct precopy_backlog backlog(void)
{
	struct precopy_backlog b = { .sending = page_bitmap_count(&m.todo) + m.capture_left };

	for (size_t w = page_bitmap_next_word(&m.dirty, 0); w < PAGES / 64;
	     w = page_bitmap_next_word(&m.dirty, w + 1))
		b.again += (uint64_t)__builtin_popcountll(m.dirty.words[w] & m.sent.words[w]);
	b.fresh = page_bitmap_count(&m.dirty) - b.again;
	return b;
}

static void plan(void)
{
	struct precopy_backlog b = backlog();

	m.plan = precopy_plan(&m.c, &b, m.due, m.now);
	m.admitted =
		precopy_admit(&m.c, &b, (struct precopy_sent){ m.sent_pages, 0 }, m.due, m.now);
	if (m.plan.pass == PRECOPY_NONE || m.passing || m.capture_left > 0 ||
	    (m.now >= m.due && !m.plan.behind))
		return;
	EACH(g, &m.dirty)
	if (m.plan.pass == PRECOPY_ALL || !page_bitmap_test(&m.sent, g)) {
		page_bitmap_set(&m.todo, g);
		page_bitmap_clear(&m.dirty, g);
	}
	m.passing = page_bitmap_count(&m.todo) > 0;
}

/* As with the hypervisor's log, it gets what the one before it has asked for. */
static void look(void)
{
	struct precopy_look l = { .reported = page_bitmap_count(&m.asked),
				  .before = page_bitmap_count(&m.dirty),
				  .began_ns = m.now,
				  .ended_ns = m.now };

	precopy_collects(&m.c, m.read_pages * REMUS_PAGE_SIZE);
	l.after = l.before + move(&m.dirty, &m.asked);
	move(&m.asked, &m.unseen);
	precopy_looked(&m.c, &l);
	m.seen.looks++;
	plan();
}

static void pause_guest(void)
{
	uint64_t grown = move(&m.dirty, &m.unseen) + move(&m.dirty, &m.asked), began = m.now, pages;

	precopy_collects(&m.c, m.read_pages * REMUS_PAGE_SIZE);
	move(&m.todo, &m.dirty);
	m.passing = false;
	pages = page_bitmap_count(&m.todo);
	if (precopy_takes(&m.c, pages, grown, m.now)) {
		move(&m.sent, &m.todo);
		precopy_captured(&m.c, pages, page_bitmap_count(&m.sent), m.now);
		page_bitmap_clear_all(&m.sent);
		m.capture_left = pages;
		m.seen.longest_epoch = max_u64(m.seen.longest_epoch, m.now - m.epoch_began);
		m.seen.epochs++;
		m.seen.copied += pages;
		m.epoch_began = m.now;
		m.due = m.now + INTERVAL_NS;
	} else {
		m.seen.put_off++;
		pages = 0;
	}
	m.now += FLOOR_NS + pages * 2000;
	m.due = max_u64(m.due, pages == 0 ? 0 : m.now + 2 * (m.now - began));
	m.seen.longest_pause = max_u64(m.seen.longest_pause, m.now - began);
	precopy_resumed(&m.c, pages, m.now - began, m.now);
	plan();
}

static void write_pages(const struct load *l)
{
	double share = (double)throttle_run_ppm(&m.c.throttle) / THROTTLE_FULL_PPM;
	uint64_t n;

	m.seen.ran += share * STEP_NS;
	m.writes += l->writes * (l->by_device ? 1 : share) * STEP_NS / 1e9;
	n = (uint64_t)m.writes;
	m.writes -= (double)n;
	for (; n > 0; n--) {
		m.random = m.random * 6364136223846793005u + 1442695040888963407u;
		page_bitmap_set(&m.unseen, (m.random >> 33) % (l->set != 0 ? l->set : PAGES));
	}
}

static void read_pages(const struct load *l)
{
	m.reads += l->reads * STEP_NS / 1e9;
	if (m.reads < READ_PAGES)
		return;
	m.reads = READ_PAGES;
	if (m.admitted.limit != 0 && m.read_pages * REMUS_PAGE_SIZE >= m.admitted.limit)
		return;
	m.reads = 0;
	m.seen.read += READ_PAGES;
	for (unsigned int i = 0; i < READ_PAGES; i++)
		page_bitmap_set(&m.asked, m.read_pages++ % PAGES);
}

static bool is_look_due(void)
{
	return (m.plan.look_ns != 0 && m.now >= m.plan.look_ns) ||
	       (m.admitted.limit != 0 && m.read_pages * REMUS_PAGE_SIZE >= m.admitted.look_at &&
		m.now >= m.admitted.look_ns);
}

static void carry_pages(const struct load *l)
{
	uint64_t n;
	struct precopy_backlog b;

	if (!m.passing && m.capture_left == 0)
		return;
	m.carries += l->carries * STEP_NS / 1e9;
	n = (uint64_t)m.carries;
	m.carries -= (double)n;
	n = min_u64(n, m.passing ? page_bitmap_count(&m.todo) : m.capture_left);
	m.seen.sent += n;
	m.sent_pages += n;
	if (!m.passing) {
		m.capture_left -= n;
		if (m.capture_left == 0)
			plan();
		return;
	}
	throttle_carried(&m.c.throttle, n, STEP_NS);
	for (gfn_t g = 0; n > 0; n--) {
		g = page_bitmap_next(&m.todo, g);
		page_bitmap_clear(&m.todo, g);
		page_bitmap_set(&m.sent, g);
	}
	if (page_bitmap_count(&m.todo) > 0)
		return;
	m.passing = false;
	b = backlog();
	precopy_passed(&m.c, &b, m.due, m.now);
	plan();
}

static struct seen run(struct load l, uint64_t ms)
{
	uint64_t end = m.now + ms * MS;

	m.seen = (struct seen){ 0 };
	while (m.now < end) {
		m.now += STEP_NS;
		write_pages(&l);
		read_pages(&l);
		carry_pages(&l);
		if (is_look_due())
			look();
		if (m.now >= m.due && !m.plan.behind && m.capture_left == 0)
			pause_guest();
	}
	m.seen.longest_epoch = max_u64(m.seen.longest_epoch, m.now - m.epoch_began);
	m.seen.ran /= (double)(ms * MS);
	return m.seen;
}

static struct seen settled(struct load l)
{
	run(l, 2000);
	return run(l, 1000);
}

static void a_quiet_guest_is_left_alone(void **state)
{
	struct seen s = settled((struct load){ .writes = 8000, .carries = 300000 });

	(void)state;
	assert_int_equal(s.looks + s.put_off, 0);
	assert_in_range(s.epochs, 39, 41);
}

static void scattered_pages_go_before_the_pause(void **state)
{
	struct seen s = settled((struct load){ .writes = 100000, .carries = 300000 });

	(void)state;
	assert_in_range(s.epochs, 39, 41);
	assert_in_range(s.longest_pause, FLOOR_NS, FLOOR_NS + MS);
	assert_in_range(s.looks, 2 * s.epochs, 12 * s.epochs);
	assert_true(s.ran > 0.88); /* all but the pauses */
}

static void pages_that_are_always_written_are_seldom_sent_twice(void **state)
{
	struct seen s = settled((struct load){ .writes = 2e6, .carries = 300000, .set = 1500 });

	(void)state;
	assert_true(s.sent < s.copied + s.copied / 10);
	assert_true(s.ran > 0.79); /* all but the pauses */
}

static void a_fast_writer_is_slowed_to_what_is_carried(void **state)
{
	static const double carries[] = { 300000, 30000 };

	for (size_t i = 0; i < ARRAY_LEN(carries); i++) {
		struct seen s = settled((struct load){ .writes = 1e6, .carries = carries[i] });

		assert_true(s.longest_pause <= 4 * FLOOR_NS);
		assert_true(s.longest_epoch < 2 * INTERVAL_NS);
		assert_true(s.ran * 1e6 > 0.7 * carries[i]);
		assert_int_equal(teardown(state), 0);
		assert_int_equal(setup(state), 0);
	}
}

static void a_hot_set_too_large_for_a_pause_makes_none_long(void **state)
{
	struct seen s = settled((struct load){ .writes = 4e6, .carries = 500000, .set = 8000 });

	(void)state;
	assert_true(s.longest_pause <= 4 * FLOOR_NS);
	assert_true(s.longest_epoch < 4 * INTERVAL_NS);
	assert_true(s.ran > 0.35);
}

static void a_set_that_is_dirty_within_one_look_is_slowed_too(void **state)
{
	struct load l = { .writes = 3e6, .carries = 20000, .set = 7000 };
	struct seen s = run(l, 4000);

	(void)state;
	assert_true(s.epochs > 3);
	assert_true(s.longest_pause <= 4 * FLOOR_NS);
}

static void a_burst_makes_no_long_pause_and_is_over_afterwards(void **state)
{
	const struct load quiet = { .writes = 2000, .carries = 300000 };
	struct seen s;

	(void)state;
	run(quiet, 200);
	s = run((struct load){ .writes = 5e6, .carries = 300000 }, 300);
	assert_true(s.put_off > 0);
	assert_true(s.longest_pause <= 4 * FLOOR_NS);
	s = run(quiet, 1000);
	assert_true(s.longest_pause <= 4 * FLOOR_NS);
	assert_true(s.ran > 0.85);
	s = run(quiet, 1000);
	assert_int_equal(s.looks, 0);
	assert_in_range(s.epochs, 39, 41);
}

static void what_cannot_be_slowed_still_gets_checkpoints(void **state)
{
	struct load l = { .writes = 4e6, .carries = 300000, .set = 20000, .by_device = true };
	struct seen s;

	(void)state;
	s = settled(l);
	assert_true(s.epochs >= 5);
	assert_true(s.ran > 0.3);
	run((struct load){ .writes = 2000, .carries = 300000 }, 3000);
	assert_true(m.c.tolerated < PRECOPY_TAKES_PAGES);
}

static void disk_reads_follow_a_link_that_slows(void **state)
{
	static const double carries[] = { 300000, 30000, 3000, 300000 };

	(void)state;
	run((struct load){ .writes = 2000, .carries = 300000 }, 100);
	for (size_t i = 0; i < ARRAY_LEN(carries); i++) {
		const struct seen s =
			run((struct load){ .reads = 1e6, .carries = carries[i] }, 2000);

		assert_true((double)s.read > 2 * 0.6 * carries[i]);
		assert_true(s.longest_epoch < 10 * INTERVAL_NS);
		assert_true(s.longest_pause <= 4 * FLOOR_NS);
		assert_true(s.ran > 0.8); /* all but the pauses */
	}
}

static void busy_vcpus_and_disk_reads_share_the_link(void **state)
{
	const struct load l = { .writes = 1e6, .reads = 1e6, .carries = 30000 };
	struct seen s;

	(void)state;
	run(l, 2000); /* the first epoch has 25,000 pages before anything is measured */
	s = settled(l);
	assert_true(s.read > 30000 / 10);
	assert_true(s.ran * 1e6 > 30000 / 3.0);
	assert_true(s.longest_epoch < 8 * INTERVAL_NS);
}

static void a_dead_link_slows_no_ordinary_guest(void **state)
{
	struct seen s;

	(void)state;
	settled((struct load){ .writes = 100000, .carries = 300000 });
	s = run((struct load){ .writes = 100000, .carries = 0 }, 2000);
	assert_true(s.ran > 0.99);
	s = run((struct load){ .writes = 100000, .carries = 300000 }, 2000);
	assert_true(s.longest_pause <= 4 * FLOOR_NS);
	assert_true(s.epochs > 20);
}

static void the_status_tells_the_recent_share_and_its_limit(void **state)
{
	uint64_t spent[THROTTLE_LIMITS] = { [THROTTLE_LIMIT_CPU] = 5000 * MS }, now = 9000 * MS;
	struct slowdown s = { 0 };

	(void)state;
	slowdown_note(&s, 0, spent, now);
	assert_int_equal(slowdown_status(&s).limit, THROTTLE_LIMIT_NONE);
	spent[THROTTLE_LIMIT_CPU] += 100 * MS;
	spent[THROTTLE_LIMIT_LINK] += 800 * MS;
	slowdown_note(&s, 750000, spent, now += 1000 * MS);
	assert_int_equal(slowdown_status(&s).ppm, 750000);
	assert_int_equal(slowdown_status(&s).limit, THROTTLE_LIMIT_LINK);
	slowdown_note(&s, 0, spent, now + 2 * SLOWDOWN_WINDOW_NS);
	assert_int_equal(slowdown_status(&s).ppm, 0);
	assert_int_equal(slowdown_status(&s).limit, THROTTLE_LIMIT_NONE);
	assert_int_equal(slowdown_status(&s).total_us, 750000);
}

/* ---- single decisions, at their limits ---- */

#define US (MS / 1000)
#define NOW (100 * MS)
#define NO_LOOK UINT64_MAX
/* The largest backlog with which a pause begins. */
#define BEGINS_PAGES (PRECOPY_TAKES_PAGES - PRECOPY_TAKES_PAGES / 3)

/* Its link carries a page in a microsecond. */
static struct precopy connected(void)
{
	struct precopy c;

	precopy_init(&c, 16384, NOW);
	throttle_carried(&c.throttle, 1000, MS);
	return c;
}

static void the_plan_follows_the_backlog_and_the_time_left(void **state)
{
	static const struct {
		uint64_t fresh, again, due_in, gap;
		enum precopy_pass pass;
		bool behind, urgent;
		uint64_t look_in;
	} rows[] = {
		{ 0, 0, 10 * MS, 0, PRECOPY_NONE, false, false, NO_LOOK },
		{ 1, 0, 10 * MS, 0, PRECOPY_FRESH, false, false, NO_LOOK },
		{ 0, BEGINS_PAGES, 0, 0, PRECOPY_NONE, false, false, NO_LOOK },
		{ 0, BEGINS_PAGES + 1, 0, 0, PRECOPY_ALL, true, true, MS },
		{ 0, BEGINS_PAGES + 1, 10 * MS, 0, PRECOPY_NONE, true, false, 10 * MS },
		{ 0, BEGINS_PAGES + 1, 10 * MS, 20 * MS, PRECOPY_NONE, true, false, 10 * MS },
		{ 0, BEGINS_PAGES + 1, 10 * MS, 5 * MS, PRECOPY_NONE, true, false, 5 * MS },
		{ PRECOPY_AIM_PAGES, 0, 0, 0, PRECOPY_FRESH, false, false, NO_LOOK },
		{ PRECOPY_AIM_PAGES + 1, 0, 0, 0, PRECOPY_FRESH, true, true, MS },
		{ PRECOPY_AIM_PAGES + 100, 0, 100 * US, 0, PRECOPY_FRESH, true, false, 100 * US },
		{ PRECOPY_AIM_PAGES + 101, 0, 100 * US, 0, PRECOPY_FRESH, true, true, 100 * US },
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct precopy_backlog b = { .fresh = rows[i].fresh, .again = rows[i].again };
		struct precopy c = connected();
		struct precopy_plan p;

		c.gap_ns = rows[i].gap;
		p = precopy_plan(&c, &b, NOW + rows[i].due_in, NOW);
		if (p.pass != rows[i].pass || p.behind != rows[i].behind ||
		    c.was_behind != rows[i].urgent ||
		    (p.look_ns == 0 ? NO_LOOK : p.look_ns - NOW) != rows[i].look_in)
			fail_msg("row %zu", i);
	}
}

static void a_slowed_guest_is_looked_at_often(void **state)
{
	struct precopy_backlog none = { 0 };
	struct precopy c = connected();

	(void)state;
	throttle_grown(&c.throttle, 100000, MS);
	c.throttle.stopped_ppm = THROTTLE_FULL_PPM / 2;
	assert_int_equal(precopy_plan(&c, &none, NOW + 10 * MS, NOW).look_ns, NOW + MS);
}

static void rewritten_pages_are_growth_only_beyond_a_pause(void **state)
{
	(void)state;
	for (uint64_t over = 0; over <= 1; over++) {
		struct precopy_look l = { 500, BEGINS_PAGES + over, BEGINS_PAGES + over + 7, NOW,
					  NOW };
		struct precopy c = connected();

		precopy_looked(&c, &l);
		assert_int_equal(c.throttle.grown, over != 0 ? 500 : 7);
	}
}

/* A pass leaves 8000 pages when the checkpoint is due, and later ones these. */
static bool gives_up(uint64_t after_ns, const uint64_t *left)
{
	struct precopy c = connected();

	precopy_passed(&c, &(struct precopy_backlog){ .again = 8000 }, NOW, NOW);
	for (; *left != 0; left++)
		precopy_passed(&c, &(struct precopy_backlog){ .again = *left }, NOW,
			       NOW + after_ns);
	return c.given_up;
}
#define GIVES_UP(after_ns, ...) gives_up(after_ns, (const uint64_t[]){ __VA_ARGS__, 0 })

static void passes_are_given_up_when_long_and_often_in_vain(void **state)
{
	(void)state;
	assert_true(GIVES_UP(PRECOPY_VAIN_NS, 8000, 8000, 8000, 8000));
	assert_false(GIVES_UP(PRECOPY_VAIN_NS, 8000, 8000, 8000));
	assert_false(GIVES_UP(PRECOPY_VAIN_NS - 1, 8000, 8000, 8000, 8000, 8000));
	assert_true(GIVES_UP(PRECOPY_VAIN_NS, 7000, 7000, 7000, 7000));
	assert_false(GIVES_UP(PRECOPY_VAIN_NS, 6999, 6999, 6999, 6999));
	assert_false(GIVES_UP(PRECOPY_VAIN_NS, 7500, 7500, 7500, 6000, 6000));
	assert_false(GIVES_UP(PRECOPY_VAIN_NS, 99000, 80000, 60000, 40000, 20000, 10000));
}

static void empty_passes_between_overfull_pauses_are_given_up(void **state)
{
	struct precopy c = connected();
	uint64_t now = NOW;

	(void)state;
	while (!precopy_takes(&c, 8000, 8000, now)) {
		precopy_passed(&c, &(struct precopy_backlog){ 0 }, NOW, now);
		now += 10 * MS;
		assert_true(now < NOW + 2 * PRECOPY_VAIN_NS);
	}
}

static void a_pause_takes_its_limit_and_no_more(void **state)
{
	struct precopy c = connected();

	(void)state;
	assert_true(precopy_takes(&c, PRECOPY_TAKES_PAGES, 0, NOW));
	assert_false(c.was_behind);
	assert_false(precopy_takes(&c, PRECOPY_TAKES_PAGES + 1, 0, NOW));
	assert_true(c.was_behind);
}

static void tolerance_falls_fast_only_after_a_small_pause(void **state)
{
	struct precopy small = connected(), large = connected();

	(void)state;
	small.tolerated = large.tolerated = 8192;
	precopy_captured(&small, 1023, 1023, NOW);
	precopy_captured(&large, 1024, 1024, NOW);
	assert_int_equal(small.tolerated, 8192 - 8192 / 8);
	assert_int_equal(large.tolerated, 8192 - 8192 / 256);
}

/* Does the next epoch have looks? */
static bool looks_after(struct precopy *c, uint64_t copied, uint64_t epoch_pages)
{
	precopy_captured(c, copied, epoch_pages, c->began_ns + INTERVAL_NS);
	return c->gap_ns != 0;
}

static void looks_rest_while_they_spare_the_pause_little(void **state)
{
	struct precopy c = connected();

	(void)state;
	assert_false(looks_after(&c, PRECOPY_AIM_PAGES, PRECOPY_AIM_PAGES));
	assert_true(looks_after(&c, 3000, 3000));
	assert_true(looks_after(&c, 2000, 3000));
	for (int epoch = 0; epoch < 8; epoch++)
		assert_false(looks_after(&c, 2001, 3000));
	assert_true(looks_after(&c, 3000, 3000));
	assert_false(looks_after(&c, 3000, 3000));
	c.was_behind = true;
	assert_true(looks_after(&c, 3000, 3000));
}

static void a_guest_is_hot_if_it_rewrites_over_a_fifth(void **state)
{
	(void)state;
	for (uint64_t again = 600; again <= 601; again++) {
		struct precopy c = connected();

		precopy_plan(&c, &(struct precopy_backlog){ .again = again }, NOW + MS, NOW);
		precopy_captured(&c, 1000, 3000, NOW + MS);
		assert_int_equal(c.hot, again == 601);
	}
}

static uint64_t admitted(uint64_t fresh, uint64_t sent_pages, uint64_t due_ns)
{
	struct precopy c = connected();

	c.throttle.carry_ns = 0;
	return precopy_admit(&c, &(struct precopy_backlog){ .fresh = fresh },
			     (struct precopy_sent){ sent_pages, 0 }, due_ns, NOW)
		.limit;
}

static void reads_get_a_window_and_a_share_of_a_full_link(void **)
{
	assert_int_equal(admitted(0, 0, NOW + 1),
			 UINT64_C(2) * PRECOPY_AIM_PAGES * REMUS_PAGE_SIZE);
	assert_true(admitted(0, 0, NOW) <= PRECOPY_AIM_PAGES / 2 * REMUS_PAGE_SIZE);
	assert_true(admitted(1 << 20, 1000, NOW + 1) > admitted(1 << 20, 0, NOW + 1));
}

#define MODEL(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_plan_follows_the_backlog_and_the_time_left),
		cmocka_unit_test(a_slowed_guest_is_looked_at_often),
		cmocka_unit_test(rewritten_pages_are_growth_only_beyond_a_pause),
		cmocka_unit_test(passes_are_given_up_when_long_and_often_in_vain),
		cmocka_unit_test(empty_passes_between_overfull_pauses_are_given_up),
		cmocka_unit_test(a_pause_takes_its_limit_and_no_more),
		cmocka_unit_test(tolerance_falls_fast_only_after_a_small_pause),
		cmocka_unit_test(looks_rest_while_they_spare_the_pause_little),
		cmocka_unit_test(a_guest_is_hot_if_it_rewrites_over_a_fifth),
		cmocka_unit_test(reads_get_a_window_and_a_share_of_a_full_link),
		MODEL(a_quiet_guest_is_left_alone),
		MODEL(scattered_pages_go_before_the_pause),
		MODEL(pages_that_are_always_written_are_seldom_sent_twice),
		MODEL(a_fast_writer_is_slowed_to_what_is_carried),
		MODEL(a_hot_set_too_large_for_a_pause_makes_none_long),
		MODEL(a_set_that_is_dirty_within_one_look_is_slowed_too),
		MODEL(a_burst_makes_no_long_pause_and_is_over_afterwards),
		MODEL(what_cannot_be_slowed_still_gets_checkpoints),
		MODEL(a_dead_link_slows_no_ordinary_guest),
		MODEL(disk_reads_follow_a_link_that_slows),
		MODEL(busy_vcpus_and_disk_reads_share_the_link),
		cmocka_unit_test(the_status_tells_the_recent_share_and_its_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
