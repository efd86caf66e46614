/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_store_verify.c - verification between two stores on files.  This test plays both nodes'
 * remusd and the guest; test_verify.sh has the real programs.
 */
#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "util.h"
#include "verify_priv.h"

#define DISKS 2u
#define UNIT (UINT64_C(64) << 10)
#define MB (UINT64_C(1) << 20)
#define DATA_BYTES (2 * MB) /* at the start of each disk; the rest is a hole */
#define DEADLINE_MS 120000u
#define BAD_SECTOR "a sector that cannot be read"

constexpr uint64_t PLACE = 25 * UNIT; /* a unit with data, between the samples */
constexpr uint64_t CURRENT = STORE_PEER_ALL;
constexpr uint64_t WITHOUT_PLACES = CURRENT & ~STORE_PEER_PLACES; /* version 0.5.0 */

static const uint64_t disk_bytes[DISKS] = { 1200 * MB, DATA_BYTES + 1536 };

struct node {
	char disk[DISKS][96], state[96];
	struct store *store;
	int fd, store_fd; /* the link's ends; fd -1: there is none */
	pthread_t thread;
	bool planned, failed;
	uint64_t taken;
};

static char dir[64];
static struct node nodes[2], *primary, *backup;
static uint64_t epoch, rate, state_bytes;
static unsigned int seed;
static bool guest_writes, guest_streams;
static _Atomic uint64_t read_bytes;
static _Atomic int dead_fd; /* its first unit cannot be read, whatever is written */

/* ---- a drive with bad sectors, which a write heals ---- */
ssize_t __real_pread(int fd, void *buf, size_t bytes, off_t at);
ssize_t __wrap_pread(int fd, void *buf, size_t bytes, off_t at);
ssize_t __wrap_pread64(int fd, void *buf, size_t bytes, off_t at);

ssize_t __wrap_pread(int fd, void *buf, size_t bytes, off_t at)
{
	ssize_t n = __real_pread(fd, buf, bytes, at);

	read_bytes += bytes;
	if ((fd == dead_fd && at < (off_t)UNIT) ||
	    (n > 0 && memmem(buf, (size_t)n, BAD_SECTOR, sizeof(BAD_SECTOR)) != NULL)) {
		errno = EIO;
		return -1;
	}
	return n;
}

ssize_t __wrap_pread64(int fd, void *buf, size_t bytes, off_t at)
{
	return __wrap_pread(fd, buf, bytes, at);
}

/* The drive changes bytes, and the unit's hash stays valid. */
static void rot(const struct node *n, uint64_t at, const char *with)
{
	const struct store_file f = guard_file(n->store->guard, 0);

	assert_int_equal(store_file_write(&f, at, with, strlen(with) + 1), 0);
	assert_int_equal(store_file_sync(&f), 0);
}

/* The same in a unit that has no hash: nothing tells which node is wrong. */
static void damage(const struct node *n, unsigned int disk, uint64_t at, const char *with)
{
	const struct iovec iov = { (void *)(uintptr_t)with, strlen(with) + 1 };
	const struct run r = { .disk = disk,
			       .kind = EXTENT_DATA,
			       .offset = at,
			       .bytes = iov.iov_len,
			       .iov = &iov,
			       .iovs = 1 };

	pthread_mutex_lock(&n->store->disks.lock);
	assert_int_equal(backing_through_write(n->store->disks.backing, &r), 0);
	assert_int_equal(backing_flush(n->store->disks.backing), 0);
	assert_int_equal(hashes_store(store_hashes(n->store)), 0);
	pthread_mutex_unlock(&n->store->disks.lock);
}

/* ---- stores and their link ---- */
static void say(const char *text)
{
	(void)text;
}

static void start(struct node *n)
{
	struct store_config c = { .disks = DISKS,
				  .state = n->state,
				  .say = say,
				  .lazy = true,
				  .memory_bytes = 16 * MB,
				  .verify_rate = rate };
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

static void cut(void)
{
	for (struct node *n = nodes; n < nodes + 2; n++) {
		if (n->fd < 0)
			continue;
		close(n->fd);
		n->fd = -1;
		pthread_join(n->thread, NULL);
	}
}

static void link_up(struct node *n, unsigned int type, uint64_t number)
{
	uint8_t buf[STORE_FRAME_SMALL_MAX];
	int fd[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fd), 0);
	n->fd = fd[0];
	n->store_fd = fd[1];
	n->planned = n->failed = false;
	n->taken = 0;
	assert_int_equal(pthread_create(&n->thread, NULL, run_link, n), 0);
	assert_true(send(n->fd, buf, store_frame_put(buf, type, number), MSG_NOSIGNAL) > 0);
}

static void forward(struct node *from, const struct node *to)
{
	static uint8_t buf[STORE_FRAME_MAX];
	struct store_frame f;
	ssize_t n = recv(from->fd, buf, sizeof(buf), MSG_DONTWAIT);

	if (n <= 0)
		return;
	assert_int_equal(store_frame_get(buf, (size_t)n, &f), 0);
	from->planned |= f.type == STORE_FRAME_PLAN;
	from->failed |= f.type == STORE_FRAME_FAILED;
	if (f.type == STORE_FRAME_TAKEN)
		from->taken = f.number;
	if (f.type == STORE_FRAME_STATE && verify_msg_type(&f) != 0)
		state_bytes += (uint64_t)n;
	/* The other store may have closed its end. */
	if (f.type < STORE_FRAME_SEND && send(to->fd, buf, (size_t)n, MSG_NOSIGNAL) != n)
		assert_true(errno == EPIPE || errno == ECONNRESET);
}

static void pump(void)
{
	struct pollfd p[2] = { { nodes[0].fd, POLLIN, 0 }, { nodes[1].fd, POLLIN, 0 } };

	assert_true(poll(p, 2, 1) >= 0);
	forward(primary, backup);
	forward(backup, primary);
}

#define UNTIL(condition, step)                                                \
	for (uint64_t end_ = now_boot_ms() + DEADLINE_MS; !(condition); step) \
		if (now_boot_ms() > end_)                                     \
	fail_msg("never: %s", #condition)

/* One sector of the first unit in each epoch, and others at random. */
static void write_some(void)
{
	uint8_t data[8 * 512];

	for (unsigned int i = 0; i < 8; i++) {
		uint64_t bytes = i == 0 ? 512 : 512 * (1 + (uint64_t)rand_r(&seed) % 8);
		uint64_t at = i == 0 ? 512 : MB + 512 * ((uint64_t)rand_r(&seed) % 2000);

		memset(data, rand_r(&seed), sizeof(data));
		memcpy(data, &epoch, sizeof(epoch));
		assert_int_equal(i == 7 ? store_zero(primary->store, 0, at, bytes, true) :
					  store_write(primary->store, i % DISKS, at, data, bytes),
				 0);
	}
}

/* So much that it leaves before the seal, and the verification goes on meanwhile. */
static void write_much(void)
{
	static uint8_t data[MB / 2];
	uint64_t got = 0;

	memset(data, rand_r(&seed), sizeof(data));
	memcpy(data, &epoch, sizeof(epoch));
	assert_int_equal(store_write(primary->store, 0, MB, data, sizeof(data)), 0);
	UNTIL(store_read(backup->store, 0, MB, &got, sizeof(got)) == 0 && got == epoch, pump());
	for (int i = 0; i < 3; i++)
		pump();
}

/* The backup is an epoch ahead of the primary's disks, until the next one. */
static void checkpoint(void)
{
	struct held_epoch e;

	if (guest_streams)
		write_much();
	if (guest_writes)
		write_some();
	assert_int_equal(store_seal(primary->store, ++epoch, &e), 0);
	UNTIL(backup->taken == epoch, pump());
	assert_int_equal(store_commit(backup->store, epoch), 0);
	pump();
	assert_int_equal(store_commit(primary->store, epoch), 0);
}

/* False: the primary refuses the resync. */
static bool plans(uint64_t checks)
{
	assert_int_equal(store_through(primary->store), 0);
	link_up(backup, STORE_FRAME_TAKE, checks);
	link_up(primary, STORE_FRAME_SEND, checks);
	UNTIL(primary->planned || primary->failed, pump());
	return primary->planned;
}

static void connect_with(uint64_t checks)
{
	assert_true(plans(checks));
	checkpoint();
	checkpoint();
}

static struct verify_status status(const struct node *n)
{
	struct verify_status s;

	verify_status(n->store, &s);
	return s;
}

static void request(const struct node *n)
{
	char err[200];

	assert_int_equal(verify_request(n->store, err, sizeof(err)), 0);
}

static struct verify_status finish(void)
{
	UNTIL(status(backup).phase == VERIFY_PHASE_IDLE &&
		      status(primary).phase == VERIFY_PHASE_IDLE,
	      checkpoint());
	return status(primary);
}

static struct verify_status verify(void)
{
	request(primary);
	return finish();
}

/* `remusctl source` on the primary. */
static struct verify_status name_primary(void)
{
	cut();
	assert_int_equal(store_name_source(primary->store, 0), 0);
	connect_with(CURRENT);
	return finish();
}

static void swap_roles(void)
{
	struct node *old = primary;

	cut();
	assert_int_equal(store_takeover(backup->store, epoch), 0);
	assert_true(store_discard(old->store) >= 0);
	primary = backup;
	backup = old;
}

static bool has(const struct node *n, uint64_t at, const char *text)
{
	char got[64];

	assert_int_equal(store_read_at(n->store, STORE_NEWEST, 0, at, got, strlen(text)), 0);
	return memcmp(got, text, strlen(text)) == 0;
}

static void read_start(const struct node *n, unsigned int disk, uint8_t *buf)
{
	assert_int_equal(store_read_at(n->store, STORE_NEWEST, disk, 0, buf, disk_bytes[1]), 0);
}

static bool disks_are_equal(void)
{
	static uint8_t a[DATA_BYTES + 1536], b[sizeof(a)];
	bool equal = true;

	for (unsigned int d = 0; d < DISKS; d++) {
		read_start(primary, d, a);
		read_start(backup, d, b);
		equal &= memcmp(a, b, sizeof(a)) == 0;
	}
	return equal;
}

static void make_disk(const char *path, uint64_t bytes, bool blank)
{
	static uint8_t data[DATA_BYTES];
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	for (size_t i = 0; i < sizeof(data); i++)
		data[i] = (uint8_t)rand_r(&seed);
	assert_true(blank || write_fully(fd, data, sizeof(data)) == 0);
	assert_int_equal(ftruncate(fd, (off_t)bytes), 0);
	close(fd);
}

static uint64_t may_differ(const struct node *n)
{
	uint64_t regions = 0;

	pthread_mutex_lock(&n->store->disks.lock);
	for (unsigned int d = 0; d < DISKS; d++)
		regions += changes_regions(backing_changes(n->store->disks.backing, d));
	pthread_mutex_unlock(&n->store->disks.lock);
	return regions;
}

/* Or the next link copies the marked regions again. */
static void await_clean_maps(void)
{
	UNTIL(may_differ(primary) + may_differ(backup) == 0, checkpoint());
}

static int set_up(void **state)
{
	rate = *state != NULL ? *(const uint64_t *)*state : 0;
	strcpy(dir, "/tmp/test_store_verify.XXXXXX");
	assert_non_null(mkdtemp(dir));
	seed = 1;
	epoch = 0;
	guest_writes = guest_streams = false;
	dead_fd = -1;
	for (unsigned int i = 0; i < 2; i++) {
		struct node *n = &nodes[i];

		n->fd = -1;
		snprintf(n->state, sizeof(n->state), "%s/state%u", dir, i);
		assert_int_equal(mkdir(n->state, 0700), 0);
		for (unsigned int d = 0; d < DISKS; d++) {
			snprintf(n->disk[d], sizeof(n->disk[d]), "%s/disk%u%u", dir, i, d);
			make_disk(n->disk[d], disk_bytes[d], i == 1);
		}
		start(n);
	}
	primary = &nodes[0];
	backup = &nodes[1];
	connect_with(CURRENT);
	await_clean_maps();
	finish();
	return 0;
}

static int tear_down(void **state)
{
	char command[100];

	(void)state;
	cut();
	store_close(nodes[0].store);
	store_close(nodes[1].store);
	snprintf(command, sizeof(command), "rm -rf %s", dir);
	return system(command);
}

static void restart(struct node *n)
{
	cut();
	store_close(n->store);
	start(n);
}

/* ---- cases ---- */
static void holes_are_neither_read_nor_sent(void **state)
{
	(void)state;
	read_bytes = state_bytes = 0;
	assert_int_equal(verify().differed_bytes, 0);
	assert_in_range(read_bytes, 4 * DATA_BYTES, 32 * MB);
	assert_in_range(state_bytes, 1, 16 << 10);
	assert_int_not_equal(status(backup).completed_at, 0);
}

static void a_guest_that_writes_causes_no_difference(void **state)
{
	(void)state;
	guest_writes = true;
	for (unsigned int i = 0; i < 20; i++)
		assert_int_equal(verify().differed_bytes, 0);
}

static void damage_beside_a_busy_sector_is_repaired(void **state)
{
	(void)state;
	guest_writes = true;
	verify();
	for (uint64_t i = 0; i < 20; i++) {
		damage(backup, 0, 1024, "beside the sector of each epoch");
		damage(backup, 1, MB + i * 40000, "where the guest writes at random");
		/* The link stays, so that no resync does the repair. */
		assert_int_equal(verify_note_named(primary->store), 0);
		assert_int_not_equal(finish().differed_bytes, 0);
		assert_true(disks_are_equal());
	}
	assert_int_equal(status(backup).unrepaired_bytes, 0);
}

static void writes_that_stream_cause_no_difference_and_spoil_no_repair(void **state)
{
	guest_streams = true;
	a_guest_that_writes_causes_no_difference(state);
	damage_beside_a_busy_sector_is_repaired(state);
}

static void a_repair_makes_a_hole_again(void **state)
{
	int fd = backup->store->disk[0].fd;

	(void)state;
	damage(backup, 0, 700 * MB, "in a hole");
	damage(backup, 1, disk_bytes[1] - 10, "the end");
	assert_int_equal(verify().unrepaired_bytes, UNIT + 1536);
	assert_int_equal(name_primary().unrepaired_bytes, 0);
	assert_int_equal(status(backup).repaired_bytes, UNIT + 1536);
	assert_true(disks_are_equal());
	assert_int_equal(lseek(fd, (off_t)(4 * MB), SEEK_DATA), -1);
}

static void unreadable_sectors(void **state)
{
	const struct verify_disk *d = &backup->store->verifier->disk[0];
	struct verify_status s;

	(void)state;
	damage(backup, 0, 3 * UNIT, BAD_SECTOR);
	assert_int_equal(verify().repaired_bytes, UNIT);
	assert_true(disks_are_equal());

	dead_fd = d->direct >= 0 ? d->direct : d->file->fd;
	s = verify();
	assert_int_equal(s.unrepaired_bytes, UNIT);
	assert_int_equal(s.repaired_bytes, UNIT);
	dead_fd = -1;
	assert_int_equal(verify().unrepaired_bytes, 0);

	damage(primary, 0, 3 * UNIT, BAD_SECTOR);
	s = verify();
	assert_string_equal(verify_result_to_str(&s), "repaired");
	assert_int_equal(s.mended_here_bytes, UNIT);
	assert_true(disks_are_equal());
}

static void a_backup_of_the_last_release_repairs_after_a_switchover(void **)
{
	struct verify_status s;

	cut();
	connect_with(WITHOUT_PLACES);
	damage(primary, 0, 3 * UNIT, BAD_SECTOR);
	s = verify();
	assert_int_equal(s.unreadable_bytes, UNIT);
	assert_int_equal(s.differed_bytes, 0);
	assert_string_equal(verify_result_to_str(&s), "unreadable");
	assert_int_equal(status(primary).unread.range[0].from, 3 * UNIT);

	await_clean_maps();
	swap_roles();
	connect_with(WITHOUT_PLACES);
	UNTIL(status(backup).unread.range[0].to == 0, checkpoint());
	s = finish();
	assert_string_equal(verify_result_to_str(&s), "repaired");
	assert_true(disks_are_equal());
}

static void a_failed_read_is_known_until_the_place_can_be_read(void **)
{
	uint8_t sector[512];

	cut();
	dead_fd = primary->store->disk[0].fd;
	assert_int_equal(store_read(primary->store, 0, 512, sector, sizeof(sector)), -EIO);
	assert_int_equal(status(primary).unread.range[0].from, 512);
	dead_fd = -1;
	UNTIL(status(primary).unread.range[0].to == 0, usleep(1000));
}

/* Another program has had the disk open.  The link stands still, so that no pass can end. */
static void touch(const struct node *n)
{
	assert_int_equal(close(open(n->disk[0], O_WRONLY | O_CLOEXEC)), 0);
	UNTIL(n->store->touched && status(n).phase != VERIFY_PHASE_IDLE, usleep(1000));
}

static void nothing_is_repaired_from_a_touched_primary(void **state)
{
	(void)state;
	finish();
	touch(primary);
	finish();
	UNTIL(!primary->store->touched, checkpoint());
	assert_false(primary->store->accepting.suspect);
	damage(primary, 0, 5000, "another program's");
	touch(primary);
	assert_int_equal(finish().unrepaired_bytes, UNIT);
	assert_true(primary->store->accepting.suspect);
	assert_false(disks_are_equal());
	assert_int_equal(status(backup).unrepaired_bytes, UNIT);
	assert_false(verify_is_current(backup->store));

	assert_int_equal(name_primary().unrepaired_bytes, 0);
	assert_true(disks_are_equal());
}

static void an_unguarded_backup_is_verified_after_a_restart(void **state)
{
	(void)state;
	cut();
	assert_true(verify_is_current(backup->store));
	backup->store->unguarded++;
	assert_false(verify_is_current(backup->store));
	assert_int_equal(verify_note_unguarded(backup->store), 0);
	damage(backup, 0, PLACE + 5000, "unseen");
	restart(backup);
	assert_false(verify_is_current(backup->store));
	assert_int_equal(status(backup).phase, VERIFY_PHASE_WAITING);
	connect_with(CURRENT);
	/* A time without a guard is no proof that the backup is the wrong one. */
	assert_int_equal(finish().unrepaired_bytes, UNIT);
	assert_true(has(backup, PLACE + 5000, "unseen"));
	name_primary();
	assert_true(verify_is_current(backup->store));
	assert_true(disks_are_equal());
}

static void assert_disputed(uint64_t at, uint64_t bytes)
{
	for (const struct node *n = nodes; n < nodes + 2; n++) {
		const struct verify_status s = status(n);

		assert_true(verify_awaits_order(&s));
		assert_int_equal(s.unrepaired_bytes, bytes);
		assert_int_equal(s.disputed.range[0].from, at);
	}
}

static void find_rot(const struct node *n)
{
	damage(n, 0, PLACE + 5000, "rot");
	await_clean_maps();
	verify();
	assert_disputed(PLACE, UNIT);
}

static void a_difference_survives_a_restart_of_both(void **)
{
	find_rot(primary);
	restart(primary);
	restart(backup);
	assert_disputed(PLACE, UNIT);
	connect_with(CURRENT);
	assert_int_equal(verify().repaired_bytes, 0);
	assert_disputed(PLACE, UNIT);
	assert_false(has(backup, PLACE + 5000, "rot"));
}

static void an_order_repairs_no_later_difference(void **)
{
	find_rot(backup);
	assert_int_equal(name_primary().repaired_bytes, UNIT);
	assert_true(disks_are_equal());
	find_rot(primary);
	assert_false(has(backup, PLACE + 5000, "rot"));
}

static void a_takeover_decides_nothing(void **)
{
	find_rot(backup);
	swap_roles();
	connect_with(CURRENT);
	verify();
	assert_disputed(PLACE, UNIT);
	assert_false(has(backup, PLACE + 5000, "rot"));
	assert_false(primary->store->accepting.suspect);
}

static void write_alone(uint64_t at)
{
	cut();
	assert_int_equal(store_through(primary->store), 0);
	assert_int_equal(store_write(primary->store, 0, at, "alone", 5), 0);
}

static void a_resync_spares_a_difference(void **)
{
	find_rot(primary);
	write_alone(900 * MB);
	connect_with(CURRENT);
	assert_true(has(backup, 900 * MB, "alone"));
	write_alone(PLACE);
	assert_false(plans(CURRENT));
	assert_false(has(backup, PLACE + 5000, "rot"));
	name_primary();
	assert_true(disks_are_equal());
}

static void a_resync_spares_what_only_the_backup_knows(void **)
{
	damage(primary, 0, PLACE + 5000, "rot");
	await_clean_maps();
	write_alone(PLACE);
	assert_int_equal(verify_note_difference(backup->store, place_range(0, PLACE + 4096, 4096)),
			 0);
	restart(backup);
	assert_false(plans(CURRENT));
	assert_disputed(PLACE + 4096, 4096);
	assert_false(has(backup, PLACE + 5000, "rot"));
}

static void a_sample_that_differs_starts_no_full_resync(void **)
{
	damage(primary, 0, 5000, "rot");
	await_clean_maps();
	restart(primary);
	restart(backup);
	connect_with(CURRENT);
	assert_false(has(backup, 5000, "rot"));
	finish();
	assert_int_equal(status(primary).unrepaired_bytes, UNIT);
}

static void a_blank_backup_ends_the_dispute(void **)
{
	find_rot(backup);
	cut();
	store_close(backup->store);
	assert_int_equal(unlink(backup->disk[0]), 0);
	make_disk(backup->disk[0], disk_bytes[0], true);
	start(backup);
	connect_with(CURRENT);
	assert_int_equal(finish().unrepaired_bytes, 0);
	assert_true(disks_are_equal());
}

/* As store_blocks.c does, which then ends the link. */
static void backup_reads_bad_block(uint64_t checks)
{
	assert_int_equal(verify_note_difference(backup->store, place_range(0, PLACE + 4096, 4096)),
			 0);
	cut();
	connect_with(checks);
}

/* 0: the primary has not heard the backup on this link yet. */
static uint64_t current_pass(struct verifier *v)
{
	const uint64_t link = verify_peer(primary->store).link;
	uint64_t pass;

	pthread_mutex_lock(&v->mutex);
	pass = v->link == link ? v->state.pass : 0;
	pthread_mutex_unlock(&v->mutex);
	return pass;
}

static void bad_blocks_do_not_restart_a_pass(void **)
{
	struct verifier *v = primary->store->verifier;
	uint64_t pass;

	request(primary);
	UNTIL(status(backup).phase == VERIFY_PHASE_RUNNING && status(backup).done_bytes > 0,
	      checkpoint());
	pass = current_pass(v);
	backup_reads_bad_block(CURRENT);
	UNTIL(current_pass(v) != 0, pump());
	assert_int_equal(current_pass(v), pass);
	assert_disputed(PLACE + 4096, 4096);
	/* The next pass finds the place equal. */
	UNTIL(status(backup).unrepaired_bytes == 0, checkpoint());
}

static void a_peer_without_places_verifies_a_bad_block(void **)
{
	backup_reads_bad_block(WITHOUT_PLACES);
	UNTIL(status(backup).unrepaired_bytes == 0, checkpoint());
	damage(backup, 0, PLACE + 5000, "rot");
	await_clean_maps();
	backup_reads_bad_block(WITHOUT_PLACES);
	UNTIL(status(backup).unrepaired_bytes == UNIT, checkpoint());
	assert_int_equal(status(primary).disputed.range[0].from, PLACE);
	assert_int_equal(status(backup).disputed.range[0].to, PLACES_END);
}

/* ---- hashes ---- */
static void assert_is_mended(const struct node *n)
{
	const struct verify_status s = status(primary);

	assert_int_equal(s.unrepaired_bytes, 0);
	assert_int_equal(s.mended_here_bytes, n == primary ? UNIT : 0);
	assert_int_equal(s.mended_there_bytes, n == backup ? UNIT : 0);
	assert_false(has(n, PLACE + 5000, "rot"));
	assert_true(disks_are_equal());
}

static void write_unit(const char *text)
{
	assert_int_equal(store_write(primary->store, 0, PLACE, text, strlen(text)), 0);
	await_clean_maps();
	UNTIL(has(backup, PLACE, text) && !held_any(primary->store->epochs.held, 0) &&
		      !held_any(backup->store->epochs.held, 0),
	      checkpoint());
}

static void the_first_sync_s_hash_mends_the_primary(void **)
{
	rot(primary, PLACE + 5000, "rot");
	assert_int_equal(verify().differed_bytes, UNIT);
	assert_is_mended(primary);
}

static void the_first_sync_s_hash_mends_the_backup(void **)
{
	rot(backup, PLACE + 5000, "rot");
	assert_int_equal(verify().repaired_bytes, UNIT);
	assert_is_mended(backup);
}

static void a_verification_s_hash_outlasts_restarts_and_roles(void **)
{
	write_unit("the guest's");
	verify();
	await_clean_maps();
	for (struct node *n = nodes; n < nodes + 2; n++)
		assert_int_equal(store_rest(n->store), 0);
	swap_roles();
	restart(backup);
	connect_with(CURRENT);
	finish();
	rot(backup, PLACE + 5000, "rot");
	verify();
	assert_is_mended(backup);
	assert_true(has(backup, PLACE, "the guest's"));
}

/* The stale hash is that of the backup's data. */
static void a_write_that_the_backup_has_lost_is_not_taken_back(void **)
{
	static uint8_t before[UNIT];
	const struct store_file f = guard_file(backup->store->guard, 0);

	assert_int_equal(store_read(backup->store, 0, PLACE, before, UNIT), 0);
	write_unit("the guest's");
	await_clean_maps();
	assert_int_equal(store_file_write(&f, PLACE, before, UNIT), 0);
	restart(primary);
	connect_with(CURRENT);
	verify();
	assert_disputed(PLACE, UNIT);
	assert_true(has(primary, PLACE, "the guest's"));
}

static void rot_on_both_nodes_overwrites_neither(void **)
{
	rot(primary, PLACE + 5000, "rot");
	rot(backup, PLACE + 9000, "other rot");
	verify();
	assert_disputed(PLACE, UNIT);
	assert_false(has(backup, PLACE + 5000, "rot"));
	assert_false(has(primary, PLACE + 9000, "other rot"));
}

static void an_order_goes_before_the_hash(void **)
{
	rot(primary, PLACE + 5000, "fsck's");
	name_primary();
	assert_true(has(backup, PLACE + 5000, "fsck's"));
}

static void what_the_guest_has_booted_from_is_not_taken_back(void **)
{
	cut();
	rot(primary, PLACE + 5000, "unseen");
	primary->store->unguarded++;
	assert_int_equal(store_accept(primary->store, 0), 0);
	connect_with(CURRENT);
	finish();
	assert_disputed(PLACE, UNIT);
	assert_true(has(primary, PLACE + 5000, "unseen"));
}

static void a_full_resync_spreads_no_rot(void **)
{
	cut();
	rot(primary, PLACE + 5000, "rot");
	pthread_mutex_lock(&backup->store->disks.lock);
	assert_int_equal(store_forget_pairs(backup->store), 0);
	pthread_mutex_unlock(&backup->store->disks.lock);
	connect_with(CURRENT);
	assert_false(has(backup, PLACE + 5000, "rot"));
	UNTIL(status(primary).mended_here_bytes > 0 && status(primary).unrepaired_bytes == 0,
	      checkpoint());
	assert_is_mended(primary);
}

static void a_known_place_is_repaired_before_a_pass_comes(void **)
{
	struct verifier *v = primary->store->verifier;

	rot(primary, PLACE + 5000, "rot");
	pthread_mutex_lock(&v->claiming); /* no batch of a pass begins */
	backup_reads_bad_block(CURRENT);
	UNTIL(status(primary).mended_here_bytes > 0 && status(primary).unrepaired_bytes == 0,
	      checkpoint());
	pthread_mutex_unlock(&v->claiming);
	assert_is_mended(primary);
}

static void *read_place(void *buf)
{
	return store_read(primary->store, 0, PLACE - 512, buf, 2 * UNIT) == 0 ? buf : NULL;
}

/* The link needs this thread meanwhile. */
static bool guest_reads(uint8_t *buf)
{
	pthread_t thread;
	void *result;

	assert_int_equal(pthread_create(&thread, NULL, read_place, buf), 0);
	UNTIL(pthread_tryjoin_np(thread, &result) == 0, pump());
	return result != NULL;
}

static void a_read_error_is_served_from_the_backup_and_mended(void **)
{
	static uint8_t good[2 * UNIT], got[2 * UNIT];

	write_unit("the guest's");
	assert_true(guest_reads(good));
	rot(primary, PLACE + 5000, BAD_SECTOR);
	assert_true(guest_reads(got));
	assert_memory_equal(got, good, sizeof(good));
	UNTIL(status(primary).unread.range[0].to == 0, checkpoint());
	assert_is_mended(primary);
}

static void a_read_error_is_not_served_with_wrong_data(void **)
{
	static uint8_t got[2 * UNIT];

	rot(primary, PLACE + 5000, BAD_SECTOR);
	rot(backup, PLACE + 9000, "rot");
	assert_false(guest_reads(got));
}

static void the_rate_is_a_bound(void **state)
{
	uint64_t began = now_boot_ms();

	(void)state;
	verify();
	/* The first read does not wait. */
	assert_true(now_boot_ms() - began >= (2 * DATA_BYTES - rate / 32) * 1000 / rate);
}

static void a_range_outside_the_disks_ends_the_link(void **state)
{
	static struct verify_ask ask = { .id = 3,
					 .disk = 1,
					 .unit_log2 = VERIFY_UNIT_LOG2,
					 .offset = DATA_BYTES,
					 .bytes = UNIT,
					 .units = 1 };
	static uint8_t frame[STORE_FRAME_MAX];

	(void)state;
	assert_true(send(backup->fd, frame, verify_put_ask(frame, &ask), MSG_NOSIGNAL) > 0);
	UNTIL(backup->failed, pump());
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	static uint64_t slow = 8 * MB, slower = 2 * MB;
	const struct CMUnitTest tests[] = {
		CASE(holes_are_neither_read_nor_sent),
		CASE(a_guest_that_writes_causes_no_difference),
		CASE(damage_beside_a_busy_sector_is_repaired),
		CASE(writes_that_stream_cause_no_difference_and_spoil_no_repair),
		CASE(a_repair_makes_a_hole_again),
		CASE(unreadable_sectors),
		CASE(a_failed_read_is_known_until_the_place_can_be_read),
		CASE(nothing_is_repaired_from_a_touched_primary),
		CASE(an_unguarded_backup_is_verified_after_a_restart),
		CASE(a_difference_survives_a_restart_of_both),
		CASE(an_order_repairs_no_later_difference),
		CASE(a_takeover_decides_nothing),
		CASE(a_resync_spares_a_difference),
		CASE(a_resync_spares_what_only_the_backup_knows),
		CASE(a_sample_that_differs_starts_no_full_resync),
		CASE(a_blank_backup_ends_the_dispute),
		cmocka_unit_test_prestate_setup_teardown(bad_blocks_do_not_restart_a_pass, set_up,
							 tear_down, &slower),
		CASE(a_peer_without_places_verifies_a_bad_block),
		cmocka_unit_test_prestate_setup_teardown(the_rate_is_a_bound, set_up, tear_down,
							 &slow),
		CASE(a_backup_of_the_last_release_repairs_after_a_switchover),
		CASE(the_first_sync_s_hash_mends_the_primary),
		CASE(the_first_sync_s_hash_mends_the_backup),
		CASE(a_verification_s_hash_outlasts_restarts_and_roles),
		CASE(a_write_that_the_backup_has_lost_is_not_taken_back),
		CASE(rot_on_both_nodes_overwrites_neither),
		CASE(an_order_goes_before_the_hash),
		CASE(what_the_guest_has_booted_from_is_not_taken_back),
		CASE(a_full_resync_spreads_no_rot),
		CASE(a_known_place_is_repaired_before_a_pass_comes),
		CASE(a_read_error_is_served_from_the_backup_and_mended),
		CASE(a_read_error_is_not_served_with_wrong_data),
		CASE(a_range_outside_the_disks_ends_the_link),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
