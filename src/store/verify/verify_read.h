/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * verify_read.h - reading a disk for verification: the medium, not the page cache.
 *
 * The disk is opened a second time, read-only and with O_DIRECT.  Such a read first writes back
 * the cache's dirty pages of its range (Linux: kiocb_write_and_wait() in mm/filemap.c).  Where
 * the file system refuses O_DIRECT, the range is dropped from the cache before and after.
 */
#ifndef REMUS_VERIFY_READ_H
#define REMUS_VERIFY_READ_H

#include "disk_file.h"
#include "verify_msg.h"

#define VERIFY_ALIGN ((size_t)4096)
#define VERIFY_PIECE_MAX ((size_t)4 << 20)
/* A read is widened to whole blocks at both ends. */
#define VERIFY_BUFFER_BYTES (VERIFY_PIECE_MAX + 2 * VERIFY_ALIGN)

struct verify_disk {
	const struct disk_file *file;
	int direct; /* -1: O_DIRECT is refused */
};

/* Before the process is confined. */
void verify_disk_open(struct verify_disk *d, const struct disk_file *file);
void verify_disk_close(struct verify_disk *d);

struct verify_reader {
	uint8_t *buffer;    /* VERIFY_BUFFER_BYTES, aligned to VERIFY_ALIGN */
	size_t piece_bytes; /* of one read: a multiple of 64 KiB, up to VERIFY_PIECE_MAX */
	/* Before each read; it may sleep.  False: give up.  NULL: always. */
	bool (*may_read)(void *ctx, size_t bytes);
	void *ctx;
};

/* Up to VERIFY_PIECE_MAX bytes; *data points into the buffer.  0, -ECANCELED or -errno. */
int verify_read(const struct verify_reader *r, const struct verify_disk *d, uint64_t at,
		size_t bytes, const uint8_t **data);
/* A digest, or VERIFY_UNREADABLE, for each unit.  Holes are not read.  0 or -ECANCELED. */
int verify_digest(const struct verify_reader *r, const struct verify_disk *d,
		  const struct verify_ask *a, uint64_t *digest);
/* How far a batch from `at` reaches, if it is to have about data_bytes beside the holes. */
uint64_t verify_span(const struct verify_disk *d, uint64_t at, uint64_t data_bytes,
		     size_t piece_bytes);

#endif
