/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qemu_images.h - how one QEMU process gets the guest's disk images.  Decided before each start
 * of QEMU, from the images as they are then.
 *
 * QEMU reads a qcow2 header when it starts, as root and also with -incoming: it exits if there
 * is none, and opens the files that are named there.  At a takeover it reads the header again,
 * and opens no file (qcow2_co_invalidate_cache() in block/qcow2.c).  IDE and SCSI disks keep the
 * size that they had at the start.  Therefore:
 *
 *   - Until the first epoch is committed, a backup's image may be blank or half copied.  Its QEMU
 *     has a stand-in, and is then replaced.  So is one whose disk has another size by then.
 *   - QEMU is told that there is no backing file, so one that appears in the header of a running
 *     guest changes nothing.
 *   - QEMU has no such option for a data file.  No QEMU starts on a header that has one, and each
 *     is asked whether it found one before its guest runs.  A QEMU that waits already is kept.
 *   - A guest that was booted without these checks may really use such files, and would read
 *     zeroes without them.  It keeps them (S10).  Each device state tells which kind it is.
 *
 * QEMU exits if it cannot open a CD's file, and asks for its size at a takeover (bdrv_activate() in
 * block.c), which waits for a NAS that hangs.  So it gets an empty drive in place of such a CD
 * (cd_image.h).  A QEMU that waits already keeps a file that was deleted.
 */
#ifndef REMUS_QEMU_IMAGES_H
#define REMUS_QEMU_IMAGES_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "vm_config.h"

enum qemu_image_use {
	QEMU_IMAGE_ALONE = 0, /* the image, and no other file */
	QEMU_IMAGE_STAND_IN,  /* nothing; no guest may run on this QEMU */
	QEMU_IMAGE_LINKED,    /* the image, and the files that its header names */
	QEMU_IMAGE_NO_CD,     /* an empty drive, since the file is out of reach */
};

enum qemu_images_stage {
	QEMU_IMAGES_NO_EPOCH, /* QEMU is to wait, and the disks may be anything */
	QEMU_IMAGES_EPOCH,    /* QEMU is to wait, with a committed epoch */
	QEMU_IMAGES_RUN,      /* QEMU is to run the guest */
};

struct qemu_images {
	struct qemu_image {
		enum qemu_image_use use;
		bool device;
		int cd_rc;		     /* of cd_probe() */
		uint64_t bytes, guest_bytes; /* 0: unknown */
	} disk[VM_DISKS_MAX];
	uint16_t resizes;  /* of the guest, qemu_resize.h; set by the caller */
	char refusal[512]; /* why a QEMU that starts now cannot run the guest; "" */
};

/* Reads the headers.  `self_contained`: the guest is known to use no file beside its images.  An
 * image that cannot be read is no refusal: the store may still serve it, or else QEMU fails. */
void qemu_images_plan(const struct vm_config *c, enum qemu_images_stage stage, bool self_contained,
		      struct qemu_images *out);

/* Has any disk this use? */
bool qemu_images_any(const struct qemu_images *i, enum qemu_image_use use);

/* Should a QEMU that was started with `has` give way to one with `plan`? */
bool qemu_images_outdated(const struct qemu_images *has, const struct qemu_images *plan);

/* Has the guest a qcow2 image? */
bool qemu_images_qcow2(const struct vm_config *c);

/* `nodes`: the reply to query-named-block-nodes of a QEMU that was started with `has`.  0, or
 * -EPERM with a line: it has opened a data file. */
int qemu_images_verify(const struct vm_config *c, const struct qemu_images *has,
		       const json_t *nodes, char *err, size_t err_bytes);

#endif
