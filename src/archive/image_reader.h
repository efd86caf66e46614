/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * image_reader.h - the data of a disk, in order and without its holes: from a file, from the store, from
 * another node, or as the guest sees a qcow2 image, through qemu-nbd(8).
 *
 * An int is 0, or -errno with a line.
 */
#ifndef REMUS_IMAGE_READER_H
#define REMUS_IMAGE_READER_H

#include <jansson.h>
#include <stdint.h>

#include "copy_job.h"

/* Data begin and end at multiples of this, or at the image's end. */
#define IMAGE_ALIGN ((uint64_t)64 << 10)
#define IMAGE_CHUNK_BYTES ((size_t)1 << 20)
#define IMAGE_EXTENTS 1024

/* For an image that is neither a file nor an export.  Each is given the reader's `ctx`. */
struct image_ops {
	/* As image_find_data(). */
	int (*find_data)(void *ctx, uint64_t at, uint64_t *begin, uint64_t *end, char *err,
			 size_t err_bytes);
	/* At most IMAGE_CHUNK_BYTES. */
	int (*read)(void *ctx, uint64_t at, void *buf, size_t bytes, char *err, size_t err_bytes);
};

struct image_reader {
	const char *name; /* for messages */
	enum job_wait place;
	/* After each chunk; NULL: nothing. */
	int (*passed)(void *ctx, uint64_t at, char *err, size_t err_bytes);
	void *ctx;

	uint64_t bytes;
	int fd; /* the caller's, if there is neither of the next two */
	struct nbd_handle *nbd;
	const struct image_ops *ops;
	uint8_t *buffers;
	struct {
		uint64_t begin[IMAGE_EXTENTS], end[IMAGE_EXTENTS];
		uint64_t from, to; /* the part of the image that these are all of */
		unsigned int n, next;
	} data;
};

/* These set the members from `bytes` on.  image_close() follows each, also after a failure. */
int image_open_file(struct image_reader *r, int fd, char *err, size_t err_bytes);
/* Takes `socket`, which is connected to the server. */
int image_open_export(struct image_reader *r, int socket, const char *name, char *err,
		      size_t err_bytes);
int image_open_ops(struct image_reader *r, const struct image_ops *ops, uint64_t bytes, char *err,
		   size_t err_bytes);
/* Takes `options`, a block device in the JSON of QEMU's blockdev-add.  One who `writes` flushes, and then syncs
 * the file. */
int image_open_qemu(struct image_reader *r, json_t *options, bool writes, char *err,
		    size_t err_bytes);
void image_close(struct image_reader *r);

/* The options for a file of this process, whatever its name.  No lock is taken, and no file is opened
 * that the image names.  `backing` is taken, and NULL for none. */
json_t *image_options(const char *format, json_t *file, json_t *backing);
json_t *image_file_options(int fd);

/* The next data from `at` on; *begin is r->bytes if there are none. */
int image_find_data(struct image_reader *r, uint64_t at, uint64_t *begin, uint64_t *end, char *err,
		    size_t err_bytes);
int image_read(struct image_reader *r, uint64_t at, void *buf, size_t bytes, char *err,
	       size_t err_bytes);

/* `data` is followed by zeroes up to a multiple of IMAGE_ALIGN. */
typedef int image_visit(void *ctx, uint64_t at, const uint8_t *data, size_t bytes, char *err,
			size_t err_bytes);
int image_walk_range(struct image_reader *r, uint64_t begin, uint64_t end, image_visit *visit,
		     void *ctx, char *err, size_t err_bytes);
/* All data.  `verb` is for the terminal. */
int image_walk(struct image_reader *r, const char *verb, image_visit *visit, void *ctx, char *err,
	       size_t err_bytes);
/* Of the last libnbd call that has failed. */
int image_nbd_error(const struct image_reader *r, char *err, size_t err_bytes);

#endif
