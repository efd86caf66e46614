/* SPDX-License-Identifier: GPL-2.0-or-later */
/* sink.h - what QEMU writes to one of its files arrives in a buffer, without a system call. */
#ifndef REMUS_SINK_H
#define REMUS_SINK_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/uio.h>

/* All zero: empty.  It only grows, so a steady guest costs no allocation. */
struct bytes {
	uint8_t *at;
	size_t n, room;
};

/* Without memory the data is dropped, and sink_has_failed() for good. */
void bytes_add(struct bytes *b, const void *data, size_t n);
/* The offset of `sought`.  0: it is not there, or twice. */
size_t bytes_find_once(const uint8_t *in, size_t bytes, const void *sought, size_t n);

bool sink_open(void);
bool sink_has_failed(void);
/* The QEMUFile.  What is written to it until sink_end() is appended to `to`. */
void *sink_begin(struct bytes *to);
void sink_end(void);
/* For writev(), in any thread.  False: it is another file. */
bool sink_takes(int fd, const struct iovec *parts, int n, ssize_t *result);

/* Copies from an address of this process that may be invalid. */
bool sink_peek(void *to, const void *from, size_t bytes);

#endif
