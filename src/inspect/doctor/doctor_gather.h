/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * doctor_gather.h - the parts of `remusctl doctor` that collect facts, and report what
 * doctor_judge.h makes of them.
 *
 * Each part runs in a process of its own, which is killed at the deadline, so it may block.  It
 * changes nothing outside that process.
 */
#ifndef REMUS_DOCTOR_GATHER_H
#define REMUS_DOCTOR_GATHER_H

#include "doctor_judge.h"
#include "vm_config.h"

struct doctor {
	const char *config_dir;
	bool root;
	int fd; /* to remusctl */
};

/* ---- doctor.c ---- */

struct ctl;

typedef void doctor_found_fn(void *ctx, struct doctor_finding f);

/* All parts.  False: one has hung or died, which is a finding too. */
[[nodiscard]] bool doctor_run(const struct ctl *ctl, doctor_found_fn *found, void *ctx);

void doctor_report(const struct doctor *d, struct doctor_finding f);
/* Call it before a step that may block: the user learns `what` if the part ends there. */
void doctor_step(const struct doctor *d, const char *what);

/* ---- doctor_vms.c ---- */

/* The valid definitions that list this node. */
struct doctor_vms {
	struct vm_config **vm;
	size_t n;
};

void doctor_vms_load(const struct doctor *d, struct doctor_vms *out);
void doctor_vms_free(struct doctor_vms *v);
/* Is it this node? */
bool doctor_is_self(const struct vm_node *n);

/* ---- the parts ---- */

void doctor_check_host(const struct doctor *d);
void doctor_check_vms(const struct doctor *d);
void doctor_check_peers(const struct doctor *d);
/* Its speed in Mbit/s, or 0.  `interface` stays as it is without a route. */
uint32_t doctor_link_to(const struct vm_node *n, char interface[16]);
void doctor_check_alerts(const struct doctor *d);
void doctor_check_cluster(const struct doctor *d);
/* After that, which adds the directories of Pacemaker's tools to PATH. */
void doctor_check_placement(const struct doctor *d);

#endif
