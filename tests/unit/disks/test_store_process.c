/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The store as our child: it gets ready, ends by itself or when it is told to, and each
 * end is told once, with its reason. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store_process.h"
#include "util.h"
#include "../with_store.h"

static char dir[] = "/tmp/test_store_process.XXXXXX", disk[64], second[64];
static qb_loop_t *loop;
static struct vm_config cfg;
static struct store_process *store;
static int ready, ended;
static char why[512];

static void on_ready(void *ctx)
{
	(void)ctx;
	ready++;
	qb_loop_stop(loop);
}

static void on_ended(void *ctx, const char *text)
{
	(void)ctx;
	ended++;
	snprintf(why, sizeof(why), "%s", text);
	qb_loop_stop(loop);
}

static void start(void)
{
	struct store_process_start s = {
		.loop = loop, .cfg = &cfg, .ready = on_ready, .ended = on_ended,
	};
	char err[512] = "";

	ready = ended = 0;
	if (store_process_start(&store, &s, err, sizeof(err)) != 0)
		fail_msg("%s", err);
	assert_int_equal(ready + ended, 0); /* never from inside the call */
	qb_loop_run(loop);
}

static void started(void)
{
	start();
	if (ended != 0)
		fail_msg("%s", why);
	assert_int_equal(ready, 1);
}

static void wait_end(void)
{
	qb_loop_run(loop);
	assert_int_equal(ended, 1);
	assert_int_equal(kill(store_process_pid(store), 0), -1);
	store_process_free(store);
}

static void ready_when_all_can_connect(void **state)
{
	static const char *const names[] = { "nbd", "store", "link" };
	char path[128];
	struct stat st;

	(void)state;
	started();
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		snprintf(path, sizeof(path), "%s/vm.%s", dir, names[i]);
		assert_int_equal(lstat(path, &st), 0);
		assert_true(S_ISSOCK(st.st_mode));
		assert_int_equal(st.st_mode & 022, 0); /* connect() is a write */
	}
	store_process_free(store);
}

/* It leaves its sockets there, which are no reason not to start another one. */
static void an_end_of_its_own_is_told(void **state)
{
	(void)state;
	started();
	kill(store_process_pid(store), SIGKILL);
	wait_end();
	assert_non_null(strstr(why, "signal 9"));
	started();
	store_process_free(store);
	assert_int_equal(ended, 0);
}

static void a_disk_that_is_missing_is_named(void **state)
{
	(void)state;
	assert_int_equal(unlink(second), 0);
	start();
	assert_int_equal(ready, 0);
	assert_int_equal(ended, 1);
	if (strstr(why, second) == NULL || strstr(why, "No such file") == NULL)
		fail_msg("%s", why);
	store_process_free(store);
}

/* Not the line behind it, which names a manual page. */
static void a_plugin_that_cannot_be_loaded_is_named(void **state)
{
	char *plugin = strdup(getenv("REMUS_STORE_PLUGIN"));

	(void)state;
	setenv("REMUS_STORE_PLUGIN", disk, 1);
	start();
	assert_int_equal(ended, 1);
	if (strstr(why, disk) == NULL)
		fail_msg("%s", why);
	store_process_free(store);
	setenv("REMUS_STORE_PLUGIN", plugin, 1);
	free(plugin);
}

static void what_is_missing_here_is_named(void **state)
{
	char *path = strdup(getenv("PATH")), *plugin = strdup(getenv("REMUS_STORE_PLUGIN"));
	char err[512];

	(void)state;
	setenv("PATH", "/nowhere:/tmp", 1);
	assert_int_equal(store_process_look(err, sizeof(err)), -ENOENT);
	assert_non_null(strstr(err, "install the package nbdkit"));
	setenv("PATH", path, 1);
	setenv("REMUS_STORE_PLUGIN", "/nowhere/x.so", 1);
	assert_int_equal(store_process_look(err, sizeof(err)), -ENOENT);
	assert_non_null(strstr(err, "/nowhere/x.so"));
	setenv("REMUS_STORE_PLUGIN", plugin, 1);
	free(path);
	free(plugin);
}

static void put(const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT, 0600);

	assert_true(fd >= 0);
	assert_int_equal(ftruncate(fd, 1 << 20), 0);
	close(fd);
}

static int make_all(void **state)
{
	(void)state;
	loop = qb_loop_create();
	if (loop == NULL || mkdtemp(dir) == NULL)
		return -1;
	snprintf(disk, sizeof(disk), "%s/a, b:c.img", dir);
	snprintf(second, sizeof(second), "%s/second.img", dir);
	put(disk);
	put(second);
	strcpy(cfg.name, "vm");
	cfg.run_dir = cfg.state_dir = dir;
	cfg.self = 1;
	cfg.disk[0] = (struct vm_disk){ .path = { NULL, disk } };
	cfg.disk[1] = (struct vm_disk){ .readonly = true, .number = -1 };
	cfg.disk[2] = (struct vm_disk){ .path = { NULL, second }, .number = 1 };
	cfg.disks = 3;
	cfg.stored = 2;
	return 0;
}

static int drop_all(void **state)
{
	char command[128];

	(void)state;
	qb_loop_destroy(loop);
	snprintf(command, sizeof(command), "rm -rf %s", dir);
	return system(command);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ready_when_all_can_connect),
		cmocka_unit_test(an_end_of_its_own_is_told),
		cmocka_unit_test(a_plugin_that_cannot_be_loaded_is_named),
		cmocka_unit_test(what_is_missing_here_is_named),
		cmocka_unit_test(a_disk_that_is_missing_is_named),
	};

	if (!store_is_here())
		return 77;
	return cmocka_run_group_tests(tests, make_all, drop_all);
}
