/* SPDX-License-Identifier: GPL-2.0-or-later */
/* xxh3_add.h - XXH3_64bits_update() for bulk data, with the widest vectors of this processor. */
#ifndef REMUS_XXH3_ADD_H
#define REMUS_XXH3_ADD_H

#include <xxhash.h>

/* Only a libxxhash that was built with DISPATCH=1 has it, such as Debian's (xxh_x86dispatch.h). */
extern __attribute__((weak)) XXH_errorcode XXH3_64bits_update_dispatch(XXH3_state_t *state,
								       const void *data,
								       size_t bytes);

static inline void xxh3_add(XXH3_state_t *state, const void *data, size_t bytes)
{
	if (XXH3_64bits_update_dispatch)
		XXH3_64bits_update_dispatch(state, data, bytes);
	else
		XXH3_64bits_update(state, data, bytes);
}

#endif
