/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * view_display.h - the guest's display for a client of virDomainOpenGraphicsFD(), as a local
 * virt-manager is.  Other clients connect to the VNC address in the domain's XML.
 */
#ifndef REMUS_VIEW_DISPLAY_H
#define REMUS_VIEW_DISPLAY_H

#include "view_guest.h"

/* Forks an unprivileged child that relays between `client` and the guest's VNC port, until either
 * closes.  The caller keeps its descriptor, and reaps the child.  0 or -errno. */
int view_display_connect(const struct view_guest *g, int client);

#endif
