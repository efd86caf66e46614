/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node_link.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "config_value.h"
#include "tls_apart.h"
#include "util.h"

#define MAGIC "remus-node 1\n"
#define NEVER UINT64_MAX

struct greeting_bytes {
	char magic[sizeof(MAGIC)];
	uint8_t key; /* enum node_key_kind */
	char vm[VM_NAME_MAX + 1];
};

struct node_link {
	struct tls_apart *tls;
};

static uint64_t deadline_in(int timeout_ms)
{
	return timeout_ms < 0 ? NEVER : now_mono_ns() + (uint64_t)timeout_ms * NS_PER_MS;
}

static int wait_for(int fd, short events, uint64_t deadline, char *err, size_t err_bytes)
{
	struct pollfd p = { .fd = fd, .events = events };
	uint64_t now;

	while ((now = now_mono_ns()) < deadline) {
		int n = poll(&p, 1,
			     deadline == NEVER ? -1 : (int)((deadline - now) / NS_PER_MS) + 1);

		if (n > 0)
			return 0;
		if (n < 0 && errno != EINTR)
			return set_err(err, err_bytes, -EIO, "poll: %s", strerror(errno));
	}
	return set_err(err, err_bytes, -ETIMEDOUT, "timed out");
}

/* A host that dies holding a lock is noticed after 15 s (tcp(7)). */
static int tune(int fd)
{
	static const struct {
		int level, name, value;
	} options[] = {
		{ SOL_SOCKET, SO_KEEPALIVE, 1 },	  { IPPROTO_TCP, TCP_KEEPIDLE, 3 },
		{ IPPROTO_TCP, TCP_KEEPINTVL, 3 },	  { IPPROTO_TCP, TCP_NODELAY, 1 },
		{ IPPROTO_TCP, TCP_USER_TIMEOUT, 15000 },
	};

	for (size_t i = 0; i < ARRAY_LEN(options); i++)
		if (setsockopt(fd, options[i].level, options[i].name, &options[i].value,
			       sizeof(int)) < 0)
			return -errno;
	return 0;
}

static int start_tls(struct node_link **out, struct apart *apart, enum tls_side side, int fd,
		     const char *vm, const struct node_key *key, uint64_t deadline, char *err,
		     size_t err_bytes)
{
	struct node_link *l = calloc(1, sizeof(*l));
	int rc = l == NULL ? -ENOMEM : tune(fd);
	char identity[VM_NAME_MAX + 16];

	if (rc < 0) {
		free(l);
		return set_err(err, err_bytes, rc, "%s", strerror(-rc));
	}
	/* Not remusd's identity, so that neither can be made to talk to the other. */
	snprintf(identity, sizeof(identity), "remus-node/%s", vm);
	rc = tls_apart_create(&l->tls, apart, 1, side, fd, identity, key->data, key->bytes, err,
			      err_bytes);
	while (rc == 0 && (rc = tls_apart_handshake(l->tls, err, err_bytes)) == -EAGAIN)
		rc = wait_for(tls_apart_fd(l->tls), POLLIN, deadline, err, err_bytes);
	if (rc < 0)
		node_link_close(l);
	else
		*out = l;
	return rc;
}

static int connect_to(int fd, const struct vm_node *node, uint64_t deadline, char *err,
		      size_t err_bytes)
{
	struct sockaddr_storage to = node->addr;
	socklen_t bytes = sizeof(int);
	int error = 0;

	if (to.ss_family == AF_INET)
		((struct sockaddr_in *)&to)->sin_port = htons(NODE_PORT);
	else
		((struct sockaddr_in6 *)&to)->sin6_port = htons(NODE_PORT);
	if (connect(fd, (struct sockaddr *)&to, node->addr_bytes) < 0)
		error = errno;
	if (error == EINPROGRESS) {
		int rc = wait_for(fd, POLLOUT, deadline, err, err_bytes);

		if (rc < 0)
			return rc;
		if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &bytes) < 0)
			error = errno;
	}
	if (error == 0)
		return 0;
	/* A firewall's EACCES is not about the key. */
	return set_err(err, err_bytes, error == EACCES ? -EPERM : -error, "%s", strerror(error));
}

int node_link_connect(struct node_link **out, struct apart *apart, const struct vm_node *node,
		      const struct node_greeting *g, const struct node_key *key, int timeout_ms,
		      char *err, size_t err_bytes)
{
	int rc, fd = socket(node->addr.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct greeting_bytes b = { .magic = MAGIC, .key = (uint8_t)g->key };
	uint64_t deadline = deadline_in(timeout_ms);

	if (fd < 0)
		return set_err(err, err_bytes, -EIO, "socket: %s", strerror(errno));
	snprintf(b.vm, sizeof(b.vm), "%s", g->vm);
	rc = connect_to(fd, node, deadline, err, err_bytes);
	if (rc == 0) {
		if (send(fd, &b, sizeof(b), MSG_NOSIGNAL) != sizeof(b))
			rc = set_err(err, err_bytes, -ECONNRESET, "the connection was closed");
		else
			rc = start_tls(out, apart, TLS_CLIENT, fd, g->vm, key, deadline, err,
				       err_bytes);
		if (rc < 0 && rc != -EACCES && rc != -ETIMEDOUT)
			rc = -EBUSY;
	}
	close(fd);
	return rc;
}

int node_link_greeting(int fd, struct node_greeting *g, int timeout_ms, char *err, size_t err_bytes)
{
	uint64_t deadline = deadline_in(timeout_ms);
	struct greeting_bytes b;

	for (size_t got = 0; got < sizeof(b);) {
		int rc = wait_for(fd, POLLIN, deadline, err, err_bytes);
		ssize_t n;

		if (rc < 0)
			return rc;
		n = recv(fd, (char *)&b + got, sizeof(b) - got, 0);
		if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
			return set_err(err, err_bytes, -ECONNRESET, "the connection was closed");
		got += n > 0 ? (size_t)n : 0;
	}
	if (memcmp(b.magic, MAGIC, sizeof(MAGIC)) != 0 || b.vm[VM_NAME_MAX] != '\0' ||
	    !vm_name_ok(b.vm))
		return set_err(err, err_bytes, -EBADMSG, "the client is not remusctl");
	memcpy(g->vm, b.vm, sizeof(g->vm));
	g->key = b.key <= NODE_KEY_CLUSTER ? (enum node_key_kind)b.key : NODE_KEY_SECOND;
	return 0;
}

int node_link_accept(struct node_link **out, struct apart *apart, int fd, const char *vm,
		     const struct node_key *key, int timeout_ms, char *err, size_t err_bytes)
{
	return start_tls(out, apart, TLS_SERVER, fd, vm, key, deadline_in(timeout_ms), err,
			 err_bytes);
}

static int transfer(struct node_link *l, short direction, void *data, size_t bytes,
		    uint64_t deadline, char *err, size_t err_bytes)
{
	for (size_t done = 0; done < bytes;) {
		char *at = (char *)data + done;
		ssize_t n = direction == POLLOUT ?
				    tls_apart_send(l->tls, at, bytes - done, err, err_bytes) :
				    tls_apart_recv(l->tls, at, bytes - done, err, err_bytes);

		if (n == 0)
			return set_err(err, err_bytes, -ESHUTDOWN, "the connection was closed");
		if (n == -EAGAIN)
			n = wait_for(tls_apart_fd(l->tls), direction, deadline, err, err_bytes);
		if (n < 0)
			return (int)n;
		done += (size_t)n;
	}
	return 0;
}

int node_link_send(struct node_link *l, const json_t *message, int timeout_ms, char *err,
		   size_t err_bytes)
{
	uint64_t deadline = deadline_in(timeout_ms);
	char *text = json_dumps(message, JSON_COMPACT);
	uint32_t length;
	int rc;

	if (text == NULL)
		return set_err(err, err_bytes, -ENOMEM, "cannot encode a message");
	length = htonl((uint32_t)strlen(text));
	rc = transfer(l, POLLOUT, &length, sizeof(length), deadline, err, err_bytes);
	if (rc == 0)
		rc = transfer(l, POLLOUT, text, strlen(text), deadline, err, err_bytes);
	free(text);
	return rc;
}

int node_link_receive(struct node_link *l, json_t **message, int timeout_ms, char *err,
		      size_t err_bytes)
{
	uint64_t deadline = deadline_in(timeout_ms);
	uint32_t length = 0;
	int rc = transfer(l, POLLIN, &length, sizeof(length), deadline, err, err_bytes);
	char *text;

	*message = NULL;
	if (rc < 0)
		return rc;
	length = ntohl(length);
	if (length == 0 || length > NODE_MESSAGE_MAX)
		return set_err(err, err_bytes, -EBADMSG, "invalid message length: %u bytes",
			       length);
	text = malloc(length);
	if (text == NULL)
		return set_err(err, err_bytes, -ENOMEM, "out of memory");
	rc = transfer(l, POLLIN, text, length, deadline, err, err_bytes);
	if (rc == 0)
		*message = json_loadb(text, length, JSON_REJECT_DUPLICATES, NULL);
	free(text);
	if (rc < 0 || json_is_object(*message))
		return rc;
	json_decref(*message);
	*message = NULL;
	return set_err(err, err_bytes, -EBADMSG, "a message is not a JSON object");
}

void node_link_close(struct node_link *l)
{
	if (l == NULL)
		return;
	if (l->tls != NULL)
		tls_apart_bye(l->tls);
	tls_apart_destroy(l->tls);
	free(l);
}
