/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What remusd adds to QEMU's device state, and what two nodes compare first. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "machine_id.h"
#include "page.h"
#include "qemu_firmware.h"
#include "qemu_stream.h"
#include "util.h"

#define HEADER "QEVM\0\0\0\3"
/* as QEMU 7.2 saves it, between two other sections */
#define ACPI(made) "\4\0\0\0\x09\x0a" "acpi_build\0\0\0\0\0\0\0\1" made \
		   "\x7e\0\0\0\x09"
#define STATE(made) HEADER "\4\0\0\0\1xy\x7e\0\0\0\1" ACPI(made) "\0end"
#define BYTES(s) (sizeof(s) - 1)

static void the_tables_are_to_be_made_anew(void **state)
{
	static const char made[] = STATE("\1"), not_made[] = STATE("\0");
	uint8_t *out;
	size_t n;

	(void)state;
	assert_int_equal(qemu_stream_make(&out, &n, made, BYTES(made), NULL, 0),
			 0);
	assert_int_equal(n, BYTES(made));
	assert_memory_equal(out, not_made, n);
	free(out);
}

static void holes_are_filled_and_bounded(void **state)
{
	static const char whole[] = HEADER "a\0\0\0b\0c";
	uint8_t in[] = "QEVZ\0\0\0\x09\0\0\0\3\0\0\0\x0a\0\0\0\1\0\0\0\0" HEADER "abc", *out;
	size_t n;

	(void)state;
	assert_int_equal(qemu_stream_make(&out, &n, in, BYTES(in), NULL, 0), 0);
	assert_int_equal(n, BYTES(whole));
	assert_int_equal(qemu_stream_whole_bytes(in, BYTES(in)), n);
	assert_memory_equal(out, whole, n);
	free(out);
	for (size_t cut = 0; cut < BYTES(in) - 1; cut++)
		assert_int_equal(qemu_stream_make(&out, &n, in, cut, NULL, 0), -EBADMSG);
	for (size_t at = 4; at < 24; at += 4) {
		in[at] = 0xff;
		assert_int_equal(qemu_stream_make(&out, &n, in, BYTES(in), NULL, 0), -EBADMSG);
		in[at] = 0;
	}
}

/* Bytes that only look like the section stay as they are, at every length. */
static void what_is_cut_is_taken_as_it_is(void **state)
{
	static const char made[] = HEADER ACPI("\1");

	(void)state;
	for (size_t cut = 0; cut < BYTES(made); cut++) {
		uint8_t *copy = malloc(cut + 1), *out = NULL;
		size_t n = 0;
		int rc;

		memcpy(copy, made, cut);
		rc = qemu_stream_make(&out, &n, copy, cut, NULL, 0);
		assert_int_equal(rc, cut <= 8 ? -EBADMSG : 0);
		if (rc == 0) {
			assert_int_equal(n, cut);
			assert_memory_equal(out, made, cut);
		}
		free(out);
		free(copy);
	}
}

static void the_firmware_comes_first_without_empty_pages(void **state)
{
	static const char in[] = STATE("\0");
	static const char begin[] = HEADER "\4\0\0\x72\x65\3ram\0\0\0\0\0\0\0\4"
				    "\0\0\0\0\0\0\x20\x08\7pc.bios";
	static const char end[] = "\0\0\0\0\0\0\0\x10\x7e\0\0\x72\x65";
	uint8_t *fw = calloc(4, REMUS_PAGE_SIZE), *out;
	size_t n, at = BYTES(begin);

	(void)state;
	fw[2 * REMUS_PAGE_SIZE + 5] = 7;
	assert_int_equal(qemu_stream_make(&out, &n, in, BYTES(in), fw,
					  4 * REMUS_PAGE_SIZE), 0);
	assert_int_equal(n, at + REMUS_PAGE_SIZE + BYTES(end) + BYTES(in) - 8);
	assert_memory_equal(out, begin, at);
	assert_memory_equal(out + at, fw + 2 * REMUS_PAGE_SIZE,
			    REMUS_PAGE_SIZE);
	at += REMUS_PAGE_SIZE;
	assert_memory_equal(out + at, end, BYTES(end));
	assert_memory_equal(out + at + BYTES(end), in + 8, BYTES(in) - 8);
	free(out);
	free(fw);
}

static void the_tail_tells_the_machine(void **state)
{
	struct qemu_tail t = { "pc-q35-7.2", "7.2.22", true, { 0, 0 }, 0xffff, 0 }, got;
	uint8_t buf[3 + QEMU_TAIL_MAX] = "abc";
	size_t n = 3 + qemu_tail_put(buf + 3, &t);

	(void)state;
	assert_true(qemu_tail_get(buf, n, &got));
	assert_true(got.self_contained);
	assert_int_equal(got.resizes, t.resizes);
	assert_string_equal(got.machine, t.machine);
	assert_string_equal(got.emulator, t.emulator);
	for (size_t cut = 1; cut <= n; cut++) {
		assert_false(qemu_tail_get(buf, n - cut, &got));
		/* its begin is missing */
		if (cut > 3)
			assert_false(qemu_tail_get(buf + cut, n - cut, &got));
	}
}

/* It becomes a word of QEMU's command line. */
static void a_machine_is_a_name(void **state)
{
	static const char *const bad[] = { "", "q35,x=y", "a b", "a\tb", "\xff" };
	struct qemu_tail t = { .emulator = "7.2.22" }, got;
	uint8_t buf[QEMU_TAIL_MAX];

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
		strcpy(t.machine, bad[i]);
		assert_false(qemu_tail_get(buf, qemu_tail_put(buf, &t), &got));
	}
	memset(t.machine, 'a', sizeof(t.machine) - 1);
	memset(t.emulator, 'b', sizeof(t.emulator) - 1);
	assert_true(qemu_tail_get(buf, qemu_tail_put(buf, &t), &got));
	assert_string_equal(got.machine, t.machine);
}

/* ---- the guest's own firmware ---- */

#define FW_BYTES (4 * (size_t)REMUS_PAGE_SIZE)

/* A device state with firmware and tail, to be given to free(). */
static uint8_t *state_with(const uint8_t *packed, size_t packed_bytes,
			   size_t *bytes)
{
	static const char in[] = STATE("\0");
	struct qemu_tail t = { "pc-q35-7.2", "7.2.22", false, { 0, 0 }, 0, 0 };
	uint8_t *state = malloc(BYTES(in) + packed_bytes + QEMU_FIRMWARE_ROOM +
				QEMU_TAIL_MAX);
	size_t n;

	assert_non_null(state);
	memcpy(state, in, BYTES(in));
	n = qemu_firmware_put(state, BYTES(in), packed, packed_bytes);
	*bytes = n + qemu_tail_put(state + n, &t);
	return state;
}

static uint8_t *packed_firmware(uint8_t fill, size_t *bytes)
{
	uint8_t *fw = malloc(FW_BYTES), *packed;

	memset(fw, fill, FW_BYTES);
	assert_int_equal(qemu_firmware_pack(fw, FW_BYTES, &packed, bytes), 0);
	free(fw);
	return packed;
}

/* Which firmware QEMU gets, by its first byte. */
static int fill_given(const uint8_t *state, size_t bytes, const uint8_t *firmware,
		      size_t firmware_bytes)
{
	uint8_t *out;
	size_t n;
	int fill;

	assert_int_equal(qemu_stream_make(&out, &n, state, bytes, firmware,
					  firmware_bytes), 0);
	assert_true(n > REMUS_PAGE_SIZE);
	fill = out[8 + 40];
	free(out);
	return fill;
}

static void a_guest_keeps_its_firmware(void **state)
{
	size_t packed_bytes, n, got_bytes;
	uint8_t *packed = packed_firmware('g', &packed_bytes);
	uint8_t *s = state_with(packed, packed_bytes, &n);
	uint8_t *hosts = malloc(FW_BYTES);
	const uint8_t *got;
	struct qemu_tail t;

	(void)state;
	memset(hosts, 'h', FW_BYTES);
	assert_true(qemu_tail_get(s, n, &t));
	assert_true(qemu_firmware_get(s, n, &got, &got_bytes));
	assert_int_equal((got - s) % REMUS_PAGE_SIZE, 0);
	assert_int_equal(got_bytes, packed_bytes);
	assert_memory_equal(got, packed, packed_bytes);
	assert_int_equal(fill_given(s, n, hosts, FW_BYTES), 'g');
	assert_int_equal(fill_given(s, n, NULL, 0), 'g');
	/* another size is nothing for this QEMU */
	assert_int_equal(fill_given(s, n, hosts, FW_BYTES / 2), 'h');
	free(hosts);
	free(s);
	free(packed);
}

static void what_is_no_firmware_is_refused(void **state)
{
	size_t packed_bytes, n, bytes;
	uint8_t *packed = packed_firmware('g', &packed_bytes), *out, *s;
	uint8_t *hosts = malloc(FW_BYTES);
	const uint8_t *got;

	(void)state;
	for (size_t cut = 1; cut <= packed_bytes; cut++) {
		uint8_t *copy = malloc(packed_bytes - cut + 1);

		memcpy(copy, packed, packed_bytes - cut);
		assert_int_equal(qemu_firmware_unpack(copy, packed_bytes - cut,
						      &out, &bytes), -EBADMSG);
		assert_null(out);
		free(copy);
	}
	packed[0] ^= 0xff;
	memset(hosts, 'h', FW_BYTES);
	s = state_with(packed, packed_bytes, &n);
	assert_int_equal(fill_given(s, n, hosts, FW_BYTES), 'h');
	/* a length beyond its begin */
	s[n - 1 - 8 - s[n - 9] - 12] = 0xff;
	assert_false(qemu_firmware_get(s, n, &got, &bytes));
	free(hosts);
	free(s);
	free(packed);
}

static void judged(uint64_t p, uint64_t b, const char *a, const char *c)
{
	char err[256] = "";

	assert_int_equal(machine_id_judge(p, "alpha", b, "beta", err,
					  sizeof(err)), a == NULL ? 0 : -EXDEV);
	if (a != NULL) {
		assert_non_null(strstr(err, a));
		assert_non_null(strstr(err, c));
	}
}

static void a_refusal_names_both_versions(void **state)
{
	uint32_t q7 = MACHINE_VERSION(7, 2, 22), q10 = MACHINE_VERSION(10, 0, 3);

	(void)state;
	judged(machine_id_make(q7, q7, 1), machine_id_make(q7, 0, 1), NULL, "");
	judged(machine_id_make(q7, q7, 1), machine_id_make(q10, 0, 1), NULL, "");
	/* the guest began there, and may go back */
	judged(machine_id_make(q10, q7, 1), machine_id_make(q7, 0, 1), NULL, "");
	judged(machine_id_make(q10, q10, 1), machine_id_make(q7, q7, 1),
	       "10.0.3", "7.2.22");
	judged(machine_id_make(q10, q10, 1), machine_id_make(q7, 0, 1),
	       "alpha has machine type pc-q35-10.0", "machine = pc-q35-7.2");
	judged(machine_id_make(q10, q7, 1), machine_id_make(q7, 0, 2), "10.0.3",
	       "7.2.22");
	assert_int_not_equal(machine_id_make(0, 0, 0), 0);
}

#define SECTION(id, name, data) "\4\0\0\0" id name data "\x7e\0\0\0" id
#define NET SECTION("\2", "\x0f" "02.0/virtio-net", "\x7e\0\0\0\2 is no footer")
#define RTC SECTION("\3", "\3rtc", "/virtio-")
#define BLK SECTION("\4", "\x0f" "03.0/virtio-blk", "")

static void a_trial_can_do_without_virtio(void **state)
{
	static const char whole[] = HEADER NET RTC BLK BLK RTC "\0end", rest[] = HEADER RTC RTC "\0end";

	(void)state;
	for (size_t cut = 0; cut <= BYTES(whole); cut++) {
		uint8_t *copy = malloc(cut + 1);
		size_t n;

		memcpy(copy, whole, cut);
		n = qemu_stream_drop_virtio(copy, cut);
		assert_true(n <= cut);
		if (cut == BYTES(whole)) {
			assert_int_equal(n, BYTES(rest));
			assert_memory_equal(copy, rest, n);
		}
		free(copy);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_tables_are_to_be_made_anew),
		cmocka_unit_test(holes_are_filled_and_bounded),
		cmocka_unit_test(what_is_cut_is_taken_as_it_is),
		cmocka_unit_test(the_firmware_comes_first_without_empty_pages),
		cmocka_unit_test(the_tail_tells_the_machine),
		cmocka_unit_test(a_machine_is_a_name),
		cmocka_unit_test(a_trial_can_do_without_virtio),
		cmocka_unit_test(a_guest_keeps_its_firmware),
		cmocka_unit_test(what_is_no_firmware_is_refused),
		cmocka_unit_test(a_refusal_names_both_versions),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
