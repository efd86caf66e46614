/* SPDX-License-Identifier: GPL-2.0-or-later */
/* net_check.c - see net_check.h. */
#include "net_check.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "ovs_links.h"
#include "util.h"

#define BACKOFF_CHECKS 10

void net_check_add(struct net_check *c, const struct vm_nic *nic, struct tap *tap)
{
	struct net_card *k = &c->card[c->cards++];

	k->nic = *nic;
	k->tap = tap;
	k->on_ovs = tap != NULL && tap->ovs[0] != '\0';
	k->path = (struct net_path){ .vlan = nic->vlan,
				     .own = tap != NULL,
				     .joins = tap != NULL && nic->bridge[0] != '\0' &&
					      !nic->unplugged,
				     .vif = nic->tap[0] == '\0' };
	snprintf(k->path.port, sizeof(k->path.port), "%s", nic->tap);
	snprintf(k->path.bridge, sizeof(k->path.bridge), "%s", nic->unplugged ? "" : nic->bridge);
}

void net_check_vif(struct net_check *c, unsigned int card, const char *name)
{
	struct net_path *p = &c->card[card].path;

	snprintf(p->port, sizeof(p->port), "%s", name);
	p->was_joined = false;
	p->index = 0;
}

static void forget_ovs(struct net_check *c)
{
	ovs_db_free(c->ovs);
	c->ovs = NULL;
}

void net_check_fini(struct net_check *c)
{
	links_free(&c->links);
	forget_ovs(c);
}

/* Adds the card's bridge to c->links if Open vSwitch has it.  0, or -errno with k->why. */
static int add_ovs(struct net_check *c, struct net_card *k)
{
	const struct link *br = links_find(&c->links, k->path.bridge);
	int rc = 0;

	if (k->path.bridge[0] == '\0' || (br != NULL && br->kind == LINK_BRIDGE)) {
		k->on_ovs = false;
		return 0;
	}
	if (c->ovs == NULL)
		rc = ovs_db_read(&c->ovs);
	if (rc < 0 && !k->on_ovs)
		return 0; /* not in use here: the bridge is missing */
	if (rc == 0)
		rc = ovs_db_links(c->ovs, k->path.bridge, &c->links);
	c->unsure |= rc < 0 && rc != -ESRCH;
	if (rc < 0)
		return set_err(k->why, sizeof(k->why), rc, "bridge %s: %s: restart Open vSwitch",
			       k->path.bridge,
			       rc == -ESRCH ? "ovs-vswitchd does not run" :
					      "its database does not respond");
	k->on_ovs |= rc > 0;
	return 0;
}

static enum net_verdict judge_isolation(const struct net_check *c, struct net_card *k)
{
	const struct link *port = k->path.joins ? links_find(&c->links, k->path.port) : NULL;

	if (port == NULL || !k->nic.isolated || port->isolated)
		return NET_GOOD;
	snprintf(k->why, sizeof(k->why), "%s has lost its isolation", port->name);
	return NET_REJOIN;
}

static enum net_verdict judge_filter(struct net_check *c, struct net_card *k)
{
	int rc = net_filter_check(&k->filter, &k->path, &c->links);

	c->unsure |= rc < 0;
	if (rc < 0)
		set_err(k->why, sizeof(k->why), rc, "cannot read the packet filter: %s",
			strerror(-rc));
	else
		snprintf(k->why, sizeof(k->why), "%s", k->filter.why);
	return k->why[0] == '\0' ? NET_GOOD : NET_BAD;
}

/* Sets k->why.  While interfaces come and go too fast to be listed, the last verdict stands. */
static enum net_verdict judge(struct net_check *c, struct net_card *k)
{
	int rc = links_read(&c->links);
	enum net_verdict v;

	c->unsure |= rc < 0 && rc != -EAGAIN;
	if (rc < 0 && rc != -EAGAIN)
		set_err(k->why, sizeof(k->why), rc, "cannot list the network interfaces: %s",
			strerror(-rc));
	if (rc < 0)
		return NET_BAD;
	k->why[0] = '\0';
	net_follow(&k->path, &c->links);
	v = add_ovs(c, k) < 0 ? NET_BAD : net_judge(&k->path, &c->links, k->why, sizeof(k->why));
	if (v == NET_SET_UP && k->path.joins && (k->nic.isolated || k->nic.filter[0] != '\0'))
		return NET_REJOIN; /* it may be down because a guard has failed */
	if (v == NET_GOOD)
		v = judge_isolation(c, k);
	return v == NET_GOOD ? judge_filter(c, k) : v;
}

static bool is_repairable(enum net_verdict v)
{
	return v == NET_SET_UP || v == NET_REJOIN;
}

static int repair(struct net_card *k, enum net_verdict v)
{
	int rc;

	if (v == NET_SET_UP)
		return tap_set_up(k->path.port, k->why, sizeof(k->why));
	if (!k->path.joins)
		return tap_rejoin_other(k->path.port, k->path.bridge, k->why, sizeof(k->why));
	rc = tap_rejoin(k->tap, &k->nic, k->why, sizeof(k->why));
	k->path.must_join = rc < 0;
	return rc;
}

static void check_card(struct net_check *c, struct net_card *k)
{
	char before[NET_LINE_BYTES], fault[NET_LINE_BYTES];
	int made = k->tap == NULL ? 0 : tap_recreate(k->tap, k->why, sizeof(k->why));
	enum net_verdict v;

	c->unsure |= made == -EAGAIN;
	if (made < 0)
		return;
	snprintf(before, sizeof(before), "%s", k->why);
	if (made > 0) {
		snprintf(c->repaired, sizeof(c->repaired), "%s", before);
		k->backoff = 0;
		k->path.must_join = k->path.joins;
	}
	v = judge(c, k);
	if (!is_repairable(v)) {
		k->backoff = 0;
		return;
	}
	if (k->backoff > 0) {
		k->backoff--;
		snprintf(k->why, sizeof(k->why), "%s", before);
		return;
	}
	snprintf(fault, sizeof(fault), "%s", made > 0 ? before : k->why);
	forget_ovs(c);
	if (repair(k, v) < 0 || is_repairable(judge(c, k)))
		k->backoff = BACKOFF_CHECKS;
	else
		snprintf(c->repaired, sizeof(c->repaired), "%s", fault);
}

/* The TAP stays up whatever becomes of its filter, as a domain's does under libvirt. */
static void check_nwfilter(struct net_check *c, struct net_card *k)
{
	char why[NET_LINE_BYTES] = "";
	enum nwfilter_verdict v;

	k->is_loose = false;
	if (k->tap == NULL || !k->tap->filter.bound)
		return;
	v = nwfilter_maintain(&k->tap->filter, &k->nic, k->tap->prober, why, sizeof(why));
	if (v == NWFILTER_REPAIRED) {
		snprintf(c->repaired, sizeof(c->repaired), "%s", why);
	} else if (v != NWFILTER_GOOD && k->why[0] == '\0') {
		snprintf(k->why, sizeof(k->why), "%s", why);
		k->is_loose = v == NWFILTER_LOOSE;
	}
}

void net_check_ips(struct net_check *c, unsigned int card, const struct nic_ips *ips)
{
	if (c->card[card].tap != NULL)
		c->card[card].tap->filter.wanted = *ips;
}

const char *net_check_run(struct net_check *c)
{
	const char *first = "", *loose = "";
	unsigned int local = 0;

	c->repaired[0] = '\0';
	c->unsure = false;
	if (c->runs++ % NET_OVS_CHECKS == 0)
		forget_ovs(c);
	for (struct net_card *k = c->card; k < c->card + c->cards; k++) {
		check_card(c, k);
		check_nwfilter(c, k);
		if (k->is_loose)
			loose = k->why;
		else if (first[0] == '\0')
			first = k->why;
		local += k->why[0] == '\0' && net_is_local(&k->path, &c->links);
	}
	if (first[0] == '\0' && loose[0] != '\0') {
		first = loose;
		c->unsure = true;
	}
	c->local = local > 0 && local == c->cards;
	if (c->local)
		snprintf(
			c->card[0].why, sizeof(c->card[0].why),
			"failover: bridge %s is local to this host, so all connections would break: "
			"give the VM a NIC on a bridge with an uplink",
			c->card[0].path.bridge);
	return c->local ? c->card[0].why : first;
}
