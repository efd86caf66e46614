/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * disk_image.h - what a disk's first bytes and its size say about it, and whether a guest may
 * boot from it.  It reads a bounded amount, and believes nothing that it reads (S8): QEMU's
 * unprivileged user can write all of a qcow2 image.  After QEMU's docs/interop/qcow2.txt.
 *
 * The store serves a container of a fixed size, so a qcow2 image cannot grow on demand.  A file
 * is enlarged once, sparsely, to all that the image may ever need.  A file that has been served
 * keeps its size, because the other node's has the same.
 */
#ifndef REMUS_DISK_IMAGE_H
#define REMUS_DISK_IMAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "vm_config.h"

struct disk_image {
	bool device;	/* a block device; else a file */
	uint64_t bytes; /* of the file or device */
	bool blank;	/* it begins with zeroes, where images and file systems have a header */
	bool qcow2;	/* by its magic; then: */
	uint64_t guest_bytes; /* the disk in it; 0: the header is invalid */
	uint64_t needs;	      /* bytes that the image may grow to */
	uint64_t room;	      /* bytes that it has when it is served; a shorter file is enlarged */
	bool backing_file, data_file; /* part of its data is in another file */
	bool bitmaps, encrypted;
	bool compressed; /* only looked for where `room` depends on it, and on devices */
	uint32_t snapshots;
};

/* 0, -EINVAL (neither a file nor a block device) or what open() and read() say. */
int disk_image_look(const char *path, struct disk_image *out);
/* The same of the header alone: `needs` and `room` leave out snapshots and compression. */
int disk_image_peek(const char *path, struct disk_image *out);
/* The bytes of this qcow2 image's file or device, once the disk in it has guest_bytes: no fewer than
 * now.  As above, or -EMEDIUMTYPE: it is no such image; -EFBIG. */
int disk_image_room(const char *path, uint64_t guest_bytes, uint64_t *out);

/* Enlarges the file of a writable qcow2 disk to its `room`.  0, or -errno with a line. */
int disk_image_make_room(const struct vm_disk *d, const char *path, char *err, size_t err_bytes);

/* The header of a qcow2 image, at most `bytes` of its beginning.  False: it is none. */
bool disk_image_parse(const uint8_t *data, size_t bytes, struct disk_image *out);

/* Why `i` cannot be disk `d`, and the next step, as the rest of a line that begins with the
 * disk's path: true.  A blank disk is no refusal: it may be the backup's. */
bool disk_image_refused(const struct vm_disk *d, const struct disk_image *i, char *why,
			size_t why_bytes);
/* The same for backing and data files alone. */
bool disk_image_linked(const struct disk_image *i, char *why, size_t why_bytes);

/* As vm_config_creates_disks().  The source also creates disks that may have been attached while it
 * was a spare, if it lacks no other. */
bool disk_images_are_created(const struct vm_config *c);

/* May the guest boot from this node's disks as they are now?  0, or -errno with a line. */
int disk_images_bootable(const struct vm_config *c, char *err, size_t err_bytes);

#endif
