/* SPDX-License-Identifier: GPL-2.0-or-later */
/* adopt_plan.c - the configuration of a new VM: its hardware from libvirt, the rest from the cluster. */
#include <stdlib.h>
#include <unistd.h>

#include "adopt.h"
#include "config_value.h"
#include "corosync_nodes.h"
#include "inspect/doctor/doctor_gather.h"
#include "nwfilter_xml.h"
#include "site_settings.h"
#include "source.h"
#include "virsh.h"

/* ---- the hardware ---- */

static int write_hardware(struct adopt *a, struct import_machine *m, const char *xml, char **text)
{
	char from[VM_NAME_MAX + 8];
	size_t bytes;
	FILE *f;
	int rc;

	snprintf(from, sizeof(from), "domain %s", a->ctl.vm);
	m->adopted = true;
	rc = import_here(m, from, strdup(xml), strlen(xml), ERR(a));
	if (rc < 0)
		return a->err[0] != '\0' ? rc : ADOPT_FAIL(a, rc, "the domain cannot be protected");
	for (unsigned int i = 0; !m->live && i < m->nics; i++)
		if (m->nic[i].bridge[0] == '\0')
			(void)adopt_note_obstacle(
				a,
				ADOPT_FAIL(
					a, -EINVAL,
					"NIC %u is in no bridge, and would be disconnected: put it into one that all nodes have (virsh edit %s)",
					i + 1, a->ctl.vm));
	f = open_memstream(text, &bytes);
	if (f != NULL)
		import_write_hardware(m, from, f);
	return f == NULL || fclose(f) != 0 ? ADOPT_FAIL(a, -ENOMEM, "out of memory") : 0;
}

/* The running guest keeps all its hardware.  That of an import is faster, and comes at the next boot.
 * A guest that needs a reboot is checked further as it would boot. */
static int read_running(struct adopt *a)
{
	struct import_machine *m = &a->running;
	char *xml = virsh(ARGS("dumpxml", "--security-info", a->domain.uuid), ERR(a)), *text = NULL;
	int rc;

	*m = (struct import_machine){ .host = a->machine.host, .live = true };
	rc = xml == NULL ? -EIO : write_hardware(a, m, xml, &text);
	free(xml);
	for (unsigned int i = 0; rc == 0 && a->obstacles == 0 && i < m->nics; i++)
		if (m->nic[i].bridge[0] == '\0')
			import_needs_reboot(m, "NIC %u, which is in no bridge now", i + 1);
	for (unsigned int i = 0; rc == 0 && i < m->nics; i++)
		if (nwfilter_learning(&m->nic[i].guards) == IP_LEARNING_DHCP)
			import_needs_reboot(
				m, "the filter of NIC %u, whose DHCP lease remusd cannot know",
				i + 1);
	import_tell(&m->needs_reboot, "not possible without a reboot");
	if (rc == 0 && m->needs_reboot.n == 0) {
		import_add_unguarded(&a->machine, m);
		a->next.text = a->conf.text;
		a->conf.text = text;
		return 0;
	}
	free(text);
	a->way = ADOPT_REBOOT;
	return rc < 0 ?
		       rc :
		       adopt_note_obstacle(
			       a,
			       ADOPT_FAIL(
				       a, -ENOTSUP,
				       "'remusctl adopt %s --reboot' shuts the guest down, and boots it protected; --dry-run shows what changes",
				       a->ctl.vm));
}

/* Each once, and only what the guest would notice.  Returns how many are left out for that. */
static unsigned int tell_notes(const struct adopt *a, const struct import_machine *m,
			       const struct import_lines *told, const char *what)
{
	unsigned int hidden = 0;

	for (size_t i = 0; i < m->notes.n; i++) {
		if (import_has_line(told, m->notes.line[i]))
			continue;
		if (a->args.verbose || !import_has_line(&m->unseen, m->notes.line[i]))
			import_tell(&(struct import_lines){ m->notes.line + i, 1 }, what);
		else
			hidden++;
	}
	return hidden;
}

static void tell_all_notes(const struct adopt *a)
{
	const struct import_lines none = { NULL, 0 };
	const bool live = a->way == ADOPT_LIVE;
	unsigned int hidden = live ? tell_notes(a, &a->running, &none, "note") : 0;

	hidden += tell_notes(a, &a->machine, live ? &a->running.notes : &none,
			     live ? "from the next boot on" : "note");
	if (hidden > 0)
		ctl_warn("--verbose adds %u %s on what the guest does not notice", hidden,
			 hidden == 1 ? "note" : "notes");
}

static int choose_way(struct adopt *a)
{
	char *state = virsh(ARGS("domstate", a->domain.uuid), ERR(a));
	int rc = 0;

	if (state == NULL)
		return -EIO;
	state[strcspn(state, "\n")] = '\0';
	if (same(state, "running"))
		a->way = a->args.reboot ? ADOPT_REBOOT : ADOPT_LIVE;
	else if (same(state, "shut off"))
		a->way = ADOPT_COLD;
	else
		rc = ADOPT_FAIL(a, -EBUSY, "the domain is %s: resume it, or shut it down", state);
	free(state);
	return rc;
}

static int read_domain(struct adopt *a)
{
	int rc = import_domain_fetch(&a->domain, a->ctl.config_dir, &a->machine, ERR(a));
	const bool is_absent = rc == -ENOENT || (rc == 0 && a->domain.uuid[0] == '\0');

	if (is_absent && a->former[0] != '\0')
		return adopt_former_explain_absence(a);
	if (is_absent)
		return ADOPT_FAIL(
			a, -ENOENT,
			"this node has neither a libvirt domain %s nor %s: run the command where 'virsh list --all' shows it",
			a->ctl.vm, a->files.conf);
	a->domain.may_be_transient = a->former[0] != '\0';
	if (rc == 0)
		rc = write_hardware(a, &a->machine, a->domain.xml, &a->conf.text);
	if (rc == 0)
		rc = adopt_note_obstacle(a,
					 import_domain_check(&a->domain, a->ctl.vm, true, ERR(a)));
	if (rc == 0)
		rc = choose_way(a);
	if (rc == 0 && a->way == ADOPT_LIVE)
		rc = read_running(a);
	if (rc == 0 && a->obstacles == 0)
		tell_all_notes(a);
	return rc;
}

/* Both may use the same disks.  A host without libvirt has no domain. */
int adopt_check_no_domain(struct adopt *a, const char *path)
{
	char uuid[UUID_LEN + 1];

	if (virsh_find(a->ctl.vm, uuid, ERR(a)) < 0 || uuid[0] == '\0' || virsh_is_view(uuid))
		return 0;
	return ADOPT_FAIL(a, -EEXIST,
			  "there is both %s and a libvirt domain %s: rename or remove one of them",
			  path, a->ctl.vm);
}

static int read_file(struct adopt *a)
{
	const char *path = a->args.file != NULL ? a->args.file : a->files.conf;

	if (adopt_check_no_domain(a, path) < 0)
		return -EEXIST;
	if (!node_same_file(path, a->files.conf) && access(a->files.conf, F_OK) == 0)
		return ADOPT_FAIL(a, -EEXIST, "%s exists: change it with 'remusctl apply'",
				  a->files.conf);
	return config_doc_read(&a->conf.text, path, ERR(a));
}

/* ---- the nodes ---- */

struct link_choice {
	struct vm_node node[COROSYNC_NODES_MAX];
	unsigned int nodes;
	uint64_t rank;
};

/* The fastest link is the best; of equal ones, that which the guest's clients do not use. */
static int try_link(struct adopt *a, const struct corosync_nodes *all, int link,
		    struct link_choice *c)
{
	char interface[16] = "", word[32];
	unsigned int others = 0;

	for (const struct corosync_node *n = all->node; n < all->node + all->n; n++) {
		struct vm_node *to = &c->node[c->nodes];
		int rc = node_is_left_out(&a->ctl, n->name) ?
				 1 :
				 corosync_node_resolve(n, link, VM_PORT_DEFAULT, to, ERR(a));

		if (rc < 0)
			return rc;
		if (rc == 0 && node_may_be_self(to)) {
			c->nodes++;
		} else if (rc == 0 && ++others < VM_NODES_MAX) {
			c->rank = 2 * (uint64_t)doctor_link_to(to, interface);
			c->nodes++;
		}
	}
	snprintf(word, sizeof(word), "bridge=%s", interface);
	c->rank += strstr(a->conf.text, word) == NULL;
	return 0;
}

static int choose_link(struct adopt *a, struct link_choice *best)
{
	struct corosync_nodes all;
	int rc = 0;

	corosync_nodes_read(&all);
	for (int link = 0; link < COROSYNC_LINKS; link++) {
		struct link_choice c = { .nodes = 0 };

		if (all.node[0].link[link][0] != '\0' && (rc = try_link(a, &all, link, &c)) == 0 &&
		    c.rank >= best->rank)
			*best = c;
	}
	if (best->nodes >= 2)
		return 0;
	return rc < 0 ? rc :
			ADOPT_FAIL(a, -ENOENT,
				   "corosync %s: build the cluster as in remus-tutorial(7)",
				   all.answers ? "has no two nodes for it" : "does not run here");
}

/* ---- the text; it is NULL once memory has run out ---- */

static bool lacks(const struct config_doc *d, const char *key)
{
	return d->text != NULL && config_doc_find(d->text, key, 0) == 0;
}

/* Replaces the index-th line of `key`, or adds one. */
static void put(struct config_doc *d, const char *key, unsigned int index, const char *value)
{
	char *old = d->text;

	if (old != NULL)
		d->text = config_doc_put(old, config_doc_find(old, key, index), key, value);
	free(old);
}

static void put_nodes(struct config_doc *d, const struct vm_node *n, unsigned int nodes, int port)
{
	char value[256];

	for (unsigned int i = 0; i < nodes; i++, n++) {
		snprintf(value, sizeof(value), "%s %.*s:%d", n->name,
			 (int)(strrchr(n->address, ':') - n->address), n->address, port);
		put(d, "node", i, value);
	}
}

static int parse(struct adopt *a, struct config_doc *d)
{
	char *text = d->text;

	d->text = NULL;
	if (text == NULL)
		return ADOPT_FAIL(a, -ENOMEM, "out of memory");
	return config_doc_set(d, a->ctl.vm, a->args.file != NULL ? a->args.file : a->files.conf,
			      text, ERR(a));
}

/* Witnesses beside the nodes come by site_give(), once the guest runs. */
static void add_defaults(struct adopt *a, struct config_doc *d)
{
	const struct vm_config *c = d->cfg;

	if (c->stored > 0 && !c->shared && lacks(d, "source"))
		put(d, "source", 0, a->self);
	if (lacks(d, "interval"))
		put(d, "interval", 0, "auto");
	if (c->nodes > 2 && !c->shared && lacks(d, "witness") && lacks(d, "arbiter") &&
	    *cib_property(cluster_cib(&a->cluster), SITE_WITNESSES) == '\0')
		put(d, "witness", 0, "nodes");
}

/* A file with nodes and a key of its own is taken as it is. */
static int complete(struct adopt *a, struct config_doc *d, const struct link_choice *link)
{
	int rc, self;

	if (lacks(d, "name"))
		put(d, "name", 0, a->ctl.vm);
	put_nodes(d, link->node, link->nodes, VM_PORT_DEFAULT);
	if (a->new_key)
		put(d, "key_file", 0, a->files.key);
	rc = parse(a, d);
	if (rc < 0)
		return rc;
	self = node_self(d->cfg);
	if (self < 0)
		return ADOPT_FAIL(a, -ENOENT,
				  "this host is not one of its nodes: run the command on %s",
				  d->cfg->listed[0].name);
	memcpy(a->self, d->cfg->listed[self].name, sizeof(a->self));
	if (access(d->cfg->key_file, F_OK) < 0) {
		a->new_key = true;
		put(d, "key_file", 0, a->files.key);
	}
	if (a->new_key)
		add_defaults(a, d);
	return parse(a, d);
}

int adopt_plan(struct adopt *a)
{
	struct link_choice link = { .nodes = 0 };
	int rc;

	a->way = ADOPT_FILE;
	rc = adopt_xen_read(a);
	if (rc == 0)
		rc = a->args.file != NULL || access(a->files.conf, F_OK) == 0 ? read_file(a) :
										read_domain(a);
	if (rc < 0)
		return rc;
	a->new_nodes = lacks(&a->conf, "node");
	a->new_key = a->new_nodes || lacks(&a->conf, "key_file");
	rc = a->new_nodes ? choose_link(a, &link) : 0;
	if (rc == 0)
		rc = complete(a, &a->conf, &link);
	if (rc == 0)
		rc = adopt_xen_plan(a);
	return rc < 0 || a->next.text == NULL ? rc : complete(a, &a->next, &link);
}

int adopt_set_port(struct adopt *a, int port)
{
	struct config_doc *docs[] = { &a->conf, &a->next };
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < ARRAY_LEN(docs) && docs[i]->cfg != NULL; i++) {
		put_nodes(docs[i], docs[i]->cfg->listed, docs[i]->cfg->nodes, port);
		rc = parse(a, docs[i]);
	}
	return rc;
}
