/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * serve.c - answers requests on NIC 0, and counts the probe frames that the others receive.
 * A NIC's number is the last byte of its address.
 */
#include "guest.h"

#define NICS 3
#define PROBES 64
#define PAGE_BYTES 1400
#define PROBE_AT 42 /* in an untagged frame: after ARP, or after IPv4 and UDP */

/* A request, or its reply. */
struct __attribute__((packed)) message {
	uint8_t to[6], from[6], type[2];
	uint32_t serial;
	uint8_t command, nic;
	uint16_t number, bytes;
	uint8_t data[];
};

struct tally {
	uint32_t round;
	struct {
		uint16_t frames, vlan;
	} probe[PROBES];
};

static struct nic all[NICS], *nic[NICS];
static struct tally tally[NICS];
static uint16_t mark; /* 0 after a boot */

/* A probe has "probe", its round and its number. */
static void count(struct tally *t, const uint8_t *frame)
{
	const bool tagged = frame[12] == 0x81 && frame[13] == 0;
	const uint8_t *probe = frame + PROBE_AT + (tagged ? 4 : 0);

	if (memcmp(probe, "probe", 5) != 0 || AT(uint32_t, probe + 5) != t->round)
		return;
	t->probe[probe[9] % PROBES].frames++;
	t->probe[probe[9] % PROBES].vlan = tagged ? (frame[14] & 15) << 8 | frame[15] : 0;
}

/* Each frame follows its length. */
static void send_frames(const struct message *m)
{
	for (unsigned int i = 0; i < m->number; i++)
		for (const uint8_t *at = m->data; at < m->data + m->bytes;
		     at += 2 + AT(uint16_t, at))
			nic_send(nic[m->nic], at + 2, AT(uint16_t, at));
}

static size_t read_report(size_t page, uint8_t *to)
{
	size_t bytes;

	if (page == 0)
		report_again();
	bytes = report_bytes - page * PAGE_BYTES;
	bytes = bytes < PAGE_BYTES ? bytes : PAGE_BYTES;
	memcpy(to, report + page * PAGE_BYTES, bytes);
	return bytes;
}

/* Returns the length of the reply's data.  Each reply has the mark as its number. */
static size_t execute(const struct message *m, uint8_t *data)
{
	if (nic[m->nic] == NULL)
		return 0;
	switch (m->command) {
	case 'B':
		if (m->number == mark) /* else it repeats a request from before this boot */
			machine_reboot();
		break;
	case 'F':
		nic_filter(nic[m->nic], m->data, m->bytes > 6 ? m->data + 6 : NULL, m->number);
		break;
	case 'M':
		mark = m->number;
		break;
	case 'N':
		tally[m->nic] = (struct tally){ .round = AT(uint32_t, m->data) };
		break;
	case 'R':
		return read_report(m->number, data);
	case 'S':
		send_frames(m);
		break;
	case 'T':
		memcpy(data, tally[m->nic].probe, sizeof(tally[0].probe));
		return sizeof(tally[0].probe);
	default:
		break;
	}
	return 0;
}

static void answer(const struct message *m)
{
	static uint8_t buffer[FRAME_BYTES];
	struct message *reply = (void *)buffer;

	if (memcmp(m->to, nic[0]->mac, 6) != 0 || m->type[0] != 0x88 || m->type[1] != 0xb5)
		return;
	if (m->serial != reply->serial) {
		*reply = *m;
		memcpy(reply->to, m->from, 6);
		memcpy(reply->from, m->to, 6);
		reply->bytes = (uint16_t)execute(m, reply->data);
		reply->number = mark;
	}
	nic_send(nic[0], reply, 60 + reply->bytes);
}

static void start_nics(void)
{
	struct nic *n = all;

	for (int d = pci_next(-1); d >= 0 && n < all + NICS; d = pci_next(d)) {
		if (!nic_start(n, (unsigned int)d))
			continue;
		say("nic%1 address=%2:%2:%2:%2:%2:%2\n", n->mac[5], n->mac[0], n->mac[1], n->mac[2],
		    n->mac[3], n->mac[4], n->mac[5]);
		say("nic%1 features=%8%8\n", n->mac[5], n->features[1], n->features[0]);
		nic[n->mac[5] % NICS] = n;
		n++;
	}
}

void serve(void)
{
	static uint8_t frame[FRAME_BYTES];

	machine_start();
	start_nics();
	report_booted();
	for (;; machine_sleep()) {
		for (unsigned int i = 1; i < NICS; i++)
			while (nic[i] != NULL && nic_receive(nic[i], frame) > 0)
				count(&tally[i], frame);
		while (nic[0] != NULL && nic_receive(nic[0], frame) > 0)
			answer((void *)frame);
	}
}
