/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * peer_config.h - each node sends the other the values of its configuration file, for the status.
 *
 * Nothing is decided by them: the handshake compares what the running guest depends on.  The
 * digests of the read-only images (vm_images.h) and of the keys (vm_key.h) follow them in the same
 * frame.
 */
#ifndef REMUS_PEER_CONFIG_H
#define REMUS_PEER_CONFIG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct conn;

#define PEER_CONFIG_IMAGES_BYTES 1024
#define PEER_CONFIG_KEYS_BYTES 48

/* In struct env.  The texts are those of vm_config_values(), in printable ASCII. */
struct peer_config {
	char *own;  /* NULL: not read yet */
	char *peer; /* NULL: none has come on this connection */
	char images[PEER_CONFIG_IMAGES_BYTES];
	char keys[PEER_CONFIG_KEYS_BYTES];
	bool connected, sent;
	/* A frame has come.  May be NULL. */
	void (*changed)(void *ctx);
	void *ctx;
};

/* A connection begins, or has ended. */
void peer_config_reset(struct peer_config *p, bool connected);
/* This node's file has been read; "": it is invalid.  Other bytes than printable ASCII are
 * escaped, and a text that is too long counts as "".  0 or -ENOMEM. */
int peer_config_set(struct peer_config *p, const char *values);
/* True: these lines are new. */
bool peer_config_set_images(struct peer_config *p, const char *lines);
void peer_config_set_keys(struct peer_config *p, const char *line);
/* Sends CONFIG if the peer's knowledge is out of date.  `c` may be NULL.  With a full send queue
 * the next call tries again. */
void peer_config_send(struct peer_config *p, struct conn *c);
/* A CONFIG frame.  0; -EBADMSG: it is malformed. */
int peer_config_receive(struct peer_config *p, const uint8_t *payload, size_t len);
void peer_config_free(struct peer_config *p);

#endif
