/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disk_verify.h - a comparison of both nodes' disks, from any node. */
#ifndef REMUS_DISK_VERIFY_H
#define REMUS_DISK_VERIFY_H

#include "node/node_session.h"
#include "verify_json.h"

/* The `answer` is the store's status; with `begin`, its answer to that. */
MESSAGE(verify_request, (BOOL, begin, OPTIONAL));
MESSAGE(store_answer, (TEXT, answer, OPTIONAL));
NODE_DECLARE(verify, verify_request, store_answer);

struct verify_watcher {
	void (*sees)(void *ctx, const struct verify_status *s); /* several times a second */
	void *ctx;
};

/* Begins a pass, or joins one, and waits for its end.  *s begins as zeroes.  CTL_REPAIRED has no line. */
[[nodiscard]] enum ctl_exit disk_verify(const struct ctl *ctl, struct verify_watcher watcher,
					struct verify_status *s, char *err, size_t err_bytes);
int verify_percent(double done, double total);

#endif
