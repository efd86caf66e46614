/* SPDX-License-Identifier: GPL-2.0-or-later */
/* archive_tar.c - an archive as a stream, without a copy on the way; see archive.h.  The format is pax(1p),
 * with version 1.0 of the sparse files in GNU tar's manual. */
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "archive.h"
#include "block_sums.h"
#include "snapshot_source.h"
#include "util.h"

#define RECORD_BYTES 512u
#define USTAR_BYTES_MAX UINT64_C(077777777777)
#define PIECES_MAX (UINT32_C(1) << 20) /* of one disk; the last one has the rest */

static int put(struct archive_tar *t, const void *data, size_t bytes, char *err, size_t err_bytes)
{
	const int rc = write_fully(t->to.fd, data, bytes);

	t->bytes += bytes;
	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s: %s", t->to.name, strerror(-rc));
	return target_file_grew(&t->to, bytes, err, err_bytes);
}

static int pad(struct archive_tar *t, size_t multiple, char *err, size_t err_bytes)
{
	static const char zeroes[20 * RECORD_BYTES];

	return put(t, zeroes, (multiple - t->bytes % multiple) % multiple, err, err_bytes);
}

static int put_padded(struct archive_tar *t, const void *data, size_t bytes, char *err,
		      size_t err_bytes)
{
	const int rc = put(t, data, bytes, err, err_bytes);

	return rc < 0 ? rc : pad(t, RECORD_BYTES, err, err_bytes);
}

/* A VM's name leaves room in the 100 bytes.  A larger size is in the extended header. */
static int put_header(struct archive_tar *t, char type, const char *dir, const char *name,
		      uint64_t bytes, char *err, size_t err_bytes)
{
	char h[RECORD_BYTES] = "";
	unsigned int sum = 0;

	snprintf(h, 100, "./%s%s", dir, name);
	snprintf(h + 100, 8, "%07o", type == '5' ? 0700u : 0600u);
	snprintf(h + 108, 8, "%07o", 0u);
	snprintf(h + 116, 8, "%07o", 0u);
	snprintf(h + 124, 12, "%011" PRIo64, bytes > USTAR_BYTES_MAX ? 0 : bytes);
	snprintf(h + 136, 12, "%011" PRIo64, (uint64_t)t->time & USTAR_BYTES_MAX);
	memset(h + 148, ' ', 8);
	h[156] = type;
	memcpy(h + 257, "ustar", 6);
	h[263] = h[264] = '0';
	for (size_t i = 0; i < sizeof(h); i++)
		sum += (unsigned char)h[i];
	snprintf(h + 148, 7, "%06o", sum & 0777777);
	return put(t, h, sizeof(h), err, err_bytes);
}

int archive_tar_begin(struct archive_tar *t, const struct source *from, char *err, size_t err_bytes)
{
	int rc;

	*t = (struct archive_tar){ .time = from->time };
	target_file_init(&t->to, STDOUT_FILENO, "the stream", from->cfg);
	rc = put_header(t, '5', "", "", 0, err, err_bytes);
	return rc < 0 ? rc :
			archive_tar_file(t, ARCHIVE_MARK, ARCHIVE_MARK_TEXT,
					 strlen(ARCHIVE_MARK_TEXT), err, err_bytes);
}

int archive_tar_file(struct archive_tar *t, const char *name, const char *text, size_t bytes,
		     char *err, size_t err_bytes)
{
	const int rc = put_header(t, '0', "", name, bytes, err, err_bytes);

	return rc < 0 ? rc : put_padded(t, text, bytes, err, err_bytes);
}

int archive_tar_end(struct archive_tar *t, char *err, size_t err_bytes)
{
	static const char end[2 * RECORD_BYTES];
	const int rc = put(t, end, sizeof(end), err, err_bytes);

	return rc < 0 ? rc : pad(t, 20 * (size_t)RECORD_BYTES, err, err_bytes);
}

/* ---- a disk ---- */

struct pieces {
	struct piece {
		uint64_t begin, end;
	} *of;
	size_t n;
	uint64_t bytes;
};

static int find_pieces(struct image_reader *r, struct pieces *p, char *err, size_t err_bytes)
{
	uint64_t begin, end = 0;
	int rc;

	p->of = calloc(PIECES_MAX, sizeof(*p->of)); /* only the pages in use take memory */
	if (p->of == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	while ((rc = image_find_data(r, end, &begin, &end, err, err_bytes)) == 0 && begin < end) {
		if (p->n == 0 || (p->of[p->n - 1].end < begin && p->n < PIECES_MAX))
			p->of[p->n++] = (struct piece){ begin, begin };
		p->bytes += end - p->of[p->n - 1].end;
		p->of[p->n - 1].end = end;
	}
	return rc;
}

/* Each has three digits' worth of length at most, which counts itself. */
static void add_record(char *text, size_t room, const char *key, const char *value)
{
	const size_t at = strlen(text), rest = strlen(key) + strlen(value) + 3;
	const size_t digits = rest < 9 ? 1 : rest < 98 ? 2 : 3;

	snprintf(text + at, room - at, "%zu %s=%s\n", rest + digits, key, value);
}

static int put_disk_header(struct archive_tar *t, const char *name, uint64_t stored, uint64_t real,
			   char *err, size_t err_bytes)
{
	char text[1024] = "", value[DISK_NAME_BYTES + 8];
	int rc;

	add_record(text, sizeof(text), "GNU.sparse.major", "1");
	add_record(text, sizeof(text), "GNU.sparse.minor", "0");
	snprintf(value, sizeof(value), "./%s", name);
	add_record(text, sizeof(text), "GNU.sparse.name", value);
	snprintf(value, sizeof(value), "%" PRIu64, real);
	add_record(text, sizeof(text), "GNU.sparse.realsize", value);
	snprintf(value, sizeof(value), "%" PRIu64, stored);
	if (stored > USTAR_BYTES_MAX)
		add_record(text, sizeof(text), "size", value);
	rc = put_header(t, 'x', "PaxHeaders/", name, strlen(text), err, err_bytes);
	if (rc == 0)
		rc = put_padded(t, text, strlen(text), err, err_bytes);
	return rc < 0 ? rc : put_header(t, '0', "GNUSparseFile.0/", name, stored, err, err_bytes);
}

/* An empty piece at the end gives the file its size. */
static int put_map(struct archive_tar *t, const char *name, const struct pieces *p, uint64_t real,
		   char *err, size_t err_bytes)
{
	const bool ends_in_hole = p->n == 0 || p->of[p->n - 1].end < real;
	char *map = NULL;
	size_t bytes = 0;
	FILE *f = open_memstream(&map, &bytes);
	int rc;

	if (f == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	fprintf(f, "%zu\n", p->n + ends_in_hole);
	for (const struct piece *i = p->of; i < p->of + p->n; i++)
		fprintf(f, "%" PRIu64 "\n%" PRIu64 "\n", i->begin, i->end - i->begin);
	if (ends_in_hole)
		fprintf(f, "%" PRIu64 "\n0\n", real);
	rc = ferror(f);
	rc = fclose(f) != 0 || rc != 0 ? set_err(err, err_bytes, -ENOMEM, "out of memory") : 0;
	job_waits_for(JOB_TARGET);
	if (rc == 0)
		rc = put_disk_header(t, name,
				     (bytes + RECORD_BYTES - 1) / RECORD_BYTES * RECORD_BYTES +
					     p->bytes,
				     real, err, err_bytes);
	if (rc == 0)
		rc = put_padded(t, map, bytes, err, err_bytes);
	free(map);
	return rc;
}

struct streaming {
	struct archive_tar *tar;
	struct block_sums sums;
};

static int put_chunk(void *ctx, uint64_t at, const uint8_t *data, size_t bytes, char *err,
		     size_t err_bytes)
{
	struct streaming *s = ctx;

	block_sums_add(&s->sums, at, data, bytes);
	return put(s->tar, data, bytes, err, err_bytes);
}

int archive_tar_disk(struct archive_tar *t, const struct archive_disk *of, char *err,
		     size_t err_bytes)
{
	struct streaming s = { .tar = t };
	struct image_reader r = { 0 };
	struct pieces p = { 0 };
	char sum[FILE_SUM_BYTES];
	bool can_overlay;
	int rc = archive_check_disk(of->source, of->image, &can_overlay, err, err_bytes);

	if (rc == 0)
		rc = block_sums_begin(&s.sums, BLOCK_BYTES_MIN, err, err_bytes);
	if (rc == 0)
		rc = source_open(of->source, of->image, true, &r, err, err_bytes);
	if (rc == 0)
		rc = find_pieces(&r, &p, err, err_bytes);
	if (rc == 0)
		rc = put_map(t, of->name, &p, r.bytes, err, err_bytes);
	job_step("saving", r.name, r.bytes);
	for (size_t i = 0; rc == 0 && i < p.n; i++)
		rc = image_walk_range(&r, p.of[i].begin, p.of[i].end, put_chunk, &s, err,
				      err_bytes);
	job_step_end();
	job_waits_for(JOB_TARGET);
	block_sums_end(&s.sums, r.bytes, sum);
	image_close(&r);
	free(p.of);
	if (rc == 0 &&
	    (json_object_set_new(of->entry, "blocksum", json_string(sum)) < 0 ||
	     json_object_set_new(of->entry, "bytes", json_integer((json_int_t)r.bytes)) < 0))
		rc = set_err(err, err_bytes, -ENOMEM, "out of memory");
	return rc < 0 ? rc : pad(t, RECORD_BYTES, err, err_bytes);
}
