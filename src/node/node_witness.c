/* SPDX-License-Identifier: GPL-2.0-or-later */
/* node_witness.c - see node_witness.h. */
#include "node_witness.h"

#include <errno.h>
#include <sys/wait.h>

#include <qb/qblog.h>

#include "child_run.h"
#include "node_files.h"
#include "util.h"

int node_witness_start(char *err, size_t err_bytes)
{
	static const char *const argv[] = { "remus-witness", "--node", NULL };
	char text[512];
	const struct child_run run = { .argv = argv,
				       .in = CHILD_NULL,
				       .out = CHILD_CAPTURE,
				       .err = CHILD_CAPTURE,
				       .text = text,
				       .text_bytes = sizeof(text),
				       .timeout_ms = 10000 };
	int rc = child_run(&run);

	if (rc == 0)
		return 0;
	if (rc == -ENOENT || (rc > 0 && WEXITSTATUS(rc) == CHILD_NOT_FOUND))
		return set_err(
			err, err_bytes, -ENOENT,
			"cannot start this node's witness: install the package remus-witness");
	return set_err(err, err_bytes, -EIO, "cannot start this node's witness: %.*s",
		       rc < 0 ? 100 : (int)strcspn(text, "\n"), rc < 0 ? strerror(-rc) : text);
}

static bool needs_it(void *ctx, const struct vm_config *cfg)
{
	(void)ctx;
	return cfg != NULL && cfg->node_witnesses;
}

void node_witness_start_for(const char *config_dir)
{
	struct node_files files;
	char err[1024];

	node_files_init(&files, config_dir, "");
	if (node_files_others(&files, needs_it, NULL) && node_witness_start(err, sizeof(err)) < 0)
		qb_log(LOG_ERR, "%s", err);
}
