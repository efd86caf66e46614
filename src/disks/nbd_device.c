/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nbd_device.c - see nbd_device.h.  After the protocol's specification (doc/proto.md of
 * NetworkBlockDevice/nbd) and drivers/block/nbd.c, the same in Linux 6.1 and 6.12.
 */
#include "nbd_device.h"

#include <errno.h>

#include "child_run.h"
#include "util.h"

#ifdef HAVE_LIBNL_ROUTE

#include <endian.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/genetlink.h>
#include <linux/nbd-netlink.h>
#include <linux/nbd.h>
#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "nbd_export.h"

#define ANSWER_S 10
/* From the end of a store to the next one: a guest that was kept may wait long. */
#define DEAD_S UINT64_C(86400)

/* ---- the kernel ---- */

struct talk {
	struct nl_sock *sock;
	int family;
	int error;
	bool done;  /* the kernel's last word on a question */
	int wanted; /* attribute of the answer before it */
	uint32_t value;
};

static int on_answer(struct nl_msg *m, void *ctx)
{
	struct talk *t = ctx;
	const struct nlattr *a = nlmsg_find_attr(nlmsg_hdr(m), GENL_HDRLEN, t->wanted);

	if (a != NULL)
		t->value = nla_len(a) == 2 ? nla_get_u16(a) : nla_get_u32(a);
	return NL_OK;
}

static int on_error(struct sockaddr_nl *from, struct nlmsgerr *e, void *ctx)
{
	(void)from;
	((struct talk *)ctx)->error = e->error;
	((struct talk *)ctx)->done = true;
	return NL_STOP;
}

static int on_ack(struct nl_msg *m, void *ctx)
{
	(void)m;
	((struct talk *)ctx)->done = true;
	return NL_STOP;
}

static struct nl_msg *question(int family, uint8_t cmd)
{
	const struct genlmsghdr head = { .cmd = cmd, .version = 1 };
	struct nl_msg *m = nlmsg_alloc();
	struct nlmsghdr *h = m == NULL ? NULL : nlmsg_put(m, NL_AUTO_PORT, NL_AUTO_SEQ,
							  family, GENL_HDRLEN,
							  NLM_F_REQUEST | NLM_F_ACK);

	if (h != NULL)
		memcpy(nlmsg_data(h), &head, sizeof(head));
	return m;
}

/* Frees it.  0 or -errno; the value of `wanted` in t->value. */
static int ask(struct talk *t, struct nl_msg *m, int wanted)
{
	int r;

	if (m == NULL)
		return -ENOMEM;
	t->error = 0;
	t->done = false;
	t->wanted = wanted;
	r = nl_send_auto(t->sock, m);
	while (r >= 0 && !t->done)
		r = nl_recvmsgs_default(t->sock);
	nlmsg_free(m);
	return t->error != 0 ? t->error : r < 0 ? -EIO : 0;
}

static int find_family(struct talk *t)
{
	struct nl_msg *m = question(GENL_ID_CTRL, CTRL_CMD_GETFAMILY);
	int rc;

	if (m != NULL)
		nla_put_string(m, CTRL_ATTR_FAMILY_NAME, NBD_GENL_FAMILY_NAME);
	rc = ask(t, m, CTRL_ATTR_FAMILY_ID);
	t->family = (int)t->value;
	return rc;
}

static void load_module(void)
{
	static const char *const argv[] = { "modprobe", "nbd", NULL };

	child_run(&(struct child_run){ .argv = argv });
}

static int begin(struct talk *t, char *err, size_t err_bytes)
{
	int rc = -ENOMEM;

	*t = (struct talk){ .sock = nl_socket_alloc() };
	if (t->sock != NULL)
		rc = nl_connect(t->sock, NETLINK_GENERIC) < 0 ? -EIO : 0;
	if (rc == 0) {
		nl_socket_modify_cb(t->sock, NL_CB_VALID, NL_CB_CUSTOM, on_answer, t);
		nl_socket_modify_cb(t->sock, NL_CB_ACK, NL_CB_CUSTOM, on_ack, t);
		nl_socket_modify_err_cb(t->sock, NL_CB_CUSTOM, on_error, t);
		rc = find_family(t);
	}
	if (rc == -ENOENT) {
		load_module();
		rc = find_family(t);
	}
	if (rc == 0)
		return 0;
	return set_err(err, err_bytes, rc, rc == -ENOENT ?
		       "the kernel module nbd is not loaded: run 'modprobe nbd', and add nbd to "
		       "/etc/modules-load.d/remus.conf" :
		       "cannot query the kernel's nbd driver: %s", strerror(-rc));
}

static void end(struct talk *t)
{
	if (t->sock != NULL)
		nl_socket_free(t->sock);
}

/* `index` < 0: a free device.  `name` keeps others' devices from being taken for ours. */
static int set_up(struct talk *t, uint8_t cmd, int index, const struct nbd_export *e,
		  const char *name)
{
	struct nl_msg *m = question(t->family, cmd);
	struct nlattr *all, *one;

	if (m == NULL)
		return -ENOMEM;
	if (index >= 0)
		nla_put_u32(m, NBD_ATTR_INDEX, (uint32_t)index);
	nla_put_u64(m, NBD_ATTR_SIZE_BYTES, e->bytes);
	nla_put_u64(m, NBD_ATTR_BLOCK_SIZE_BYTES, 512);
	nla_put_u64(m, NBD_ATTR_SERVER_FLAGS, e->flags);
	nla_put_u64(m, NBD_ATTR_DEAD_CONN_TIMEOUT, DEAD_S);
	nla_put_string(m, NBD_ATTR_BACKEND_IDENTIFIER, name);
	all = nla_nest_start(m, NBD_ATTR_SOCKETS);
	one = all != NULL ? nla_nest_start(m, NBD_SOCK_ITEM) : NULL;
	if (one == NULL || nla_put_u32(m, NBD_SOCK_FD, (uint32_t)e->fd) < 0) {
		nlmsg_free(m);
		return -ENOMEM;
	}
	nla_nest_end(m, one);
	nla_nest_end(m, all);
	return ask(t, m, NBD_ATTR_INDEX);
}

static int index_of(const char *link)
{
	char path[64] = "";
	ssize_t n = readlink(link, path, sizeof(path) - 1);
	int index;

	return n > 0 && sscanf(path, "/dev/nbd%d", &index) == 1 ? index : -1;
}

/* ---- both ---- */

static int reconnect(struct talk *t, int index, const struct nbd_export *e, const char *name)
{
	return index < 0 ? -ENODEV : set_up(t, NBD_CMD_RECONFIGURE, index, e, name);
}

static int connect_new(struct talk *t, const struct nbd_export *e, const char *link)
{
	char path[64];
	int rc = set_up(t, NBD_CMD_CONNECT, -1, e, link);

	if (rc < 0)
		return rc;
	snprintf(path, sizeof(path), "/dev/nbd%" PRIu32, t->value);
	unlink(link);
	return symlink(path, link) < 0 ? -errno : 0;
}

int nbd_device_attach(const char *socket, const char *export, const char *link, char *err,
		      size_t err_bytes)
{
	struct nbd_export e;
	struct talk t;
	int rc = nbd_export_open(socket, export, ANSWER_S, &e);

	if (rc < 0)
		return set_err(err, err_bytes, rc, "%s of %s: %s", export, socket,
			       strerror(-rc));
	rc = begin(&t, err, err_bytes);
	if (rc == 0 && reconnect(&t, index_of(link), &e, link) < 0) {
		rc = connect_new(&t, &e, link);
		if (rc < 0)
			set_err(err, err_bytes, rc, "cannot create a block device for %s: %s",
				export,
				strerror(-rc));
	}
	end(&t);
	close(e.fd);
	return rc;
}

static int disconnect(struct talk *t, int index)
{
	struct nl_msg *m = question(t->family, NBD_CMD_DISCONNECT);

	if (m != nullptr && nla_put_u32(m, NBD_ATTR_INDEX, (uint32_t)index) < 0) {
		nlmsg_free(m);
		return -ENOMEM;
	}
	return ask(t, m, 0);
}

int nbd_device_detach(const char *link)
{
	int index = index_of(link), rc = 0;
	struct talk t;
	char err[200];

	if (index >= 0) {
		rc = begin(&t, err, sizeof(err));
		if (rc == 0)
			rc = disconnect(&t, index);
		end(&t);
	}
	/* The link lets the next store take the device over.  There is no device without the
	 * driver (ENOENT), or with an index that nbd_genl_disconnect() does not know (EINVAL). */
	if (rc < 0 && rc != -ENOENT && rc != -EINVAL)
		return rc;
	unlink(link);
	return 0;
}

#else

int nbd_device_attach(const char *socket, const char *export, const char *link, char *err,
		      size_t err_bytes)
{
	(void)socket;
	(void)export;
	(void)link;
	return set_err(err, err_bytes, -ENOSYS, "this remusd was built without libnl");
}

int nbd_device_detach(const char *link)
{
	(void)link;
	return 0;
}

#endif
