/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the beginning of an image says: those that qemu-img makes, and any bytes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "disk_image.h"
#include "util.h"

#define MIB (UINT64_C(1) << 20)

static char dir[] = "/tmp/test_disk_image.XXXXXX", path[64];

static void make(const char *options)
{
	char command[512];

	snprintf(command, sizeof(command), "qemu-img create -q -f qcow2 %s %s 1G",
		 options, path);
	if (system(command) != 0) {
		print_message("no qemu-img that makes this image\n");
		skip();
	}
}

/* Written full, an image is no larger than was reckoned, and not much smaller. */
static void there_is_room_for_all_of_it(void **state)
{
	static const char *const options[] = {
		"", "-o cluster_size=4k,refcount_bits=64", "-o extended_l2=on",
		"-o compat=0.10", "-o cluster_size=2M", "-o cluster_size=16k,extended_l2=on",
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_LEN(options); i++) {
		struct disk_image d, full;
		char all[256];

		make(options[i]);
		assert_int_equal(disk_image_look(path, &d), 0);
		assert_true(d.qcow2);
		assert_false(d.device);
		assert_false(d.backing_file || d.data_file);
		assert_int_equal(d.guest_bytes, 1024 * MIB);
		snprintf(all, sizeof(all), "%s%s", options[i][0] == '\0' ? "-o " : options[i],
			 options[i][0] == '\0' ? "preallocation=falloc" :
						 ",preallocation=falloc");
		make(all);
		assert_int_equal(disk_image_look(path, &full), 0);
		assert_int_equal(full.needs, d.room);
		assert_true(full.bytes <= d.room);
		assert_true(full.bytes + 32 * MIB > d.room);
	}
}

/* In the test's directory, where the image is called "image". */
static void run(const char *commands)
{
	char line[1024];

	snprintf(line, sizeof(line), "cd %s && { %s; } >/dev/null", dir, commands);
	assert_int_equal(system(line), 0);
}

/* `words` NULL: a guest may boot from it. */
static void judged(bool readonly, const char *words)
{
	static struct vm_config c = { .name = "web", .disks = 1 };
	char err[512] = "";

	c.disk[0] = (struct vm_disk){ .path = { path }, .format = VM_DISK_QCOW2,
				      .readonly = readonly };
	assert_int_equal(disk_images_bootable(&c, err, sizeof(err)) < 0, words != NULL);
	if (words != NULL && strstr(err, words) == NULL)
		fail_msg("'%s', not '%s'", err, words);
}

static void what_cannot_work_is_refused(void **state)
{
	(void)state;
	make("-u -F raw -b /nowhere/base");
	judged(false, "names the backing file");
	judged(true, "names the backing file");
	run("qemu-img create -f qcow2 -o data_file=data image 1M && rm data");
	judged(false, "names the data file");
	judged(true, "names the data file");
	make("");
	judged(false, NULL);
	run("qemu-img bitmap --add image b");
	judged(false, "persistent dirty bitmaps");
	judged(true, NULL);
	run("printf '\\2' | dd of=image bs=1 seek=35 conv=notrunc status=none");
	judged(true, "is encrypted");
	run("rm image && truncate -s 1M image");
	judged(false, "is blank, not a qcow2 image: start web on");
	run("echo x | dd of=image bs=1 seek=1024 conv=notrunc status=none");
	judged(false, "is not a qcow2 image");
}

/* Its other node's has the same size, so it is not enlarged again. */
static void a_served_file_is_refused_until_it_has_room(void **state)
{
	struct disk_image d;

	(void)state;
	make("");
	assert_int_equal(disk_image_look(path, &d), 0);
	run("qemu-img snapshot -c one image");
	assert_int_equal(truncate(path, (off_t)d.room), 0);
	judged(false, "besides its internal snapshots: enlarge the file to 2066M on both nodes");
	judged(true, NULL);
	run("truncate -s 2066M image");
	judged(false, NULL);
}

/* QEMU itself writes the worst case, into a file that may grow. */
static void room_is_enough(const char *made, const char *written, uint64_t more_than)
{
	struct disk_image before, after;

	if (system("qemu-io --version >/dev/null") != 0) {
		print_message("no qemu-io\n");
		skip();
	}
	run(made);
	assert_int_equal(disk_image_look(path, &before), 0);
	run(written);
	assert_int_equal(disk_image_look(path, &after), 0);
	assert_true(after.bytes > more_than);
	assert_true(after.bytes <= before.room);
}

#define IO "qemu-io -t unsafe -f qcow2 "

static void snapshots_and_large_clusters_have_room(void **state)
{
	(void)state;
	room_is_enough("qemu-img create -f qcow2 image 24M && " IO "-c 'write 0 24M' image && "
		       "qemu-img snapshot -c one image", IO "-c 'write 0 24M' image", 48 * MIB);
	room_is_enough("qemu-img create -f qcow2 -o cluster_size=2M image 8M",
		       IO "-c 'write 0 8M' image", 17 * MIB);
	room_is_enough("qemu-img create -f qcow2 -o cluster_size=512,refcount_bits=64 image 8M",
		       IO "-c 'write 0 8M' image", 8 * MIB);
}

/* Clusters that hardly shrink lie across two; every second one is written. */
static void compressed_clusters_have_room(void **state)
{
	static uint8_t cluster[65536];
	unsigned int seed = 1;
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);

	(void)state;
	for (size_t i = 0; i < sizeof(cluster) * 9 / 10; i++)
		cluster[i] = (uint8_t)rand_r(&seed);
	for (int i = 0; i < 512; i++)
		assert_int_equal(write(fd, cluster, sizeof(cluster)), sizeof(cluster));
	close(fd);
	room_is_enough("qemu-img convert -c -f raw -O qcow2 image new && mv new image",
		       "for i in $(seq 0 128 32767); do echo write ${i}k 64k; done | "
		       IO "image", 41 * MIB);
}

/* A backup in the middle of its initial sync, on a used volume. */
static void tables_that_have_not_arrived_are_no_harm(void **state)
{
	static uint8_t noise[1 << 20];
	struct disk_image whole, torn;
	unsigned int seed = 1;
	int fd;

	(void)state;
	make("");
	run("qemu-img snapshot -c one image");
	assert_int_equal(disk_image_look(path, &whole), 0);
	fd = open(path, O_WRONLY);
	for (int round = 0; round < 20; round++) {
		for (size_t i = 0; i < sizeof(noise); i++)
			noise[i] = round < 2 ? (uint8_t)-round : (uint8_t)rand_r(&seed);
		assert_int_equal(pwrite(fd, noise, sizeof(noise), 65536), sizeof(noise));
		assert_int_equal(disk_image_look(path, &torn), 0);
		assert_int_equal(torn.needs, whole.needs);
	}
	close(fd);
}

static void any_bytes_are_no_harm(void **state)
{
	uint8_t head[104] = "QFI\xfb\0\0\0\3";
	struct disk_image d = { 0 };

	(void)state;
	for (size_t n = 0; n < sizeof(head); n++)
		assert_false(disk_image_parse(head, n, &d));
	memset(head + 8, 0xff, sizeof(head) - 8);
	assert_true(disk_image_parse(head, sizeof(head), &d));
	assert_int_equal(d.room, 0);
	head[0] = 'q';
	assert_false(disk_image_parse(head, sizeof(head), &d));
	assert_int_equal(disk_image_look("/dev/null", &d), -EINVAL);
	assert_int_equal(disk_image_look("/nowhere/x", &d), -ENOENT);
}

static int make_dir(void **state)
{
	(void)state;
	if (mkdtemp(dir) == NULL)
		return -1;
	snprintf(path, sizeof(path), "%s/image", dir);
	return 0;
}

static int drop_dir(void **state)
{
	(void)state;
	unlink(path);
	return rmdir(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(there_is_room_for_all_of_it),
		cmocka_unit_test(what_cannot_work_is_refused),
		cmocka_unit_test(a_served_file_is_refused_until_it_has_room),
		cmocka_unit_test(snapshots_and_large_clusters_have_room),
		cmocka_unit_test(compressed_clusters_have_room),
		cmocka_unit_test(tables_that_have_not_arrived_are_no_harm),
		cmocka_unit_test(any_bytes_are_no_harm),
	};

	return cmocka_run_group_tests(tests, make_dir, drop_dir);
}
