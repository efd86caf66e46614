/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How a QEMU gets the images, by stage and header; when it is replaced; and what it keeps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "qemu_images.h"
#include "util.h"

enum header { PLAIN, BACKING, DATA, LARGER };

static char path[] = "/tmp/test_qemu_images.XXXXXX";
static int fd;
static struct vm_config cfg = { .disks = 1 };

static void put(enum header h, bool readonly)
{
	uint8_t head[512] = "QFI\xfb\0\0\0\3";

	head[15] = h == BACKING;
	head[23] = 16;
	head[28] = h == LARGER ? 2 : 1;
	head[79] = h == DATA ? 4 : 0;
	assert_int_equal(pwrite(fd, head, sizeof(head), 0), sizeof(head));
	cfg.disk[0] =
		(struct vm_disk){ .path = { path }, .format = VM_DISK_QCOW2, .readonly = readonly };
}

static void each_header_has_its_use(void **state)
{
	static const struct {
		enum header header;
		bool readonly, self_contained;
		enum qemu_image_use waiting, running;
		bool refused;
	} cases[] = {
		{ PLAIN, false, true, QEMU_IMAGE_ALONE, QEMU_IMAGE_ALONE, false },
		{ PLAIN, false, false, QEMU_IMAGE_ALONE, QEMU_IMAGE_ALONE, false },
		{ BACKING, false, true, QEMU_IMAGE_ALONE, QEMU_IMAGE_ALONE, false },
		{ BACKING, true, true, QEMU_IMAGE_STAND_IN, QEMU_IMAGE_STAND_IN, true },
		{ DATA, false, true, QEMU_IMAGE_STAND_IN, QEMU_IMAGE_STAND_IN, true },
		{ BACKING, false, false, QEMU_IMAGE_STAND_IN, QEMU_IMAGE_LINKED, false },
		{ DATA, true, false, QEMU_IMAGE_STAND_IN, QEMU_IMAGE_LINKED, false },
	};
	struct qemu_images p;

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		put(cases[i].header, cases[i].readonly);
		qemu_images_plan(&cfg, QEMU_IMAGES_NO_EPOCH, cases[i].self_contained, &p);
		assert_int_equal(p.disk[0].use, QEMU_IMAGE_STAND_IN);
		assert_string_equal(p.refusal, "");
		qemu_images_plan(&cfg, QEMU_IMAGES_EPOCH, cases[i].self_contained, &p);
		assert_int_equal(p.disk[0].use, cases[i].waiting);
		qemu_images_plan(&cfg, QEMU_IMAGES_RUN, cases[i].self_contained, &p);
		assert_int_equal(p.disk[0].use, cases[i].running);
		assert_int_equal(strstr(p.refusal, path) != NULL, cases[i].refused);
	}
}

static bool outdated(const struct qemu_images *has)
{
	struct qemu_images now;

	qemu_images_plan(&cfg, QEMU_IMAGES_RUN, true, &now);
	return qemu_images_outdated(has, &now);
}

static void a_qemu_gives_way_only_to_a_better_one(void **state)
{
	struct qemu_images has;

	(void)state;
	put(PLAIN, false);
	qemu_images_plan(&cfg, QEMU_IMAGES_NO_EPOCH, true, &has);
	assert_true(outdated(&has));
	qemu_images_plan(&cfg, QEMU_IMAGES_EPOCH, true, &has);
	assert_false(outdated(&has));
	put(LARGER, false);
	assert_true(outdated(&has));
	put(DATA, false);
	assert_false(outdated(&has));
	cfg.disk[0].path[0] = "/nowhere/x";
	assert_false(outdated(&has));

	cfg.disk[0] = (struct vm_disk){ .path = { path } };
	qemu_images_plan(&cfg, QEMU_IMAGES_NO_EPOCH, true, &has);
	assert_false(outdated(&has));
	assert_int_equal(ftruncate(fd, 4096), 0);
	assert_true(outdated(&has));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_header_has_its_use),
		cmocka_unit_test(a_qemu_gives_way_only_to_a_better_one),
	};
	int rc;

	fd = mkstemp(path);
	if (fd < 0)
		return 99;
	rc = cmocka_run_group_tests(tests, NULL, NULL);
	unlink(path);
	return rc;
}
