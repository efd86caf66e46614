/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_config_limits.h - the limits of disks and NICs as words of their lines: NAME=RATE[/BURST]. */
#ifndef REMUS_VM_CONFIG_LIMITS_H
#define REMUS_VM_CONFIG_LIMITS_H

#include "rate_limit.h"

#define VM_LIMITS_BYTES 320

/* Each word after a space.  They return `out`. */
const char *vm_disk_limits(const struct rate_limit limit[DISK_LIMITS], char out[VM_LIMITS_BYTES]);
const char *vm_nic_limits(const struct rate_limit limit[NIC_LIMITS], char out[VM_LIMITS_BYTES]);

/* 0; 1: the word is no limit; or the error of config_bad(). */
struct parse;
int config_disk_limit(struct parse *p, const char *word, struct rate_limit limit[DISK_LIMITS]);
int config_nic_limit(struct parse *p, const char *word, struct rate_limit limit[NIC_LIMITS]);

#endif
