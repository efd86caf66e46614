/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "store_still.h"

#include <unistd.h>

#include "store_link.h"
#include "util.h"

#define LINK_ENDS_MS 30000u
#define AGAIN_US 2000

/* Without a link `links` is held, which keeps the next one waiting. */
void store_still_end(struct store *s)
{
	bool holds_links = s->epochs.link == NULL;

	store_unlock_all(s);
	if (holds_links)
		pthread_mutex_unlock(&s->links.lock);
}

static bool try_begin(struct store *s)
{
	bool no_link = pthread_mutex_trylock(&s->links.lock) == 0;

	store_lock_all(s);
	if (no_link || (s->epochs.link != NULL && s->epochs.link_state == STORE_LINK_STEADY))
		return true;
	if (s->epochs.link != NULL)
		link_shut(s->epochs.link);
	store_unlock_all(s);
	return false;
}

static const char *obstacle(struct store *s)
{
	for (unsigned int i = 0; i < s->config.disks; i++)
		if (s->snapshot[i].taken)
			return "a snapshot is being taken: try again when it is done";
	return store_is_tainted(s) ?
		       "another program has changed the disks: see 'remusctl status'" :
		       NULL;
}

int store_still_begin(struct store *s, char *err, size_t err_bytes)
{
	uint64_t until_ms = now_boot_ms() + LINK_ENDS_MS;
	const char *why;

	while (!try_begin(s)) {
		if (now_boot_ms() > until_ms)
			return set_err(err, err_bytes, -EBUSY,
				       "a resync is under way: try again when the VM is protected");
		usleep(AGAIN_US);
	}
	why = obstacle(s);
	if (why == NULL)
		return 0;
	store_still_end(s);
	return set_err(err, err_bytes, -EBUSY, "%s", why);
}
