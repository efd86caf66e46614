/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * socket_preload.c - in libremus-track.so: room for a whole request to the guest's disk.
 *
 * QEMU has no option for the buffer of the socket to the store.  The system's is smaller
 * than a write of 256 KB, which goes over in parts then, with a wake-up for each.
 */
#include <dlfcn.h>
#include <errno.h>
#include <stddef.h>
#include <sys/socket.h>

#define PUBLIC __attribute__((visibility("default")))
#define BUFFER_BYTES (1 << 20)

PUBLIC int connect(int fd, const struct sockaddr *to, socklen_t bytes);

int connect(int fd, const struct sockaddr *to, socklen_t bytes)
{
	int (*real)(int, const struct sockaddr *, socklen_t) = NULL;
	int size = BUFFER_BYTES, saved = errno;

	*(void **)&real = dlsym(RTLD_NEXT, "connect");
	/* Beyond the system's usual bound as long as we are root, else up to it. */
	if (to->sa_family == AF_UNIX &&
	    setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof(size)) < 0)
		(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &size, sizeof(size));
	errno = saved;
	return real(fd, to, bytes);
}
