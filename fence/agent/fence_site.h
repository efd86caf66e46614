/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fence_site.h - fence_clientprobe(8) as the only device of a level, and its mode site.  An int is 0, or
 * -errno with lines in `text`. */
#ifndef REMUS_FENCE_SITE_H
#define REMUS_FENCE_SITE_H

#include "fence_options.h"

/* For the mode revoke.  Refuses if the revocation would count as the fencing of a node on which another
 * resource may be active.  Without Pacemaker there is none. */
[[nodiscard]] int fence_check_resources(const char *node, char *text, size_t text_bytes);
/* The same check, and then each VM loses its tickets at its own witnesses. */
[[nodiscard]] int fence_site_off(const struct fence_options *o, char *text, size_t text_bytes);

#endif
