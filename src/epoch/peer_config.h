/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer_config.h - each node sends the other the values of its configuration file, and what the
 * checks of fitness.h compare.  Replication does not depend on them: the handshake compares what
 * the running guest needs.
 */
#ifndef REMUS_PEER_CONFIG_H
#define REMUS_PEER_CONFIG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct conn;

#define PEER_CONFIG_PART_BYTES 6144

/* The lines that follow the file's values. */
enum peer_config_part {
	PEER_CONFIG_IMAGES,   /* vm_images.h */
	PEER_CONFIG_KEYS,     /* vm_key.h */
	PEER_CONFIG_PATHS,    /* paths.h */
	PEER_CONFIG_SETTINGS, /* vm_settings.h */
	PEER_CONFIG_PARTS
};

/* In struct env.  The texts are those of vm_config_values(), in printable ASCII. */
struct peer_config {
	char *own;  /* NULL: not read yet */
	char *peer; /* NULL: none has come on this connection */
	char part[PEER_CONFIG_PARTS][PEER_CONFIG_PART_BYTES];
	bool connected, sent;
	/* A frame has come, or the connection has ended.  May be NULL. */
	void (*changed)(void *ctx);
	void *ctx;
};

/* A connection begins, or has ended. */
void peer_config_reset(struct peer_config *p, bool connected);
/* This node's file has been read; "": it is invalid.  Other bytes than printable ASCII are
 * escaped, and a text that is too long for the frame is sent as "".  0 or -ENOMEM. */
int peer_config_set(struct peer_config *p, const char *values);
/* True: these lines are new. */
bool peer_config_set_part(struct peer_config *p, enum peer_config_part part, const char *lines);
/* Sends CONFIG if the peer's knowledge is out of date.  `c` may be NULL.  With a full send queue
 * the next call tries again. */
void peer_config_send(struct peer_config *p, struct conn *c);
/* A CONFIG frame.  0; -EBADMSG: it is malformed. */
int peer_config_receive(struct peer_config *p, const uint8_t *payload, size_t len);
void peer_config_free(struct peer_config *p);

#endif
