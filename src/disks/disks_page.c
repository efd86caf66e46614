/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disks_page.c - what a primary tells its store about the link, through their shared page. */
#include <errno.h>
#include <poll.h>
#include <qb/qblog.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "disks_priv.h"
#include "store_page.h"

static struct store_page *page_of(const struct disks *d)
{
	return d != NULL && d->ready ? store_ask_page(d->ask) : NULL;
}

/* ---- the bell ---- */

static int32_t on_bell(int32_t fd, __attribute__((unused)) int32_t revents, void *data)
{
	const struct disks_bell *b = data;
	eventfd_t rings;

	if (eventfd_read(fd, &rings) == 0 && b->rung != NULL)
		b->rung(b->ctx);
	return 0;
}

static void on_bell_taken(void *ctx, int rc, const char *why)
{
	struct disks *d = ctx;

	d->bell.is_taken = rc == 0;
	if (rc == 0)
		return;
	qb_log(LOG_NOTICE, "%s: the guest's disk reads cannot be throttled: %s", d->cfg->name, why);
	disks_bell_close(d);
	d->bell.is_tried = true;
}

static void hand_bell_over(struct disks *d)
{
	struct disks_bell *b = &d->bell;
	const int fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	const int rc = fd < 0 ? -errno :
				qb_loop_poll_add(d->loop, QB_LOOP_HIGH, fd, POLLIN, b, on_bell);

	if (rc < 0) {
		if (fd >= 0)
			close(fd);
		on_bell_taken(d, rc, strerror(-rc));
		return;
	}
	b->fd = fd;
	b->is_open = b->is_tried = true;
	store_ask_files(d->pulse, "bell", &fd, 1, on_bell_taken, d);
}

void disks_bell_close(struct disks *d)
{
	if (d->bell.is_open) {
		qb_loop_poll_del(d->loop, d->bell.fd);
		close(d->bell.fd);
	}
	d->bell = (struct disks_bell){ 0 };
}

/* ---- reads ---- */

struct disks_read_counts disks_read_counts(const struct disks *d)
{
	const struct store_page *page = page_of(d);

	if (page == NULL)
		return (struct disks_read_counts){ 0 };
	return (struct disks_read_counts){ .bytes = page->read_bytes,
					   .waited = page->reads_waited,
					   .waiting = page->reads_waiting };
}

void disks_limit_reads(struct disks *d, uint64_t until, uint64_t bell_at, void (*rung)(void *ctx),
		       void *ctx)
{
	struct store_page *page = page_of(d);

	if (page == NULL)
		return;
	if (!d->bell.is_tried)
		hand_bell_over(d);
	if (!d->bell.is_taken)
		return;
	d->bell.rung = rung;
	d->bell.ctx = ctx;
	page->read_bell_at = bell_at;
	page->read_limit = until;
	if (page->read_bytes < until)
		store_page_next_turn(page);
}

void disks_free_reads(struct disks *d)
{
	struct store_page *page = page_of(d);

	if (page == NULL)
		return;
	d->bell.rung = NULL;
	d->bell.is_tried = d->bell.is_open;
	page->read_bell_at = page->read_limit = 0;
	store_page_next_turn(page);
}

struct block_table *disks_block_table(const struct disks *d)
{
	struct store_page *page = page_of(d);

	return page != NULL ? &page->blocks : NULL;
}

/* ---- writes ---- */

void disks_pace_writes(struct disks *d, uint64_t interval_ns)
{
	struct store_page *page = page_of(d);

	if (page != NULL)
		page->interval_ns = interval_ns;
}

void disks_set_window(struct disks *d, uint64_t span_ns)
{
	struct store_page *page = page_of(d);

	if (page != NULL)
		page->window_ns = span_ns;
}

uint64_t disks_writes_waited(const struct disks *d)
{
	const struct store_page *page = page_of(d);

	return page != NULL ? page->writes_waited : 0;
}

void disks_send_plain(struct disks *d, bool plain)
{
	struct store_page *page = page_of(d);

	if (page != NULL)
		page->plain = plain;
}
