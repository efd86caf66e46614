/* SPDX-License-Identifier: GPL-2.0-or-later */
/* archive_disk.c - one disk into an archive's directory, whole or as what has changed; see archive.h. */
#include <fcntl.h>
#include <inttypes.h>
#include <libnbd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive.h"
#include "block_sums.h"
#include "child_run.h"
#include "disk_image.h"
#include "image_file.h"
#include "snapshot_source.h"
#include "util.h"

/* Guests write 4 KiB at a time.  QEMU's limit for the L1 table then allows 8 TiB. */
#define SMALL_BLOCKS_MAX (UINT64_C(8) << 40)
#define HASH_BYTES sizeof(uint64_t)
#define ZEROES_MAX (UINT64_C(1) << 30) /* in one request */

struct saving {
	const struct archive_disk *of;
	char *err;
	size_t err_bytes;
	size_t block_bytes;
	struct block_sums blocks; /* of what the guest sees */
	struct target_file hashes, to;
	char hashes_path[PATH_MAX];

	struct block_sums whole; /* of a whole image, unless `blocks` is the same */
	bool hashes_whole;

	struct image_reader overlay, before; /* the previous archive's hashes */
	uint64_t compared;		     /* blocks */
	uint64_t zeroes_from, zeroes_to;     /* bytes; not yet written */
};

#define ERR(s) (s)->err, (s)->err_bytes

static int create(struct saving *s, struct target_file *t, const char *path)
{
	const int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0)
		return set_err(ERR(s), -errno, "%s: %s", path, strerror(errno));
	target_file_init(t, fd, path, s->of->source->cfg);
	return 0;
}

static int set_member(struct saving *s, const char *key, json_t *value)
{
	return json_object_set_new(s->of->entry, key, value) == 0 ?
		       0 :
		       set_err(ERR(s), -ENOMEM, "out of memory");
}

/* ---- hashes ---- */

static int hash_chunk(void *ctx, uint64_t at, const uint8_t *data, size_t bytes, char *err,
		      size_t err_bytes)
{
	struct saving *s = ctx;

	block_sums_add(&s->blocks, at, data, bytes);
	return target_file_put(&s->hashes, s->blocks.first * HASH_BYTES,
			       (const uint8_t *)s->blocks.hash, s->blocks.n * HASH_BYTES, err,
			       err_bytes);
}

static int begin_hashes(struct saving *s, uint64_t guest_bytes)
{
	int rc;

	s->block_bytes = guest_bytes < SMALL_BLOCKS_MAX ? BLOCK_BYTES_MIN : IMAGE_ALIGN;
	if (snprintf(s->hashes_path, PATH_MAX, "%s" ARCHIVE_HASHES, s->of->image->path) >= PATH_MAX)
		return set_err(ERR(s), -ENAMETOOLONG, "the path is too long");
	rc = block_sums_begin(&s->blocks, s->block_bytes, ERR(s));
	return rc < 0 ? rc : create(s, &s->hashes, s->hashes_path);
}

static int end_hashes(struct saving *s, uint64_t guest_bytes)
{
	const uint64_t blocks = (guest_bytes + s->block_bytes - 1) / s->block_bytes;
	char sum[FILE_SUM_BYTES];
	int rc = target_file_end(&s->hashes, blocks * HASH_BYTES, ERR(s));

	if (rc == 0)
		rc = block_sum_of(s->hashes.fd, s->hashes_path, sum, ERR(s));
	return rc < 0 ? rc :
			set_member(s, "hashes",
				   json_pack("{s:i, s:s}", "block", (int)s->block_bytes, "blocksum",
					     sum));
}

/* Without them the next archive has to read this one, so the image is worth having all the same. */
static int hash_qcow2(struct saving *s)
{
	struct image_reader r = { 0 };
	int rc = source_open_qcow2(s->of->source, s->of->image, &r, ERR(s));

	if (rc < 0) {
		ctl_warn("%s; the archive is whole all the same", s->err);
		image_close(&r);
		return 0;
	}
	rc = begin_hashes(s, r.bytes);
	if (rc == 0)
		rc = image_walk(&r, "hashing", hash_chunk, s, ERR(s));
	image_close(&r);
	return rc < 0 ? rc : end_hashes(s, r.bytes);
}

/* ---- a whole image ---- */

static int copy_chunk(void *ctx, uint64_t at, const uint8_t *data, size_t bytes, char *err,
		      size_t err_bytes)
{
	struct saving *s = ctx;
	int rc = s->hashes_whole ? hash_chunk(s, at, data, bytes, err, err_bytes) : 0;

	if (s->whole.state != NULL)
		block_sums_add(&s->whole, at, data, bytes);
	if (rc < 0)
		return rc;
	return target_file_put(&s->to, at, data, bytes, err, err_bytes);
}

static int save_whole(struct saving *s, bool with_hashes)
{
	struct source *from = s->of->source;
	struct image *i = s->of->image;
	struct image_reader r = { 0 };
	char sum[FILE_SUM_BYTES];
	int rc = with_hashes && i->disk->format == VM_DISK_QCOW2 ? hash_qcow2(s) : 0;

	s->hashes_whole = with_hashes && i->disk->format == VM_DISK_RAW;
	if (rc == 0)
		rc = source_open(from, i, true, &r, ERR(s));
	if (rc == 0 && s->hashes_whole)
		rc = begin_hashes(s, r.bytes);
	if (rc == 0 && (!s->hashes_whole || s->block_bytes != BLOCK_BYTES_MIN))
		rc = block_sums_begin(&s->whole, BLOCK_BYTES_MIN, ERR(s));
	target_file_init(&s->to, i->fd, i->path, from->cfg);
	if (rc == 0)
		rc = image_walk(&r, "saving", copy_chunk, s, ERR(s));
	image_close(&r);
	block_sums_end(s->whole.state != NULL ? &s->whole : &s->blocks, r.bytes, sum);
	if (rc == 0 && s->hashes_whole)
		rc = end_hashes(s, r.bytes);
	if (rc == 0)
		rc = target_file_end(&s->to, r.bytes, ERR(s));
	if (rc == 0)
		rc = image_file_name(i, from->time, ERR(s));
	if (rc == 0)
		rc = set_member(s, "bytes", json_integer((json_int_t)r.bytes));
	return rc < 0 ? rc : set_member(s, "blocksum", json_string(sum));
}

/* ---- the previous archive's hashes ---- */

/* An archive of version 0.4.0, or an unpacked stream, has none.  That chain is read once. */
static int hash_previous(struct saving *s, const char *path)
{
	struct saving old = { .of = s->of, .err = s->err, .err_bytes = s->err_bytes };
	struct image_reader r = { .name = s->of->previous_dir, .place = JOB_TARGET };
	struct archive_chain chain = { 0 };
	char sum[FILE_SUM_BYTES];
	json_t *checked = NULL;
	const char *vm = s->of->source->cfg->name;
	int rc = create(s, &old.hashes, path);

	if (rc < 0)
		return rc;
	rc = archive_open(&checked, r.name, vm, s->of->name, ERR(s));
	if (rc == 0)
		rc = archive_chain_open(&chain, r.name, vm, s->of->name, ERR(s));
	if (rc == 0)
		rc = block_sums_begin(&old.blocks, s->block_bytes, ERR(s));
	if (rc == 0)
		rc = image_open_qemu(&r, json_incref(chain.options), false, ERR(s));
	if (rc == 0)
		rc = image_walk(&r, "hashing", hash_chunk, &old, ERR(s));
	block_sums_end(&old.blocks, 0, sum);
	image_close(&r);
	archive_chain_close(&chain);
	json_decref(checked);
	if (rc == 0)
		return old.hashes.fd;
	close(old.hashes.fd);
	return rc;
}

/* The descriptor; `path` is its name.  archive_open() has checked the file. */
static int open_previous_hashes(struct saving *s, char path[PATH_MAX])
{
	const json_t *hashes = json_object_get(s->of->before, "hashes");
	char name[DISK_NAME_BYTES + 16];
	int fd;

	if ((size_t)show_num(hashes, "block") != s->block_bytes)
		return hash_previous(s, archive_path(path, s->of->dir, ARCHIVE_SCRATCH));
	snprintf(name, sizeof(name), "%s" ARCHIVE_HASHES, s->of->name);
	fd = open(archive_path(path, s->of->previous_dir, name), O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	return fd < 0 ? set_err(ERR(s), -errno, "%s: %s", path, strerror(errno)) : fd;
}

/* Beyond the file's end the disk was not there, and reads as zeroes. */
static int read_before(struct saving *s, uint64_t first, size_t n, uint64_t *hash)
{
	const uint64_t at = min_u64(first * HASH_BYTES, s->before.bytes);

	memset(hash, 0, n * HASH_BYTES);
	return image_read(&s->before, at, hash,
			  (size_t)min_u64(n * HASH_BYTES, s->before.bytes - at), ERR(s));
}

/* ---- an overlay ---- */

static int write_zeroes(struct saving *s)
{
	const uint64_t from = s->zeroes_from, to = min_u64(s->zeroes_to, s->overlay.bytes);

	s->zeroes_from = s->zeroes_to;
	if (from >= to)
		return 0;
	if (nbd_zero(s->overlay.nbd, to - from, from, 0) < 0)
		return image_nbd_error(&s->overlay, ERR(s));
	return target_file_grew(&s->to, (to - from) / s->block_bytes * HASH_BYTES, ERR(s));
}

static int note_zeroes(struct saving *s, uint64_t block)
{
	const uint64_t at = block * s->block_bytes;
	int rc = 0;

	if (at != s->zeroes_to || at - s->zeroes_from >= ZEROES_MAX) {
		rc = write_zeroes(s);
		s->zeroes_from = at;
	}
	s->zeroes_to = at + s->block_bytes;
	return rc;
}

/* The disk has a hole up to that block.  Only the parts that had data cost anything. */
static int compare_hole(struct saving *s, uint64_t until)
{
	uint64_t was[BLOCKS_IN_CHUNK_MAX], begin, end;
	int rc = 0;

	while (rc == 0 && s->compared < until) {
		size_t n;

		rc = image_find_data(&s->before, s->compared * HASH_BYTES, &begin, &end, ERR(s));
		if (rc < 0 || begin == end || begin / HASH_BYTES >= until)
			break;
		s->compared = begin / HASH_BYTES;
		n = (size_t)min_u64(ARRAY_LEN(was), until - s->compared);
		rc = read_before(s, s->compared, n, was);
		for (size_t i = 0; rc == 0 && i < n; i++)
			rc = was[i] != 0 ? note_zeroes(s, s->compared + i) : 0;
		s->compared += n;
	}
	s->compared = until;
	return rc;
}

static int write_data(struct saving *s, uint64_t at, const uint8_t *data, size_t bytes)
{
	if (nbd_pwrite(s->overlay.nbd, data, bytes, at, 0) < 0)
		return image_nbd_error(&s->overlay, ERR(s));
	return target_file_grew(&s->to, bytes, ERR(s));
}

static int compare_chunk(void *ctx, uint64_t at, const uint8_t *data, size_t bytes, char *err,
			 size_t err_bytes)
{
	struct saving *s = ctx;
	const uint64_t *is = s->blocks.hash;
	uint64_t was[BLOCKS_IN_CHUNK_MAX];
	int rc = hash_chunk(s, at, data, bytes, err, err_bytes);

	if (rc == 0)
		rc = compare_hole(s, s->blocks.first);
	if (rc == 0)
		rc = read_before(s, s->blocks.first, s->blocks.n, was);
	for (size_t i = 0, end; rc == 0 && i < s->blocks.n; i = max_u64(end, i + 1)) {
		const size_t from = i * s->block_bytes;

		for (end = i; end < s->blocks.n && is[end] != was[end] && is[end] != 0;)
			end++;
		if (end > i)
			rc = write_data(s, at + from, data + from,
					min_u64(end * s->block_bytes, bytes) - from);
		else if (is[i] != was[i])
			rc = note_zeroes(s, s->blocks.first + i);
	}
	s->compared += s->blocks.n;
	return rc;
}

/* Only whole clusters are written, so the overlay is opened without the chain behind it. */
static int open_overlay(struct saving *s, const char *path, uint64_t guest_bytes)
{
	const bool on_overlay = json_is_true(json_object_get(s->of->before, "overlay"));
	char backing[PATH_MAX], cluster[32], size[24];
	int rc = create(s, &s->to, path);

	snprintf(cluster, sizeof(cluster), "cluster_size=%zu", s->block_bytes);
	snprintf(size, sizeof(size), "%" PRIu64, guest_bytes);
	if (rc == 0)
		rc = archive_run(
			ARGS("qemu-img", "create", "-q", "-u", "-f", "qcow2", "-o", cluster, "-F",
			     on_overlay ? "qcow2" : show_str(s->of->before, "format"), "-b",
			     archive_path(backing, s->of->since, s->of->name), path, size),
			CHILD_NULL, CHILD_NULL, ERR(s));
	s->overlay.name = path;
	return rc < 0 ? rc :
			image_open_qemu(&s->overlay,
					image_options("qcow2", image_file_options(s->to.fd), NULL),
					true, ERR(s));
}

static int write_overlay(struct saving *s, struct image_reader *r, const char *path)
{
	int rc = open_overlay(s, path, r->bytes);

	if (rc == 0)
		rc = image_walk(r, "comparing", compare_chunk, s, ERR(s));
	if (rc == 0)
		rc = compare_hole(s, (r->bytes + s->block_bytes - 1) / s->block_bytes);
	if (rc == 0)
		rc = write_zeroes(s);
	if (rc == 0 && nbd_flush(s->overlay.nbd, 0) < 0)
		rc = image_nbd_error(&s->overlay, ERR(s));
	image_close(&s->overlay);
	return rc;
}

static int describe_overlay(struct saving *s)
{
	char sum[FILE_SUM_BYTES];
	struct stat st;
	int rc;

	if (fsync(s->to.fd) < 0 || fstat(s->to.fd, &st) < 0)
		return set_err(ERR(s), -errno, "%s: %s", s->to.name, strerror(errno));
	rc = block_sum_of(s->to.fd, s->to.name, sum, ERR(s));
	if (rc == 0)
		rc = set_member(s, "overlay", json_true());
	if (rc == 0)
		rc = set_member(s, "bytes", json_integer(st.st_size));
	return rc < 0 ? rc : set_member(s, "blocksum", json_string(sum));
}

static int save_changes(struct saving *s)
{
	const struct image *i = s->of->image;
	struct image_reader r = { 0 };
	char before[PATH_MAX], scratch[PATH_MAX];
	int fd = -1;
	int rc = i->disk->format == VM_DISK_QCOW2 ?
			 source_open_qcow2(s->of->source, i, &r, ERR(s)) :
			 source_open(s->of->source, i, true, &r, ERR(s));

	job_waits_for(JOB_TARGET);
	s->before.name = before;
	if (rc == 0)
		rc = begin_hashes(s, r.bytes);
	if (rc == 0 && (fd = open_previous_hashes(s, before)) < 0)
		rc = fd;
	if (rc == 0)
		rc = image_open_file(&s->before, fd, ERR(s));
	if (rc == 0)
		rc = write_overlay(s, &r, i->path);
	image_close(&r);
	image_close(&s->before);
	s->before.name = NULL;
	if (fd >= 0)
		close(fd);
	if (unlink(archive_path(scratch, s->of->dir, ARCHIVE_SCRATCH)) < 0 && errno != ENOENT &&
	    rc == 0)
		rc = set_err(ERR(s), -errno, "%s: %s", scratch, strerror(errno));
	if (rc == 0)
		rc = describe_overlay(s);
	if (s->to.fd >= 0)
		close(s->to.fd);
	return rc < 0 ? rc : end_hashes(s, r.bytes);
}

/* ---- which of the two ---- */

/* QEMU's user writes a qcow2 header, and must not make a restore read another file.  An overlay would
 * lack internal snapshots.  The TPM and the UEFI variables are small. */
int archive_check_disk(struct source *from, const struct image *i, bool *can_overlay, char *err,
		       size_t err_bytes)
{
	static uint8_t header[IMAGE_ALIGN];
	struct image_reader r = { 0 };
	struct disk_image found = { 0 };
	char why[300];
	int rc;

	*can_overlay = i->disk->bus != VM_DISK_TPM && i->disk->bus != VM_DISK_FLASH;
	if (i->disk->format != VM_DISK_QCOW2)
		return 0;
	rc = source_open(from, i, false, &r, err, err_bytes);
	if (rc == 0)
		rc = image_read(&r, 0, header, (size_t)min_u64(sizeof(header), r.bytes), err,
				err_bytes);
	image_close(&r);
	if (rc < 0)
		return rc;
	*can_overlay &=
		disk_image_parse(header, (size_t)min_u64(sizeof(header), r.bytes), &found) &&
		found.guest_bytes > 0 && found.snapshots == 0 && !found.encrypted;
	return disk_image_linked(&found, why, sizeof(why)) ?
		       set_err(err, err_bytes, -EMEDIUMTYPE, "disk %d %s", i->disk->number, why) :
		       0;
}

int archive_save_disk(const struct archive_disk *of, char *err, size_t err_bytes)
{
	struct saving s = {
		.of = of, .err = err, .err_bytes = err_bytes, .hashes.fd = -1, .to.fd = -1
	};
	char sum[FILE_SUM_BYTES];
	bool can_overlay;
	int rc = archive_check_disk(of->source, of->image, &can_overlay, err, err_bytes);

	if (rc == 0)
		rc = can_overlay && of->before != NULL ? save_changes(&s) :
							 save_whole(&s, can_overlay);
	block_sums_end(&s.blocks, 0, sum);
	if (s.hashes.fd >= 0)
		close(s.hashes.fd);
	return rc;
}
