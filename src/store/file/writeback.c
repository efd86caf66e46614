/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "writeback.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "disk_wait.h"
#include "util.h"

void writeback_lose(struct writeback *w, int rc)
{
	w->error = rc;
	w->lost_ms = now_boot_ms();
	w->unreported = true;
}

/* The cache goes first: a resync that starts after the count must not read lost pages. */
static void record_failure(struct writeback *w, int fd, int rc)
{
	posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); /* fails only for a pipe */
	w->error = rc;
	w->written = false;
	w->broken = true;
	if (writeback_exposed(w))
		writeback_lose(w, rc);
	w->failures++;
}

static struct {
	_Atomic uint64_t took_ms, ended_ms;
} last_sync;

uint64_t writeback_last_sync_ms(void)
{
	return now_boot_ms() < last_sync.ended_ms + WRITEBACK_RECENT_MS ? last_sync.took_ms : 0;
}

static int sync_by(struct writeback *w, int fd, int (*call)(int fd))
{
	disk_wait *wait;
	uint64_t ended, began_ms;
	bool written;
	int rc;

	pthread_mutex_lock(&w->lock);
	ended = w->ended;
	written = atomic_exchange(&w->written, false);
	began_ms = now_boot_ms();
	wait = disk_wait_begin();
	rc = call(fd) == 0 ? 0 : -errno;
	disk_wait_end(wait);
	last_sync.ended_ms = now_boot_ms();
	last_sync.took_ms = now_boot_ms() - began_ms;
	if (rc != 0)
		record_failure(w, fd, rc);
	else if (written)
		w->broken = false;
	w->synced = ended;
	pthread_mutex_unlock(&w->lock);
	return rc;
}

int writeback_sync(struct writeback *w, int fd)
{
	return sync_by(w, fd, fdatasync);
}

int writeback_sync_times(struct writeback *w, int fd)
{
	return sync_by(w, fd, fsync);
}

void writeback_expose_begin(struct writeback *w)
{
	w->begun++;
}

void writeback_expose_end(struct writeback *w)
{
	w->ended++;
}

bool writeback_exposed(const struct writeback *w)
{
	return w->begun != w->synced;
}

uint64_t writeback_failures(const struct writeback *w)
{
	return w->failures;
}

void writeback_forget_guest(struct writeback *w)
{
	pthread_mutex_lock(&w->lock);
	w->synced = w->ended;
	w->unreported = false;
	w->lost_ms = 0;
	pthread_mutex_unlock(&w->lock);
}
