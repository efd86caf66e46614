/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef REMUS_IOV_SOURCE_H
#define REMUS_IOV_SOURCE_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/uio.h>

/* The bytes of some iovecs, taken in pieces of any size. */
struct iov_source {
	const struct iovec *iov;
	size_t skip; /* of the first */
};

/* There must be as many left. */
static inline void iov_source_take(struct iov_source *from, uint8_t *to, size_t bytes)
{
	while (bytes > 0) {
		size_t n = from->iov->iov_len - from->skip;

		if (n > bytes)
			n = bytes;
		memcpy(to, (const uint8_t *)from->iov->iov_base + from->skip, n);
		to += n;
		bytes -= n;
		from->skip += n;
		if (from->skip == from->iov->iov_len) {
			from->iov++;
			from->skip = 0;
		}
	}
}

#endif
