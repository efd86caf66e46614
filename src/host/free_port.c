/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "free_port.h"

#include <netinet/in.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "config_file.h"
#include "config_names.h"
#include "config_quote.h"
#include "config_value.h"
#include "witness_list.h"

#define PORTS 1000

struct used {
	bool port[PORTS]; /* from VM_PORT_DEFAULT on */
};

static int look(void *ctx, char *key, char *value)
{
	struct used *u = ctx;
	const char *address;
	struct vm_node n;
	unsigned int port;

	if (strcasecmp(key, "node") != 0 || config_word(&value) == NULL)
		return 0;
	address = config_word(&value);
	if (address == NULL || parse_address(address, &n) < 0)
		return 0;
	port = ntohs(n.addr.ss_family == AF_INET6 ?
		     ((struct sockaddr_in6 *)(void *)&n.addr)->sin6_port :
		     ((struct sockaddr_in *)(void *)&n.addr)->sin_port);
	if (port >= VM_PORT_DEFAULT && port < VM_PORT_DEFAULT + PORTS)
		u->port[port - VM_PORT_DEFAULT] = true;
	return 0;
}

unsigned int free_port(const char *dir, const char *name, unsigned int first)
{
	struct used u = { .port[WITNESS_PORT_DEFAULT - VM_PORT_DEFAULT] = true };
	unsigned int line, i = first > VM_PORT_DEFAULT ? first - VM_PORT_DEFAULT : 0;
	char path[4096], why[256];
	CONFIG_NAMES(names, dir);

	for (int k = 0; k < names.n; k++) {
		if (strcmp(names.of[k]->d_name, name) == 0)
			continue;
		snprintf(path, sizeof(path), "%s/%s.conf", dir, names.of[k]->d_name);
		if (config_file_read(path, &line, look, &u, why, sizeof(why)) < 0)
			fprintf(stderr, "%s:%u: %s; compare its port with that of %s\n", path, line,
				why, name);
	}
	while (i < PORTS && u.port[i])
		i++;
	return VM_PORT_DEFAULT + i;
}
