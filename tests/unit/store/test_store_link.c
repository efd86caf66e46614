/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_store_link.c - two stores on files, and between them this test, which plays both
 * nodes' remusd: copies beside writes, epochs, links that are cut at any frame, takeovers,
 * stores that end, and the other node's return.  After each takeover the disks are the
 * epoch that was asked for, and at the end both nodes have what the guest wrote.
 *
 * test_store_link [ROUNDS [SEED]]
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "store.h"
#include "store_frames.h"
#include "store_link.h"
#include "store_priv.h"
#include "store_shared.h"
#include "util.h"

#define DISKS 2u
#define NODES 5u
#define KEPT 16u /* epochs on their way, at most */

static uint64_t disk_bytes[DISKS] = { (6 << 20) };
#define ALL_BYTES ((size_t)(8 << 20) + 4096)

static char dir[64];
static unsigned int seed;
static bool streams; /* the guest writes more at once */
static bool verbose, shared; /* both nodes have the same disks */

#define tell(...) (void)(verbose && (printf(__VA_ARGS__), putchar('\n')))

struct node {
	char name;
	char disk[DISKS][80], state[80];
	struct store *store;
	int fd; /* remusd's end of the link, or -1 */
	pthread_t thread;
	int store_fd;
	uint64_t memory; /* the epoch that the guest could go on from here */
	uint64_t believes; /* and the one that its remusd has, which may be over */
	/* What the link has said: */
	int plan; /* -1: nothing yet */
	bool copied;
	uint64_t taken;
	char failed[STORE_FRAME_TEXT_MAX + 1];
};

static struct node nodes[NODES];
static unsigned int in_use = 2, formers; /* of the nodes; store_config's */
static struct node *owner, *other;
static uint8_t guest[ALL_BYTES];
static struct {
	uint64_t epoch;
	uint8_t disks[ALL_BYTES];
} kept[KEPT];
static uint64_t sealed;

static unsigned int draw(unsigned int below)
{
	return (unsigned int)rand_r(&seed) % below;
}

static void say(const char *text)
{
	tell("    %s", text);
}

/* ---- stores ---- */
/* One thread writes and acknowledges, so it must never wait for room.  Each epoch that is on its way
 * has a chunk of its own, and several failures in a row leave many of them. */
static void start(struct node *n, uint64_t epoch)
{
	struct store_config c = { .disks = DISKS, .state = n->state, .epoch = epoch,
				  .memory_bytes = 4 * CHUNK_BYTES,
				  .spill_bytes = 48 * CHUNK_BYTES, .say = say,
				  .shared = shared, .formers = formers };
	char err[300] = "";

	for (unsigned int d = 0; d < DISKS; d++) {
		snprintf(c.disk[d].name, sizeof(c.disk[d].name), "disk%u", d);
		c.disk[d].path = n->disk[d];
	}
	if (store_open(&n->store, &c, err, sizeof(err)) != 0)
		fail_msg("%s", err);
	assert_int_equal(store_start(n->store), 0);
}

static void *run_link(void *ctx)
{
	struct node *n = ctx;

	store_link_run(n->store, n->store_fd);
	return NULL;
}

static void link_down(struct node *n)
{
	if (n->fd < 0)
		return;
	close(n->fd);
	n->fd = -1;
	pthread_join(n->thread, NULL);
}

static void put_number(const struct node *n, unsigned int type, uint64_t v)
{
	uint8_t buf[STORE_FRAME_SMALL_MAX];
	size_t bytes = store_frame_put(buf, type, v);

	send(n->fd, buf, bytes, MSG_NOSIGNAL);
}

static void link_up(struct node *n, unsigned int type, uint64_t memory)
{
	int fd[2];

	link_down(n);
	assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fd), 0);
	n->fd = fd[0];
	n->store_fd = fd[1];
	n->plan = -1;
	n->copied = false;
	n->taken = 0;
	n->failed[0] = '\0';
	assert_int_equal(pthread_create(&n->thread, NULL, run_link, n), 0);
	put_number(n, type, memory | STORE_PEER_CURRENT);
}

static void stop(struct node *n)
{
	link_down(n);
	store_close(n->store);
	n->store = NULL;
}

/* ---- the guest ---- */
static size_t start_of(unsigned int disk)
{
	return disk == 0 ? 0 : disk_bytes[0];
}

static void guest_writes(void)
{
	unsigned int disk = draw(DISKS);
	uint64_t sectors = disk_bytes[disk] / 512, at = draw((unsigned int)sectors),
		 n = 1 + draw(draw(streams ? 4 : 20) == 0 ? 2000 : 64);
	uint8_t *p = guest + start_of(disk) + at * 512;
	int rc;

	if (n > sectors - at)
		n = sectors - at;
	if (draw(5) > 0) {
		memset(p, (int)draw(256), n * 512);
		p[0] = (uint8_t)draw(256);
		rc = store_write(owner->store, disk, at * 512, p, n * 512);
	} else {
		memset(p, 0, n * 512);
		rc = store_zero(owner->store, disk, at * 512, n * 512, draw(2) == 0);
	}
	assert_int_equal(rc, 0);
	if (draw(10) == 0)
		for (unsigned int i = 0; i < DISKS; i++)
			assert_int_equal(store_flush_disk(owner->store, i), 0);
}

static bool same_disks(const struct node *n, const uint8_t *want)
{
	static uint8_t got[ALL_BYTES];

	for (unsigned int d = 0; d < DISKS; d++)
		assert_int_equal(store_read(n->store, d, 0, got + start_of(d),
					    disk_bytes[d]), 0);
	return memcmp(got, want, sizeof(got)) == 0;
}

static void expect_disks(const struct node *n, const uint8_t *want, const char *when)
{
	static uint8_t got[ALL_BYTES];

	for (unsigned int d = 0; d < DISKS; d++) {
		uint8_t *p = got + start_of(d);

		assert_int_equal(store_read(n->store, d, 0, p, disk_bytes[d]), 0);
		if (memcmp(p, want + start_of(d), disk_bytes[d]) == 0)
			continue;
		for (uint64_t i = 0; i < disk_bytes[d]; i++)
			if (p[i] != want[start_of(d) + i])
				fail_msg("%s: %c disk%u differs at %" PRIu64
					 " (region %" PRIu64 "): %02x, not %02x", when,
					 n->name, d, i, i >> 16, p[i],
					 want[start_of(d) + i]);
	}
}

/* ---- between the nodes ---- */
static void note(struct node *n, const struct store_frame *f)
{
	if (f->type == STORE_FRAME_PLAN)
		n->plan = (int)f->number;
	else if (f->type == STORE_FRAME_COPIED)
		n->copied = true;
	else if (f->type == STORE_FRAME_TAKEN)
		n->taken = f->number;
	else if (f->type == STORE_FRAME_FAILED)
		strcpy(n->failed, f->text);
	else
		fail_msg("%c sent a frame of type %u", n->name, f->type);
}

/* What a store sent, to be played to the other one again. */
static struct tape {
	size_t n;
	struct {
		size_t bytes;
		uint8_t *frame;
	} at[32];
} *tapes[NODES];

static void record(struct tape *t, const uint8_t *frame, size_t bytes)
{
	assert_true(t->n < sizeof(t->at) / sizeof(t->at[0]));
	t->at[t->n].frame = malloc(bytes);
	assert_non_null(t->at[t->n].frame);
	memcpy(t->at[t->n].frame, frame, bytes);
	t->at[t->n++].bytes = bytes;
}

/* One frame of `from`; false: none, or the link is down. */
static bool forward(struct node *from, const struct node *to)
{
	static uint8_t buf[STORE_FRAME_MAX + 1];
	struct store_frame f;
	ssize_t n = recv(from->fd, buf, sizeof(buf), MSG_DONTWAIT);

	if (n <= 0)
		return false;
	assert_int_equal(store_frame_get(buf, (size_t)n, &f), 0);
	if (f.type >= STORE_FRAME_SEND)
		note(from, &f);
	else
		send(to->fd, buf, (size_t)n, MSG_NOSIGNAL);
	if (f.type < STORE_FRAME_SEND && tapes[from - nodes] != NULL)
		record(tapes[from - nodes], buf, (size_t)n);
	return true;
}

enum until { PLANNED, COPIED, TAKEN };

static bool reached(enum until what, uint64_t epoch)
{
	return what == PLANNED ? owner->plan >= 0 :
	       what == COPIED  ? owner->copied :
				 other->taken >= epoch;
}

/* False: the link was cut before, after `fuse` frames. */
static bool pump(enum until what, uint64_t epoch, unsigned int *fuse, bool writes)
{
	while (!reached(what, epoch)) {
		struct pollfd p[2] = { { .fd = owner->fd, .events = POLLIN },
				       { .fd = other->fd, .events = POLLIN } };
		bool moved;

		if (*fuse > 0 && --*fuse == 0)
			return false;
		if (owner->failed[0] != '\0' || other->failed[0] != '\0')
			fail_msg("a link failed: %s%s", owner->failed, other->failed);
		if (poll(p, 2, 120000) <= 0)
			fail_msg("nothing moves: waiting for %d", what);
		moved = forward(owner, other);
		moved |= forward(other, owner);
		if (!moved && ((p[0].revents | p[1].revents) & POLLHUP) != 0 &&
		    owner->failed[0] == '\0' && other->failed[0] == '\0')
			fail_msg("a link ended: waiting for %d", what);
		if (writes && draw(2) == 0)
			guest_writes();
	}
	return true;
}

static void seal(void)
{
	struct held_epoch e;

	sealed++;
	assert_int_equal(store_seal(owner->store, sealed, &e), 0);
	kept[sealed % KEPT].epoch = sealed;
	memcpy(kept[sealed % KEPT].disks, guest, sizeof(guest));
}

static void status(const struct node *n, struct store_status *st)
{
	store_status(n->store, st);
}

static bool goes_through(void)
{
	struct store_status st;

	status(owner, &st);
	return st.mode == STORE_THROUGH;
}

/* Until epochs can be sealed for the other node.  False: cut. */
static bool pair_up(unsigned int *fuse, bool writes)
{
	link_up(other, STORE_FRAME_TAKE, shared ? other->believes : other->memory);
	link_up(owner, STORE_FRAME_SEND, other->memory);
	if (!pump(PLANNED, 0, fuse, writes))
		return false;
	tell("  plan: %s, memory %" PRIu64, owner->plan == 1 ? "direct" : "goes on",
	     other->memory);
	if (owner->plan == 0)
		return true;
	other->memory = 0;
	for (unsigned int i = draw(3); i > 0; i--) {
		owner->copied = false;
		put_number(owner, STORE_FRAME_COPY, 0);
		if (!pump(COPIED, 0, fuse, writes))
			return false;
	}
	/* Numbers may begin anew after `through`. */
	if (goes_through() && draw(3) == 0)
		sealed = draw(5);
	return true;
}

/* The backup has all of an epoch, memory too; and the primary may hear of it. */
static void acknowledge(uint64_t epoch, bool heard)
{
	assert_int_equal(store_commit(other->store, epoch), 0);
	other->memory = other->believes = epoch;
	if (heard)
		assert_int_equal(store_commit(owner->store, epoch), 0);
}

static bool some_epochs(unsigned int n, unsigned int *fuse)
{
	uint64_t acked = sealed;

	while (n-- > 0) {
		for (unsigned int i = draw(8); i > 0; i--)
			guest_writes();
		seal();
		if (sealed - acked < 3 && draw(3) == 0)
			continue; /* several on their way */
		for (uint64_t e = acked + 1; e <= sealed; e++) {
			if (!pump(TAKEN, e, fuse, true))
				return false;
			assert_int_equal(store_await(other->store, e), 0);
			if (*fuse > 0 && draw(8) == 0)
				return false; /* memory was not whole */
			acknowledge(e, *fuse == 0 || draw(8) != 0);
		}
		acked = sealed;
	}
	return true;
}

/* ---- failures ---- */
static void swap(void)
{
	struct node *n = owner;

	owner = other;
	other = n;
}

/* The guest and perhaps its store are gone. */
static void take_over(void)
{
	uint64_t epoch = other->memory;
	struct node *was = owner;
	const bool loses_writes = !shared && goes_through(); /* only an administrator does that */

	tell("  %c takes over from epoch %" PRIu64, other->name, epoch);
	if (draw(2) == 0) {
		link_down(was);
		assert_true(store_discard(was->store) >= 0);
	} else {
		stop(was);
		start(was, 0);
	}
	if (draw(3) == 0 && !shared) { /* its store too, and remusd has the memory still */
		stop(other);
		start(other, epoch);
	}
	assert_int_equal(store_takeover(other->store, epoch), 0);
	swap();
	assert_int_equal(kept[epoch % KEPT].epoch, epoch);
	memcpy(guest, kept[epoch % KEPT].disks, sizeof(guest));
	expect_disks(owner, guest, "takeover");
	if (loses_writes)
		assert_int_equal(store_name_source(owner->store, (uint64_t)time(NULL) * 1000 + 1000), 0);
	if (draw(2) == 0)
		guest_writes();
	/* Or it is protected again before it may go on alone. */
	sealed = epoch;
	if (draw(3) > 0)
		assert_int_equal(store_through(owner->store), 0);
	owner->memory = other->memory = 0;
	owner->believes = other->believes = 0;
}

static void go_alone(void)
{
	tell("  %c goes on alone", owner->name);
	assert_int_equal(store_through(owner->store), 0);
	if (shared) /* the ticket says so of any */
		other->memory = 0;
	if (draw(2) == 0) {
		stop(other);
		start(other, 0);
		other->memory = other->believes = 0;
	}
}

/* No link is up. */
static void go_on_with(struct node *n)
{
	if (n == owner || n == other)
		return;
	tell("  %c instead of %c", n->name, other->name);
	stop(other);
	start(other, 0);
	other->memory = other->believes = 0;
	other = n;
}

static void fail_somehow(void)
{
	unsigned int which = draw(3);

	link_down(other);
	link_down(owner);
	if (which == 0 && other->memory != 0)
		take_over();
	else if (which == 1 || goes_through())
		go_alone();
	else
		tell("  just the link");
	if (in_use > 2)
		go_on_with(&nodes[draw(in_use)]);
	for (unsigned int i = draw(6); i > 0; i--)
		guest_writes();
}

static void round_of_failures(void)
{
	for (unsigned int i = 1 + draw(6); i > 0; i--) {
		unsigned int fuse = 1 + draw(draw(2) == 0 ? 20 : 200);

		if (pair_up(&fuse, true))
			some_epochs(1 + draw(6), &fuse);
		fail_somehow();
	}
}

static void end_equal(void)
{
	unsigned int fuse = 0;

	assert_true(pair_up(&fuse, true));
	seal();
	assert_true(pump(TAKEN, sealed, &fuse, false));
	acknowledge(sealed, true);
	expect_disks(owner, guest, "end");
	expect_disks(other, guest, "end");
	link_down(owner);
	link_down(other);
	other->memory = 0;
	if (draw(2) == 0)
		assert_int_equal(store_through(owner->store), 0);
}

/* ---- ---- */
static void make_file(const char *path, uint64_t bytes)
{
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	assert_true(fd >= 0);
	assert_int_equal(ftruncate(fd, (off_t)bytes), 0);
	close(fd);
}

/* tmpfs can do that from Linux 6.6 on. */
static bool past_the_cache(void)
{
	int fd = open("/dev/shm", O_RDWR | O_TMPFILE | O_DIRECT | O_CLOEXEC, 0600);

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

static int setup(void **state)
{
	(void)state;
	/* Thousands of syncs, which no loss of power puts to the test here. */
	strcpy(dir, access("/dev/shm", W_OK) == 0 && (!shared || past_the_cache()) ?
			    "/dev/shm/test_store_link.XXXXXX" :
			    "/tmp/test_store_link.XXXXXX");
	assert_non_null(mkdtemp(dir));
	disk_bytes[1] = (2 << 20) + (shared ? 4096 : 512);
	for (unsigned int i = 0; i < in_use; i++) {
		struct node *n = &nodes[i];

		*n = (struct node){ .name = (char)('A' + i), .fd = -1 };
		snprintf(n->state, sizeof(n->state), "%s/%c", dir, n->name);
		assert_int_equal(mkdir(n->state, 0700), 0);
		for (unsigned int d = 0; d < DISKS; d++) {
			snprintf(n->disk[d], sizeof(n->disk[d]), "%s/%c%u", dir,
				 shared ? 'S' : n->name, d);
			make_file(n->disk[d], disk_bytes[d]);
		}
		start(n, 0);
	}
	owner = &nodes[0];
	other = &nodes[1];
	if (shared) {
		assert_int_equal(store_write(other->store, 0, 0, "nobody", 6), -EROFS);
		assert_int_equal(store_through(owner->store), 0);
	}
	memset(guest, 0, sizeof(guest));
	memset(kept, 0, sizeof(kept));
	sealed = 0;
	return 0;
}

static int setup_shared(void **state)
{
	shared = true;
	return setup(state);
}

static int setup_many(void **state)
{
	in_use = NODES;
	formers = 2;
	return setup(state);
}

static int teardown(void **state)
{
	char command[100];

	(void)state;
	for (unsigned int i = 0; i < in_use; i++)
		stop(&nodes[i]);
	snprintf(command, sizeof(command), "rm -r %s", dir);
	shared = streams = false;
	in_use = 2;
	formers = 0;
	return system(command);
}

static unsigned int rounds = 30, first_seed = 1;

static void disks_are_equal_whatever_fails(void **state)
{
	(void)state;
	for (unsigned int i = 0; i < rounds; i++) {
		seed = first_seed + i;
		tell("round %u", seed);
		round_of_failures();
		end_equal();
	}
}

static void disks_are_equal_if_writes_stream(void **state)
{
	streams = true;
	disks_are_equal_whatever_fails(state);
}

static bool backup_holds(uint64_t at, uint8_t byte)
{
	uint8_t got;

	assert_int_equal(store_read(other->store, 0, at, &got, 1), 0);
	return got == byte;
}

/* They replace the first write while that is on its way, and again when it has arrived. */
static void writes_leave_before_the_seal_and_a_takeover_forgets_them(__attribute__((unused)) void **state)
{
	static uint8_t block[1 << 20];
	const uint64_t until_ms = now_boot_ms() + 120000;
	unsigned int fuse = 0;

	streams = true;
	assert_true(pair_up(&fuse, false));
	for (int i = 0; i < 2; i++) {
		seal();
		assert_true(pump(TAKEN, sealed, &fuse, false));
		acknowledge(sealed, true);
	}
	for (int byte = 1; byte <= 3; byte++) {
		memset(block, byte, sizeof(block));
		assert_int_equal(store_write(owner->store, 0, 0, block, sizeof(block)), 0);
		while (byte > 1 && !backup_holds(sizeof(block) / 2, (uint8_t)byte)) {
			assert_true(now_boot_ms() < until_ms);
			forward(owner, other);
			forward(other, owner);
		}
	}
	assert_int_equal(store_takeover(other->store, sealed), 0);
	expect_disks(other, guest, "takeover");
}

static void shared_disks_are_the_guest_s_whatever_fails(void **state)
{
	disks_are_equal_whatever_fails(state);
}

/* Whoever boots from them after a loss of everything finds what the guest's flushes
 * promised: a number here is never behind the one that was written after it. */
static void shared_disks_have_the_order_of_the_guest(void **state)
{
	unsigned int fuse = 0;
	int fd = open(owner->disk[0], O_RDONLY | O_CLOEXEC);
	uint64_t n = 0, first, second;

	(void)state;
	assert_true(fd >= 0);
	assert_true(pair_up(&fuse, false));
	for (unsigned int i = 0; i < 200; i++) {
		for (unsigned int k = 0; k < 4; k++) {
			n++;
			assert_int_equal(store_write(owner->store, 0, 1 << 20, &n, 8), 0);
			assert_int_equal(store_flush_disk(owner->store, 0), 0);
			assert_int_equal(store_write(owner->store, 0, 4096, &n, 8), 0);
			assert_int_equal(store_flush_disk(owner->store, 0), 0);
		}
		sealed++;
		assert_int_equal(store_seal(owner->store, sealed, &(struct held_epoch){ 0 }),
				 0);
		assert_true(pump(TAKEN, sealed, &fuse, false));
		acknowledge(sealed, true);
		do {
			assert_int_equal(pread(fd, &second, 8, 4096), 8);
			assert_int_equal(pread(fd, &first, 8, 1 << 20), 8);
			assert_in_range(first, second, n);
		} while (second < n);
	}
	close(fd);
}

/* Else the first epoch, and the guest's output, would wait behind the backup's trims. */
static void a_copy_ends_when_the_backup_has_written_it(void **state)
{
	struct pollfd p = { .events = POLLIN };
	unsigned int fuse = 0;

	(void)state;
	link_up(other, STORE_FRAME_TAKE, 0);
	link_up(owner, STORE_FRAME_SEND, 0);
	assert_true(pump(PLANNED, 0, &fuse, false));
	pthread_mutex_lock(&other->store->disks.lock); /* it writes nothing */
	put_number(owner, STORE_FRAME_COPY, 0);
	p.fd = owner->fd;
	while (poll(&p, 1, 200) > 0)
		forward(owner, other);
	pthread_mutex_unlock(&other->store->disks.lock);
	assert_false(owner->copied);
	assert_true(pump(COPIED, 0, &fuse, false));
}

/* ---- the proof of shared disks ---- */
static bool has_probe(void)
{
	static uint8_t area[1 << 20];
	int fd = open(owner->disk[0], O_RDONLY | O_CLOEXEC);

	assert_int_equal(pread(fd, area, sizeof(area), 0), sizeof(area));
	close(fd);
	return memcmp(area, guest, sizeof(area)) != 0;
}

/* Until the primary's first question is on its way. */
static void begin_proof(void)
{
	struct pollfd p[2];

	link_up(other, STORE_FRAME_TAKE, 0);
	link_up(owner, STORE_FRAME_SEND, 0);
	p[0] = (struct pollfd){ .fd = owner->fd, .events = POLLIN };
	p[1] = (struct pollfd){ .fd = other->fd, .events = POLLIN };
	while (poll(p, 2, 120000) > 0 && p[0].revents == 0)
		forward(other, owner);
}

static void a_probe_is_hidden_and_removed_whoever_fails(void **state)
{
	(void)state;
	memset(guest, 0xff, 8192);
	assert_int_equal(store_write(owner->store, 0, 0, guest, 8192), 0);
	begin_proof();
	assert_true(has_probe());
	expect_disks(owner, guest, "during the proof");
	link_down(owner); /* the backup fails */
	assert_false(has_probe());

	begin_proof();
	pthread_rwlock_wrlock(&owner->store->epochs.lock); /* the primary writes no more */
	store_end_link(owner->store);
	pthread_rwlock_unlock(&owner->store->epochs.lock);
	stop(owner);
	start(owner, 0);
	link_down(other);
	assert_true(has_probe());
	expect_disks(other, guest, "after the primary's failure");
	assert_int_equal(store_through(other->store), 0);
	assert_false(has_probe());
}

static void the_guest_may_overwrite_a_probe(void **state)
{
	unsigned int fuse = 0;

	(void)state;
	begin_proof();
	memset(guest + 512, 7, 512);
	assert_int_equal(store_write(owner->store, 0, 512, guest + 512, 512), 0);
	assert_true(pump(PLANNED, 0, &fuse, false));
	assert_string_equal(store_shared_to_str(owner->store), "proven");
	assert_false(has_probe());
}

static void a_world_wide_name_needs_no_probe(void **state)
{
	unsigned int fuse = 0;

	(void)state;
	owner->store->identity[0] = (struct disk_identity){ .id = 5, .global = true };
	stop(other); /* with a copy, which a probe would find out */
	strcat(other->disk[0], ".copy");
	make_file(other->disk[0], disk_bytes[0]);
	start(other, 0);
	other->store->identity[0] = owner->store->identity[0];
	assert_true(pair_up(&fuse, false));
	assert_string_equal(store_shared_to_str(owner->store), "proven");
}

/* ---- frames that are wrong ---- */
enum harm { SPOIL, CUT, DROP, DOUBLE, HARMS };

/* The tape with one frame harmed, and whatever the store has to say to that: it ends the
 * link, for behind the tape comes a frame that can never be right.  Returns how often it
 * said TAKEN. */
static unsigned int play(struct node *to, unsigned int role, const struct tape *t,
			 size_t which, enum harm harm, size_t at, uint8_t with)
{
	static uint8_t buf[STORE_FRAME_MAX + 1];
	unsigned int taken = 0;
	struct store_frame f;
	struct pollfd p;
	ssize_t n;

	link_up(to, role, 0);
	for (size_t i = 0; i < t->n; i++) {
		size_t bytes = t->at[i].bytes;

		memcpy(buf, t->at[i].frame, bytes);
		if (i == which && harm == SPOIL)
			buf[at] ^= with;
		if (i == which && harm == CUT)
			bytes = at;
		if (i != which || harm != DROP)
			send(to->fd, buf, bytes, MSG_NOSIGNAL);
		if (i == which && harm == DOUBLE)
			send(to->fd, buf, bytes, MSG_NOSIGNAL);
	}
	put_number(to, STORE_FRAME_PLAN, 0);
	p = (struct pollfd){ .fd = to->fd, .events = POLLIN };
	while (poll(&p, 1, 120000) == 1 && (n = recv(to->fd, buf, sizeof(buf), 0)) > 0) {
		assert_int_equal(store_frame_get(buf, (size_t)n, &f), 0);
		taken += f.type == STORE_FRAME_TAKEN;
	}
	assert_int_not_equal(p.revents, 0);
	link_down(to);
	return taken;
}

static void play_all(struct node *to, unsigned int role, const struct tape *t,
		     const uint8_t *const *epochs)
{
	for (size_t i = 0; i < t->n; i++) {
		/* Headers, words, and the first records. */
		size_t fields = t->at[i].bytes < 100 ? t->at[i].bytes : 100;

		for (size_t at = 0; at < fields; at++)
			for (unsigned int k = 0; k < HARMS + 1u; k++) {
				enum harm harm = k < HARMS ? (enum harm)k : SPOIL;
				unsigned int n;

				if (harm >= DROP && at > 0)
					continue;
				n = play(to, role, t, i, harm, at, k < HARMS ? 0xff : 1);
				/* The second may have been taken and not told. */
				if (n == 1 && !same_disks(to, epochs[1]))
					expect_disks(to, epochs[0], "wrong frame");
				else if (n == 2)
					expect_disks(to, epochs[1], "wrong frame");
			}
	}
}

static void tape_free(struct tape *t)
{
	while (t->n > 0)
		free(t->at[--t->n].frame);
}

/* Whatever a frame says: no epoch is taken but as it was sent, and the next link heals
 * all. */
static void wrong_frames_end_a_link_and_nothing_else(void **state)
{
	struct tape from_owner = { 0 }, from_other = { 0 };
	const uint8_t *epochs[2];
	unsigned int fuse = 0;

	(void)state;
	seed = 5;
	memset(guest + 100000, 7, 3000);
	assert_int_equal(store_write(owner->store, 0, 100000, guest + 100000, 3000), 0);
	tapes[0] = &from_owner;
	tapes[1] = &from_other;
	assert_true(pair_up(&fuse, false));
	for (unsigned int i = 0; i < 2; i++) {
		seal();
		epochs[i] = kept[sealed % KEPT].disks;
		assert_true(pump(TAKEN, sealed, &fuse, false));
		acknowledge(sealed, true);
		memset(guest + 5000, 9, 512);
		assert_int_equal(store_write(owner->store, 0, 5000, guest + 5000, 512),
				 0);
	}
	tapes[0] = tapes[1] = NULL;
	assert_int_equal(store_through(owner->store), 0);
	play_all(other, STORE_FRAME_TAKE, &from_owner, epochs);
	play_all(owner, STORE_FRAME_SEND, &from_other, NULL);
	expect_disks(owner, guest, "after wrong frames");
	other->memory = 0;
	end_equal();
	tape_free(&from_owner);
	tape_free(&from_other);
}

/* remusd has closed it and started the guest before the store got round to it. */
static void a_link_that_was_closed_before_it_was_served_is_nothing(void **state)
{
	struct store_status st;
	int fd[2];

	(void)state;
	assert_int_equal(store_through(owner->store), 0);
	assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fd), 0);
	owner->fd = fd[0];
	put_number(owner, STORE_FRAME_TAKE, 0);
	close(owner->fd);
	owner->fd = -1;
	store_link_run(owner->store, fd[1]);
	store_status(owner->store, &st);
	assert_int_equal(st.mode, STORE_THROUGH);
}

/* As e2fsck does to an image whose guest has ended. */
static void what_others_wrote_meanwhile_is_copied_too(void **state)
{
	int fd;

	(void)state;
	seed = 9;
	guest_writes();
	end_equal();
	assert_int_equal(store_through(owner->store), 0);
	assert_int_equal(store_rest(owner->store), 0);
	stop(owner);
	memset(guest + 3000000, 5, 700);
	fd = open(owner->disk[0], O_WRONLY | O_CLOEXEC);
	assert_int_equal(pwrite(fd, guest + 3000000, 700, 3000000), 700);
	close(fd);
	start(owner, 0);
	assert_int_equal(store_accept(owner->store, 0), 0);
	end_equal();
}

/* So that it can be enlarged there first.  What is behind the end of the primary's is nobody's
 * yet. */
static void the_backup_s_disk_may_be_the_larger_one(void **state)
{
	(void)state;
	seed = 11;
	stop(other);
	make_file(other->disk[0], disk_bytes[0] + ((uint64_t)1 << 20));
	start(other, 0);
	for (unsigned int i = 0; i < 3; i++) {
		guest_writes();
		end_equal();
	}
}

/* ---- former copies ---- */
#define REGION ((uint64_t)64 << 10)
#define ALL_REGIONS 129u

static void write_region(unsigned int region)
{
	uint8_t *p = guest + region * REGION;

	(*p)++;
	assert_int_equal(store_write(owner->store, 0, region * REGION, p, 512), 0);
}

static uint64_t regions_that_differ(const struct node *n)
{
	struct store_status st;

	status(n, &st);
	return (st.differs + REGION - 1) / REGION;
}

static void one_epoch(void)
{
	unsigned int fuse = 0;

	seal();
	assert_true(pump(TAKEN, sealed, &fuse, false));
	acknowledge(sealed, true);
}

static bool has_marks(const struct node *n)
{
	uint64_t regions = 0;

	pthread_mutex_lock(&n->store->disks.lock);
	for (unsigned int d = 0; d < DISKS; d++)
		regions += changes_regions(backing_changes(n->store->disks.backing, d));
	pthread_mutex_unlock(&n->store->disks.lock);
	return regions > 0;
}

/* This node becomes the backup, until both know that they are equal.  Returns how many regions
 * it had to be sent. */
static uint64_t protect_by(char name)
{
	unsigned int fuse = 0;
	uint64_t regions;

	go_on_with(&nodes[name - 'A']);
	link_up(other, STORE_FRAME_TAKE, 0);
	link_up(owner, STORE_FRAME_SEND, 0);
	assert_true(pump(PLANNED, 0, &fuse, false));
	regions = regions_that_differ(owner);
	one_epoch();
	do
		one_epoch();
	while (has_marks(owner) || has_marks(other));
	expect_disks(other, guest, "protected");
	link_down(owner);
	link_down(other);
	return regions;
}

/* Else a failover in the next tell_ms would have the whole copy made again. */
static void the_marks_of_a_copy_do_not_wait_for_tell_ms(void **state)
{
	uint64_t end = now_boot_ms() + 60000;
	unsigned int fuse = 0;

	(void)state;
	pthread_mutex_lock(&other->store->disks.lock);
	other->store->config.tell_ms = 3600000;
	other->store->disks.confirmed_ms = now_boot_ms();
	pthread_mutex_unlock(&other->store->disks.lock);
	link_up(other, STORE_FRAME_TAKE, 0);
	link_up(owner, STORE_FRAME_SEND, 0);
	assert_true(pump(PLANNED, 0, &fuse, false));
	one_epoch();
	assert_true(has_marks(other));
	while (has_marks(other) && now_boot_ms() < end)
		one_epoch();
	assert_false(has_marks(other));
}

static void owner_is_lost(void)
{
	stop(owner);
	start(owner, 0);
	assert_int_equal(store_takeover(other->store, other->memory), 0);
	swap();
	owner->memory = 0;
}

static void restart_owner(void)
{
	assert_int_equal(store_through(owner->store), 0);
	stop(owner);
	start(owner, 0);
}

static void a_node_that_comes_back_is_sent_what_changed(void **state)
{
	(void)state;
	assert_int_equal(protect_by('B'), ALL_REGIONS);
	write_region(3); /* held, and in no map, when C is told of B */
	assert_int_equal(protect_by('C'), ALL_REGIONS);
	owner_is_lost();
	write_region(5);
	assert_int_equal(protect_by('D'), ALL_REGIONS);
	owner_is_lost();
	write_region(7);
	restart_owner();
	/* D has never seen these two. */
	assert_int_equal(protect_by('B'), 3);
	assert_int_equal(protect_by('A'), 2);
	assert_int_equal(protect_by('C'), 1);
}

static void the_copy_that_changed_most_is_forgotten(void **state)
{
	(void)state;
	for (char name = 'B'; name <= 'E'; name++) {
		write_region((unsigned int)(name - 'A'));
		protect_by(name);
	}
	assert_int_equal(protect_by('C'), 2);
	assert_int_equal(protect_by('B'), ALL_REGIONS);
}

static void copies_that_were_not_kept_for_a_while_are_forgotten(void **state)
{
	(void)state;
	protect_by('B');
	protect_by('C');
	formers = 0;
	restart_owner();
	write_region(1);
	assert_int_equal(protect_by('C'), 1);
	formers = 2;
	restart_owner();
	assert_int_equal(protect_by('B'), ALL_REGIONS);
}

static void a_backup_that_keeps_no_copies_is_told_of_none(void **state)
{
	(void)state;
	formers = 0;
	stop(&nodes[2]);
	start(&nodes[2], 0);
	protect_by('B');
	protect_by('C');
	assert_int_equal(protect_by('B'), 0);
}

static void copies_are_forgotten_when_others_wrote_to_a_disk(void **state)
{
	protect_by('C');
	protect_by('B');
	what_others_wrote_meanwhile_is_copied_too(state);
	assert_int_equal(protect_by('C'), ALL_REGIONS);
}

static void disks_are_equal_whichever_node_comes(void **state)
{
	disks_are_equal_whatever_fails(state);
}

#define MANY(name) cmocka_unit_test_setup_teardown(name, setup_many, teardown)
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
#define SHARED(name) cmocka_unit_test_setup_teardown(name, setup_shared, teardown)

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		TEST(a_link_that_was_closed_before_it_was_served_is_nothing),
		TEST(what_others_wrote_meanwhile_is_copied_too),
		TEST(the_backup_s_disk_may_be_the_larger_one),
		TEST(a_copy_ends_when_the_backup_has_written_it),
		TEST(wrong_frames_end_a_link_and_nothing_else),
		TEST(disks_are_equal_whatever_fails),
		TEST(disks_are_equal_if_writes_stream),
		TEST(writes_leave_before_the_seal_and_a_takeover_forgets_them),
		MANY(a_node_that_comes_back_is_sent_what_changed),
		MANY(the_marks_of_a_copy_do_not_wait_for_tell_ms),
		MANY(the_copy_that_changed_most_is_forgotten),
		MANY(copies_that_were_not_kept_for_a_while_are_forgotten),
		MANY(a_backup_that_keeps_no_copies_is_told_of_none),
		MANY(copies_are_forgotten_when_others_wrote_to_a_disk),
		MANY(disks_are_equal_whichever_node_comes),
		SHARED(a_probe_is_hidden_and_removed_whoever_fails),
		SHARED(the_guest_may_overwrite_a_probe),
		SHARED(a_world_wide_name_needs_no_probe),
		SHARED(shared_disks_have_the_order_of_the_guest),
		SHARED(shared_disks_are_the_guest_s_whatever_fails),
	};

	verbose = argc > 1;
	if (argc > 1)
		rounds = (unsigned int)atoi(argv[1]);
	if (argc > 2)
		first_seed = (unsigned int)atoi(argv[2]);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
