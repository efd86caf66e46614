/* SPDX-License-Identifier: GPL-2.0-or-later */
/* test_disk_identity.c - devices in a made-up sysfs, and paths that lead elsewhere. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include <ftw.h>
#include <unistd.h>

#include "disk_identity.h"
#include "path_watch.h"

static char top[] = "test_disk_identity.XXXXXX";

static int setup(void **state)
{
	(void)state;
	return mkdtemp(top) != NULL ? chdir(top) : -1;
}

static int remove_one(const char *path, const struct stat *st, int type, struct FTW *where)
{
	(void)st;
	(void)type;
	(void)where;
	return remove(path);
}

static int teardown(void **state)
{
	(void)state;
	return chdir("..") == 0 ? nftw(top, remove_one, 8, FTW_DEPTH | FTW_PHYS) : -1;
}

static void put(const char *path, const char *text)
{
	char dir[100];
	FILE *f;

	for (const char *slash = path; (slash = strchr(slash + 1, '/')) != NULL;) {
		snprintf(dir, sizeof(dir), "%.*s", (int)(slash - path), path);
		assert_true(mkdir(dir, 0700) == 0 || errno == EEXIST);
	}
	f = fopen(path, "w");
	assert_non_null(f);
	fprintf(f, "%s\n", text);
	assert_int_equal(fclose(f), 0);
}

static struct disk_identity of(const char *dir)
{
	struct disk_identity i;

	disk_identity_from_sysfs(dir, &i);
	return i;
}

static void a_drive_is_known_under_any_name(void **state)
{
	(void)state;
	put("sda/device/wwid", "naa.5000c500a1  ");
	put("sda/device/serial", "Z1");
	put("sdb/device/wwid", "naa.5000c500a1");
	put("sdc/device/wwid", "t10.ATA QEMU\tHARDDISK");
	assert_string_equal(of("sda").text, "WWID naa.5000c500a1");
	assert_string_equal(of("sdc").text, "WWID t10.ATA QEMU?HARDDISK");
	assert_int_equal(of("sda").id, of("sdb").id);
	assert_int_not_equal(of("sda").id, of("sdc").id);
	assert_true(of("sda").global);
	assert_false(of("sdc").global);
}

static void a_volume_is_known_by_its_uuid_before_its_name(void **state)
{
	uint64_t id;

	(void)state;
	put("dm-0/dm/uuid", "");
	put("dm-0/dm/name", "web");
	assert_string_equal(of("dm-0").text, "mapping web");
	put("dm-0/dm/uuid", "LVM-abc");
	id = of("dm-0").id;
	put("dm-0/dm/name", "renamed");
	assert_int_equal(of("dm-0").id, id);
	assert_false(of("dm-0").global);
	put("dm-0/dm/uuid", "mpath-36001");
	assert_true(of("dm-0").global);
}

static void a_partition_is_its_drive_and_its_start(void **state)
{
	(void)state;
	put("vda/serial", " ");
	put("vda/vda1/partition", "1");
	put("vda/vda1/start", "2048");
	put("vda/vda2/partition", "2");
	put("vda/vda2/start", "4096");
	assert_int_equal(symlink("vda/vda1", "254:1"), 0);
	assert_int_equal(of("vda").id | of("254:1").id | of("missing").id, 0);
	put("vda/serial", "one");
	assert_string_equal(of("254:1").text, "serial one from sector 2048");
	assert_int_not_equal(of("254:1").id, of("vda").id);
	assert_int_not_equal(of("254:1").id, of("vda/vda2").id);
}

static void await_moved(struct path_watch *w, int index)
{
	for (unsigned int i = 0; i < 6000 && path_watch_moved(w) != index; i++)
		usleep(10000);
	assert_int_equal(path_watch_moved(w), index);
}

static void a_path_that_leads_elsewhere_is_found(void **state)
{
	static const char *const paths[] = { "first", "second" };
	struct path_watch *w;
	uint32_t keys[2];
	struct stat st;

	(void)state;
	for (unsigned int i = 0; i < 2; i++) {
		put(paths[i], "data");
		assert_int_equal(stat(paths[i], &st), 0);
		keys[i] = path_watch_key(&st);
	}
	assert_int_equal(path_watch_new(&w, paths, keys, PATH_WATCH_MAX + 1), -EINVAL);
	assert_int_equal(path_watch_new(&w, paths, keys, 2), 0);
	assert_false(path_has_moved(paths[1], keys[1], &(bool){ false }));
	assert_int_equal(rename("second", "aside"), 0);
	assert_true(path_has_moved(paths[1], keys[1], &(bool){ false }));
	await_moved(w, 1);
	assert_int_equal(symlink("aside", "second"), 0);
	await_moved(w, -1);
	assert_int_equal(rename("first", "old"), 0);
	put("first", "data");
	await_moved(w, 0);
	path_watch_free(w);
	assert_int_equal(path_watch_moved(NULL), -1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_drive_is_known_under_any_name),
		cmocka_unit_test(a_volume_is_known_by_its_uuid_before_its_name),
		cmocka_unit_test(a_partition_is_its_drive_and_its_start),
		cmocka_unit_test(a_path_that_leads_elsewhere_is_found),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
