/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * cluster_obstacle.h - the file RUN_DIR/NAME.obstacle, from the resource agent to a primary's remusd.
 *
 * It has one line: why the cluster would not fail the guest over, and the next step.
 */
#ifndef REMUS_CLUSTER_OBSTACLE_H
#define REMUS_CLUSTER_OBSTACLE_H

#define OBSTACLE_ENDING "obstacle"
/* The line begins with this if an administrator has ordered that state. */
#define OBSTACLE_MAINTENANCE "the VM is in maintenance, or unmanaged"

#endif
