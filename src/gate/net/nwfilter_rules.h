/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nwfilter_rules.h - the rules that libvirt has in force for a TAP, as the kernel lists them.
 *
 * Only rules that packets can get to count.  Those of ebtables-legacy and iptables-legacy are not seen.
 */
#ifndef REMUS_NWFILTER_RULES_H
#define REMUS_NWFILTER_RULES_H

#include <stdint.h>

/* The same for the same rules, whatever their counters say; 0: there are none.  Blocks.
 * 0; -EAGAIN: rules are being changed; or -errno. */
int nwfilter_rules_digest(const char *tap, uint64_t *out);

#endif
