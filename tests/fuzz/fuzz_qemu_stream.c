/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fuzz_qemu_stream.c - any bytes as a device state from the peer.
 *
 * The tail is fit for a command line and encodes to the same values; the firmware lies within the
 * state; QEMU gets the state's own sections, with at most one byte cleared.  A state with holes
 * gives the same stream as the whole one.
 */
#include <byteswap.h>
#include <errno.h>

#include "fuzz_input.h"
#include "page.h"
#include "qemu_extras.h"
#include "qemu_firmware.h"
#include "qemu_roms.h"
#include "qemu_stream.h"
#include "qemu_vlans.h"

#define HEADER "QEVM\0\0\0\3"
#define HEADER_BYTES 8

static const uint8_t firmware[2 * REMUS_PAGE_SIZE] = { [REMUS_PAGE_SIZE + 5] = 0xea };

static bool check_tail(const uint8_t *state, size_t bytes)
{
	uint8_t again[QEMU_TAIL_MAX];
	struct qemu_tail t, back;
	struct qemu_extras x;

	qemu_extras_get(state, bytes, &x);
	CHECK(x.uefi_bytes == 0 || (x.uefi >= state && x.uefi + x.uefi_bytes <= state + bytes));
	if (!qemu_tail_get(state, bytes, &t))
		return false;
	CHECK(t.machine[0] != '\0' && is_printable(t.machine) && is_printable(t.emulator));
	CHECK(strpbrk(t.machine, " ,=/") == NULL);
	CHECK(qemu_tail_get(again, qemu_tail_put(again, &t), &back));
	CHECK(strcmp(t.machine, back.machine) == 0 && strcmp(t.emulator, back.emulator) == 0);
	return true;
}

static size_t next_be32(struct input *in)
{
	return bswap_32((uint32_t)input_number(in, 4));
}

/* Of a state that was accepted, and has at most `room` bytes when it is whole. */
static uint8_t *with_holes_filled(const uint8_t *state, size_t *bytes, size_t room)
{
	struct input list = { state + 4, *bytes - 4 }, rest = list;
	uint8_t *whole = calloc(1, room);
	size_t n = 0, from = 0, at;

	CHECK(whole != NULL);
	while (next_be32(&rest) != 0)
		next_be32(&rest);
	for (; (at = next_be32(&list)) != 0; from = at) {
		CHECK(at > from && at - from <= rest.left);
		input_bytes(&rest, whole + n, at - from);
		n += at - from + next_be32(&list);
	}
	*bytes = n + rest.left;
	input_bytes(&rest, whole + n, rest.left);
	return whole;
}

static bool check_holes(const uint8_t *state, size_t bytes)
{
	uint8_t *out, *whole, *wanted;
	size_t n, wanted_bytes;
	int rc = qemu_stream_make(&out, &n, state, bytes, NULL, 0);

	if (rc == -EBADMSG)
		return false;
	CHECK(rc == 0);
	whole = with_holes_filled(state, &bytes, n);
	CHECK(qemu_stream_make(&wanted, &wanted_bytes, whole, bytes, NULL, 0) == 0);
	CHECK(n == wanted_bytes && memcmp(out, wanted, n) == 0);
	free(wanted);
	free(whole);
	free(out);
	return true;
}

static bool check_stream(const uint8_t *state, size_t bytes, const uint8_t *ours, size_t our_bytes)
{
	size_t n, changed = 0;
	uint8_t *out;
	int rc = qemu_stream_make(&out, &n, state, bytes, ours, our_bytes);

	if (bytes <= HEADER_BYTES || memcmp(state, HEADER, HEADER_BYTES) != 0) {
		CHECK(rc == -EBADMSG);
		return false;
	}
	CHECK(rc == 0 && n >= bytes && n - bytes <= QEMU_FIRMWARE_MAX + QEMU_FIRMWARE_MAX / 100);
	CHECK(memcmp(out, HEADER, HEADER_BYTES) == 0 && (ours == NULL || n > bytes));
	for (size_t i = HEADER_BYTES; i < bytes; i++)
		if (out[n - bytes + i] != state[i])
			CHECK(out[n - bytes + i] == 0 && changed++ == 0);
	free(out);
	return true;
}

static void check_lists(const uint8_t *state, size_t bytes)
{
	static uint8_t room[4 * REMUS_PAGE_SIZE];
	struct named_list list = { room, 0, sizeof(room) };
	uint8_t *copy = malloc(bytes + 1);

	CHECK(copy != NULL);
	CHECK(qemu_vlans_get(state, bytes, &list) <= 0 && qemu_roms_get(state, bytes, &list) <= 0);
	for (struct named e = { 0 }; named_next(&list, &e);)
		CHECK(e.data + e.bytes <= room + list.bytes && list.bytes <= sizeof(room));
	qemu_vlans_open(memcpy(copy, state, bytes), bytes, 0);
	free(copy);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t *packed;
	struct qemu_cpu cpu;
	size_t n;

	check_lists(data, size);
	qemu_cpu_get(data, size, &cpu);
	CHECK(cpu.n <= QEMU_CPU_WORDS_MAX);
	if (qemu_firmware_get(data, size, &packed, &n))
		CHECK(packed >= data && n <= size && (size_t)(packed - data) <= size - n);
	if (size > 4 && memcmp(data, "QEVZ", 4) == 0) {
		accepted = check_holes(data, size);
	} else {
		check_stream(data, size, NULL, 0);
		accepted = check_stream(data, size, firmware, sizeof(firmware));
	}
	accepted = check_tail(data, size) && accepted;
	return 0;
}

static void make_seeds(void)
{
	static const char sections[] = HEADER "\4\0\0\0\x21\x0a"
					      "acpi_build\0\0\0\0\0\0\0\1"
					      "\1\x7e\0\0\0\x21";
	static const char holes[] = "QEVZ\0\0\0\x09\0\0\0\3\0\0\0\x10\0\0\1\0\0\0\0\0";
	static uint8_t state[sizeof(sections) + sizeof(firmware) + QEMU_FIRMWARE_ROOM];
	const struct qemu_tail t = { .machine = "pc-q35-7.2", .emulator = "7.2.22" };
	uint8_t tail[QEMU_TAIL_MAX], *packed;
	size_t packed_bytes, n;

	seed_bytes(sections, sizeof(sections));
	seed_bytes(tail, qemu_tail_put(tail, &t));
	seed_end();
	seed_bytes(holes, sizeof(holes) - 1);
	seed_bytes(sections, sizeof(sections));
	seed_bytes(tail, qemu_tail_put(tail, &t));
	seed_end();
	CHECK(qemu_firmware_pack(firmware, sizeof(firmware), &packed, &packed_bytes) == 0);
	n = qemu_firmware_put(state, 0, packed, packed_bytes); /* so without padding */
	free(packed);
	seed_bytes(sections, sizeof(sections));
	seed_bytes(state, n);
	seed_bytes(tail, qemu_tail_put(tail, &t));
	seed_end();
}
