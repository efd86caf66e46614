/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tap_preload.h - in libremus-track.so: the gate's socket answers as a TAP device with offloads. */
#ifndef REMUS_TAP_PRELOAD_H
#define REMUS_TAP_PRELOAD_H

#include <stdbool.h>

/* True: the request was for such a socket, and *result and errno are those of ioctl(). */
bool tap_ioctl(int fd, unsigned long request, void *arg, int *result);

#endif
