/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * test_store.c - a store on files, as many threads see it: requests beside seals,
 * commits, changes of mode and a full memory; and its socket.
 */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "store.h"
#include "store_bell.h"
#include "store_control.h"
#include "store_faults.h"
#include "store_lend.h"
#include "store_page.h"
#include "store_priv.h"
#include "store_socket.h"

#define THREADS 4
#define AREA ((uint64_t)4 << 20) /* each thread's own */
#define ROUNDS 600

static char dir[64], disk[80], state_dir[80];

static void say(const char *text)
{
	print_message("%s\n", text);
}

static unsigned int tell_ms;

static struct store *start(void)
{
	struct store_config c = {
		.tell_ms = tell_ms,
		.disks = 1,
		.disk = { { .name = "vda", .path = disk } },
		.state = state_dir,
		.memory_bytes = (tell_ms != 0 ? 64 : 4) * CHUNK_BYTES,
		.spill_bytes = 4 * CHUNK_BYTES,
		.say = say,
	};
	struct store *s;
	char err[300] = "";

	if (store_open(&s, &c, err, sizeof(err)) != 0)
		fail_msg("%s", err);
	assert_int_equal(store_start(s), 0);
	return s;
}

static int setup(void **state)
{
	int fd;

	(void)state;
	tell_ms = 0;
	strcpy(dir, "/tmp/test_store.XXXXXX");
	assert_non_null(mkdtemp(dir));
	snprintf(disk, sizeof(disk), "%s/disk", dir);
	snprintf(state_dir, sizeof(state_dir), "%s/state", dir);
	assert_int_equal(mkdir(state_dir, 0700), 0);
	fd = open(disk, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	assert_true(fd >= 0);
	assert_int_equal(ftruncate(fd, THREADS * AREA), 0);
	close(fd);
	return 0;
}

static int teardown(void **state)
{
	static const char *const names[] = { "state/journal", "state/vda.map",
					     "state/vdb.map", "state/pair", "state/spill",
					     "state/guard", "state/stamps", "state/rest",
					     "state/verify", "state/undo", "state/hashes",
					     "state/sizes",
					     "state", "disk", "socket", "other", "vm.vda",
					     "vm.vdb" };
	char path[100];

	(void)state;
	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		snprintf(path, sizeof(path), "%s/%s", dir, names[i]);
		remove(path);
	}
	return rmdir(dir);
}

struct guest {
	struct store *store;
	uint64_t start;
	unsigned int seed;
	atomic_int *wrong, *running;
	uint8_t model[AREA];
};

static void *run_guest(void *ctx)
{
	static _Thread_local uint8_t buf[AREA];
	struct guest *g = ctx;

	for (unsigned int i = 0; i < ROUNDS; i++) {
		uint64_t at = (uint64_t)rand_r(&g->seed) % AREA / 512 * 512;
		uint64_t n = 512 * (1 + (uint64_t)rand_r(&g->seed) % 200);
		int rc;

		if (n > AREA - at)
			n = AREA - at;
		if (i % 3 == 0) {
			memset(g->model + at, (int)(i % 251), n);
			rc = store_write(g->store, 0, g->start + at, g->model + at, n);
		} else if (i % 10 == 1) {
			memset(g->model + at, 0, n);
			rc = store_zero(g->store, 0, g->start + at, n, i % 2 != 0);
		} else if (i % 50 == 2) {
			rc = store_flush_disk(g->store, 0);
		} else {
			rc = store_read(g->store, 0, g->start + at, buf, n);
			if (memcmp(buf, g->model + at, n) != 0)
				atomic_fetch_add(g->wrong, 1);
		}
		if (rc != 0)
			atomic_fetch_add(g->wrong, 1);
	}
	atomic_fetch_sub(g->running, 1);
	return NULL;
}

static uint64_t newest(struct store *s)
{
	struct store_status st;

	store_status(s, &st);
	return st.epoch;
}

static void requests_beside_epochs_and_changes_of_mode(void **state)
{
	struct store *s = start();
	struct guest *g = calloc(THREADS, sizeof(*g));
	pthread_t threads[THREADS];
	atomic_int wrong = 0, running = THREADS;
	struct held_epoch e;
	static uint8_t got[AREA];

	(void)state;
	assert_non_null(g);
	for (unsigned int i = 0; i < THREADS; i++) {
		g[i].store = s;
		g[i].start = i * AREA;
		g[i].seed = i;
		g[i].wrong = &wrong;
		g[i].running = &running;
		pthread_create(&threads[i], NULL, run_guest, &g[i]);
	}
	for (uint64_t n = 1; atomic_load(&running) > 0; n++) {
		assert_int_equal(store_hold(s), 0);
		assert_int_equal(store_seal(s, newest(s) + 1, &e), 0);
		assert_int_equal(store_commit(s, e.epoch), 0);
		if (n % 64 == 0)
			assert_int_equal(store_through(s), 0);
	}
	for (unsigned int i = 0; i < THREADS; i++)
		pthread_join(threads[i], NULL);
	assert_int_equal(atomic_load(&wrong), 0);
	assert_int_equal(store_through(s), 0);
	store_close(s);

	/* And all of it is on the disk. */
	s = start();
	for (unsigned int i = 0; i < THREADS; i++) {
		assert_int_equal(store_read(s, 0, i * AREA, got, AREA), 0);
		assert_memory_equal(got, g[i].model, AREA);
	}
	store_close(s);
	free(g);
}

static void expect(struct store *s, const char *line, const char *begins)
{
	char answer[STORE_ANSWER_MAX];

	store_control_answer(s, line, answer);
	if (strncmp(answer, begins, strlen(begins)) != 0)
		fail_msg("%s: %s", line, answer);
}

static void every_request_has_an_answer(void **state)
{
	static const char *const wrong[] = { "", "seal", "seal x", "seal -1", "seal 1 2",
					     "seal 99999999999999999999", "commit",
					     "valve", "valve ajar", "holding" };
	struct store *s = start();

	(void)state;
	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		expect(s, wrong[i], "error write seal N");
	expect(s, "seal 1", "error nothing is held");
	expect(s, "hold", "ok");
	expect(s, "seal 0", "error the number");
	expect(s, "seal 7", "ok extents=0 bytes=0 flushed=0");
	expect(s, "commit 8", "error no such epoch");
	expect(s, "commit 7", "ok");
	expect(s, "commit 7", "ok");
	expect(s, "discard", "ok epochs=0");
	expect(s, "valve open", "ok");
	expect(s, "status", "ok mode=held room=open valve=open");
	expect(s, "valve close", "ok");
	expect(s, "through", "ok");
	expect(s, "through", "ok");
	store_close(s);
}

/* The journal's writes are for the file that was there. */
/* Its remusd was started anew.  It counts epochs by itself, also from a boot on. */
static void a_guest_that_ran_alone_goes_on(void **state)
{
	static const uint64_t numbers[] = { 1, 900, 3 };
	char byte = 0, got;

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		struct store *s = start();
		struct held_epoch e;

		byte++;
		assert_int_equal(store_takeover(s, numbers[i]), 0);
		assert_int_equal(store_write(s, 0, 700, &byte, 1), 0);
		assert_int_equal(store_seal(s, numbers[i], &e), -EINVAL);
		assert_int_equal(store_seal(s, numbers[i] + 1, &e), 0);
		assert_int_equal(store_through(s), 0);
		store_close(s);
		s = start();
		assert_int_equal(store_read(s, 0, 700, &got, 1), 0);
		assert_int_equal(got, byte);
		store_close(s);
	}
}

/* The valve of a pause admits whatever the guest has queued.  The journal first finds no room to grow. */
static void an_epoch_may_be_larger_than_the_journal(void **state)
{
	static uint8_t data[AREA], got[AREA];
	const unsigned int areas = 20;
	char journal[100], text[STORE_FAULT_TEXT_BYTES];
	struct rlimit before, tight;
	struct held_epoch e;
	struct store *s;
	struct stat st;

	(void)state;
	assert_int_equal(truncate(disk, areas * AREA), 0);
	s = start();
	assert_int_equal(store_hold(s), 0);
	store_valve(s, true);
	for (unsigned int i = 0; i < areas; i++)
		assert_int_equal(store_write(s, 0, i * AREA, memset(data, (int)i + 1, AREA), AREA), 0);

	snprintf(journal, sizeof(journal), "%s/journal", state_dir);
	assert_int_equal(stat(journal, &st), 0);
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
	tight = (struct rlimit){ (rlim_t)st.st_size, before.rlim_max };
	signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &tight), 0);
	assert_int_equal(store_seal(s, 1, &e), 0);
	assert_int_equal(store_through(s), -EFBIG);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
	assert_non_null(strstr(store_fault_text(s, -EFBIG, text), "(the journal, "));

	assert_int_equal(store_through(s), 0);
	store_close(s);
	s = start();
	assert_int_equal(store_read(s, 0, (areas - 1) * AREA, got, AREA), 0);
	assert_memory_equal(got, data, AREA);
	store_close(s);
}

static void write_behind_its_back(const char *text)
{
	int fd = open(disk, O_WRONLY | O_CLOEXEC);

	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	close(fd);
}

static void another_disk_file_is_not_written_to(void **state)
{
	struct store *s = start();
	struct disk_summary found;
	struct held_epoch e;
	char other[100], got[3];

	(void)state;
	assert_int_equal(store_write(s, 0, 0, "was", 3), 0);
	assert_int_equal(store_hold(s), 0);
	assert_int_equal(store_write(s, 0, 0, "new", 3), 0);
	assert_int_equal(store_seal(s, 1, &e), 0);
	assert_int_equal(store_await(s, 1), 0);
	store_close(s);
	snprintf(other, sizeof(other), "%s/socket", dir); /* any name */
	assert_int_equal(rename(disk, other), 0);
	close(open(disk, O_RDWR | O_CREAT | O_CLOEXEC, 0600));
	assert_int_equal(truncate(disk, THREADS * AREA), 0);
	write_behind_its_back("old");
	s = start();
	assert_true(store_summary(s, &found));
	assert_int_equal(found.condition, DISKS_REPLACED);
	assert_true(found.unrecovered);
	assert_int_equal(store_write(s, 0, 0, "bad", 3), -EROFS);
	assert_int_equal(store_through(s), -ESTALE);
	assert_int_equal(store_takeover(s, 1), -ESTALE);
	assert_int_equal(store_accept(s, 0), -ESTALE);
	assert_int_equal(store_read(s, 0, 0, got, 3), 0);
	assert_memory_equal(got, "old", 3);
	store_close(s);

	/* The journal has waited for the right one. */
	assert_int_equal(rename(other, disk), 0);
	s = start();
	assert_int_equal(newest(s), 1);
	assert_int_equal(store_read(s, 0, 0, got, 3), 0);
	assert_memory_equal(got, "new", 3);
	store_close(s);
}

static void only_a_dead_socket_is_replaced(void **state)
{
	char path[100];
	int fd;

	(void)state;
	assert_int_equal(store_listen(disk, SOCK_STREAM), -EEXIST);
	assert_int_equal(access(disk, F_OK), 0);
	snprintf(path, sizeof(path), "%s/socket", dir);
	fd = store_listen(path, SOCK_STREAM);
	assert_true(fd >= 0);
	assert_int_equal(store_listen(path, SOCK_STREAM), -EADDRINUSE);
	close(fd);
	fd = store_listen(path, SOCK_STREAM);
	assert_true(fd >= 0);
	close(fd);
}

struct counter {
	struct store *store;
	atomic_bool stop;
	atomic_ullong n;
};

/* To one disk, and then to the other one. */
static void *count(void *ctx)
{
	struct counter *c = ctx;

	while (!atomic_load(&c->stop)) {
		uint64_t n = atomic_load(&c->n) + 1;

		for (unsigned int d = 0; d < 2; d++)
			assert_int_equal(store_write(c->store, d, THREADS * AREA - 512, &n,
						     sizeof(n)), 0);
		atomic_store(&c->n, n);
	}
	return NULL;
}

static void images_of_all_disks_are_of_one_moment(void **state)
{
	char other[100], image[2][104], err[300] = "";
	struct store_config c = { .disks = 2,
				  .disk = { { .name = "vda", .path = disk },
					    { .name = "vdb", .path = other } },
				  .state = state_dir, .memory_bytes = 4 * CHUNK_BYTES,
				  .say = say };
	struct counter counter = { 0 };
	struct store_loan *loan;
	pthread_t thread;

	(void)state;
	snprintf(other, sizeof(other), "%s/other", dir);
	close(open(other, O_RDWR | O_CREAT | O_CLOEXEC, 0600));
	assert_int_equal(truncate(other, THREADS * AREA), 0);
	assert_int_equal(store_open(&counter.store, &c, err, sizeof(err)), 0);
	assert_int_equal(store_start(counter.store), 0);
	pthread_create(&thread, NULL, count, &counter);
	for (unsigned int i = 0; i < 20; i++) {
		struct store_image to[2] = { { .disk = "vda" }, { .disk = "vdb" } };
		uint64_t n[2], before = atomic_load(&counter.n);

		for (unsigned int d = 0; d < 2; d++) {
			snprintf(image[d], sizeof(image[d]), "%s/%s", dir, to[d].disk);
			to[d].fd = open(image[d], O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC,
					0600);
		}
		assert_int_equal(store_lend(counter.store, to, 2, &loan, err, sizeof(err)), 0);
		for (unsigned int d = 0; d < 2; d++)
			assert_int_equal(store_lent_read(counter.store, d, THREADS * AREA - 512, &n[d],
							 sizeof(n[d])), 0);
		store_loan_end(loan);
		for (unsigned int d = 0; d < 2; d++) {
			close(to[d].fd);
			assert_int_equal(remove(image[d]), 0);
		}
		assert_in_range(n[0], before, UINT64_MAX);
		assert_in_range(n[0] - n[1], 0, 1);
	}
	atomic_store(&counter.stop, true);
	pthread_join(thread, NULL);
	assert_int_equal(store_lend(counter.store, &(struct store_image){ "vdc", -1 }, 1, &loan,
				    err, sizeof(err)), -ENOENT);
	store_close(counter.store);
}

/* One read brings an earlier line, this one, and one file. */
static void expect_with_file(const char *earlier, char *line, const char *expected)
{
	char answers[512] = "";
	struct iovec iov = { line, strlen(line) };
	union {
		struct cmsghdr head;
		char room[CMSG_SPACE(sizeof(int))];
	} with = { .room = { 0 } };
	struct msghdr m = { .msg_iov = &iov,
			    .msg_iovlen = 1,
			    .msg_control = &with,
			    .msg_controllen = sizeof(with) };
	struct store *s = start();
	int pair[2], image = open(dir, O_TMPFILE | O_RDWR, 0600);

	with.head.cmsg_len = CMSG_LEN(sizeof(int));
	with.head.cmsg_level = SOL_SOCKET;
	with.head.cmsg_type = SCM_RIGHTS;
	memcpy(with.room + CMSG_LEN(0), &image, sizeof(image));
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
	assert_int_equal(write(pair[0], earlier, strlen(earlier)), strlen(earlier));
	assert_int_equal(sendmsg(pair[0], &m, 0), iov.iov_len);
	assert_int_equal(shutdown(pair[0], SHUT_WR), 0);
	store_control_run(s, pair[1]);
	assert_true(read(pair[0], answers, sizeof(answers) - 1) > 0);
	assert_string_equal(answers, expected);
	close(pair[0]);
	close(image);
	store_close(s);
}

static void a_file_stays_for_its_line(void **state)
{
	(void)state;
	expect_with_file("valve close\n", (char[]){ "lend 0 vda\n" },
			 "ok\nok\nerror the copy has stood still for too long, and was given up\n");
	expect_with_file("hold\n", (char[]){ "bell\n" }, "ok\nok\n"); /* with a file it means more */
}

static void a_snapshot_needs_a_file_for_each_disk(void **state)
{
	(void)state;
	expect_with_file("valve close\n", (char[]){ "lend 0 vda vdb\n" },
			 "ok\nerror lend takes names of disks, and a file with each\n");
}

/* QEMU ignores the result of the flush that it makes for a pause. */
static void a_pause_hides_no_loss_before_the_valve_opens(void **state)
{
	int fd = memfd_create("page", MFD_CLOEXEC);
	struct store *s = start();
	struct store_page *page;

	(void)state;
	assert_int_equal(ftruncate(fd, sizeof(*page)), 0);
	page = mmap(NULL, sizeof(*page), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	assert_true(page != MAP_FAILED);
	assert_int_equal(store_share_page(s, fd), 0);
	page->paused = true; /* as a handover has left it */
	assert_int_equal(store_takeover(s, 1), 0);
	assert_false(page->paused);
	store_inherit_unreported(s, 1);

	page->paused = true;
	assert_int_equal(store_flush_disk(s, 0), -EIO);
	assert_int_equal(store_unreported(s), 1);
	page->paused = false;
	assert_int_equal(store_flush_disk(s, 0), -EIO);
	assert_int_equal(store_unreported(s), 0);

	store_close(s);
	munmap(page, sizeof(*page));
	close(fd);
}

static void commit_block(struct store *s, uint64_t epoch)
{
	uint8_t block[4096];
	struct held_epoch e;

	memset(block, (int)epoch, sizeof(block));
	assert_int_equal(store_write(s, 0, epoch * sizeof(block), block, sizeof(block)), 0);
	assert_int_equal(store_flush_disk(s, 0), 0);
	assert_int_equal(store_seal(s, epoch, &e), 0);
	assert_int_equal(store_commit(s, epoch), 0);
	assert_int_equal(store_await(s, epoch), 0);
}

static uint8_t on_disk(uint64_t epoch)
{
	const int fd = open(disk, O_RDONLY | O_CLOEXEC);
	uint8_t first;

	assert_int_equal(pread(fd, &first, 1, (off_t)epoch * 4096), 1);
	close(fd);
	return first;
}

static void a_batch_waits_in_the_journal_until_somebody_needs_it(void **state)
{
	struct store *s;

	(void)state;
	tell_ms = 3600000;
	s = start();
	assert_int_equal(store_hold(s), 0);
	commit_block(s, 1);
	assert_int_equal(store_await_settled(s, 0), 0);
	for (uint64_t epoch = 2; epoch <= 5; epoch++)
		commit_block(s, epoch);
	assert_int_equal(on_disk(2), 0);
	assert_int_equal(store_await_settled(s, 4), 0);
	assert_int_equal(on_disk(5), 5);

	commit_block(s, 6);
	store_close(s); /* writes nothing, as a crash */
	assert_int_equal(on_disk(6), 0);
	store_close(start());
	assert_int_equal(on_disk(6), 6);
}

static void *read_a_page(void *ctx)
{
	store_await_read(ctx, 4096);
	return NULL;
}

/* The read waits, and rings the bell; then `word` is set. */
static void read_passes_after(struct store *s, int bell, _Atomic uint64_t *word, uint64_t value)
{
	struct store_page *page = s->page;
	const uint64_t before = page->read_bytes;
	pthread_t reader;
	eventfd_t rings;

	s->reading.overdue_ns = UINT64_MAX / 2; /* none passes for its age */
	page->read_limit = before;
	page->read_bell_at = before + 1;
	assert_int_equal(pthread_create(&reader, NULL, read_a_page, s), 0);
	assert_int_equal(eventfd_read(bell, &rings), 0);
	assert_int_equal(page->read_bytes, before);
	*word = value;
	store_page_next_turn(page);
	assert_int_equal(pthread_join(reader, NULL), 0);
	assert_int_equal(page->read_bytes, before + 4096);
}

static void a_read_waits_for_credit_or_a_pause_but_not_for_ever(void **state)
{
	const int fd = memfd_create("page", MFD_CLOEXEC), bell = eventfd(0, EFD_CLOEXEC);
	struct store *s = start();

	(void)state;
	assert_int_equal(ftruncate(fd, sizeof(*s->page)), 0);
	assert_int_equal(store_share_page(s, fd), 0);
	assert_int_equal(store_take_bell(s, bell), 0);
	read_a_page(s);
	read_passes_after(s, bell, &s->page->read_limit, UINT64_MAX);
	read_passes_after(s, bell, &s->page->paused, true);
	s->page->paused = false;
	s->reading.overdue_ns = 0;
	read_a_page(s);
	assert_int_equal(s->page->reads_waited, 3);
	store_end_pace(s);
	read_a_page(s);
	assert_int_equal(s->page->reads_waited, 3);
	store_close(s);
	close(fd);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(requests_beside_epochs_and_changes_of_mode),
		TEST(every_request_has_an_answer),
		TEST(a_batch_waits_in_the_journal_until_somebody_needs_it),
		TEST(a_read_waits_for_credit_or_a_pause_but_not_for_ever),
		TEST(a_file_stays_for_its_line),
		TEST(a_guest_that_ran_alone_goes_on),
		TEST(an_epoch_may_be_larger_than_the_journal),
		TEST(a_pause_hides_no_loss_before_the_valve_opens),
		TEST(a_snapshot_needs_a_file_for_each_disk),
		TEST(another_disk_file_is_not_written_to),
		TEST(images_of_all_disks_are_of_one_moment),
		TEST(only_a_dead_socket_is_replaced),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
