/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * view_qmp.h - the replies to libvirt's monitor commands.  Pure.
 *
 * No command reaches the guest's QEMU.  Those that libvirt needs are answered here, and all others
 * are refused with the command to use instead.
 */
#ifndef REMUS_VIEW_QMP_H
#define REMUS_VIEW_QMP_H

#include "view_guest.h"

struct view_qmp {
	const struct view_guest *guest;
	const pid_t *thread;	 /* the stand-in's, one for each vCPU */
	const char *pty;	 /* "": no console */
	uint64_t resident_bytes; /* of the guest's QEMU */
	time_t measured;	 /* when */
	bool started;		 /* libvirt has sent "cont" */
};

/* What the caller does before it sends the reply. */
enum view_qmp_action {
	VIEW_QMP_NOTHING,
	VIEW_QMP_START,	  /* once: the domain is set up, and libvirt expects the event RESUME */
	VIEW_QMP_KEEP_FD, /* keep the descriptor that libvirt has passed, for the next request */
	VIEW_QMP_DISPLAY, /* connect that descriptor to the display */
};

/* Each returns a new reference, or NULL without memory.  `request` may be any JSON, or NULL. */
json_t *view_qmp_greeting(void);
json_t *view_qmp_event(const char *name);
json_t *view_qmp_reply(struct view_qmp *q, const json_t *request, enum view_qmp_action *action);

#endif
