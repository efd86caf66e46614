/* SPDX-License-Identifier: GPL-2.0-or-later */
/* witness_wish.h - what the words of `remusctl witness` make of a VM's witnesses.  Pure. */
#ifndef REMUS_WITNESS_WISH_H
#define REMUS_WITNESS_WISH_H

#include "witness_list.h"

/* The `witness` lines of a configuration. */
struct witness_lines {
	bool nodes;
	struct witness_list named;
};

struct witness_wish {
	struct witness_lines before, between, after; /* `between` has those of both others */
};

static inline bool witness_lines_any(const struct witness_lines *l)
{
	return l->nodes || l->named.n > 0;
}

/* At least one word.  0, or -EINVAL with a line. */
int witness_wish_read(struct witness_wish *out, const struct vm_config *cfg,
		      const char *const *word, int words, char *err, size_t err_bytes);

/* The wish that gives the VM the nodes and the site's witnesses.  False: it has them, or its file says
 * otherwise.  `former` are those of the site until now, or NULL. */
[[nodiscard]] bool witness_wish_of_site(struct witness_wish *out, const struct vm_config *cfg,
					const struct witness_list *site,
					const struct witness_list *former);

#endif
