/* SPDX-License-Identifier: GPL-2.0-or-later */
/* nbd_export.c - the fixed newstyle handshake of doc/proto.md in NetworkBlockDevice/nbd. */
#include "nbd_export.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "unix_connect.h"
#include "util.h"

#define OPTION_MAGIC UINT64_C(0x49484156454f5054) /* "IHAVEOPT" */
#define SERVER_MAGIC UINT64_C(0x4e42444d41474943) /* "NBDMAGIC" */
#define FIXED_NO_ZEROES 3			  /* as flags of both sides */
#define OPTION_EXPORT 1

static int receive(int fd, void *to, size_t bytes)
{
	ssize_t n = recv(fd, to, bytes, MSG_WAITALL);

	return n == (ssize_t)bytes ? 0 : n < 0 ? -errno : -ECONNRESET;
}

struct hello {
	uint64_t server, option;
	uint16_t flags;
} __attribute__((packed));

struct want {
	uint32_t flags;
	uint64_t magic;
	uint32_t option, bytes;
	char name[64];
} __attribute__((packed));

struct have {
	uint64_t bytes;
	uint16_t flags;
} __attribute__((packed));

static int shake_hands(int fd, const char *name, struct nbd_export *out)
{
	struct hello hello;
	struct have have = { 0 };
	struct want want = {
		.flags = htobe32(FIXED_NO_ZEROES),
		.magic = htobe64(OPTION_MAGIC),
		.option = htobe32(OPTION_EXPORT),
		.bytes = htobe32((uint32_t)strlen(name)),
	};
	int rc = receive(fd, &hello, sizeof(hello));

	if (rc == 0 &&
	    (be64toh(hello.server) != SERVER_MAGIC || be64toh(hello.option) != OPTION_MAGIC ||
	     (be16toh(hello.flags) & FIXED_NO_ZEROES) != FIXED_NO_ZEROES ||
	     strlen(name) > sizeof(want.name)))
		rc = -EPROTO;
	if (rc < 0)
		return rc;
	memcpy(want.name, name, strlen(name));
	rc = write_fully(fd, &want, offsetof(struct want, name) + strlen(name));
	if (rc == 0)
		rc = receive(fd, &have, sizeof(have));
	out->bytes = be64toh(have.bytes);
	out->flags = be16toh(have.flags);
	return rc;
}

/* 0 s: no limit. */
static int set_timeout(int fd, int timeout_s)
{
	const struct timeval late = { .tv_sec = timeout_s };

	return setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &late, sizeof(late)) < 0 ? -errno : 0;
}

int nbd_export_open(const char *socket, const char *name, int timeout_s, struct nbd_export *out)
{
	int rc;

	out->fd = unix_connect(socket, SOCK_STREAM);
	if (out->fd < 0)
		return out->fd;
	rc = fcntl(out->fd, F_SETFL, 0) < 0 ? -errno : set_timeout(out->fd, timeout_s);
	if (rc == 0)
		rc = shake_hands(out->fd, name, out);
	if (rc == 0)
		rc = set_timeout(out->fd, 0);
	if (rc < 0)
		close(out->fd);
	return rc;
}
