/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * port_owner.c - see port_owner.h.  proc(5) has the form of /proc/net/tcp: the
 * address in hexadecimal digits, 32 bits at a time in the order of this host,
 * then the port; state 0A is LISTEN.
 *
 * Only read, never tried: binding the port to see whether it is free could keep
 * it from a remusd that starts at that moment.
 */
#include "port_owner.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "process_state.h"
#include "read_file.h"

#define LISTEN 0x0a

struct listener {
	uint32_t words[4]; /* of the address; v4 has one */
	unsigned int nwords, port;
	unsigned long inode;
};

static bool parse_line(const char *line, unsigned int nwords, struct listener *l)
{
	char address[33];
	unsigned int state;

	if (sscanf(line, " %*u: %32[0-9A-F]:%x %*s %x %*s %*s %*s %*u %*u %lu",
		   address, &l->port, &state, &l->inode) != 4 ||
	    state != LISTEN || strlen(address) != 8 * nwords)
		return false;
	l->nwords = nwords;
	for (unsigned int i = 0; i < nwords; i++)
		if (sscanf(address + 8 * i, "%8x", &l->words[i]) != 1)
			return false;
	return true;
}

static bool is_any(const struct listener *l)
{
	for (unsigned int i = 0; i < l->nwords; i++)
		if (l->words[i] != 0)
			return false;
	return true;
}

static bool takes(const struct listener *l, const struct sockaddr_storage *addr)
{
	const struct sockaddr_in *in4 = (const void *)addr;
	const struct sockaddr_in6 *in6 = (const void *)addr;
	bool v6 = addr->ss_family == AF_INET6;

	if (l->port != ntohs(v6 ? in6->sin6_port : in4->sin_port))
		return false;
	/* All of IPv6's addresses have IPv4's among them, as a rule. */
	if (is_any(l))
		return l->nwords == 4 || !v6;
	if (l->nwords != (v6 ? 4 : 1))
		return false;
	return v6 ? memcmp(l->words, &in6->sin6_addr, 16) == 0
		  : l->words[0] == in4->sin_addr.s_addr;
}

/* The socket's number, or 0. */
static unsigned long find_listener(const char *path, unsigned int nwords,
				   const struct sockaddr_storage *addr)
{
	struct file_lines f = file_lines_open("%s", path);
	unsigned long inode = 0;
	struct listener l;

	while (inode == 0 && file_lines_next(&f))
		if (parse_line(f.line, nwords, &l) && takes(&l, addr))
			inode = l.inode;
	file_lines_close(&f);
	return inode;
}

static bool has_socket(pid_t pid, const char *want)
{
	char path[32], link[64];
	struct dirent *e;
	bool found = false;
	DIR *d;

	snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
	d = opendir(path);
	while (d != NULL && !found && (e = readdir(d)) != NULL) {
		ssize_t n = readlinkat(dirfd(d), e->d_name, link,
				       sizeof(link) - 1);

		link[n < 0 ? 0 : n] = '\0';
		found = strcmp(link, want) == 0;
	}
	if (d != NULL)
		closedir(d);
	return found;
}

static void find_process(unsigned long inode, pid_t *pid, char *name,
			 size_t name_bytes)
{
	DIR_AUTO DIR *d = opendir("/proc");
	char want[64];

	if (d == NULL)
		return;
	snprintf(want, sizeof(want), "socket:[%lu]", inode);
	do
		*pid = process_next(d);
	while (*pid != 0 && !has_socket(*pid, want));
	if (*pid != 0 && read_file_start(name, name_bytes, "/proc/%d/comm", (int)*pid) > 0)
		name[strcspn(name, "\n")] = '\0';
}

int port_owner(const struct sockaddr_storage *addr, pid_t *pid, char *name,
	       size_t name_bytes)
{
	unsigned long inode = find_listener("/proc/net/tcp", 1, addr);

	*pid = 0;
	name[0] = '\0';
	if (inode == 0)
		inode = find_listener("/proc/net/tcp6", 4, addr);
	if (inode == 0)
		return 0;
	find_process(inode, pid, name, name_bytes);
	return 1;
}
