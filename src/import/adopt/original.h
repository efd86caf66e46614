/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * original.h - the domain that a VM was made from, with the changes since.
 *
 * It is a merge of three domains: the saved one; `then`, the export of its import; and `now`, the export
 * of the VM.  What `then` and `now` agree on has not been changed, and stays as it was saved.
 */
#ifndef REMUS_ORIGINAL_H
#define REMUS_ORIGINAL_H

#include "vm_config.h"

/* For c->listed[node], as it will next boot.  *xml is from malloc().  0; -ENOENT: this node has no saved
 * domain; another -errno.  Each failure has a line. */
int original_domain(char **xml, const char *config_dir, const struct vm_config *c,
		    unsigned int node, char *err, size_t err_bytes);

/* libvirt keeps autostart outside a domain's XML.  adopt appends one of these to the saved domain. */
#define ORIGINAL_AUTOSTART_ON "<?remus-ha autostart=\"yes\"?>\n"
#define ORIGINAL_AUTOSTART_OFF "<?remus-ha autostart=\"no\"?>\n"

/* ---- original_merge.c ---- */

/* From malloc(); NULL: one of them is no domain.  `locked`: the saved display is closed by its own
 * means, for which the VM's password only stood in. */
char *original_merge(const char *saved, const char *then, const char *now, bool locked);

#endif
