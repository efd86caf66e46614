/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "line_buffer.h"
#include "process_state.h"
#include "read_file.h"
#include "unix_connect.h"
#include "util.h"

#define UNUSED __attribute__((unused))
#define BY_FD "/proc/self/fd/%d"

static int ends[2];

static int begin(UNUSED void **state)
{
	return socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends);
}

static int end(UNUSED void **state)
{
	close(ends[0]);
	close(ends[1]);
	return 0;
}

static void put(const char *text)
{
	assert_int_equal(write_fully(ends[1], text, strlen(text)), 0);
}

static int file_of(const char *text)
{
	int fd = memfd_create("test", 0);

	assert_int_equal(pwrite(fd, text, strlen(text), 0), strlen(text));
	return fd;
}

/* ---- files ---- */

static void the_start_of_a_file_is_always_a_string(UNUSED void **state)
{
	int fd = file_of("abcdef");
	char text[8];

	assert_int_equal(read_file_start(text, sizeof(text), BY_FD, fd), 6);
	assert_string_equal(text, "abcdef");
	assert_int_equal(read_file_start(text, 4, BY_FD, fd), 3);
	assert_string_equal(text, "abc");
	assert_int_equal(read_file_start(text, sizeof(text), "/"), -EISDIR);
	assert_string_equal(text, "");
	close(fd);
	assert_int_equal(read_file_start(text, sizeof(text), BY_FD, fd), -ENOENT);
}

static void a_whole_file_may_reach_its_limit_and_no_more(UNUSED void **state)
{
	static const size_t sizes[] = { 1, 65535, 65536, 65537, 300000 };
	size_t bytes;
	char *text;

	for (size_t i = 0; i < ARRAY_LEN(sizes); i++) {
		int fd = file_of("");

		assert_int_equal(pwrite(fd, "x", 1, (off_t)sizes[i] - 1), 1);
		assert_int_equal(read_to_end(fd, sizes[i], &text, &bytes), 0);
		assert_int_equal(bytes, sizes[i]);
		assert_string_equal(text + bytes - 1, "x");
		free(text);
		assert_int_equal(lseek(fd, 0, SEEK_SET), 0);
		assert_int_equal(read_to_end(fd, sizes[i] - 1, &text, &bytes), -EFBIG);
		assert_null(text);
		close(fd);
	}
	assert_int_equal(read_to_end(-1, 10, &text, &bytes), -EBADF);
	assert_null(text);
}

static void lines_of_a_file_and_its_errors(UNUSED void **state)
{
	static const char *const lines[] = { "one", "", "last" };
	int fd = file_of("one\n\nlast");
	struct file_lines l = file_lines_open(BY_FD, fd);

	for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
		assert_true(file_lines_next(&l));
		assert_string_equal(l.line, lines[i]);
	}
	assert_false(file_lines_next(&l));
	assert_int_equal(file_lines_close(&l), 0);
	close(fd);
	l = file_lines_open(BY_FD, fd);
	assert_false(file_lines_next(&l));
	assert_int_equal(file_lines_close(&l), -ENOENT);
	l = file_lines_open("/");
	assert_false(file_lines_next(&l));
	assert_int_equal(file_lines_close(&l), -EISDIR);
}

static void a_process_may_have_any_name(UNUSED void **state)
{
	DIR *threads = process_threads(getpid());
	struct process_stat st;

	assert_int_equal(prctl(PR_SET_NAME, "a) Z 1 (b"), 0);
	assert_int_equal(process_next(threads), getpid());
	closedir(threads);
	assert_int_equal(process_stat(getpid(), getpid(), &st), 0);
	assert_string_equal(st.name, "a) Z 1 (b");
	assert_int_equal(st.state, 'R');
	assert_int_equal(st.parent, getppid());
	assert_int_equal(st.group, getpgrp());
	assert_true(st.resident_bytes > 0);
	assert_int_equal(process_stat(INT32_MAX, 0, &st), -ESRCH);
}

/* ---- lines that arrive ---- */

static void lines_are_the_same_wherever_the_stream_is_cut(UNUSED void **state)
{
	static const char stream[] = "one\n\nt\0o\nseven77\nrest";

	for (size_t piece = 1; piece < sizeof(stream); piece++) {
		char room[8], seen[sizeof(stream)], *at = seen, *line;
		struct line_buffer b = LINE_BUFFER_OF(room);

		for (size_t sent = 0; sent < sizeof(stream) - 1; sent += piece) {
			size_t n = min_u64(piece, sizeof(stream) - 1 - sent);

			assert_int_equal(write_fully(ends[1], stream + sent, n), 0);
			while (line_buffer_read(&b, ends[0]) > 0)
				while (line_buffer_next(&b) != NULL) {
					line_buffer_put_back(&b);
					line = line_buffer_next(&b);
					at = mempcpy(at, line, b.length + 1);
				}
		}
		assert_int_equal(at - seen, 17);
		assert_memory_equal(seen, "one\0\0t\0o\0seven77", 17);
		assert_int_equal(b.bytes, strlen("rest"));
	}
}

static void waiting_for_a_line_ends_with_a_reason(UNUSED void **state)
{
	char room[8], *line;
	struct line_buffer b = LINE_BUFFER_OF(room);

	put("a\nb");
	assert_int_equal(line_buffer_await(&b, ends[0], UINT64_MAX, &line), 0);
	assert_string_equal(line, "a");
	assert_int_equal(line_buffer_await(&b, ends[0], now_mono_ns() + NS_PER_MS, &line),
			 -ETIMEDOUT);
	put("2345678");
	assert_int_equal(line_buffer_await(&b, ends[0], UINT64_MAX, &line), -EMSGSIZE);
	b.bytes = 0;
	assert_int_equal(shutdown(ends[1], SHUT_WR), 0);
	assert_int_equal(line_buffer_await(&b, ends[0], UINT64_MAX, &line), -ECONNRESET);
}

/* ---- descriptors ---- */

static void descriptors_arrive_as_far_as_there_is_room(UNUSED void **state)
{
	int sent[] = { file_of("a"), file_of("b") }, got[3];
	char byte, text[2];
	bool lost;

	for (size_t room = 0; room <= ARRAY_LEN(got); room++) {
		assert_int_equal(unix_send(ends[1], "x", 1, 0, sent, 2), 1);
		assert_int_equal(unix_receive(ends[0], &byte, 1, 0, got, room, &lost), 1);
		assert_int_equal(lost, room < 2);
		for (size_t i = 0; i < room && i < 2; i++) {
			assert_int_equal(fcntl(got[i], F_GETFD), FD_CLOEXEC);
			assert_int_equal(read_file_start(text, sizeof(text), BY_FD, got[i]), 1);
			assert_int_equal(text[0], "ab"[i]);
			close(got[i]);
		}
	}
	assert_int_equal(got[2], -1);
	assert_int_equal(unix_receive(ends[0], &byte, 1, 0, got, 1, NULL), -EAGAIN);
	assert_int_equal(got[0], -1);
	assert_int_equal(shutdown(ends[0], SHUT_RD), 0);
	assert_int_equal(unix_send(ends[1], "x", 1, 0, NULL, 0), -EPIPE);
	close(sent[0]);
	close(sent[1]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_start_of_a_file_is_always_a_string),
		cmocka_unit_test(a_whole_file_may_reach_its_limit_and_no_more),
		cmocka_unit_test(lines_of_a_file_and_its_errors),
		cmocka_unit_test(a_process_may_have_any_name),
		cmocka_unit_test_setup_teardown(lines_are_the_same_wherever_the_stream_is_cut,
						begin, end),
		cmocka_unit_test_setup_teardown(waiting_for_a_line_ends_with_a_reason, begin, end),
		cmocka_unit_test_setup_teardown(descriptors_arrive_as_far_as_there_is_room, begin,
						end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
