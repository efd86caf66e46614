/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * ipc_qb.c - the door through libqb's IPC (ipc_priv.h).
 *
 * QB_IPC_SOCKET sends by sockets, and yet libqb makes a directory and a page of
 * flow control in /dev/shm for each connection (qb_ipcs_us_connect() in its
 * lib/ipc_socket.c, 2.0.0 to 2.0.9), hence the other door.  Its poll handlers
 * carry no context, hence the one static loop: a process has one server.
 */
#include <errno.h>
#include <qb/qbdefs.h>
#include <qb/qbipcs.h>
#include <qb/qblog.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "ipc_name.h"
#include "ipc_priv.h"

struct ipc_qb {
	qb_ipcs_service_t *service;
};

static qb_loop_t *the_loop;

static int32_t job_add(enum qb_loop_priority p, void *data,
		       qb_loop_job_dispatch_fn fn)
{
	return qb_loop_job_add(the_loop, p, data, fn);
}

static int32_t dispatch_add(enum qb_loop_priority p, int32_t fd, int32_t events,
			    void *data, qb_ipcs_dispatch_fn_t fn)
{
	return qb_loop_poll_add(the_loop, p, fd, events, data, fn);
}

static int32_t dispatch_mod(enum qb_loop_priority p, int32_t fd, int32_t events,
			    void *data, qb_ipcs_dispatch_fn_t fn)
{
	return qb_loop_poll_mod(the_loop, p, fd, events, data, fn);
}

static int32_t dispatch_del(int32_t fd)
{
	return qb_loop_poll_del(the_loop, fd);
}

static int32_t on_accept(qb_ipcs_connection_t *c, uid_t uid, gid_t gid)
{
	const struct ipc_server *s = qb_ipcs_connection_service_context_get(c);

	if (!ipc_may_connect(s, uid, gid))
		return -EACCES;
	/* (uid_t)-1: the owner of the connection's files stays who we are. */
	if (uid != 0 && uid != geteuid())
		qb_ipcs_connection_auth_set(c, (uid_t)-1, ipc_group(s),
					    S_IRUSR | S_IWUSR | S_IRGRP |
						    S_IWGRP);
	return 0;
}

static void qb_send(void *conn, const struct iovec iov[2])
{
	ssize_t r = qb_ipcs_response_sendv(conn, iov, 2);

	if (r < 0)
		qb_log(LOG_WARNING, "ipc: cannot send a reply: %s",
		       strerror((int)-r));
}

static void qb_release(void *conn)
{
	qb_ipcs_connection_unref(conn);
}

static const struct ipc_door door = { .send = qb_send, .release = qb_release };

/* `size` is what the client's header claims; the buffer holds more than
 * IPC_REQUEST_MAX (see ipc_qb_open()), so ipc_got()'s check is the bound. */
static int32_t on_message(qb_ipcs_connection_t *c, void *data, size_t size)
{
	int rc;

	qb_ipcs_connection_ref(c);
	rc = ipc_got(qb_ipcs_connection_service_context_get(c), &door, c, data,
		     size);
	if (rc < 0)
		qb_ipcs_connection_unref(c);
	return rc;
}

static void on_created(qb_ipcs_connection_t *c)
{
	(void)c;
}

static int32_t on_closed(qb_ipcs_connection_t *c)
{
	ipc_gone(qb_ipcs_connection_service_context_get(c), c);
	return 0;
}

static void on_destroyed(qb_ipcs_connection_t *c)
{
	(void)c;
}

int ipc_qb_open(struct ipc_qb **out, struct ipc_server *s, qb_loop_t *loop,
		const char *vm)
{
	static struct qb_ipcs_service_handlers handlers = {
		.connection_accept = on_accept,
		.connection_created = on_created,
		.msg_process = on_message,
		.connection_closed = on_closed,
		.connection_destroyed = on_destroyed,
	};
	static struct qb_ipcs_poll_handlers poll = {
		.job_add = job_add,
		.dispatch_add = dispatch_add,
		.dispatch_mod = dispatch_mod,
		.dispatch_del = dispatch_del,
	};
	struct ipc_qb *q = calloc(1, sizeof(*q));
	char name[IPC_NAME_BYTES];
	int rc;

	if (q == NULL)
		return -ENOMEM;
	the_loop = loop;
	ipc_service_name(name, vm);
	q->service = qb_ipcs_create(name, 0, QB_IPC_SOCKET, &handlers);
	if (q->service == NULL) {
		free(q);
		return -ENOMEM;
	}
	qb_ipcs_poll_handlers_set(q->service, &poll);
	qb_ipcs_service_context_set(q->service, s);
	qb_ipcs_enforce_buffer_size(q->service, IPC_BUFFER_BYTES);
	rc = qb_ipcs_run(q->service);
	if (rc < 0) {
		free(q); /* libqb has freed the service */
		return rc;
	}
	*out = q;
	return 0;
}

void ipc_qb_close(struct ipc_qb *q)
{
	if (q == NULL)
		return;
	qb_ipcs_destroy(q->service);
	free(q);
}
