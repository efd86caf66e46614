/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sim_host.c - what the daemon would take from the host (--wrap), so that a seed means one
 * schedule on every host.  The virtual clock is in sim_world.c; test_same_schedule.sh is the check.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/types.h>
#include <time.h>
#include <unistd.h>
#include <zstd.h>
#include <zstd_errors.h>

#include "apart.h"
#include "clock_jump.h"
#include "codec_xrle.h"
#include "disk_job.h"
#include "page_sums.h"
#include "sim_witness.h"
#include "util.h"
#include "version.h"

#define WRAP(type, name, ...)            \
	type __wrap_##name(__VA_ARGS__); \
	type __wrap_##name(__VA_ARGS__)

/* The real one names the commit, and goes over the link. */
const char remus_version[] = "0.5.0";

/* ---- random bytes ---- */

/* Requests so far, by their size.  None of them draws from the schedule's generator or changes
 * what another size gets: the key of page_sums.h is requested on some CPUs only. */
static uint64_t requests[512];

WRAP(ssize_t, getrandom, void *buf, size_t bytes, unsigned int flags)
{
	uint64_t nth = requests[bytes % ARRAY_LEN(requests)]++;
	uint64_t x = mix64(mix64(mix64(world.seed) + bytes) + nth);
	uint8_t *p = buf;

	(void)flags;
	for (size_t i = 0; i < bytes; i++)
		p[i] = (uint8_t)mix64(x + i);
	return (ssize_t)bytes;
}

/* ---- the date, files, processes and the environment ---- */

uint64_t host_wall_ms()
{
	return UINT64_C(1'700'000'000'000) + world.now / MS;
}

WRAP(time_t, time, time_t *out)
{
	time_t t = (time_t)(host_wall_ms() / 1000);

	if (out != NULL)
		*out = t;
	return t;
}

/* A backup takes a step of the wall clock for a freeze of its host. */
WRAP(int, clock_gettime, clockid_t clock, struct timespec *out)
{
	out->tv_sec = clock == CLOCK_REALTIME ? __wrap_time(NULL) : (time_t)(world.now / SEC);
	out->tv_nsec = (long)(world.now % SEC);
	return 0;
}

/* Nobody sets the wall clock. */
WRAP(int, clock_jump_watch, struct clock_jump **out, qb_loop_t *, void (*)(void *), void *)
{
	*out = nullptr;
	return 0;
}

/* The cluster of `witness = nodes`.  sim_witness_net.c needs no address. */
WRAP(void, corosync_nodes_read, struct corosync_nodes *out)
{
	for (out->n = 0; out->n < HOSTS; out->n++)
		out->node[out->n] = (struct corosync_node){ .name = { host_names[out->n][0] },
							    .link = { "simulated" } };
}

typeof(disk_job_run) __real_disk_job_run;

/* The storage proof's write to the state directory (vm_proof.h), which fails as a ticket's does. */
WRAP(void, disk_job_run, struct disk_job **slot, const struct disk_job_kind *kind,
     const struct vm_config *c, void *data, void *ctx)
{
	const struct vm *vm = nodes[c->state_dir[0] == 'b'].vm;

	if (vm == nullptr || slot != &vm->proof.directory)
		__real_disk_job_run(slot, kind, c, data, ctx);
	else if (world.faults && one_in(world.k.disk_fails))
		kind->done(ctx, data, -EIO, "the state directory fails");
	else
		kind->done(ctx, data, 0, "");
}

/* The checks of S11 find room for the ticket, the key, and the reserve; but nothing in /proc. */
WRAP(int, durable_file_keep_room, const char *)
{
	return 0;
}

WRAP(int, vm_key_check, struct vm *, char *, size_t)
{
	return 0;
}

WRAP(int, reserve_fill, struct reserve *, uint64_t, char *, size_t)
{
	return 0;
}

WRAP(ssize_t, read_file_start, char *text, size_t, const char *, ...)
{
	text[0] = '\0';
	return -ENOENT;
}

/* The sandbox is a real process, which only some hosts allow.  Without one remusd reads the pages
 * itself, as it does with any guest memory that is no file. */
WRAP(int, apart_new, struct apart **out, const char *name, char *err, size_t err_bytes)
{
	(void)name;
	(void)err;
	(void)err_bytes;
	*out = NULL;
	return 0;
}

/* The nodes' paths are relative.  In a directory that was removed no file is found or created. */
int host_init(void)
{
	const char *tmp = getenv("TMPDIR");
	char dir[PATH_MAX];

	snprintf(dir, sizeof(dir), "%s/failover_sim.XXXXXX",
		 tmp != NULL && tmp[0] == '/' ? tmp : "/tmp");
	unsetenv("NOTIFY_SOCKET");
	return mkdtemp(dir) == NULL || chdir(dir) < 0 || rmdir(dir) < 0 ? -errno : 0;
}

void host_reset(void)
{
	memset(requests, 0, sizeof(requests));
}

/* ---- compression ---- */

/* The size of a compressed message decides how long the link is busy, and differs between versions
 * of libzstd.  This encoder writes only raw and RLE blocks (RFC 8878, 3.1.1); libzstd decodes. */
#define RUN_MIN 8
enum block { BLOCK_RAW = 0, BLOCK_RLE = 1 };

struct output {
	uint8_t *buf;
	size_t bytes, cap; /* bytes > cap: it did not fit */
};

static void put(struct output *o, const void *data, size_t bytes)
{
	if (o->bytes + bytes <= o->cap)
		memcpy(o->buf + o->bytes, data, bytes);
	o->bytes += bytes;
}

static void put_le(struct output *o, size_t value, size_t bytes)
{
	for (size_t i = 0; i < bytes; i++)
		put(o, &(uint8_t){ (uint8_t)(value >> 8 * i) }, 1);
}

static bool run_begins(const uint8_t *p, size_t left)
{
	return left >= RUN_MIN && p[0] == p[1] && memcmp(p, p + 1, RUN_MIN - 1) == 0;
}

WRAP(size_t, ZSTD_compress2, ZSTD_CCtx *ctx, void *dst, size_t cap, const void *src, size_t left)
{
	struct output o = { .buf = dst, .cap = cap };
	const uint8_t *p = src;

	(void)ctx;
	put_le(&o, ZSTD_MAGICNUMBER, 4);
	put_le(&o, 0xa0, 1); /* a single segment, whose size follows in 4 bytes */
	put_le(&o, left, 4);
	do {
		enum block kind = run_begins(p, left) ? BLOCK_RLE : BLOCK_RAW;
		size_t n = 0, most = min_u64(left, ZSTD_BLOCKSIZE_MAX);

		while (n < most &&
		       (kind == BLOCK_RLE ? p[n] == p[0] : !run_begins(p + n, left - n)))
			n++;
		put_le(&o, n << 3 | (size_t)kind << 1 | (n == left), 3);
		put(&o, p, kind == BLOCK_RLE ? 1 : n);
		p += n;
		left -= n;
	} while (left > 0);
	return o.bytes <= cap ? o.bytes : (size_t)-ZSTD_error_dstSize_tooSmall;
}

/* ---- the CPU (--cpu) ---- */

extern const struct xrle_impl xrle_impl_emulated; /* tests/unit/emulated_avx512.c */

static const struct xrle_impl *codec;
static page_sums_fn *sums;

page_sums_fn *__real_page_sums_fast(void);

/* Every codec that runs here, without checksums; and every implementation of the checksums. */
static bool cpu_at(size_t i, const char **name, const struct xrle_impl **its_codec,
		   page_sums_fn **its_sums)
{
	static const char *const with_sums[] = { "sums-plain", "sums-pclmul", "sums-avx2",
						 "sums-avx512" };
	size_t codecs, summers;
	const struct xrle_impl *const *c = xrle_impls(&codecs);
	const struct page_sums_impl *const *s = page_sums_impls(&summers);

	if (i < codecs) {
		*name = c[i]->name;
		*its_codec = c[i];
		*its_sums = NULL;
		return true;
	}
	i -= codecs;
	if (i >= min_u64(summers, ARRAY_LEN(with_sums)))
		return false;
	*name = with_sums[i];
	*its_codec = i == 0 ? &xrle_impl_emulated : c[codecs - 1];
	*its_sums = s[i]->sums;
	return true;
}

const char *host_cpu_name(size_t i)
{
	const struct xrle_impl *c;
	const char *name;
	page_sums_fn *s;

	return cpu_at(i, &name, &c, &s) ? name : NULL;
}

bool host_use_cpu(const char *wanted)
{
	const char *name;
	size_t n;

	if (wanted == NULL) {
		const struct xrle_impl *const *all = xrle_impls(&n);

		codec = all[n - 1];
		sums = __real_page_sums_fast();
		return true;
	}
	for (n = 0; cpu_at(n, &name, &codec, &sums); n++)
		if (strcmp(name, wanted) == 0)
			return true;
	return false;
}

WRAP(page_sums_fn *, page_sums_fast, void)
{
	return sums;
}

WRAP(int, xrle_encode, uint8_t *dst, size_t cap, const uint8_t *old, const uint8_t *new,
     uint64_t *changed)
{
	uint64_t unused;

	return codec->encode(dst, cap, old, new, changed != NULL ? changed : &unused);
}

WRAP(int, xrle_encode_groups, uint8_t *dst, size_t cap, const uint8_t *old, const uint8_t *new,
     unsigned int groups, uint64_t *changed)
{
	uint64_t unused;

	return codec->encode_groups(dst, cap, old, new, groups,
				    changed != NULL ? changed : &unused);
}

WRAP(int, xrle_encode_apart, uint8_t *lengths, uint8_t *bytes, size_t cap, const uint8_t *old,
     const uint8_t *new, unsigned int groups, uint64_t *changed, size_t *lengths_bytes)
{
	return codec->encode_apart(lengths, bytes, cap, old, new, groups, changed, lengths_bytes);
}

WRAP(int, xrle_decode, uint8_t *page, const uint8_t *src, size_t len)
{
	return codec->decode(page, src, len);
}

WRAP(int, xrle_decode_apart, uint8_t *page, const uint8_t *lengths, size_t lengths_bytes,
     const uint8_t *bytes, size_t n)
{
	return codec->decode_apart(page, lengths, lengths_bytes, bytes, n);
}
