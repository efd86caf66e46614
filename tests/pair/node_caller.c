/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_caller ADDRESS VM [KEY_FILE] - sends each line of stdin to remus-node, and prints the reply.
 * Without KEY_FILE it uses the cluster's key. */
#include <stdio.h>

#include "cluster_key.h"
#include "config_value.h"
#include "key_file.h"
#include "node/node_link.h"

#define WAIT_MS 60000

static int call(struct node_link *link, const char *line, char *err, size_t err_bytes)
{
	json_t *request = json_loads(line, 0, NULL), *reply = NULL;
	int rc = node_link_send(link, request, WAIT_MS, err, err_bytes);

	if (rc == 0)
		rc = node_link_receive(link, &reply, WAIT_MS, err, err_bytes);
	if (rc == 0 && json_dumpf(reply, stdout, 0) == 0)
		putchar('\n');
	json_decref(request);
	json_decref(reply);
	return rc;
}

int main(int argc, char **argv)
{
	static char line[65536];
	struct node_greeting g = { .key = NODE_KEY_FIRST };
	struct node_link *link = NULL;
	struct apart *apart = NULL;
	struct node_key key;
	struct vm_node node;
	char err[512] = "";
	int rc;

	if (argc < 3 || argc > 4 || parse_address(argv[1], &node) < 0)
		return 2;
	snprintf(g.vm, sizeof(g.vm), "%s", argv[2]);
	rc = apart_new(&apart, "tls", err, sizeof(err));
	if (rc == 0 && argc == 4) {
		rc = key_file_read(argv[3], key.data, &key.bytes, err, sizeof(err));
	} else if (rc == 0) {
		g.key = NODE_KEY_CLUSTER;
		rc = cluster_key(NULL, key.data, &key.bytes, err, sizeof(err));
	}
	if (rc == 0)
		rc = node_link_connect(&link, apart, &node, &g, &key, WAIT_MS, err, sizeof(err));
	while (rc == 0 && fgets(line, sizeof(line), stdin) != NULL)
		rc = call(link, line, err, sizeof(err));
	node_link_close(link);
	apart_free(apart);
	if (rc < 0)
		puts(err);
	return rc < 0;
}
