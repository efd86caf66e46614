/* SPDX-License-Identifier: GPL-2.0-or-later */
/* view_marker.h - how `remusctl remove` knows that remus-libvirt(7) still has a domain for a VM. */
#ifndef REMUS_VIEW_MARKER_H
#define REMUS_VIEW_MARKER_H

#define VIEW_RUN_DIR "/run/remus-libvirt" /* only root may enter it */
/* A format for the VM's name.  The file exists while the shut-off domain is defined. */
#define VIEW_MARKER VIEW_RUN_DIR "/%s.defined"

#endif
