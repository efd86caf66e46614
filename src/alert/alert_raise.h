/* SPDX-License-Identifier: GPL-2.0-or-later */
/* alert_raise.h - queues messages about a VM for all of this node's recipients, and has them sent. */
#ifndef REMUS_ALERT_RAISE_H
#define REMUS_ALERT_RAISE_H

#include <jansson.h>

struct alert_place {
	const char *config_dir, *run_dir, *vm;
};

struct alert_raised {
	unsigned int recipients;
	unsigned int idle; /* those of them for whom no message waits */
};

/* `messages` is an array of alert_message(), or nullptr.  Messages that have waited get a sender too.  One
 * recipient's failure does not keep them from the others.  It blocks, and does not log; `out` may be
 * nullptr.  0, or -errno with a line. */
[[nodiscard]] int alert_raise(struct alert_place at, const json_t *messages,
			      struct alert_raised *out, char *err, size_t err_bytes);

#endif
