/* SPDX-License-Identifier: GPL-2.0-or-later */
/* remus-agent.c - the program behind agents/vm. */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent_host.h"

int main(int argc, char **argv)
{
	char name[HOST_NAME_MAX + 1] = "";
	struct agent_call call = { .host = name };
	struct agent_host host;
	int code;

	if (argc < 3 || argv[1][0] != '/') {
		fputs("usage: remus-agent /PATH/OF/vm ACTION; only ocf:remus:vm runs this\n",
		      stderr);
		return OCF_ERR_UNIMPLEMENTED;
	}
	if (gethostname(name, sizeof(name) - 1) < 0 || setenv("LC_ALL", "C", 1) < 0)
		return AGENT_EXIT_UNABLE;
	call.script = argv[1];
	call.action = argv[2];
	call.argument = argc > 3 ? argv[3] : "";
	call.env = environ;
	agent_host_open(&host);
	code = agent_run(&agent_host_ops, &host, &call);
	agent_host_close(&host);
	return code;
}
