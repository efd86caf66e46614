/* SPDX-License-Identifier: GPL-2.0-or-later */
/* conn_priv.h - what conn.c, conn_io.c and conn_listen.c share. */
#ifndef REMUS_CONN_PRIV_H
#define REMUS_CONN_PRIV_H

#include "backlog.h"
#include "conn.h"
#include "channel.h"
#include "loop.h"
#include "peer_host.h"
#include "ring.h"

#define CONN_WHY_MAX 384
#define CONN_PEER_MAX 80
#define CONN_FRAME_MAX (WIRE_PAYLOAD_MAX + WIRE_HEADER_BYTES)

enum conn_state { CONNECTING = 0, HANDSHAKE, UP, DEAD };

struct conn {
	enum conn_state state;
	unsigned int holds;
	qb_loop_t *loop;
	int fd;
	struct loop_watch watch;
	struct channel channel;
	struct redial *redial; /* for other_psk; NULL: there is none, or it has been tried */
	const struct conn_ops *ops;
	void *ctx;
	struct conn_listener *listener; /* accepted, and not UP yet */
	uint32_t heartbeat_ms, timeout_ms;
	struct loop_timer timer, kick, drain;
	uint64_t began_ns;    /* of connect and handshake */
	uint64_t received_ns; /* when anything came last */
	uint64_t probed_ns;   /* when the last heartbeat was sent */
	uint64_t beat_ns, grace_ns; /* the last heartbeat; the peer has so much longer to probe first */
	uint64_t awake_boot_ns; /* the same, on a clock that a suspended host
				   does not stop */
	uint32_t stall_ms;
	conn_silence_fn *on_silence; /* NULL: nobody watches */
	void *silence_ctx;
	bool is_silent; /* as it was told last */
	struct peer_host host;
	uint64_t woke_ns;	/* from a stall; 0: the peer has answered since */
	bool slept;	      /* longer than timeout_ms, once */
	uint64_t unanswered;  /* sent_ns of a heartbeat; 0: none */
	bool room_wanted;
	int send_rc; /* a write failed; see conn_io.c */
	char send_why[CONN_WHY_MAX];
	struct ring out;
	struct backlog backlog;
	uint8_t *in; /* CONN_FRAME_MAX bytes, of which in_bytes are filled */
	size_t in_bytes;
	size_t in_at; /* delivered before a rest */
	bool rests; /* whole frames may be left in `in`: conn_rest() */
	bool again; /* the first of them was handed out before */
	bool waits; /* and comes again after conn_go_on() */
	uint64_t hung_up_ns; /* when the peer did, during a wait; 0: it has not */
	struct conn_stats stats;
	char peer[CONN_PEER_MAX];
};

/* ---- conn.c ---- */

/* The end, found out in the loop: everything but the memory is given back, and
 * the owner hears down() (or the listener, of a conn that never came up). */
void conn_end(struct conn *c, int rc, const char *what);
/* The same without a word to anybody. */
void conn_tear_down(struct conn *c);
/* Make the poll fit the state and the queue. */
void conn_poll(struct conn *c);
/* Come back to receiving and to room() from the loop, soon. */
void conn_kick(struct conn *c);
void conn_arm_timer(struct conn *c);

/* ---- conn_io.c; all but the last in state UP ---- */

void conn_send_some(struct conn *c);
void conn_receive_some(struct conn *c);
void conn_send_probe(struct conn *c);
void conn_offer_room(struct conn *c);
/* Send what the kernel takes now, say goodbye, tear down. */
void conn_close_gently(struct conn *c);

/* ---- conn_listen.c and its way to conn.c ---- */

/* "192.0.2.1:7070", "[2001:db8::1]:7070". */
void conn_addr_to_str(char out[CONN_PEER_MAX], const struct sockaddr *addr,
		      socklen_t addr_bytes);

/* An accepted socket begins its handshake.  Takes `fd`, also on failure.
 * `listener` is told by conn_listener_drop() when the conn has left its
 * handshake, one way or the other.  0, or -errno with a line in `err`. */
int conn_accepted(struct conn **out, const struct conn_params *p, int fd,
		  const char *peer, struct conn_listener *listener, char *err,
		  size_t err_bytes);

/* `why` is NULL when the handshake went well. */
void conn_listener_drop(struct conn_listener *l, struct conn *c,
			const char *why);

#endif
