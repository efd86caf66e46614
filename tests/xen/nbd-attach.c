/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * nbd-attach ADDRESS - in the test guest, /dev/nbd0 becomes 16 MiB of an old-style NBD server (nbdkit -o).
 *
 * By netlink: a process that waits in the ioctl NBD_DO_IT disconnects when the guest suspends.
 */
#include <arpa/inet.h>
#include <linux/genetlink.h>
#include <linux/nbd-netlink.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define NBD_PORT 10809
#define GREETING_BYTES 152

struct number {
	struct nlattr head;
	uint32_t value;
};

struct message {
	struct nlmsghdr head;
	struct genlmsghdr generic;
	struct nlattr name_head;
	char name[4];
	struct number id; /* of the reply, as ctrl_fill_info() in genetlink.c orders them */
};

struct connect {
	struct nlmsghdr head;
	struct genlmsghdr generic;
	struct nlattr size_head;
	uint64_t size;
	struct nlattr sockets, item;
	struct number fd;
};

static bool ask(int netlink, const struct nlmsghdr *request, struct message *reply)
{
	return send(netlink, request, request->nlmsg_len, 0) > 0 &&
	       recv(netlink, reply, sizeof(*reply), 0) > 0 && reply->head.nlmsg_type != NLMSG_ERROR;
}

static bool attach(int server)
{
	int netlink = socket(AF_NETLINK, SOCK_RAW, NETLINK_GENERIC);
	struct message family = {
		.head = { offsetof(struct message, id), GENL_ID_CTRL, NLM_F_REQUEST, 0, 0 },
		.generic.cmd = CTRL_CMD_GETFAMILY,
		.name_head = { NLA_HDRLEN + 4, CTRL_ATTR_FAMILY_NAME },
		.name = "nbd",
	};
	struct connect c = {
		.head = { sizeof(c), 0, NLM_F_REQUEST, 0, 0 },
		.generic.cmd = NBD_CMD_CONNECT,
		.size_head = { NLA_HDRLEN + 8, NBD_ATTR_SIZE_BYTES },
		.size = 16 << 20,
		.sockets = { 3 * NLA_HDRLEN + 4, NBD_ATTR_SOCKETS },
		.item = { 2 * NLA_HDRLEN + 4, NBD_SOCK_ITEM },
		.fd = { { NLA_HDRLEN + 4, NBD_SOCK_FD }, (uint32_t)server },
	};

	if (!ask(netlink, &family.head, &family))
		return false;
	c.head.nlmsg_type = (uint16_t)family.id.value;
	return ask(netlink, &c.head, &family);
}

int main(int argc, char **argv)
{
	struct sockaddr_in to = { .sin_family = AF_INET, .sin_port = htons(NBD_PORT) };
	int server = socket(AF_INET, SOCK_STREAM, 0);
	char greeting[GREETING_BYTES];

	if (argc == 2 && inet_pton(AF_INET, argv[1], &to.sin_addr) == 1 &&
	    connect(server, (struct sockaddr *)&to, sizeof(to)) == 0 &&
	    recv(server, greeting, sizeof(greeting), MSG_WAITALL) == sizeof(greeting) &&
	    attach(server))
		return 0;
	perror("nbd-attach");
	return 1;
}
