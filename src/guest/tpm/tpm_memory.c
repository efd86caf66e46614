/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tpm_memory.c - see tpm_memory.h. */
#include "tpm_memory.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

/* A request that kills each successor would keep QEMU waiting for ever. */
#define SUCCESSORS_MAX 8

_Static_assert(offsetof(struct tpm_memory, writes) == TPM_WRITES_OFFSET, "remusd looks elsewhere");

int tpm_memory_map(struct tpm_memory **out)
{
	struct stat st;

	if (fstat(TPM_FD_MEMORY, &st) < 0 ||
	    (st.st_size == 0 && ftruncate(TPM_FD_MEMORY, sizeof(**out)) < 0))
		return -errno;
	if (st.st_size != 0 && st.st_size != sizeof(**out))
		return -ENOTRECOVERABLE;
	*out = mmap(NULL, sizeof(**out), PROT_READ | PROT_WRITE, MAP_SHARED, TPM_FD_MEMORY, 0);
	if (*out == MAP_FAILED)
		return -errno;
	if (st.st_size == 0)
		return 0;
	return (*out)->layout == TPM_LAYOUT && ++(*out)->successors <= SUCCESSORS_MAX ?
		       1 :
		       -ENOTRECOVERABLE;
}

static off_t reply_offset(const struct tpm_memory *m)
{
	return m->reply[m->channel] - (const uint8_t *)m;
}

int tpm_reply_begin(struct tpm_memory *m, enum tpm_channel channel, size_t request_bytes)
{
	m->channel = channel;
	m->request_bytes = request_bytes;
	m->reply_bytes = 0;
	return lseek(TPM_FD_MEMORY, reply_offset(m), SEEK_SET) < 0 ? -errno : 0;
}

void tpm_reply_add(struct tpm_memory *m, const void *data, size_t bytes)
{
	memcpy(m->reply[m->channel] + m->reply_bytes, data, bytes);
	m->reply_bytes += bytes;
}

static int send_rest(const struct tpm_memory *m, int socket)
{
	off_t at = lseek(TPM_FD_MEMORY, 0, SEEK_CUR), end = reply_offset(m) + (off_t)m->reply_bytes;

	while (at >= 0 && at < end) {
		ssize_t n = sendfile(socket, TPM_FD_MEMORY, NULL, (size_t)(end - at));

		if (n >= 0)
			at += n;
		else if (errno == EAGAIN)
			(void)poll(&(struct pollfd){ socket, POLLOUT, 0 }, 1, -1);
		else if (errno != EINTR)
			return errno == ECONNRESET ? -EPIPE : -errno;
	}
	return at < 0 ? -errno : 0;
}

int tpm_reply_deliver(struct tpm_memory *m, int socket)
{
	struct tpm_position p = m->position;
	uint8_t request[TPM_MESSAGE_MAX];
	int rc;

	if (p.phase == TPM_IDLE)
		return 0;
	if (p.phase == TPM_ANSWERED && m->request_bytes != 0 &&
	    recv(socket, request, m->request_bytes, MSG_DONTWAIT) < 0 && errno != EAGAIN)
		return -EPIPE;
	p.phase = TPM_CONSUMED;
	m->position = p;
	rc = send_rest(m, socket);
	p.phase = TPM_IDLE;
	m->position = p;
	return rc;
}
