/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_verify.h - a comparison of both nodes' disks, from any node. */
#ifndef REMUS_DISK_VERIFY_H
#define REMUS_DISK_VERIFY_H

#include "node_session.h"

/* The `answer` is the store's status; with `begin`, its answer to that. */
MESSAGE(verify_request, (BOOL, begin, OPTIONAL));
MESSAGE(store_answer, (TEXT, answer, OPTIONAL));
NODE_DECLARE(verify, verify_request, store_answer);

#endif
