/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fake_work.c - see fake_work.h.  The protocol is that of NBD's doc/proto.md, "fixed newstyle". */
#include "fake_work.h"

#include <endian.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "unix_connect.h"
#include "util.h"
#include "vm_config.h"

#define SECTOR_WORDS (FAKE_WORK_SECTOR_BYTES / sizeof(uint64_t))
#define GREETING_BYTES 18
#define EXPORT_BYTES 10
#define NBD_REQUEST_MAGIC 0x25609513
#define NBD_CMD_WRITE 1
#define NBD_CMD_FLAG_FUA 1

struct request {
	uint32_t magic;
	uint16_t flags, type;
	uint64_t cookie, offset;
	uint32_t length;
	uint64_t data[SECTOR_WORDS];
} __attribute__((packed));

struct reply {
	uint32_t magic, error;
	uint64_t cookie;
	uint64_t data[FAKE_WORK_SECTORS][SECTOR_WORDS];
};

bool fake_work_wanted(void)
{
	return getenv("REMUS_FAKE_WORK") != NULL;
}

static void hang_up(struct fake_work *w)
{
	if (w->link != FAKE_CLOSED)
		close(w->fd);
	w->link = FAKE_CLOSED;
}

static void dial(struct fake_work *w, const struct vm_config *cfg)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s.nbd", cfg->run_dir, cfg->name);
	w->fd = unix_connect(path, SOCK_STREAM);
	if (w->fd >= 0)
		w->link = FAKE_GREETING;
}

static bool put(struct fake_work *w, const void *data, size_t bytes)
{
	if (send(w->fd, data, bytes, MSG_DONTWAIT | MSG_NOSIGNAL) == (ssize_t)bytes)
		return true;
	hang_up(w);
	return false;
}

/* All of the bytes, or none. */
static bool get(struct fake_work *w, void *data, size_t bytes, int flags)
{
	ssize_t n = recv(w->fd, data, bytes, MSG_DONTWAIT | MSG_PEEK);

	if (n == (ssize_t)bytes && flags != MSG_PEEK)
		n = recv(w->fd, data, bytes, MSG_DONTWAIT);
	if (n == 0 || (n < 0 && errno != EAGAIN))
		hang_up(w);
	return n == (ssize_t)bytes;
}

static void negotiate(struct fake_work *w)
{
	/* The flags FIXED_NEWSTYLE and NO_ZEROES, then NBD_OPT_EXPORT_NAME. */
	static const char option[] = "\0\0\0\3IHAVEOPT\0\0\0\1\0\0\0\5disk0";
	uint8_t unused[GREETING_BYTES];

	if (w->link == FAKE_GREETING && get(w, unused, GREETING_BYTES, 0) &&
	    put(w, option, sizeof(option) - 1))
		w->link = FAKE_EXPORT;
	if (w->link == FAKE_EXPORT && get(w, unused, EXPORT_BYTES, 0))
		w->link = FAKE_READY;
}

static void send_request(struct fake_work *w, uint64_t next)
{
	struct request r = { .magic = htobe32(NBD_REQUEST_MAGIC),
			     .length = htobe32(FAKE_WORK_SECTORS * FAKE_WORK_SECTOR_BYTES) };

	if (w->request == FAKE_WRITES) {
		r.flags = htobe16(NBD_CMD_FLAG_FUA);
		r.type = htobe16(NBD_CMD_WRITE);
		r.offset = htobe64(next % FAKE_WORK_SECTORS * FAKE_WORK_SECTOR_BYTES);
		r.length = htobe32(FAKE_WORK_SECTOR_BYTES);
		for (size_t i = 0; i < SECTOR_WORDS; i++)
			r.data[i] = next;
	}
	if (put(w, &r, w->request == FAKE_WRITES ? sizeof(r) : offsetof(struct request, data)))
		w->link = FAKE_REPLY;
}

static void compare(struct fake_work_state *s, const struct reply *r)
{
	if (s->boot == 0) {
		for (size_t i = 0; i < FAKE_WORK_SECTORS; i++)
			s->written = max_u64(s->written, r->data[i][0]);
		s->boot = now_mono_ns();
	}
	for (uint64_t back = 0; back < FAKE_WORK_SECTORS; back++) {
		const uint64_t *sector = r->data[(s->written - back) % FAKE_WORK_SECTORS];

		for (size_t i = 0; i < SECTOR_WORDS; i++)
			if (sector[i] != (back < s->written ? s->written - back : 0))
				s->wrong |= FAKE_WRONG_DISK;
	}
}

static void take_reply(struct fake_work *w, struct fake_work_state *s)
{
	const size_t head = offsetof(struct reply, data);
	struct reply r;

	if (!get(w, &r, head, MSG_PEEK) ||
	    !get(w, &r, r.error == 0 && w->request == FAKE_READS ? sizeof(r) : head, 0))
		return;
	w->link = FAKE_READY;
	if (r.error != 0) { /* as from a store that is exiting */
		hang_up(w);
	} else if (w->request == FAKE_READS) {
		compare(s, &r);
		w->request = FAKE_WRITES;
	} else {
		s->written++;
		w->request = FAKE_IDLE;
	}
}

void fake_work_step(struct fake_work *w, const struct vm_config *cfg, struct fake_work_state *s,
		    bool begin)
{
	if (w->link == FAKE_REPLY)
		take_reply(w, s);
	if (w->request == FAKE_IDLE && begin && cfg->disks > 0)
		w->request = FAKE_READS;
	if (w->request == FAKE_IDLE)
		return;
	if (w->link == FAKE_CLOSED)
		dial(w, cfg);
	negotiate(w);
	if (w->link == FAKE_READY)
		send_request(w, s->written + 1);
}

void fake_work_end(struct fake_work *w)
{
	hang_up(w);
	w->request = FAKE_IDLE;
}

void fake_work_store(struct fake_work_state *s, uint64_t *word, uint64_t value)
{
	s->balance += *word - value;
	*word = value;
}

void fake_work_check(struct fake_work_state *s, const uint64_t *ram, size_t words)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < words; i++)
		sum += ram[i];
	if (sum != s->boot + s->written + s->wrong)
		s->wrong |= FAKE_WRONG_MEMORY;
}
