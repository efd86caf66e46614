/* SPDX-License-Identifier: GPL-2.0-or-later */
/* site_work.h - between the files of `remusctl site setup`.  An int is 0, or -errno with a line in w->err. */
#ifndef REMUS_SITE_WORK_H
#define REMUS_SITE_WORK_H

#include "command/message.h"
#include "site.h"
#include "util.h"

struct site_host {
	const char *name;
	const char *reach; /* for ssh; NULL: it is this host */
	/* These are known only for a host that is to join. */
	json_t *addresses; /* as in site_links.h */
	bool is_blank;	   /* it is in no cluster, or in the empty one of Debian's package */
};

struct site_work {
	const struct ctl *ctl;
	const struct site_args *args;
	struct cluster cluster; /* has the pool of all texts */
	struct corosync_nodes corosync;
	struct site_host self;
	struct site_host node[COROSYNC_NODES_MAX]; /* as the cluster is to be */
	unsigned int nodes;
	bool is_imagined; /* a dry run, whose cluster does not exist yet */
	bool has_tokens;  /* pcs reaches all nodes */
	char err[2048];
};

#define W_ERR(w) (w)->err, sizeof((w)->err)
#define W_FAIL(w, ...) set_err(W_ERR(w), -EIO, __VA_ARGS__)
#define W_TEXT(w, ...) pool_format(&(w)->cluster.cib.pool, __VA_ARGS__)
#define EACH_NODE(h, w) \
	for (struct site_host * (h) = (w)->node; (h) < (w)->node + (w)->nodes; (h)++)

/* ---- site_hosts.c.  A command is a line for sh, of checked names and addresses. ---- */

/* Of NAME, or NAME=ADDRESS. */
int site_host_read(struct site_work *w, const char *word, struct site_host *out);
/* What a command prints that changes nothing; NULL with a line. */
const char *site_ask(struct site_work *w, const struct site_host *h, const char *command);
/* Tells the command, and runs it unless this is a dry run. */
int site_type(struct site_work *w, const struct site_host *h, const char *command);
/* The same with what `source` prints on this host as its input. */
int site_pipe(struct site_work *w, const char *source, const struct site_host *h,
	      const char *command);
/* The same with a secret as its input. */
int site_type_with(struct site_work *w, const struct site_host *h, const char *command,
		   struct bytes secret);
/* Refuses a host of another name, and one that lacks any of the programs. */
int site_check_host(struct site_work *w, const struct site_host *h, const char *programs);

/* ---- site_nodes.c ---- */

/* Fills w->node. */
int site_read_nodes(struct site_work *w);
/* Afterwards the cluster has those nodes, and all are online. */
int site_make_nodes(struct site_work *w);
/* Before a command of pcs that needs pcsd. */
int site_authorize(struct site_work *w);

#endif
