/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fuzz_disk_checks.c - any bytes as what the checks of the disks read: the peer's summary, the
 * messages of verification, and the header of a qcow2 image.  The first byte chooses which.
 *
 * What is accepted encodes to the same again, and no summary has torn or changed disks booted by
 * a cluster, or lets them overwrite others.
 */
#include "boot_choice.h"
#include "disk_image.h"
#include "fuzz_input.h"
#include "verify_msg.h"

enum kind { SUMMARIES, VERIFICATION, QCOW2, KINDS };

static uint8_t again[STORE_FRAME_MAX];

static bool get_summary(const uint8_t *data, struct disk_summary *out)
{
	char hex[DISK_SUMMARY_HEX_BYTES];
	struct disk_summary from_hex;

	if (disk_summary_get(data, DISK_SUMMARY_BYTES, out) != 0)
		return false;
	disk_summary_to_hex(hex, out);
	CHECK(disk_summary_from_hex(hex, &from_hex) == 0);
	disk_summary_put(again, &from_hex);
	CHECK(memcmp(again, data, DISK_SUMMARY_BYTES) == 0);
	return true;
}

static bool check_summaries(const uint8_t *data, size_t size)
{
	struct boot_facts f = { .peer = PEER_DISKS_HEARD };

	if (size != 2 * DISK_SUMMARY_BYTES) {
		CHECK(size == DISK_SUMMARY_BYTES || size == DISK_SUMMARY_BYTES_MAX ||
		      disk_summary_get(data, size, &f.here) != 0);
		return false;
	}
	if (!get_summary(data, &f.here) || !get_summary(data + DISK_SUMMARY_BYTES, &f.there))
		return false;
	if (f.here.torn || f.here.condition >= DISKS_LOST) {
		CHECK(disks_may_overwrite(&f.here, &f.there) == OVERWRITE_NO);
		CHECK(boot_choose(&f) > BOOT_IF_ALONE);
	}
	return true;
}

static bool check_ask(const struct store_frame *f)
{
	static struct verify_ask ask, second;
	struct store_frame g;

	if (verify_get_ask(f, &ask) != 0)
		return false;
	CHECK(ask.units <= VERIFY_UNITS_MAX && ask.bytes <= VERIFY_SPAN_MAX);
	for (size_t i = 0; i < ask.units; i++)
		CHECK((uint64_t)ask.unit[i] << ask.unit_log2 < ask.bytes &&
		      (i == 0 || ask.unit[i] > ask.unit[i - 1]));
	CHECK(store_frame_get(again, verify_put_ask(again, &ask), &g) == 0);
	CHECK(verify_get_ask(&g, &second) == 0 && second.units == ask.units);
	CHECK(memcmp(ask.unit, second.unit, ask.units * sizeof(ask.unit[0])) == 0);
	return true;
}

static bool check_verification(const uint8_t *data, size_t size)
{
	static struct verify_digests digests, second;
	struct store_frame f = { .type = STORE_FRAME_STATE,
				 .payload = data,
				 .payload_bytes = size };
	struct verify_state state;
	uint64_t token;
	enum verify_places_kind kind;

	switch (size == 0 ? 0 : verify_msg_type(&f)) {
	case VERIFY_MSG_ASK:
		return check_ask(&f);
	case VERIFY_MSG_DIGESTS:
		if (verify_get_digests(&f, &digests) != 0)
			return false;
		CHECK(store_frame_get(again, verify_put_digests(again, &digests, VERIFY_UNITS_MAX),
				      &f) == 0);
		CHECK(verify_get_digests(&f, &second) == 0);
		CHECK(memcmp(&digests, &second, sizeof(second)) == 0);
		return true;
	case VERIFY_MSG_STATE:
		if (verify_get_state(&f, &state, &token) != 0)
			return false;
		CHECK(verify_put_state(again, &state, token) == STORE_FRAME_HEADER_BYTES + size);
		CHECK(memcmp(again + STORE_FRAME_HEADER_BYTES, data, size) == 0);
		return true;
	case VERIFY_MSG_PLACES:
		if (verify_get_places(&f, &state.disputed, &kind) != 0)
			return false;
		CHECK(verify_put_places(again, &state.disputed, kind) ==
		      STORE_FRAME_HEADER_BYTES + size);
		CHECK(memcmp(again + STORE_FRAME_HEADER_BYTES, data, size) == 0);
		return true;
	default:
		return false;
	}
}

static bool check_qcow2(const uint8_t *data, size_t size)
{
	struct disk_image image = { 0 };

	if (!disk_image_parse(data, size, &image))
		return false;
	CHECK(image.needs >= image.guest_bytes && image.needs <= INT64_MAX);
	return image.guest_bytes != 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static bool (*const check[KINDS])(const uint8_t *data, size_t size) = { check_summaries,
										check_verification,
										check_qcow2 };

	accepted = size > 0 && check[data[0] % KINDS](data + 1, size - 1);
	return 0;
}

static void seed_message(const uint8_t *frame, size_t bytes)
{
	seed_number(VERIFICATION, 1);
	seed_bytes(frame + STORE_FRAME_HEADER_BYTES, bytes - STORE_FRAME_HEADER_BYTES);
	seed_end();
}

static void make_seeds(void)
{
	static const struct verify_ask ask = { .id = 1,
					       .epoch = 2,
					       .unit_log2 = VERIFY_UNIT_LOG2,
					       .bytes = 1 << 20,
					       .units = 3,
					       .unit = { 0, 1, 7 } };
	static const struct verify_digests digests = { .id = 1, .digest = { 5, 0, 9 } };
	/* Version 3, clusters of 64 KiB, 1 GiB. */
	static const uint8_t header[112] = { 'Q',	'F',	     'I',      0xfb,	   [7] = 3,
					     [23] = 16, [28] = 0x40, [99] = 4, [103] = 104 };
	static uint8_t buf[STORE_FRAME_MAX];
	struct disk_summary s = { .content = 1, .bytes = 1 << 20 };

	lineage_found(&s.lineage, 0, 1, 7);
	disk_summary_put(buf, &s);
	s.condition = DISKS_CHANGED;
	disk_summary_put(buf + DISK_SUMMARY_BYTES, &s);
	seed_number(SUMMARIES, 1);
	seed_bytes(buf, 2 * DISK_SUMMARY_BYTES);
	seed_end();
	seed_message(buf, verify_put_ask(buf, &ask));
	seed_message(buf, verify_put_digests(buf, &digests, 3));
	seed_message(buf, verify_put_state(buf, &(struct verify_state){ .total = 512 }, 1));
	seed_number(QCOW2, 1);
	seed_bytes(header, sizeof(header));
	seed_end();
}
