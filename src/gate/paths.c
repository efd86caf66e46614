/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "paths.h"

#include <string.h>

#include "util.h"

constexpr unsigned int SILENT_CLIENT_LOOKS = 30; /* between probes that nobody has answered */
constexpr unsigned int IDLE_CLIENT_LOOKS = 600;	 /* before another client may take its place */

static bool is_fresh(const struct paths *p, uint64_t look)
{
	return look != 0 && p->looks - look < PATH_ANSWER_LOOKS;
}

static bool is_of(const struct path *k, const uint8_t *nic)
{
	return memcmp(k->own.nic, nic, MAC_BYTES) == 0;
}

static struct path *find(struct paths *p, const uint8_t *nic, uint16_t tag)
{
	for (struct path *k = p->of; k < p->of + p->n; k++)
		if (is_of(k, nic) && k->own.tag == tag)
			return k;
	return nullptr;
}

static void take_card(struct path *k, const struct gate_card *card)
{
	k->card = *card;
	memcpy(k->own.nic, card->nic, MAC_BYTES);
	memcpy(k->own.prober, card->prober, MAC_BYTES);
	k->own.has_uplink = card->has_uplink;
}

/* A network filter passes only untagged probes (nwfilter_xml.c). */
static struct path *find_or_add(struct paths *p, const uint8_t *nic, uint16_t tag)
{
	struct path *k = find(p, nic, tag);
	const struct path *untagged = find(p, nic, 0);
	unsigned int tagged = 0;

	if (k != nullptr || untagged == nullptr || untagged->card.has_filter)
		return k;
	for (unsigned int i = 0; i < p->n; i++)
		tagged += p->of[i].own.tag != 0;
	if (tagged == PATHS_MAX - VM_NICS_MAX)
		return nullptr;
	k = &p->of[p->n++];
	*k = (struct path){ .own.tag = tag };
	take_card(k, &untagged->card);
	return k;
}

/* ---- frames ---- */

/* -1: it is not listed. */
static int place_of(const struct path *k, const uint8_t ip[4])
{
	const struct path_client *c = path_find_client(&k->own, ip);

	return c == nullptr ? -1 : (int)(c - k->own.client);
}

/* A scan by the guest must not displace its router. */
static int free_place(const struct paths *p, struct path *k)
{
	int place = -1;

	if (k->own.clients < PATH_CLIENTS_MAX)
		return (int)k->own.clients++;
	for (int i = 0; i < (int)PATH_CLIENTS_MAX; i++) {
		const struct path_contact *c = &k->contact[i];

		if ((!c->exists || p->looks - c->seen > IDLE_CLIENT_LOOKS) &&
		    (place < 0 || c->seen < k->contact[place].seen))
			place = i;
	}
	return place;
}

void paths_sent(struct paths *p, const uint8_t *nic, const uint8_t *frame, size_t len)
{
	struct heard_arp arp;
	struct path *k;
	int place;

	/* Announcements, probes and the answers to probes name no client. */
	if (!own_frame_read_arp(frame, len, &arp) || is_all_zero(arp.from_ip, 4) ||
	    is_all_zero(arp.to_ip, 4) || memcmp(arp.from_ip, arp.to_ip, 4) == 0)
		return;
	k = find_or_add(p, nic, arp.tag);
	if (k == nullptr)
		return;
	place = place_of(k, arp.to_ip);
	if (place < 0) {
		place = free_place(p, k);
		if (place < 0)
			return;
		k->own.client[place] = (struct path_client){};
		memcpy(k->own.client[place].ip, arp.to_ip, 4);
		k->contact[place] = (struct path_contact){};
	}
	k->contact[place].seen = p->looks;
	k->contact[place].exists |= arp.is_reply;
}

/* Two NICs of the guest may share a bridge.  The host's end of a TAP begins with fe (tap.c). */
static bool is_of_this_host(const struct paths *p, const uint8_t *mac)
{
	for (const struct path *k = p->of; k < p->of + p->n; k++)
		if (is_of(k, mac) || memcmp(k->own.prober, mac, MAC_BYTES) == 0 ||
		    memcmp(k->card.host, mac, MAC_BYTES) == 0)
			return true;
	return mac[0] == 0xfe;
}

static void hear_arp(struct paths *p, const uint8_t *nic, const struct heard_arp *arp)
{
	struct path *k = find(p, nic, arp->tag);
	int place;

	if (k == nullptr)
		return;
	k->own.is_inhabited |= !is_of_this_host(p, arp->from);
	place = place_of(k, arp->from_ip);
	if (place < 0)
		return;
	k->contact[place].exists = true;
	if (arp->is_reply && memcmp(arp->to, k->own.prober, MAC_BYTES) == 0)
		k->contact[place].answered = p->looks;
}

static void hear_ping(struct paths *p, const uint8_t *nic, const struct heard_ping *ping,
		      struct own_frame *answer)
{
	const struct path *untagged = find(p, nic, 0);
	struct path *k = find(p, nic, ping->tag);

	if (untagged == nullptr || memcmp(ping->to, untagged->own.prober, MAC_BYTES) != 0)
		return;
	if (!ping->is_answer) {
		*answer = own_frame_ping(ping->from, ping->to, ping->tag, true);
	} else if (k != nullptr && k->has_peer &&
		   memcmp(ping->from, k->peer.prober, MAC_BYTES) == 0) {
		k->ponged = p->looks;
		k->own.is_inhabited = true;
		k->is_tried = true;
	}
}

bool paths_received(struct paths *p, const uint8_t *nic, const uint8_t *frame, size_t len,
		    struct own_frame *answer)
{
	struct path *untagged = find(p, nic, 0);
	struct heard_ping ping;
	struct heard_arp arp;

	answer->len = 0;
	if (untagged != nullptr && !untagged->has_heard && len >= (size_t)2 * MAC_BYTES)
		untagged->has_heard = !is_of_this_host(p, frame + MAC_BYTES);
	if (own_frame_read_arp(frame, len, &arp))
		hear_arp(p, nic, &arp);
	if (!own_frame_read_ping(frame, len, &ping))
		return false;
	hear_ping(p, nic, &ping, answer);
	return true;
}

/* A client that answers either node is not just claiming its address. */
static bool is_due(const struct paths *p, const struct path *k, const struct path_client *c)
{
	return c->answers || path_reaches(&k->peer, c->ip) ||
	       (p->looks - k->apart) % SILENT_CLIENT_LOOKS < PATH_ANSWER_LOOKS;
}

static void probe(const struct paths *p, const struct path *k, path_probe_fn *send, void *ctx)
{
	struct own_frame f = own_frame_ping(k->peer.prober, k->own.prober, k->own.tag, false);

	send(ctx, &f);
	for (unsigned int i = 0; k->apart != 0 && i < k->own.clients; i++) {
		if (!is_due(p, k, &k->own.client[i]))
			continue;
		f = own_frame_arp_probe(k->own.prober, k->own.tag, k->own.client[i].ip);
		send(ctx, &f);
	}
}

void paths_probe(const struct paths *p, const uint8_t *nic, path_probe_fn *send, void *ctx)
{
	for (const struct path *k = p->of; k < p->of + p->n; k++)
		if (is_of(k, nic) && k->has_peer && path_can_probe(&k->own) &&
		    path_can_probe(&k->peer) && (k->own.has_uplink || k->peer.has_uplink))
			probe(p, k, send, ctx);
}

/* ---- looks ---- */

static const struct gate_card *card_of(const struct gate_network *net, const struct path *k)
{
	for (const struct gate_card *c = net->card; c < net->card + net->cards; c++)
		if (is_of(k, c->nic) && !c->has_gateway)
			return c;
	return nullptr;
}

/* A NIC's gateway replaces the comparison. */
static void follow_cards(struct paths *p, const struct gate_network *net)
{
	for (unsigned int i = p->n; i-- > 0;)
		if (card_of(net, &p->of[i]) == nullptr)
			p->of[i] = p->of[--p->n];
	for (const struct gate_card *c = net->card; c < net->card + net->cards; c++)
		if (!c->has_gateway && find(p, c->nic, 0) == nullptr) {
			p->of[p->n] = (struct path){};
			take_card(&p->of[p->n++], c);
		}
	for (struct path *k = p->of; k < p->of + p->n; k++) {
		take_card(k, card_of(net, k));
		k->own.is_faulty = net->why[0] != '\0' && !net->local;
		k->own.is_local = net->local;
	}
}

static enum path_verdict verdict_now(const struct paths *p, const struct path *k)
{
	return path_judge(&k->own, &k->peer, is_fresh(p, k->ponged), k->verdict);
}

static void judge(const struct paths *p, struct path *k)
{
	const enum path_verdict now = verdict_now(p, k);
	const struct path_client *missed = path_missed_client(&k->own, &k->peer);

	if (now != k->verdict && ++k->doubts < PATH_DOUBT_LOOKS)
		return;
	if (now != k->verdict && missed != nullptr)
		memcpy(k->missed, missed->ip, sizeof(k->missed));
	k->verdict = now;
	k->doubts = 0;
	k->is_tried = true;
}

static void look_at(const struct paths *p, struct path *k)
{
	for (unsigned int i = 0; i < k->own.clients; i++)
		k->own.client[i].answers = is_fresh(p, k->contact[i].answered);
	k->unheard_looks += k->unheard_looks < PATH_DEAF_LOOKS;
	k->own.is_deaf = k->own.tag == 0 && !k->has_heard && k->unheard_looks == PATH_DEAF_LOOKS;
	if (!k->has_peer || is_fresh(p, k->ponged))
		k->apart = 0;
	else if (k->apart == 0)
		k->apart = p->looks;
	if (k->has_peer)
		judge(p, k);
	else if (k->verdict == PATH_APART || p->looks - k->parted >= PATH_PARTED_LOOKS)
		k->verdict = PATH_GOOD;
}

void paths_look(struct paths *p, const struct gate_network *net)
{
	p->looks++;
	follow_cards(p, net);
	for (struct path *k = p->of; k < p->of + p->n; k++)
		look_at(p, k);
}

/* ---- the peer ---- */

static void follow_clients(const struct paths *p, struct path *k)
{
	const struct path before = *k;

	k->own.clients = k->peer.clients;
	for (unsigned int i = 0; i < k->own.clients; i++) {
		const uint8_t *ip = k->peer.client[i].ip;
		const int was = place_of(&before, ip);

		memcpy(k->own.client[i].ip, ip, 4);
		k->own.client[i].answers = path_reaches(&before.own, ip);
		k->contact[i] = (struct path_contact){ .seen = p->looks, .exists = true };
		if (was >= 0)
			k->contact[i].answered = before.contact[was].answered;
	}
}

static void meet(const struct paths *p, struct path *k, const struct path_view *peer, bool follows)
{
	const bool is_new = !k->has_peer;

	k->peer = *peer;
	k->has_peer = true;
	/* A primary's remusd that has restarted knows no client. */
	if (peer->clients > 0 && (follows || k->own.clients == 0))
		follow_clients(p, k);
	if (!is_new)
		return;
	k->ponged = 0;
	k->doubts = 0;
	k->is_tried = verdict_now(p, k) == k->verdict;
}

void paths_take_peer(struct paths *p, const char *text, bool follows)
{
	bool is_listed[PATHS_MAX] = {};
	struct path_view peer;

	while (text != nullptr && (text = paths_read_line(text, &peer)) != nullptr) {
		struct path *k = find_or_add(p, peer.nic, peer.tag);

		if (k == nullptr)
			continue;
		is_listed[k - p->of] = true;
		meet(p, k, &peer, follows);
	}
	for (struct path *k = p->of; k < p->of + p->n; k++)
		if (k->has_peer && !is_listed[k - p->of]) {
			k->has_peer = false;
			k->parted = p->looks;
		}
}

bool paths_are_tried(const struct paths *p)
{
	for (unsigned int i = 0; p != nullptr && i < p->n; i++)
		if (p->of[i].has_peer && !p->of[i].is_tried)
			return false;
	return true;
}
