/* SPDX-License-Identifier: GPL-2.0-or-later */
/* decide_score.h - a node's promotion score, as ocf_remus_vm(7) lists them. */
#ifndef REMUS_DECIDE_SCORE_H
#define REMUS_DECIDE_SCORE_H

#include "decide_boot.h"

#define SCORE_OFFER 900 /* brings an instance to a node that may boot the VM */

/* "score", of a node with an instance: the code "score", and the score as the value. */
extern const struct question question_score;
/* "offer", of a node without one: decide_offer(), and with "yes" the score as the value. */
extern const struct question question_offer;

#endif
