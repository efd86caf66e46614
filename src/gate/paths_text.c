/* SPDX-License-Identifier: GPL-2.0-or-later */
/* paths_text.c - paths.h as text: for the peer, and for people. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "paths.h"

enum { HAS_UPLINK = 1, IS_INHABITED = 2, IS_FAULTY = 4, IS_DEAF = 8 };
constexpr unsigned int TAG_MAX = 4094;

static char *put_hex(char *at, const uint8_t *bytes, size_t n)
{
	*at++ = ' ';
	for (size_t i = 0; i < n; i++)
		at += snprintf(at, 3, "%02x", bytes[i]);
	return at;
}

static char *put_line(char *at, const struct path_view *v)
{
	const uint8_t tag[] = { (uint8_t)(v->tag >> 8), (uint8_t)v->tag };
	const uint8_t flags =
		(uint8_t)(v->has_uplink * HAS_UPLINK | v->is_inhabited * IS_INHABITED |
			  v->is_faulty * IS_FAULTY | v->is_deaf * IS_DEAF);

	at = put_hex(stpcpy(at, "path"), v->nic, MAC_BYTES);
	at = put_hex(at, tag, sizeof(tag));
	at = put_hex(at, v->prober, MAC_BYTES);
	at = put_hex(at, &flags, 1);
	for (const struct path_client *c = v->client; c < v->client + v->clients; c++)
		at = stpcpy(put_hex(at, c->ip, sizeof(c->ip)), c->answers ? "+" : "");
	return stpcpy(at, "\n");
}

void paths_describe(const struct paths *p, char out[PATHS_TEXT_BYTES])
{
	out[0] = '\0';
	for (const struct path *k = p->of; k < p->of + p->n; k++)
		out = put_line(out, &k->own);
}

static bool get_hex(const char **text, uint8_t *bytes, size_t n)
{
	const char *at = *text;

	if (*at++ != ' ' || strspn(at, "0123456789abcdef") != 2 * n)
		return false;
	for (size_t i = 0; i < n; i++, at += 2)
		bytes[i] = (uint8_t)strtoul((const char[]){ at[0], at[1], '\0' }, nullptr, 16);
	*text = at;
	return true;
}

static bool get_line(const char *at, struct path_view *v)
{
	uint8_t tag[2], flags;

	*v = (struct path_view){};
	if (!get_hex(&at, v->nic, MAC_BYTES) || !get_hex(&at, tag, sizeof(tag)) ||
	    !get_hex(&at, v->prober, MAC_BYTES) || !get_hex(&at, &flags, 1))
		return false;
	v->tag = (uint16_t)(tag[0] << 8 | tag[1]);
	v->has_uplink = (flags & HAS_UPLINK) != 0;
	v->is_inhabited = (flags & IS_INHABITED) != 0;
	v->is_deaf = (flags & IS_DEAF) != 0;
	v->is_faulty = (flags & IS_FAULTY) != 0;
	while (v->clients < PATH_CLIENTS_MAX && get_hex(&at, v->client[v->clients].ip, 4)) {
		v->client[v->clients++].answers = *at == '+';
		at += *at == '+';
	}
	return v->tag <= TAG_MAX;
}

const char *paths_read_line(const char *text, struct path_view *out)
{
	static const char start[] = "\npath";

	while ((text = strstr(text, start)) != nullptr) {
		text += strlen(start);
		if (get_line(text, out))
			return text;
	}
	return nullptr;
}

static void explain(const struct path *k, const char *peer, char *why, size_t why_bytes)
{
	const unsigned int vlan = k->own.tag != 0 ? k->own.tag : k->card.vlan;
	const uint8_t *ip = k->missed;
	char net[48];

	if (k->card.bridge[0] == '\0')
		snprintf(net, sizeof(net), "the guest's interface");
	else if (vlan == 0)
		snprintf(net, sizeof(net), "bridge %s", k->card.bridge);
	else
		snprintf(net, sizeof(net), "VLAN %u of bridge %s", vlan, k->card.bridge);
	if (k->verdict == PATH_NO_UPLINK)
		snprintf(why, why_bytes,
			 "%s has no uplink here, and has one on %s: add the NIC of the guests' "
			 "network, whose name may have changed",
			 net, peer);
	else if (k->verdict == PATH_DEAF)
		snprintf(why, why_bytes,
			 "no other host has ever been heard over %s here, unlike on %s: check this "
			 "node's switch port and its VLANs",
			 net, peer);
	else if (k->verdict == PATH_NO_CLIENTS)
		snprintf(why, why_bytes,
			 "the guest's client %u.%u.%u.%u responds to %s, but not over %s here: "
			 "check this node's switch port and its VLANs",
			 ip[0], ip[1], ip[2], ip[3], peer, net);
	else
		snprintf(why, why_bytes,
			 "probes over %s do not reach %s: check both nodes' switch ports and their "
			 "VLANs; if these are isolated on purpose, give the NIC a gateway=",
			 net, peer);
}

enum path_verdict paths_verdict(const struct paths *p, const char *peer, char *why,
				size_t why_bytes)
{
	enum path_verdict worst = PATH_GOOD;

	for (const struct path *k = p->of; k < p->of + p->n; k++)
		if (k->verdict > worst) {
			worst = k->verdict;
			explain(k, peer, why, why_bytes);
		}
	return worst;
}
