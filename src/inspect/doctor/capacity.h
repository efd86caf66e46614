/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * capacity.h - could the cluster lose any one host, and still run and protect everything?  Pure.
 */
#ifndef REMUS_CAPACITY_H
#define REMUS_CAPACITY_H

#include "cluster_capacity.h"
#include "doctor_judge.h"

/* Sorts c->resource, and fills out[].  Returns how many findings there are: one for each host whose loss
 * is too much, or else one for all. */
unsigned int capacity_judge(struct text_pool *p, struct capacity *c,
			    struct doctor_finding out[CAPACITY_HOSTS_MAX]);

#endif
