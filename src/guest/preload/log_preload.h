/* SPDX-License-Identifier: GPL-2.0-or-later */
/* log_preload.h - what the rest of libremus-track.so does for the log of dirty pages. */
#ifndef REMUS_LOG_PRELOAD_H
#define REMUS_LOG_PRELOAD_H

/* In place of the system call, for every ioctl(2) of the program. */
int log_ioctl(int fd, unsigned long request, void *arg);

/* The guest is stopped and its devices are drained: complete the log, which saves remusd a call.
 * In QEMU's main loop. */
void log_guest_stopped(void);
void log_guest_runs(void);

#endif
