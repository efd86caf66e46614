/* SPDX-License-Identifier: GPL-2.0-or-later */
/* util.h - the few things that every module needs: error lines and clocks. */
#ifndef REMUS_UTIL_H
#define REMUS_UTIL_H

#include <errno.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <time.h>

/* Write one line into err (always terminated, cut if too long) and return rc,
 * so that a failure is one statement:
 *	return set_err(err, err_bytes, -EINVAL, "%s:%d: ...", file, line);
 */
int set_err(char *err, size_t err_bytes, int rc, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

void free_words(char **words); /* up to a NULL; NULL is allowed */

uint64_t now_mono_ns(void); /* CLOCK_MONOTONIC: intervals */
uint64_t now_thread_ns(void); /* this thread's time of a processor */
uint64_t now_boot_ns(void); /* CLOCK_BOOTTIME: leases; runs through suspend */
uint64_t now_wall_ns(void); /* CLOCK_REALTIME */

#define NS_PER_MS UINT64_C(1000000)

static inline uint64_t now_boot_ms(void)
{
	return now_boot_ns() / NS_PER_MS;
}

/* "2027-01-09 12:00:00 UTC"; for 0, `unknown`. */
const char *utc_text(time_t when, char text[32], const char *unknown);

/* All of it, however many writes that takes.  0 or -errno. */
int write_fully(int fd, const void *data, size_t bytes);

/* Of send() or recv() on a Unix socket.  Any other error says nothing of the other end. */
static inline bool socket_is_closed(int error)
{
	return error == EPIPE || error == ECONNRESET || error == ENOTCONN || error == EBADF;
}

/* At least one byte. */
static inline bool is_all_zero(const uint8_t *p, size_t bytes)
{
	return bytes == 0 || (p[0] == 0 && memcmp(p, p + 1, bytes - 1) == 0);
}

/* Each byte that is not printable ASCII becomes '?', a NUL too. */
static inline void replace_unprintable(char *text, size_t bytes)
{
	for (size_t i = 0; i < bytes; i++)
		if (text[i] < ' ' || text[i] > '~')
			text[i] = '?';
}

static inline uint64_t min_u64(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static inline uint64_t max_u64(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

#define ARRAY_LEN(a) (sizeof(a) / sizeof((a)[0]))

#endif
