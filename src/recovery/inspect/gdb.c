/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "gdb.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>

#include "hex.h"
#include "util.h"

/* In the answer to `g`, in bytes: 17 registers of 8, then the flags and six segments of 4. */
#define AT_SEGMENT_BASES (17 * 8 + 7 * 4) /* fs, gs, k_gs */
#define AT_CONTROL (AT_SEGMENT_BASES + 3 * 8) /* cr0, cr2, cr3 */
#define REGS_BYTES (AT_CONTROL + 3 * 8)
/* After the deadline: the answer may lie there if this process was stalled, but a stub that talks
 * without end must not hold it. */
#define LATE_READS_MAX 64u
#define UNDER_WAY_US 1000000 /* news of a stop is not older */

void gdb_init(struct gdb *g, int fd)
{
	*g = (struct gdb){ .fd = fd };
}

size_t gdb_packet(char *out, size_t room, const char *body)
{
	unsigned int sum = 0;
	int n;

	for (const char *p = body; *p != '\0'; p++)
		sum += (unsigned char)*p;
	n = snprintf(out, room, "$%s#%02x", body, sum & 0xff);
	return n < 0 || (size_t)n >= room ? 0 : (size_t)n;
}

/* ---- in ---- */

static int receive(struct gdb *g, uint64_t until_ns)
{
	struct pollfd p = { .fd = g->fd, .events = POLLIN };
	ssize_t n;

	if (g->in_bytes == sizeof(g->in))
		return -EPROTO;
	while (until_ns != 0 && poll(&p, 1, GDB_WAITS_MS) <= 0) {
		if (now_mono_ns() >= until_ns)
			return -ETIMEDOUT;
		if (g->waits != NULL)
			g->waits(g->ctx);
	}
	n = recv(g->fd, g->in + g->in_bytes, sizeof(g->in) - g->in_bytes, MSG_DONTWAIT);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return until_ns == 0 ? -EAGAIN : 0;
	if (n <= 0)
		return -ECONNRESET;
	g->in_bytes += (size_t)n;
	return 0;
}

/* One packet's text into `body`, if there is a whole one; else false. */
static bool take(struct gdb *g, char *body, size_t room)
{
	char *start = memchr(g->in, '$', g->in_bytes), *end;
	size_t n, used;

	if (start == NULL) {
		g->in_bytes = 0; /* acknowledgements */
		return false;
	}
	end = memchr(start, '#', g->in_bytes - (size_t)(start - g->in));
	if (end == NULL || end + 3 > g->in + g->in_bytes)
		return false;
	n = (size_t)(end - start) - 1;
	n = n < room ? n : room - 1;
	memcpy(body, start + 1, n);
	body[n] = '\0';
	used = (size_t)(end + 3 - g->in);
	g->in_bytes -= used;
	memmove(g->in, g->in + used, g->in_bytes);
	return true;
}

/* The next packet of at least `least` characters that does not tell of a stop. */
static int answer_of(struct gdb *g, char *body, size_t room, size_t least)
{
	uint64_t until = now_mono_ns() + GDB_ANSWER_MS * NS_PER_MS;
	int rc = 0;

	for (unsigned int late = 0; rc == 0; late += now_mono_ns() >= until) {
		while (take(g, body, room))
			if (body[0] != 'T' && strlen(body) >= least)
				return 0;
		rc = late == LATE_READS_MAX ? -ETIMEDOUT : receive(g, until);
	}
	return rc;
}

static int answer(struct gdb *g, char *body, size_t room)
{
	return answer_of(g, body, room, 0);
}

int gdb_hit(struct gdb *g)
{
	char body[GDB_PACKET_MAX];
	int rc = 0, hit = 0;

	for (unsigned int reads = 0; rc == 0; reads++) {
		while (take(g, body, sizeof(body)))
			hit |= strncmp(body, "T05", 3) == 0;
		rc = reads == LATE_READS_MAX ? -EAGAIN : receive(g, 0);
		if (rc == -EPROTO) { /* a packet that long is none */
			g->in_bytes = 0;
			rc = 0;
		}
	}
	return rc == -EAGAIN ? hit : rc;
}

/* The clock of QMP's events. */
static uint64_t time_of_day_us(void)
{
	struct timeval t;

	gettimeofday(&t, NULL);
	return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_usec;
}

bool gdb_is_past(const struct gdb *g, uint64_t stop_us)
{
	return stop_us <= g->went_us && time_of_day_us() - g->went_us < UNDER_WAY_US;
}

/* ---- out ---- */

static int send_out(struct gdb *g)
{
	size_t at = 0;
	ssize_t n = 0;

	while (at < g->out_bytes && n >= 0) {
		n = send(g->fd, g->out + at, g->out_bytes - at, MSG_NOSIGNAL);
		if (n < 0 && errno == EINTR)
			n = 0;
		at += n > 0 ? (size_t)n : 0;
	}
	g->out_bytes = 0;
	return n < 0 ? -ECONNRESET : 0;
}

static void queue(struct gdb *g, const char *body)
{
	size_t n = gdb_packet(g->out + g->out_bytes, sizeof(g->out) - g->out_bytes, body);

	if (n == 0) {
		g->full = true;
		return;
	}
	g->out_bytes += n;
	g->pending++;
}

static uint64_t hex_word(const char *s, size_t byte)
{
	uint64_t v = 0;
	unsigned int b;

	for (int i = 7; i >= 0; i--) {
		if (sscanf(s + 2 * (byte + (size_t)i), "%2x", &b) != 1)
			return 0;
		v = v << 8 | b;
	}
	return v;
}

int gdb_read_regs(struct gdb *g, struct gdb_regs *out)
{
	char body[GDB_PACKET_MAX];
	int rc;

	g->out_bytes = 0;
	g->pending = 0;
	g->full = false;
	/* Of a guest that runs the stub takes the first character for the wish to stop it, and
	 * nothing else (gdb_read_byte()).  So the first packet is one that nobody needs. */
	queue(g, "qC");
	queue(g, "g");
	g->pending = 0;
	rc = send_out(g);
	if (rc == 0) /* answers of the last talk may still come */
		rc = answer_of(g, body, sizeof(body), 2 * REGS_BYTES);
	if (rc < 0)
		return rc;
	for (size_t i = 0; i < ARRAY_LEN(out->r); i++)
		out->r[i] = hex_word(body, i * 8);
	out->gs_base = hex_word(body, AT_SEGMENT_BASES + 8);
	out->cr3 = hex_word(body, AT_CONTROL + 16);
	return 0;
}

int gdb_describe(struct gdb *g)
{
	char body[GDB_PACKET_MAX];
	int rc;

	queue(g, "qXfer:features:read:target.xml:0,ffb");
	g->pending = 0;
	rc = send_out(g);
	if (rc == 0)
		rc = answer(g, body, sizeof(body));
	return rc == 0 && body[0] != 'l' && body[0] != 'm' ? -EPROTO : rc;
}

void gdb_set_reg(struct gdb *g, enum gdb_reg reg, uint64_t value)
{
	char body[32];
	int n = snprintf(body, sizeof(body), "P%x=", (unsigned int)reg);

	hex_encode(body + n, &value, sizeof(value));
	queue(g, body);
}

void gdb_clear_xmm(struct gdb *g, unsigned int n)
{
	char body[48];

	snprintf(body, sizeof(body), "P%x=%032x", GDB_XMM0 + n, 0u);
	queue(g, body);
}

void gdb_write(struct gdb *g, uint64_t va, const void *data, size_t bytes)
{
	char body[2 * GDB_WRITE_MAX + 48];

	for (size_t at = 0; at < bytes; at += GDB_WRITE_MAX) {
		size_t n = bytes - at < GDB_WRITE_MAX ? bytes - at : GDB_WRITE_MAX;
		int head = snprintf(body, sizeof(body), "M%" PRIx64 ",%zx:", va + at, n);

		hex_encode(body + head, (const uint8_t *)data + at, n);
		queue(g, body);
	}
}

void gdb_break_at(struct gdb *g, uint64_t va, bool on)
{
	char body[48];

	snprintf(body, sizeof(body), "%c1,%" PRIx64 ",1", on ? 'Z' : 'z', va);
	queue(g, body);
}

void gdb_watch_at(struct gdb *g, uint64_t va, uint32_t bytes, bool on)
{
	char body[48];

	snprintf(body, sizeof(body), "%c3,%" PRIx64 ",%" PRIx32, on ? 'Z' : 'z', va, bytes);
	queue(g, body);
}

int gdb_flush(struct gdb *g)
{
	unsigned int n = g->pending;
	int rc = g->full ? -EMSGSIZE : send_out(g);
	char body[GDB_PACKET_MAX];

	g->pending = 0;
	while (rc == 0 && n-- > 0) {
		rc = answer(g, body, sizeof(body));
		if (rc == 0 && strcmp(body, "OK") != 0)
			rc = -EPROTO;
	}
	return rc;
}

int gdb_can_watch(struct gdb *g, uint64_t va)
{
	int rc;

	gdb_watch_at(g, va, 1, true);
	rc = gdb_flush(g);
	if (rc < 0)
		return rc == -EPROTO ? 0 : rc;
	gdb_watch_at(g, va, 1, false);
	rc = gdb_flush(g);
	return rc < 0 ? rc : 1;
}

/* The stub acknowledges a packet and acts on it in one go (gdb_read_byte()): whoever has the
 * acknowledgement knows that the guest runs.  What it tells behind it is kept. */
static int last_word(struct gdb *g, const char *word)
{
	uint64_t until = now_mono_ns() + GDB_ANSWER_MS * NS_PER_MS;
	char *ack = NULL;
	int rc;

	g->in_bytes = 0;
	g->went_us = time_of_day_us();
	queue(g, word);
	g->pending = 0;
	rc = send_out(g);
	while (rc == 0) {
		ack = memchr(g->in, '+', g->in_bytes);
		if (ack != NULL)
			break;
		rc = receive(g, until);
	}
	if (ack != NULL) {
		g->in_bytes -= (size_t)(ack + 1 - g->in);
		memmove(g->in, ack + 1, g->in_bytes);
	}
	return rc;
}

int gdb_go_on(struct gdb *g)
{
	return last_word(g, "c");
}

int gdb_go_on_anyway(struct gdb *g)
{
	queue(g, "qC"); /* as in gdb_read_regs() */
	queue(g, "c");
	g->pending = 0;
	return send_out(g);
}

int gdb_leave(struct gdb *g)
{
	return last_word(g, "D");
}
