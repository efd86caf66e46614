/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "disk_image.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cd_image.h"
#include "util.h"

#define MIB (UINT64_C(1) << 20)
#define HEADER_BYTES 104		/* of version 3 */
#define BLANK_BYTES ((size_t)128 << 10) /* btrfs has its superblock at 64 KiB */
#define CLUSTER_BITS_MIN 9
#define CLUSTER_BITS_MAX 21
#define GUEST_BYTES_MAX (UINT64_C(1) << 56)
#define NEEDS_MAX (UINT64_C(1) << 62)
#define SNAPSHOTS_MAX 65536 /* QEMU's limits, in block/qcow2.h */
#define L1_BYTES_MAX (32 * MIB)
#define SCAN_BYTES (16 * MIB) /* of L2 tables; a sample beyond that */

/* Offsets in the header. */
enum {
	AT_VERSION = 4,
	AT_BACKING_FILE = 8,
	AT_CLUSTER_BITS = 20,
	AT_SIZE = 24,
	AT_CRYPT = 32,
	AT_L1_ENTRIES = 36,
	AT_L1 = 40,
	AT_SNAPSHOTS = 60,
	AT_SNAPSHOT_TABLE = 64,
	AT_INCOMPATIBLE = 72,
	AT_AUTOCLEAR = 88,
};
#define INCOMPATIBLE_DATA_FILE 4
#define INCOMPATIBLE_EXTENDED_L2 16
#define AUTOCLEAR_BITMAPS 1

/* In an entry of an L1 or L2 table. */
#define ENTRY_COPIED (UINT64_C(1) << 63)
#define ENTRY_COMPRESSED (UINT64_C(1) << 62)

/* An open image with a valid header. */
struct qcow2 {
	int fd;
	const uint8_t *head;
	unsigned int cluster_bits;
	uint64_t bytes; /* of the container */
};

static uint64_t big_endian(const uint8_t *p, int n)
{
	uint64_t v = 0;

	for (int i = 0; i < n; i++)
		v = v << 8 | p[i];
	return v;
}

static uint64_t features(const uint8_t *head, int at)
{
	return big_endian(head + AT_VERSION, 4) >= 3 ? big_endian(head + at, 8) : 0;
}

static uint64_t units(uint64_t bytes, uint64_t unit)
{
	return (bytes + unit - 1) / unit;
}

/* ---- the header ---- */

/* All clusters, up to 16 bytes each in the L2 tables and 8 in the refcount blocks, those of
 * these tables included; the rest is small.  Every version enlarges a file to at least this, and
 * nodes of different versions have to arrive at one size: the formula must not change. */
static uint64_t least_room(uint64_t guest_bytes, unsigned int cluster_bits)
{
	uint64_t clusters = (guest_bytes >> cluster_bits) + 1;

	return units(guest_bytes + clusters * 25 + 8 * MIB, MIB) * MIB;
}

/* With the largest clusters the rest is not small: the header, the L1 table and the refcount
 * table take one each, and the other tables are rounded up. */
static uint64_t room_for(uint64_t guest_bytes, unsigned int cluster_bits)
{
	uint64_t cluster = UINT64_C(1) << cluster_bits, n = units(guest_bytes, cluster);
	uint64_t bytes = (n + units(n * 16, cluster) + units(n * 8, cluster) + 3) * cluster;
	uint64_t least = least_room(guest_bytes, cluster_bits);

	return bytes > least ? units(bytes, MIB) * MIB : least;
}

bool disk_image_parse(const uint8_t *data, size_t bytes, struct disk_image *out)
{
	uint64_t cluster_bits;

	out->qcow2 = bytes >= HEADER_BYTES && memcmp(data, "QFI\xfb", 4) == 0 &&
		     big_endian(data + AT_VERSION, 4) >= 2;
	if (!out->qcow2)
		return false;
	cluster_bits = big_endian(data + AT_CLUSTER_BITS, 4);
	out->guest_bytes = big_endian(data + AT_SIZE, 8);
	out->snapshots = (uint32_t)big_endian(data + AT_SNAPSHOTS, 4);
	if (cluster_bits < CLUSTER_BITS_MIN || cluster_bits > CLUSTER_BITS_MAX ||
	    out->guest_bytes > GUEST_BYTES_MAX || out->snapshots > SNAPSHOTS_MAX)
		out->guest_bytes = 0;
	out->needs = out->guest_bytes == 0 ? 0 :
					     room_for(out->guest_bytes, (unsigned int)cluster_bits);
	out->room = out->needs;
	out->backing_file = big_endian(data + AT_BACKING_FILE, 8) != 0;
	out->data_file = (features(data, AT_INCOMPATIBLE) & INCOMPATIBLE_DATA_FILE) != 0;
	out->bitmaps = (features(data, AT_AUTOCLEAR) & AUTOCLEAR_BITMAPS) != 0;
	out->encrypted = big_endian(data + AT_CRYPT, 4) != 0;
	return true;
}

/* ---- the tables ---- */

/* A backup in the middle of its initial sync has the header, and anything where the tables
 * will be.  An implausible table therefore counts as an empty one, and is no error. */
static bool is_cluster(const struct qcow2 *q, uint64_t at)
{
	return at != 0 && at < q->bytes && at % (UINT64_C(1) << q->cluster_bits) == 0;
}

/* Zeroes behind the end, as QEMU reads a file. */
static int read_at(const struct qcow2 *q, uint64_t at, uint8_t *buf, size_t bytes)
{
	ssize_t n = at < q->bytes ? pread(q->fd, buf, bytes, (off_t)at) : 0;

	if (n < 0)
		return -errno;
	memset(buf + n, 0, bytes - (size_t)n);
	return 0;
}

static void add_needs(struct disk_image *i, uint64_t bytes)
{
	i->needs = bytes > NEEDS_MAX - i->needs ? NEEDS_MAX : i->needs + bytes;
}

/* A snapshot keeps at most a whole disk of the size at its time, and a VM's memory. */
static int add_snapshots(const struct qcow2 *q, struct disk_image *i)
{
	enum { L1 = 0, ID = 12, NAME = 14, STATE = 32, EXTRA = 36, FIXED = 40, END = 56 };
	uint64_t at = big_endian(q->head + AT_SNAPSHOT_TABLE, 8);
	bool valid = is_cluster(q, at);

	for (uint32_t n = 0; n < i->snapshots; n++) {
		uint8_t e[END] = { 0 };
		int rc = valid ? read_at(q, at, e, sizeof(e)) : 0;
		uint64_t extra = big_endian(e + EXTRA, 4);
		uint64_t state = extra >= 8 ? big_endian(e + FIXED, 8) : big_endian(e + STATE, 4);
		uint64_t disk = extra >= 16 ? big_endian(e + FIXED + 8, 8) : i->guest_bytes;

		if (rc < 0)
			return rc;
		valid = valid && is_cluster(q, big_endian(e + L1, 8)) && state <= GUEST_BYTES_MAX &&
			disk <= GUEST_BYTES_MAX;
		add_needs(i, room_for(valid ? disk + state : i->guest_bytes, q->cluster_bits));
		at += units(FIXED + extra + big_endian(e + ID, 2) + big_endian(e + NAME, 2), 8) * 8;
	}
	return 0;
}

static uint64_t compressed_in(const struct qcow2 *q, const uint8_t *table)
{
	size_t step = features(q->head, AT_INCOMPATIBLE) & INCOMPATIBLE_EXTENDED_L2 ? 16 : 8;
	uint64_t offset_mask = (UINT64_C(1) << (62 - (q->cluster_bits - 8))) - 1, n = 0;

	for (size_t at = 0; at < (size_t)1 << q->cluster_bits; at += step) {
		uint64_t e = big_endian(table + at, 8);

		if ((e & ENTRY_COMPRESSED) == 0)
			continue;
		if ((e & ENTRY_COPIED) != 0 || (e & offset_mask) >= q->bytes)
			return 0;
		n++;
	}
	return n;
}

/* Compressed clusters in the L2 tables that `l1` names, into *n; `table` is a buffer. */
static int count_compressed(const struct qcow2 *q, const uint8_t *l1, size_t l1_bytes,
			    uint8_t *table, uint64_t *n)
{
	uint64_t tables = 0, seen = 0, stride;

	for (size_t at = 0; at < l1_bytes; at += 8)
		tables += is_cluster(q, big_endian(l1 + at, 8) & ~ENTRY_COPIED);
	if (tables == 0)
		return 0;
	stride = units(tables << q->cluster_bits, SCAN_BYTES);
	for (size_t at = 0; at < l1_bytes; at += 8) {
		uint64_t l2 = big_endian(l1 + at, 8) & ~ENTRY_COPIED;
		int rc;

		if (!is_cluster(q, l2) || seen++ % stride != 0)
			continue;
		rc = read_at(q, l2, table, (size_t)1 << q->cluster_bits);
		if (rc < 0)
			return rc;
		*n += compressed_in(q, table) * stride;
	}
	return 0;
}

/* A compressed cluster that is written moves to a new one.  The old place is free only when all
 * that lay there have moved, and one may lie across two: at worst every second one stays, and
 * keeps all the old places. */
static int add_compressed(const struct qcow2 *q, struct disk_image *i)
{
	uint64_t l1_bytes = big_endian(q->head + AT_L1_ENTRIES, 4) * 8, n = 0;
	uint64_t at = big_endian(q->head + AT_L1, 8);
	uint8_t *buf;
	int rc;

	if (l1_bytes > L1_BYTES_MAX || !is_cluster(q, at))
		return 0;
	buf = malloc(l1_bytes + ((size_t)1 << q->cluster_bits));
	if (buf == NULL)
		return -ENOMEM;
	rc = read_at(q, at, buf, l1_bytes);
	if (rc == 0)
		rc = count_compressed(q, buf, l1_bytes, buf + l1_bytes, &n);
	free(buf);
	i->compressed = n > 0;
	if (n > 0)
		add_needs(i, room_for(units(n, 2) << q->cluster_bits, q->cluster_bits));
	return rc;
}

/* ---- looking ---- */

static int look_if_blank(int fd, struct disk_image *out)
{
	uint8_t *buf = malloc(BLANK_BYTES);
	ssize_t n = buf == NULL ? -1 : pread(fd, buf, BLANK_BYTES, 0);
	int rc = n < 0 ? -errno : 0;

	out->blank = n == 0 || (n > 0 && is_all_zero(buf, (size_t)n));
	free(buf);
	return rc;
}

static int measure(const struct qcow2 *q, bool tables, struct disk_image *out)
{
	bool grows = !out->device && out->bytes < least_room(out->guest_bytes, q->cluster_bits);
	int rc = tables ? add_snapshots(q, out) : 0;

	/* A file that has been served got its share for them then. */
	if (rc == 0 && tables && (grows || out->device))
		rc = add_compressed(q, out);
	out->room = grows ? out->needs : out->bytes;
	return rc;
}

static int look(int fd, bool tables, struct disk_image *out)
{
	uint8_t head[HEADER_BYTES];
	struct qcow2 q = { .fd = fd, .head = head };
	struct stat st;
	ssize_t n;

	if (fstat(fd, &st) < 0)
		return -errno;
	out->device = S_ISBLK(st.st_mode);
	out->bytes = (uint64_t)st.st_size;
	if (!out->device && !S_ISREG(st.st_mode))
		return -EINVAL;
	if (out->device && ioctl(fd, BLKGETSIZE64, &out->bytes) < 0)
		return -errno;
	n = pread(fd, head, sizeof(head), 0);
	if (n < 0)
		return -errno;
	if (!disk_image_parse(head, (size_t)n, out))
		return look_if_blank(fd, out);
	if (out->guest_bytes == 0)
		return 0;
	q.cluster_bits = (unsigned int)big_endian(head + AT_CLUSTER_BITS, 4);
	q.bytes = out->bytes;
	return measure(&q, tables, out);
}

static int open_and_look(const char *path, bool tables, struct disk_image *out)
{
	/* Opening a FIFO would wait for its writer. */
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), rc;

	memset(out, 0, sizeof(*out));
	if (fd < 0)
		return -errno;
	rc = look(fd, tables, out);
	close(fd);
	return rc;
}

int disk_image_look(const char *path, struct disk_image *out)
{
	return open_and_look(path, true, out);
}

int disk_image_peek(const char *path, struct disk_image *out)
{
	return open_and_look(path, false, out);
}

int disk_image_room(const char *path, uint64_t guest_bytes, uint64_t *out)
{
	uint8_t head[HEADER_BYTES];
	struct disk_image i = { 0 };
	struct qcow2 q = { .fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), .head = head };
	int rc = q.fd < 0 ? -errno : look(q.fd, false, &i);

	q.bytes = i.bytes;
	if (rc == 0)
		rc = read_at(&q, 0, head, sizeof(head));
	if (rc == 0 && (!disk_image_parse(head, sizeof(head), &i) || i.guest_bytes == 0))
		rc = -EMEDIUMTYPE;
	if (rc == 0 && guest_bytes > GUEST_BYTES_MAX)
		rc = -EFBIG;
	if (rc == 0) {
		q.cluster_bits = (unsigned int)big_endian(head + AT_CLUSTER_BITS, 4);
		i.needs = room_for(guest_bytes, q.cluster_bits);
		rc = add_snapshots(&q, &i);
	}
	if (rc == 0)
		rc = add_compressed(&q, &i);
	if (q.fd >= 0)
		close(q.fd);
	*out = max_u64(i.needs, i.bytes);
	return rc;
}

/* Both nodes' are as large then, if they were made alike. */
int disk_image_make_room(const struct vm_disk *d, const char *path, char *err, size_t err_bytes)
{
	struct disk_image image;

	if (d->readonly || d->format != VM_DISK_QCOW2 || disk_image_look(path, &image) < 0 ||
	    image.device || image.room <= image.bytes || truncate(path, (off_t)image.room) == 0)
		return 0;
	return set_err(err, err_bytes, -errno,
		       "%s: cannot reserve space for the qcow2 image to grow: %s", path,
		       strerror(errno));
}

/* ---- judging ---- */

/* The other file is not named: QEMU's user may have written that name. */
bool disk_image_linked(const struct disk_image *i, char *why, size_t why_bytes)
{
	if (!i->backing_file && !i->data_file)
		return false;
	snprintf(why, why_bytes,
		 "has a part of its data in another file, which the other node "
		 "would not get: if 'qemu-img info' names the %s file that you expect, "
		 "'qemu-img convert -O qcow2' makes one image of both",
		 i->data_file ? "data" : "backing");
	return true;
}

static void say_too_small(const struct disk_image *i, char *why, size_t why_bytes)
{
	const char *beside = "", *or_else = "";

	if (i->snapshots > 0) {
		beside = " besides its internal snapshots";
		or_else = ", or delete the snapshots (qemu-img snapshot -d)";
	} else if (i->compressed) {
		beside = " besides its compressed clusters";
		or_else = ", or decompress it (qemu-img convert -O qcow2)";
	}
	snprintf(why, why_bytes,
		 "is too small for all that the guest may write%s: enlarge the %s to "
		 "%" PRIu64 "M on both nodes (%s)%s",
		 beside, i->device ? "device" : "file", i->needs / MIB,
		 i->device ? "lvextend" : "truncate -s", or_else);
}

/* What no size mends; NULL: nothing. */
static const char *flaw(const struct vm_disk *d, const struct disk_image *i)
{
	if (d->format == VM_DISK_RAW)
		return i->qcow2 ? "is a qcow2 image: add format=qcow2 to its line" : NULL;
	if (!i->qcow2 && d->readonly)
		return "is not a qcow2 image: remove format=qcow2";
	if (!i->qcow2)
		return i->blank ? NULL :
				  "is not a qcow2 image: remove format=qcow2, or create an "
				  "image; the backup's may also be blank";
	if (i->guest_bytes == 0)
		return "has an invalid qcow2 header: see 'qemu-img check', or restore the image";
	if (i->encrypted)
		return "is encrypted, and QEMU gets no key: decrypt it (qemu-img convert), and "
		       "encrypt the volume below it instead";
	/* QEMU writes them when it exits in order, which it never does here. */
	if (i->bitmaps && !d->readonly)
		return "has persistent dirty bitmaps, which would not be kept up to date: remove "
		       "them (qemu-img bitmap --remove)";
	return NULL;
}

bool disk_image_refused(const struct vm_disk *d, const struct disk_image *i, char *why,
			size_t why_bytes)
{
	const char *text = flaw(d, i);

	if (text != NULL) {
		snprintf(why, why_bytes, "%s", text);
		return true;
	}
	if (disk_image_linked(i, why, why_bytes))
		return true;
	if (d->readonly || i->room >= i->needs)
		return false;
	say_too_small(i, why, why_bytes);
	return true;
}

int disk_images_bootable(const struct vm_config *c, char *err, size_t err_bytes)
{
	for (unsigned int n = 0; n < c->disks; n++) {
		const struct vm_disk *d = &c->disk[n];
		const char *path = d->path[c->self];
		struct disk_image i;
		char why[300];
		int rc;

		if (vm_disk_empty(d) || (cd_is_optional(c, d) && cd_probe(path) < 0))
			continue;
		rc = disk_image_look(path, &i);
		if (rc < 0 && d->format == VM_DISK_RAW) /* the store or QEMU reports it */
			continue;
		if (rc < 0)
			return set_err(err, err_bytes, rc, "disk %s cannot be read: %s", path,
				       strerror(-rc));
		if (disk_image_refused(d, &i, why, sizeof(why)))
			return set_err(err, err_bytes, -EMEDIUMTYPE, "disk %s %s", path, why);
		if (i.blank && d->format == VM_DISK_QCOW2)
			return set_err(err, err_bytes, -ENODATA,
				       "disk %s is blank, not a qcow2 image: start %s on the "
				       "node that has the image",
				       path, c->name);
	}
	return 0;
}

bool disk_images_are_created(const struct vm_config *c)
{
	char state[PATH_MAX];
	bool lacks = false;

	if (c->source == NULL || c->shared || vm_config_creates_disks(c))
		return vm_config_creates_disks(c);
	for (const struct vm_disk *d = c->disk; d < c->disk + c->disks; d++) {
		if (d->readonly || access(d->path[c->self], F_OK) == 0)
			continue;
		if (c->spare_ports == 0 || !d->at.given || d->number == 0)
			return false;
		lacks = true;
	}
	snprintf(state, sizeof(state), "%s/%s.ticket", c->state_dir, c->name);
	return lacks && access(state, F_OK) == 0;
}
