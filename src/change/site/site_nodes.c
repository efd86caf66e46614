/* SPDX-License-Identifier: GPL-2.0-or-later */
/* site_nodes.c - the cluster is made, or gets and loses nodes, through pcs; see site_work.h. */
#include <stdlib.h>
#include <sys/random.h>

#include "cluster_key.h"
#include "site_links.h"
#include "site_work.h"

constexpr unsigned int ONLINE_MS = 180'000;
constexpr unsigned int POLL_MS = 500;

#define PROGRAMS "ip pcs pacemakerd corosync remusd remus-witness"
/* Debian's package starts a cluster of one node. */
#define IS_BLANK                                                     \
	"if [ \"$(grep -s -c '^[^#]*ring0_addr' " COROSYNC_CONF      \
	")\" -gt 1 ] 2>/dev/null || grep -qs '<primitive' " CIB_FILE \
	"; then echo no; else echo yes; fi"

/* ---- which nodes ---- */

static struct site_host *find(struct site_work *w, const char *name)
{
	EACH_NODE(h, w)
	if (same(h->name, name))
		return h;
	return nullptr;
}

static bool is_gone(const struct site_work *w, const char *name)
{
	return w->args->gone != nullptr && same(w->args->gone, name);
}

static int add_listed(struct site_work *w, const struct corosync_node *n)
{
	if (n->name[0] == '\0')
		return W_FAIL(
			w, "Pacemaker has no name for corosync's node %u: start the cluster there",
			n->id);
	if (find(w, n->name) == nullptr && !is_gone(w, n->name))
		w->node[w->nodes++] =
			(struct site_host){ .name = n->name,
					    .reach = n->is_self ? nullptr : n->link[0] };
	return 0;
}

int site_read_nodes(struct site_work *w)
{
	const char *blank = site_ask(w, &w->self, IS_BLANK);

	if (blank == nullptr)
		return -EIO;
	w->self.is_blank = same(blank, "yes");
	if (!w->self.is_blank)
		corosync_nodes_read(&w->corosync);
	if (!w->self.is_blank && !w->corosync.answers)
		return W_FAIL(
			w, "this host's cluster does not run: start it with 'pcs cluster start'");
	for (unsigned int i = 0; i < w->corosync.n; i++)
		if (w->corosync.node[i].is_self)
			w->self.name = w->corosync.node[i].name;
	for (unsigned int i = 0; i < w->args->nodes; i++) {
		struct site_host h;

		if (site_host_read(w, w->args->node[i], &h) < 0)
			return -EINVAL;
		if (find(w, h.name) != nullptr)
			return set_err(W_ERR(w), -EINVAL, "%s is named twice", h.name);
		w->node[w->nodes++] = h;
	}
	for (unsigned int i = 0; i < w->corosync.n && w->nodes < COROSYNC_NODES_MAX; i++)
		if (add_listed(w, &w->corosync.node[i]) < 0)
			return -EIO;
	if (w->nodes < 2 || find(w, w->self.name) == nullptr)
		return set_err(
			W_ERR(w), -EINVAL,
			"name this host and the other servers: remusctl site setup %s OTHER witness=THIRD",
			w->self.name);
	return 0;
}

static int survey(struct site_work *w, struct site_host *h)
{
	const char *blank, *addresses;

	if (h->addresses != nullptr)
		return 0;
	if (site_check_host(w, h, PROGRAMS) < 0 || (blank = site_ask(w, h, IS_BLANK)) == nullptr ||
	    (addresses = site_ask(w, h, "ip -json -details address")) == nullptr)
		return -EIO;
	h->is_blank = same(blank, "yes");
	h->addresses = json_loads(addresses, 0, nullptr);
	return h->addresses != nullptr ? 0 : W_FAIL(w, "on %s, ip prints no JSON", h->name);
}

/* ---- pcsd ---- */

/* A node's own name often resolves to 127.0.1.1, so pcs gets addresses. */
static const char *address_for_pcs(struct site_work *w, const struct site_host *h,
				   const char *network)
{
	const struct corosync_node *n = corosync_nodes_find(&w->corosync, h->name);

	return n != nullptr ? n->link[0] : site_address_near(h->addresses, network);
}

/* With a token, hacluster needs no password.  pcs 0.11 and 0.12 have these two commands, but not in their
 * help (accept_token_cmd() in pcs/pcsd.py, auth_cmd() in pcs/host.py). */
static int hand_out_token(struct site_work *w, const char *network)
{
	struct text hosts = { .pool = &w->cluster.cib.pool };
	const char *auth;
	uint8_t token[32];
	int rc = getrandom(token, sizeof(token), 0) == sizeof(token) ?
			 0 :
			 W_FAIL(w, "getrandom: %s", strerror(errno));

	EACH_NODE(h, w)
	{
		text_add(&hosts, " ", "%s addr=%s", h->name, address_for_pcs(w, h, network));
		if (rc == 0)
			rc = site_type_with(
				w, h,
				"systemctl enable --now pcsd && pcs pcsd accept_token /dev/stdin",
				(struct bytes){ token, sizeof(token) });
	}
	auth = W_TEXT(w, "pcs host auth %s --token /dev/stdin", text_end(&hosts));
	EACH_NODE(h, w)
	if (rc == 0 && (h->reach == nullptr || h->is_blank))
		rc = site_type_with(w, h, auth, (struct bytes){ token, sizeof(token) });
	explicit_bzero(token, sizeof(token));
	w->has_tokens = rc == 0;
	return rc;
}

int site_authorize(struct site_work *w)
{
	if (w->has_tokens || site_ask(w, &w->self, "pcs pcsd status") != nullptr)
		return 0;
	return hand_out_token(w, nullptr);
}

/* ---- a new cluster ---- */

/* " addr=A addr=B", in the networks of these links; NULL with a line. */
static const char *addresses_of(struct site_work *w, const struct site_host *h,
				const char *const *link, unsigned int links)
{
	const char *all = "";

	for (unsigned int i = 0; i < links; i++) {
		const char *own = site_address_near(h->addresses, link[i]);

		if (own == nullptr) {
			(void)W_FAIL(
				w,
				"%s has no address in the network of %s, or that interface is down: give it one, for corosync needs each link on all nodes",
				h->name, link[i]);
			return nullptr;
		}
		all = W_TEXT(w, "%s addr=%s", all, own);
	}
	return all;
}

static int clear(struct site_work *w, const struct site_host *h)
{
	return site_type(w, h, "pcs cluster destroy --force");
}

/* It serves `remusctl alert` before there is a VM, and alerts while Pacemaker starts nothing. */
static int start_node_service(struct site_work *w, const struct site_host *h)
{
	return site_type(w, h, "mkdir -p " REMUS_CONFDIR " && systemctl enable --now remus-node");
}

static int create(struct site_work *w)
{
	const char *link[COROSYNC_LINKS], *nodes = "", *own;
	json_t *host[COROSYNC_NODES_MAX];
	unsigned int links;
	int rc = 0;

	EACH_NODE(h, w)
	{
		if (survey(w, h) < 0)
			return -EIO;
		if (!h->is_blank)
			return W_FAIL(w, "%s is in a cluster already: run the command there",
				      h->name);
		host[h - w->node] = h->addresses;
	}
	links = site_links_choose(host, w->nodes, link);
	if (links == 0)
		return W_FAIL(w, "the servers have no network in common: see 'ip address' on each");
	if (links == 1)
		ctl_warn(
			"warning: the servers have only one network in common, which replication shares with the clients");
	EACH_NODE(h, w)
	{
		if ((own = addresses_of(w, h, link, links)) == nullptr || clear(w, h) < 0)
			return -EIO;
		nodes = W_TEXT(w, "%s %s%s", nodes, h->name, own);
	}
	w->is_imagined = w->ctl->dry_run;
	if (hand_out_token(w, link[0]) < 0 ||
	    site_type(w, &w->self, W_TEXT(w, "pcs cluster setup remus%s --enable --start", nodes)) <
		    0)
		return -EIO;
	EACH_NODE(h, w)
	rc = rc < 0 ? rc : start_node_service(w, h);
	return rc;
}

/* ---- a cluster that exists ---- */

/* The files that are there, as an archive for tar. */
static int send_files(struct site_work *w, const struct site_host *h, const char *files)
{
	return site_pipe(w, W_TEXT(w, "tar -cP --ignore-failed-read %s", files), h, "tar -xP");
}

/* The node has corosync's addresses, and has lost its files.  `pcs cluster node add` refuses a listed one. */
static int rejoin(struct site_work *w, struct site_host *h, const struct corosync_node *n)
{
	for (int i = 0; i < COROSYNC_LINKS; i++) {
		const char *own = site_address_near(h->addresses, n->link[i]);

		if (n->link[i][0] != '\0' && n->link[i][strspn(n->link[i], DIGITS ".")] == '\0' &&
		    (own == nullptr || !same(own, n->link[i])))
			return W_FAIL(
				w,
				"%s lacks its former address %s: give it that, or another host name",
				h->name, n->link[i]);
	}
	if (clear(w, h) < 0 || hand_out_token(w, nullptr) < 0 ||
	    send_files(w, h,
		       W_TEXT(w,
			      COROSYNC_KEY " %s /etc/pacemaker/authkey " WITNESS_KEY_FILE
					   " " COROSYNC_CONF,
			      w->corosync.keyfile)) < 0)
		return -EIO;
	return site_type(w, h, "pcs cluster enable && pcs cluster start");
}

/* pcs gives a new node the lowest free ID.  But the controller remembers a removed node until it exits, and
 * never admits another name with that ID ("share the same cluster nodeid", seen with Pacemaker 2.1.5). */
static int give_unused_id(struct site_work *w, const struct site_host *h)
{
	const char *known = site_ask(w, &w->self, "crm_node --list");
	unsigned long unused = 1, given = 1;

	if (known == nullptr)
		return -EIO;
	EACH_ITEM(line, &w->cluster.cib.pool, known, "\n")
		unused = max_u64(unused, strtoul(line, nullptr, 10) + 1);
	for (unsigned int round = 0; round < w->corosync.n; round++)
		for (const struct corosync_node *n = w->corosync.node;
		     n < w->corosync.node + w->corosync.n; n++) {
			unused = max_u64(unused, n->id + 1UL);
			given += n->id == given && !is_gone(w, n->name);
		}
	if (given == unused)
		return 0;
	ctl_tell(NEWS_STEP, "%s gets the node ID %lu, which no node has had", h->name, unused);
	return site_type(w, &w->self,
			 W_TEXT(w,
				"sed -i 's/nodeid: %lu$/nodeid: %lu/' " COROSYNC_CONF
				" && pcs cluster sync && corosync-cfgtool -R",
				given, unused));
}

static int add(struct site_work *w, struct site_host *h)
{
	const struct corosync_node *self = corosync_nodes_find(&w->corosync, w->self.name);
	const char *link[COROSYNC_LINKS], *own;
	unsigned int links = 0;

	for (int i = 0; i < COROSYNC_LINKS; i++) {
		struct vm_node at;

		if (self->link[i][0] == '\0')
			continue;
		if (corosync_node_resolve(self, i, 1, &at, W_ERR(w)) < 0)
			return -EIO;
		*strrchr(at.address, ':') = '\0';
		link[links++] = pool_trim(&w->cluster.cib.pool,
					  pool_blank(&w->cluster.cib.pool,
						     at.address + (at.address[0] == '['), "]"));
	}
	if (links == 0 || (own = addresses_of(w, h, link, links)) == nullptr)
		return -EIO;
	if (clear(w, h) < 0 || hand_out_token(w, link[0]) < 0 ||
	    send_files(w, h, WITNESS_KEY_FILE) < 0)
		return -EIO;
	if (site_type(w, &w->self, W_TEXT(w, "pcs cluster node add %s%s --enable", h->name, own)) <
		    0 ||
	    give_unused_id(w, h) < 0)
		return -EIO;
	return site_type(w, h, "pcs cluster start");
}

static bool is_member(const struct site_work *w, const char *name)
{
	const struct corosync_node *n = corosync_nodes_find(&w->corosync, name);

	return n != nullptr && n->is_member;
}

static int check_changes(struct site_work *w)
{
	const char *gone = w->args->gone;
	unsigned int newcomers = 0;

	EACH_NODE(h, w)
	{
		if (is_member(w, h->name))
			continue;
		if (survey(w, h) < 0)
			return -EIO;
		if (!h->is_blank)
			return W_FAIL(
				w,
				"%s has a cluster's configuration, and is no member here: run 'pcs cluster start' there; or 'pcs cluster destroy', if that is obsolete",
				h->name);
		newcomers++;
	}
	if (gone != nullptr && find(w, gone) == nullptr && is_member(w, gone))
		return W_FAIL(w, "%s is a member of the cluster: shut it down first", gone);
	if (newcomers > 1)
		return W_FAIL(w, "%u servers are new: add one at a time", newcomers);
	if (cluster_check_answers(&w->cluster, W_ERR(w)) < 0)
		return -EIO;
	if (!cluster_is(&w->cluster, CLUSTER_DC_HAS_QUORUM))
		return W_FAIL(
			w,
			"the cluster has no quorum: start the other nodes; if they are lost, run 'pcs quorum unblock'");
	if (cluster_nodes(&w->cluster, NODES_UNCLEAN) != 0) {
		const char *unclean =
			cluster_names(&w->cluster, cluster_nodes(&w->cluster, NODES_UNCLEAN));

		return W_FAIL(
			w,
			"Pacemaker has not fenced %s yet: if it is off for good, run 'stonith_admin --confirm %s'",
			unclean, unclean);
	}
	return 0;
}

/* The lost node goes first, for the new one may have its addresses. */
static int complete(struct site_work *w)
{
	const char *gone = w->args->gone;
	int rc = check_changes(w);

	if (rc == 0 && gone != nullptr && find(w, gone) == nullptr &&
	    corosync_nodes_find(&w->corosync, gone) != nullptr)
		rc = site_type(w, &w->self,
			       W_TEXT(w, "pcs cluster node remove %s --skip-offline --force",
				      gone));
	EACH_NODE(h, w)
	{
		const struct corosync_node *n = corosync_nodes_find(&w->corosync, h->name);

		if (rc < 0 || is_member(w, h->name))
			continue;
		w->is_imagined = w->ctl->dry_run;
		rc = n != nullptr ? rejoin(w, h, n) : add(w, h);
		if (rc == 0)
			rc = start_node_service(w, h);
	}
	return rc;
}

/* NULL: there is none. */
static const char *offline_node(struct site_work *w)
{
	cluster_forget(&w->cluster);
	EACH_NODE(h, w)
	if (!(cluster_nodes(&w->cluster, NODES_ONLINE) & cluster_named(&w->cluster, h->name)) ||
	    !cluster_is(&w->cluster, CLUSTER_DC_HAS_QUORUM))
		return h->name;
	return nullptr;
}

int site_make_nodes(struct site_work *w)
{
	const int rc = w->self.is_blank ? create(w) : complete(w);
	const uint64_t end_ms = now_boot_ms() + ONLINE_MS;
	const char *offline;

	if (rc < 0 || w->is_imagined)
		return rc;
	while ((offline = offline_node(w)) != nullptr)
		if (!ctl_pause(end_ms, POLL_MS))
			return W_FAIL(
				w,
				"%s does not come online: see 'pcs status', and the cluster's ports in the firewall",
				offline);
	return 0;
}
