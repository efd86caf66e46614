/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The disk with a TPM's state.  guest_tpm.sh has the real swtpm read and write it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tpm_image.h"
#include "util.h"

#define STATE_BYTES 1300

static uint8_t image[TPM_IMAGE_BYTES];

/* As swtpm 0.7.1 begins its tpm2-00.permall. */
static void put_state(uint32_t offset)
{
	static const uint8_t start[] = {
		2, 1, 0, 10, 0,	   0,	 0,    0,   STATE_BYTES >> 8, STATE_BYTES & 255, 0, 1, 0, 0,
		5, 4, 0, 3,  0xab, 0x36, 0x47, 0x23
	};

	memset(image, 0, sizeof(image));
	memcpy(image + offset, start, sizeof(start));
	if (offset != 0)
		tpm_image_make_header(image, (struct tpm_extent){ offset, STATE_BYTES });
}

static void found(uint32_t offset, uint32_t bytes)
{
	struct tpm_extent at;

	assert_null(tpm_image_parse(image, &at));
	assert_int_equal(at.offset, offset);
	assert_int_equal(at.bytes, bytes);
}

static void refused(const char *reason)
{
	struct tpm_extent at;
	const char *why = tpm_image_parse(image, &at);

	assert_true(why != NULL && strstr(why, reason) != NULL);
}

static void only_a_blank_disk_is_a_new_tpm(void **state)
{
	(void)state;
	memset(image, 0, sizeof(image));
	found(0, 0);
	image[1080] = 0x53; /* ext4 */
	refused("is not blank");
	image[510] = 0x55; /* a partition table */
	refused("is not blank");
	tpm_image_make_header(image, (struct tpm_extent){ 0 }); /* the first write was torn */
	found(0, 0);
}

static void both_forms_are_read(void **state)
{
	(void)state;
	put_state(0);
	found(0, STATE_BYTES);
	put_state(4096);
	found(4096, STATE_BYTES);
}

static void other_states_are_refused_by_name(void **state)
{
	(void)state;
	put_state(0);
	image[5] = 1;
	refused("encrypted");
	put_state(4096);
	image[4096 + 18] = 0;
	refused("TPM 1.2");
	memset(image + 4096, 0, 32);
	refused("damaged");
	image[8] = 2;
	refused("newer format");
}

static void a_new_state_spares_the_header_and_the_current_one(void **state)
{
	(void)state;
	for (uint32_t offset = 0; offset < TPM_IMAGE_BYTES; offset += 64) {
		uint32_t bytes = (uint32_t)min_u64(TPM_STATE_MAX, TPM_IMAGE_BYTES - offset);
		uint32_t next = tpm_image_next_offset((struct tpm_extent){ offset, bytes });

		assert_in_range(next, TPM_IMAGE_HEADER_BYTES, TPM_IMAGE_BYTES - TPM_STATE_MAX);
		assert_true(next >= offset + bytes || next + TPM_STATE_MAX <= offset);
	}
}

static void no_header_points_outside(void **state)
{
	unsigned int seed = 1;
	struct tpm_extent at;
	uint8_t good[2][24];

	(void)state;
	put_state(0);
	memcpy(good[0], image, sizeof(good[0]));
	put_state(4096);
	memcpy(good[1], image, sizeof(good[1]));
	for (int i = 0; i < 20000; i++) {
		memcpy(image, good[i % 2], sizeof(good[0]));
		for (int k = 0; k <= i % 5; k++)
			image[rand_r(&seed) % 24] = (uint8_t)(i % 3 == 0 ? 255 : rand_r(&seed));
		if (tpm_image_parse(image, &at) != NULL)
			continue;
		assert_true(at.bytes <= TPM_STATE_MAX);
		assert_true((uint64_t)at.offset + at.bytes <= TPM_IMAGE_BYTES);
	}
}

static void a_file_is_checked_for_mode_and_size(void **state)
{
	char path[] = "/tmp/test_tpm_image.XXXXXX", err[256];
	int fd = mkstemp(path);

	(void)state;
	assert_int_equal(ftruncate(fd, 65536), 0);
	assert_int_equal(tpm_image_check(path, err, sizeof(err)), -ENODATA);
	put_state(0);
	assert_int_equal(write_fully(fd, image, STATE_BYTES), 0);
	assert_int_equal(tpm_image_check(path, err, sizeof(err)), -EMEDIUMTYPE);
	assert_non_null(strstr(err, "truncate -s 1M"));
	assert_int_equal(ftruncate(fd, TPM_IMAGE_BYTES), 0);
	assert_int_equal(tpm_image_check(path, err, sizeof(err)), 0);
	assert_int_equal(fchmod(fd, 0640), 0);
	assert_int_equal(tpm_image_check(path, err, sizeof(err)), -EMEDIUMTYPE);
	assert_non_null(strstr(err, "chmod 600"));
	close(fd);
	unlink(path);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_a_blank_disk_is_a_new_tpm),
		cmocka_unit_test(both_forms_are_read),
		cmocka_unit_test(other_states_are_refused_by_name),
		cmocka_unit_test(a_new_state_spares_the_header_and_the_current_one),
		cmocka_unit_test(no_header_points_outside),
		cmocka_unit_test(a_file_is_checked_for_mode_and_size),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
