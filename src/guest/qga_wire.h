/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * qga_wire.h - the bytes on the channel of the QEMU guest agent.  Pure.
 *
 * The channel has no sessions.  After a timeout or a takeover it may hold half a request, or
 * replies that nobody awaits.  So every exchange begins with a synchronisation:
 *
 *	-> 0xFF {"execute": "guest-sync-delimited", "arguments": {"id": N}}
 *	<- anything, then 0xFF {"return": N} LF
 *	-> {"execute": COMMAND}
 *	<- {"return": ...} LF, or {"error": {"desc": ...}} LF
 *
 * The first 0xFF resets the agent's parser (qga/qapi-schema.json of QEMU 7.2, 10.0 and 11.1).
 *
 * The guest's bytes are hostile (S8).  An exchange takes at most QGA_EXCHANGE_MAX of them.  Only
 * the reply is parsed as JSON, and it has at most QGA_REPLY_MAX bytes.
 */
#ifndef REMUS_QGA_WIRE_H
#define REMUS_QGA_WIRE_H

#include <arpa/inet.h>
#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#define QGA_REPLY_MAX ((size_t)128 << 10)
#define QGA_EXCHANGE_MAX ((size_t)512 << 10)
#define QGA_REQUEST_BYTES 128
#define QGA_ERROR_BYTES 200
#define QGA_ADDRESSES_MAX 32

enum qga_step {
	QGA_MORE = 0,
	QGA_SYNCED,  /* send the command now */
	QGA_REPLIED, /* call qga_wire_reply() */
	QGA_TOO_MUCH,
};

struct qga_wire {
	enum { QGA_SKIPS = 0, QGA_READS_SYNC, QGA_READS_REPLY } state;
	char sync[32]; /* the expected line, without spaces */
	size_t taken, bytes;
	char line[QGA_REPLY_MAX];
};

/* Begins an exchange, and returns the length of its first request. */
size_t qga_wire_begin(struct qga_wire *w, uint32_t id, char request[QGA_REQUEST_BYTES]);
/* Drops whatever follows the end of a step in `data`: an honest agent sends nothing there. */
enum qga_step qga_wire_take(struct qga_wire *w, const uint8_t *data, size_t bytes);
/* 0, and a new reference to the returned value; -EREMOTEIO with the agent's error; -EBADMSG.
 * `why` is printable ASCII. */
int qga_wire_reply(const struct qga_wire *w, json_t **value, char why[QGA_ERROR_BYTES]);

struct qga_addresses {
	unsigned int n;
	char of[QGA_ADDRESSES_MAX][INET6_ADDRSTRLEN];
};

/* The first valid addresses in a reply to guest-network-get-interfaces, each once, without
 * loopback and link-local ones.  They are formatted here: no text of the guest's gets through. */
void qga_wire_addresses(const json_t *interfaces, struct qga_addresses *out);

#endif
