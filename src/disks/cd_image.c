/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cd_image.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "thread.h"
#include "util.h"
#include "vm_config_hotplug.h"

/* One for each path at a time, so that a hang costs one thread. */
struct probe {
	struct probe *next;
	unsigned int users; /* its thread, and those who wait */
	uint64_t until_ns;
	bool is_done;
	int rc;
	char path[];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t done = PTHREAD_COND_INITIALIZER;
static struct probe *running;

bool cd_is_optional(const struct vm_config *c, const struct vm_disk *d)
{
	if (!vm_disk_is_cd(d) || d->format != VM_DISK_RAW || vm_disk_empty(d))
		return false;
	for (const struct vm_disk *other = c->disk; other < c->disk + c->disks; other++)
		if (!vm_disk_is_cd(other) && vm_bus_is_drive(other->bus))
			return true;
	return c->kernel != nullptr;
}

/* NFS, SMB and FUSE answer a plain stat() from their cache; see statx(2).  No descriptor is opened,
 * since a child would inherit it, and could hang in closing it. */
static int ask_file_system(const char *path)
{
	struct statx st;

	if (statx(AT_FDCWD, path, AT_STATX_FORCE_SYNC, STATX_TYPE | STATX_SIZE, &st) < 0 ||
	    access(path, R_OK) < 0)
		return -errno;
	if (S_ISBLK(st.stx_mode) || (S_ISREG(st.stx_mode) && st.stx_size > 0))
		return 0;
	return -ENOMEDIUM;
}

static void release(struct probe *p)
{
	if (--p->users == 0)
		free(p);
}

static void *run(void *ctx)
{
	struct probe *p = ctx, **at = &running;
	const int rc = ask_file_system(p->path);

	pthread_mutex_lock(&lock);
	while (*at != p)
		at = &(*at)->next;
	*at = p->next;
	p->rc = rc;
	p->is_done = true;
	pthread_cond_broadcast(&done);
	release(p);
	pthread_mutex_unlock(&lock);
	return nullptr;
}

/* With the lock.  nullptr: there is no memory, or no thread. */
static struct probe *find_or_start(const char *path)
{
	const size_t bytes = strlen(path) + 1;
	pthread_t thread;
	struct probe *p;

	for (p = running; p != nullptr; p = p->next)
		if (strcmp(p->path, path) == 0)
			return p;
	p = calloc(1, sizeof(*p) + bytes);
	if (p == nullptr)
		return nullptr;
	p->users = 1;
	p->until_ns = now_mono_ns() + CD_PATIENCE_MS * NS_PER_MS;
	memcpy(p->path, path, bytes);
	if (thread_start(&thread, run, p) < 0) {
		free(p);
		return nullptr;
	}
	pthread_detach(thread);
	p->next = running;
	running = p;
	return p;
}

int cd_probe(const char *path)
{
	struct probe *p;
	int rc;

	pthread_mutex_lock(&lock);
	p = find_or_start(path);
	if (p == nullptr) {
		pthread_mutex_unlock(&lock);
		return ask_file_system(path);
	}
	p->users++;
	while (!p->is_done && thread_wait_until(&done, &lock, p->until_ns))
		continue;
	rc = p->is_done ? p->rc : -ETIMEDOUT;
	release(p);
	pthread_mutex_unlock(&lock);
	return rc;
}
