/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * look_preload.c - a QEMU writes down what it is, for same_guest.py.  All files are in $LOOK_DIR.
 *
 *   loaded               the bytes that the last QEMU has read as its device state
 *   resumed.state        what that QEMU saves, just before the guest runs
 *   resumed.filters      its query-rx-filter at that moment
 *   resumed.ram.NAME     its RAM blocks, if the file `original` exists
 *   original.*           the same of the QEMU that the guest leaves.  If the file `original` exists,
 *                        the new QEMU asks for them by the file `asked` when it begins to load.  In a
 *                        switchover, the guest is stopped then.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "../../src/guest/preload/run_state.h"

#define LOAD_FD 7 /* QEMU_FD_LOAD */

void *qemu_add_vm_change_state_handler_prio(void (*fn)(void *, bool, int), void *data, int priority)
	__attribute__((weak));
unsigned int g_timeout_add(unsigned int ms, int (*fn)(void *), void *data);
int qemu_ram_foreach_block(int (*fn)(void *, void *), void *data);
const char *qemu_ram_get_idstr(void *block);
void *qemu_ram_get_host_addr(void *block);
uintptr_t qemu_ram_get_used_length(void *block);
void *qio_channel_file_new_fd(int fd);
void *qemu_file_new_output(void *channel);
int qemu_save_device_state(void *file);
int qemu_fclose(void *file);
void *qdict_new(void);
void qmp_marshal_query_rx_filter(void *arguments, void **reply, void **error);
char **qobject_to_json(void *object); /* a GString, which begins with its text */

static int dir;
static bool has_loaded, has_run;

static void must(bool works, const char *what)
{
	if (works)
		return;
	fprintf(stderr, "look_preload: %s: %m\n", what);
	abort();
}

static bool exists(const char *name)
{
	return faccessat(dir, name, F_OK, 0) == 0;
}

/* Each QEMU has a user of its own. */
static int create(const char *who, const char *kind, const char *more)
{
	char name[NAME_MAX];
	int fd;

	snprintf(name, sizeof(name), "%s%s%s", who, kind, more);
	for (char *slash; (slash = strchr(name, '/')) != NULL;)
		*slash = '|';
	unlinkat(dir, name, 0);
	fd = openat(dir, name, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
	must(fd >= 0, name);
	return fd;
}

static void put(int fd, const void *data, size_t bytes)
{
	must(write(fd, data, bytes) == (ssize_t)bytes && close(fd) == 0, "write");
}

/* A block without a name is no part of the guest. */
static int put_block(void *block, void *who)
{
	if (qemu_ram_get_idstr(block)[0] != '\0')
		put(create(who, ".ram.", qemu_ram_get_idstr(block)), qemu_ram_get_host_addr(block),
		    qemu_ram_get_used_length(block));
	return 0;
}

static void put_filters(const char *who)
{
	void *reply = NULL, *error = NULL;
	const char *text;

	qmp_marshal_query_rx_filter(qdict_new(), &reply, &error);
	must(error == NULL, "query-rx-filter");
	text = *qobject_to_json(reply);
	put(create(who, ".filters", ""), text, strlen(text));
}

/* QEMU 10.0 asserts that a guest does not run while it is saved.  No vCPU has started yet. */
static void put_state(const char *who)
{
	void *file = qemu_file_new_output(qio_channel_file_new_fd(create(who, ".state", "")));

	must(runstate_set != NULL, "runstate_set");
	runstate_set(run_state_named("paused"));
	must(qemu_save_device_state(file) == 0 && qemu_fclose(file) == 0, "save");
	runstate_set(run_state_named("running"));
}

static int answer(__attribute__((unused)) void *data)
{
	if (!exists("asked"))
		return true;
	must(qemu_ram_foreach_block(put_block, "original") == 0, "RAM");
	put_filters("original");
	must(unlinkat(dir, "asked", 0) == 0, "asked");
	return true;
}

static void ask(void)
{
	put(create("asked", "", ""), "", 0);
	while (exists("asked"))
		usleep(1000);
}

ssize_t readv(int fd, const struct iovec *parts, int n)
{
	static int copy;
	ssize_t (*real)(int, const struct iovec *, int) = dlsym(RTLD_NEXT, "readv");
	ssize_t bytes = real(fd, parts, n);

	if (fd != LOAD_FD || has_run || bytes <= 0)
		return bytes;
	if (!has_loaded) {
		has_loaded = true;
		copy = create("loaded", "", "");
		if (exists("original"))
			ask();
	}
	must(n == 1 && write(copy, parts[0].iov_base, (size_t)bytes) == bytes, "loaded");
	return bytes;
}

/* After libremus-track.so has restored what QEMU does not load, and before the devices start. */
static void on_state(__attribute__((unused)) void *data, bool running,
		     __attribute__((unused)) int state)
{
	if (!running || has_run)
		return;
	has_run = true;
	g_timeout_add(20, answer, NULL);
	if (!has_loaded)
		return;
	if (exists("original"))
		must(qemu_ram_foreach_block(put_block, "resumed") == 0, "RAM");
	put_filters("resumed");
	put_state("resumed");
}

__attribute__((constructor)) static void begin(void)
{
	const char *path = getenv("LOOK_DIR");

	if (qemu_add_vm_change_state_handler_prio == NULL)
		return; /* a shell script that starts QEMU */
	dir = path == NULL ? -1 : open(path, O_PATH | O_CLOEXEC);
	must(dir >= 0, "LOOK_DIR");
	qemu_add_vm_change_state_handler_prio(on_state, NULL, INT_MIN + 1);
}
