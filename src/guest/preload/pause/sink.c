/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sink.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "rpc_preload.h"

IMPORTED void *qio_channel_file_new_fd(int fd);
IMPORTED void *qemu_file_new_output(void *channel);
IMPORTED void qemu_fflush(void *file);
IMPORTED int qemu_file_get_error(void *file);

static atomic_int sink_fd = -1;
static void *file;
static struct bytes *target;
static bool failed;

void bytes_add(struct bytes *b, const void *data, size_t n)
{
	if (b->n + n >= b->room) {
		size_t room = 2 * (b->n + n) + 1;
		uint8_t *bigger = realloc(b->at, room);

		if (bigger == NULL) {
			failed = true;
			return;
		}
		*b = (struct bytes){ bigger, b->n, room };
	}
	memcpy(b->at + b->n, data, n);
	b->n += n;
}

size_t bytes_find_once(const uint8_t *in, size_t bytes, const void *sought, size_t n)
{
	const uint8_t *at = memmem(in, bytes, sought, n);

	if (at == NULL || memmem(at + 1, (size_t)(in + bytes - at - 1), sought, n) != NULL)
		return 0;
	return (size_t)(at - in);
}

bool sink_open(void)
{
	if (!qio_channel_file_new_fd || !qemu_file_new_output || !qemu_fflush ||
	    !qemu_file_get_error)
		return false;
	sink_fd = memfd_create("remus-sink", MFD_CLOEXEC);
	if (sink_fd >= 0)
		file = qemu_file_new_output(qio_channel_file_new_fd(sink_fd));
	return file != NULL;
}

bool sink_has_failed(void)
{
	return failed || qemu_file_get_error(file) != 0;
}

void *sink_begin(struct bytes *to)
{
	target = to;
	return file;
}

void sink_end(void)
{
	qemu_fflush(file);
	target = NULL;
}

/* qio_channel_file_writev() in io/channel-file.c */
bool sink_takes(int fd, const struct iovec *parts, int n, ssize_t *result)
{
	if (fd < 0 || fd != sink_fd)
		return false;
	for (*result = 0; n > 0; parts++, n--) {
		bytes_add(target, parts->iov_base, parts->iov_len);
		*result += (ssize_t)parts->iov_len;
	}
	return true;
}

bool sink_peek(void *to, const void *from, size_t bytes)
{
	return pwrite(sink_fd, from, bytes, 0) == (ssize_t)bytes &&
	       pread(sink_fd, to, bytes, 0) == (ssize_t)bytes;
}
