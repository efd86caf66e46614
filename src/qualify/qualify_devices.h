/* SPDX-License-Identifier: GPL-2.0-or-later */
/* qualify_devices.h - a site's VM for the exerciser (exerciser_board.h). */
#ifndef REMUS_QUALIFY_DEVICES_H
#define REMUS_QUALIFY_DEVICES_H

#include <stddef.h>
#include <stdint.h>

/* The lines of its configuration. */
extern const char qualify_devices_config[];

/* Creates the files that those name.  0 or -errno. */
int qualify_devices_make_disks(void);
/* Until each device has gone on, in the guest whose memory is `fd`.  0, or -errno with a line. */
int qualify_devices_watch(int fd, uint64_t end_ns, char *err, size_t err_bytes);

#endif
