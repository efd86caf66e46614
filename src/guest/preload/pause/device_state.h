/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * device_state.h - what xen-save-devices-state writes, for less work, and without its long runs of
 * zeroes (qemu_stream.h).
 *
 * QEMU saves each section by its own code, but a virtio device only if its signature has changed:
 * that section has 1,024 queues.  After each change of the hardware, and every ten seconds, QEMU also
 * saves the whole state, which must be the same.  With COMPARE_ENV in its environment it does so in
 * each pause, and counts that in its log.
 */
#ifndef REMUS_DEVICE_STATE_H
#define REMUS_DEVICE_STATE_H

#include <stdbool.h>

#include "rpc_wire.h"

#define COMPARE_ENV "REMUS_COMPARE_SAVES"

/* With the vCPUs paused.  Neither is called again after it has found an obstacle. */
enum rpc_obstacle device_state_follow_hardware(void);
/* Right after that, and always into the same file. */
enum rpc_obstacle device_state_save(int fd);
/* That save has left the IDE controller work that only `cont` does. */
bool device_state_restarts_ide(void);

#endif
