/* SPDX-License-Identifier: GPL-2.0-or-later */
/* leave_preload.h - what libremus-track.so says when it is asked whether it is loaded. */
#ifndef REMUS_LEAVE_PRELOAD_H
#define REMUS_LEAVE_PRELOAD_H

/* First on stdout, with REMUS_TRACK_HELLO in the environment. */
#define TRACK_HELLO "libremus-track is here\n"

#endif
