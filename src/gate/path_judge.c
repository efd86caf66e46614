/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "path_judge.h"

#include <string.h>

#include "util.h"

const struct path_client *path_find_client(const struct path_view *v, const uint8_t ip[4])
{
	for (const struct path_client *c = v->client; c < v->client + v->clients; c++)
		if (memcmp(c->ip, ip, sizeof(c->ip)) == 0)
			return c;
	return nullptr;
}

bool path_reaches(const struct path_view *v, const uint8_t ip[4])
{
	const struct path_client *c = path_find_client(v, ip);

	return c != nullptr && c->answers;
}

const struct path_client *path_missed_client(const struct path_view *own,
					     const struct path_view *peer)
{
	for (const struct path_client *c = peer->client; c < peer->client + peer->clients; c++)
		if (c->answers && !path_reaches(own, c->ip))
			return c;
	return nullptr;
}

bool path_can_probe(const struct path_view *v)
{
	return !is_all_zero(v->prober, sizeof(v->prober));
}

static unsigned int reached(const struct path_view *v)
{
	unsigned int n = 0;

	for (unsigned int i = 0; i < v->clients; i++)
		n += v->client[i].answers;
	return n;
}

/* As with isolated switch ports, or with hosts that both route for the guest. */
static bool misses_nobody(const struct path_view *own, const struct path_view *peer)
{
	return reached(peer) > 0 && path_missed_client(own, peer) == nullptr;
}

static enum path_verdict judge_without_uplink(const struct path_view *own,
					      const struct path_view *peer)
{
	if (!peer->has_uplink || misses_nobody(own, peer))
		return PATH_GOOD;
	/* net_is_local() withholds "protected" already, and a move loses no known station. */
	return own->is_local && !peer->is_inhabited ? PATH_GOOD : PATH_NO_UPLINK;
}

/* Clients are counted, because the host and its other guests answer without an uplink too. */
static enum path_verdict judge_clients(const struct path_view *own, const struct path_view *peer)
{
	if (reached(peer) > reached(own))
		return PATH_NO_CLIENTS;
	if (reached(own) > reached(peer) || misses_nobody(own, peer))
		return PATH_GOOD;
	if (reached(own) > 0)
		return PATH_APART;
	/* A trunk may carry no untagged network, and a guest may tag for a VLAN that is gone. */
	if (own->tag != 0 || (!own->is_inhabited && !peer->is_inhabited))
		return PATH_GOOD;
	if (own->is_deaf)
		return PATH_DEAF;
	return peer->is_deaf ? PATH_GOOD : PATH_APART;
}

static bool is_still_cut(const struct path_view *own, enum path_verdict before)
{
	return (before == PATH_NO_CLIENTS && reached(own) == 0) ||
	       (before == PATH_DEAF && own->is_deaf);
}

enum path_verdict path_judge(const struct path_view *own, const struct path_view *peer,
			     bool are_joined, enum path_verdict before)
{
	if (are_joined)
		return PATH_GOOD;
	if (own->is_faulty)
		return before;
	if (!own->has_uplink)
		return judge_without_uplink(own, peer);
	if (!peer->has_uplink || !path_can_probe(own) || !path_can_probe(peer))
		return PATH_GOOD;
	/* The peer's fault explains its silence, but does not mend this node. */
	if (peer->is_faulty)
		return is_still_cut(own, before) ? before : PATH_GOOD;
	return judge_clients(own, peer);
}
