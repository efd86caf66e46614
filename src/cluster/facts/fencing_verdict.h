/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fencing_verdict.h - shared disks are whole as long as one node at a time writes to them.  So a
 * node that the cluster calls fenced must be unable to write.  Pure.
 */
#ifndef REMUS_FENCING_VERDICT_H
#define REMUS_FENCING_VERDICT_H

#include "xml_query.h"

/* NULL if the devices and levels in `cib` switch each of `nodes` off.  Otherwise why that may be
 * different, with the next step. */
const char *fencing_objection(struct text_pool *p, xmlDoc *cib, const char *nodes);

/* Of a primitive of the class stonith, and of a fencing-level. */
bool fencing_device_covers(struct text_pool *p, xmlNode *device, const char *node);
bool fencing_level_matches(struct text_pool *p, const xmlNode *level, const char *node);

#endif
