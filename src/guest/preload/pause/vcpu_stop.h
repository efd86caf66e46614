/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vcpu_stop.h - the vCPUs stop while the main loop's work goes on. */
#ifndef REMUS_VCPU_STOP_H
#define REMUS_VCPU_STOP_H

#include <stdbool.h>

enum vcpu_stop {
	VCPU_STOP_DONE,
	VCPU_STOP_NEXT_TURN, /* of the main loop: call it again then, whatever has happened */
	VCPU_STOP_LACKING,   /* this QEMU needs pause_all_vcpus() */
};

/* As pause_all_vcpus(). */
enum vcpu_stop vcpu_stop_all(void);
bool vcpu_all_stopped(void);

#endif
