/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A guest's way between two QEMUs: its stream, whole and damaged, and who may resume it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>
#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

#include "arrival.h"
#include "qemu_migration.h"

#define PAGE ((size_t)4096)

static uint8_t ram[4 * PAGE], arrived[sizeof(ram)];
static uint8_t devices[] = "QEVM\0\0\0\3\4\0\0\0\1\0200000:00:01.0/vga\0\0\0\0";
static char *stream;
static size_t stream_bytes;

static int write_stream(void **state)
{
	struct qemu_migration m = { ram, 3 * PAGE, PAGE, devices, .state_bytes = sizeof(devices) };
	FILE *f = open_memstream(&stream, &stream_bytes);

	(void)state;
	ram[PAGE + 5] = ram[3 * PAGE + 7] = 42;
	return qemu_migration_write(&m, "pc-q35-7.2", f) < 0 || fclose(f) != 0;
}

static int read_stream(size_t bytes, uint64_t main_bytes)
{
	struct qemu_migration m = { arrived, main_bytes, .vram_bytes = PAGE };
	FILE *f = fmemopen(stream, bytes, "r");
	char err[400] = "";
	int rc = qemu_migration_read(&m, f, err, sizeof(err));

	assert_int_equal(fclose(f), 0);
	assert_true(rc == 0 ? m.state != NULL : err[0] != '\0');
	free(m.state);
	return rc;
}

static void memory_arrives_whole_or_not_at_all(void **state)
{
	(void)state;
	assert_int_equal(read_stream(stream_bytes, 3 * PAGE), 0);
	assert_memory_equal(arrived, ram, sizeof(ram));
	assert_int_equal(read_stream(stream_bytes, 2 * PAGE), -ENOTSUP);
	for (size_t bytes = 1; bytes < stream_bytes - sizeof(devices); bytes += 37)
		assert_int_equal(read_stream(bytes, 3 * PAGE), -EPIPE);
}

static void damage_is_harmless(void **state)
{
	uint8_t *byte = (uint8_t *)stream;
	int refused = 0;

	(void)state;
	for (unsigned int bit = 0; bit < 80 * 8; bit++) {
		byte[bit / 8] ^= (uint8_t)(1u << bit % 8);
		refused += read_stream(stream_bytes, 3 * PAGE) < 0;
		byte[bit / 8] ^= (uint8_t)(1u << bit % 8);
	}
	assert_true(refused > 300);
}

static void only_one_side_resumes_the_guest(void **state)
{
	char dir[] = "/tmp/remus-arrival.XXXXXX";
	struct vm_config c = { .name = "web", .run_dir = mkdtemp(dir) };
	int fd = memfd_create("ram", MFD_CLOEXEC);

	(void)state;
	for (int remusd = 0; remusd < 2; remusd++) {
		assert_int_equal(arrival_offer(&c, fd, "", 1), 0);
		assert_int_equal(arrival_claim(&c, remusd ? ARRIVAL_REMUSD : ARRIVAL_SOURCE), 0);
		assert_int_equal(arrival_claim(&c, remusd ? ARRIVAL_SOURCE : ARRIVAL_REMUSD),
				 -EEXIST);
		assert_int_equal(arrival_waits(&c), !remusd); /* so the loser does not boot it */
		assert_int_equal(arrival_end(&c), 0);
	}
	close(fd);
	assert_int_equal(rmdir(dir), 0);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(memory_arrives_whole_or_not_at_all),
		cmocka_unit_test(damage_is_harmless),
		cmocka_unit_test(only_one_side_resumes_the_guest),
	};
	int failed = cmocka_run_group_tests(tests, write_stream, NULL);

	free(stream);
	return failed;
}
