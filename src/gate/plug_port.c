/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * plug_port.c - see plug_port.h.
 *
 * A predecessor that was killed leaves IFB and redirection behind; plug_port_open()
 * takes them over as they are, so that there is no moment in which the vif is not
 * redirected.  Nobody else may touch the IFB: set down and up by hand, its frames are
 * gone and the plug's counters are not (see plug_port_renew()).
 */
#ifdef HAVE_LIBNL_ROUTE

#include "plug_port.h"

#include <errno.h>
#include <inttypes.h>
#include <netlink/msg.h>
#include <qb/qblog.h>
#include <stdio.h>
#include <string.h>

#include "tap.h"
#include "util.h"

/* ---- requests ---- */

/* Sends what a plug_msg_ function made, and frees it. */
static int say(struct plug_port *p, int build, struct nl_msg *msg)
{
	int rc;

	if (build < 0)
		return build;
	rc = p->io->talk(p->io_ctx, msg);
	nlmsg_free(msg);
	return rc;
}

static int plug(struct plug_port *p, enum plug_cmd cmd)
{
	static const char *const names[] = { "buffer", "release one" };
	struct nl_msg *msg;
	int rc = plug_msg_plug_cmd(&msg, p->ifb, cmd);

	rc = say(p, rc, msg);
	if (rc < 0)
		qb_log(LOG_ERR, "%s: gate: plug on '%s': %s: %s", p->vm,
		       p->ifb_name, names[cmd], strerror(-rc));
	return rc;
}

static int ifb_set(struct plug_port *p, bool up)
{
	struct nl_msg *msg;
	int rc = plug_msg_link_set(&msg, p->ifb, up);

	rc = say(p, rc, msg);
	if (rc < 0)
		qb_log(LOG_ERR, "%s: gate: cannot set '%s' %s: %s", p->vm,
		       p->ifb_name, up ? "up" : "down", strerror(-rc));
	return rc;
}

/* Frames and counters must go together: what an old counter promises to let out would be taken from
 * frames that come later.  While there is no plug nothing can pass, because the
 * IFB is down; on failure it stays so. */
int plug_port_renew(struct plug_port *p)
{
	struct plug_stats s = { 0 };
	struct nl_msg *msg;
	int rc = ifb_set(p, false);

	if (rc < 0)
		return rc;
	if (p->io->stats(p->io_ctx, p->ifb, &s) < 0)
		memset(&s, 0, sizeof(s));
	/* Fails when there is none; when that is not why, adding fails. */
	rc = plug_msg_plug_del(&msg, p->ifb);
	if (say(p, rc, msg) == 0) {
		p->past.packets += s.packets;
		p->past.drops += s.drops + s.qlen;
	}
	rc = plug_msg_plug_add(&msg, p->ifb, p->limit);
	rc = say(p, rc, msg);
	if (rc < 0)
		qb_log(LOG_ERR, "%s: gate: cannot add a plug qdisc to '%s': %s", p->vm,
		       p->ifb_name, strerror(-rc));
	else
		p->closed = false;
	return rc;
}

int plug_port_set_up(struct plug_port *p)
{
	return ifb_set(p, true);
}

/* ---- creation ---- */

static int make_ifb(struct plug_port *p, char *err, size_t err_bytes)
{
	struct nl_msg *msg;
	int rc;

	snprintf(p->ifb_name, sizeof(p->ifb_name), "rifb%u", p->vif % 10000000);
	p->ifb = p->io->ifindex(p->io_ctx, p->ifb_name);
	p->ifb_made = p->ifb == 0;
	if (p->ifb_made) {
		rc = plug_msg_ifb_add(&msg, p->ifb_name);
		rc = say(p, rc, msg);
		p->ifb = p->io->ifindex(p->io_ctx, p->ifb_name);
		p->ifb_made = rc == 0;
		if (rc == 0 && p->ifb == 0)
			rc = -ENODEV;
		if (rc < 0)
			return set_err(err, err_bytes, rc,
				       "gate plug on '%s': cannot create IFB '%s': %s%s",
				       p->vif_name, p->ifb_name, strerror(-rc),
				       rc == -EOPNOTSUPP ? " (kernel has no "
				       "ifb; use gate=relay)" : "");
	}
	return 0;
}

static int make_plug(struct plug_port *p, char *err, size_t err_bytes)
{
	int rc = plug_port_renew(p);

	memset(&p->past, 0, sizeof(p->past)); /* a predecessor's */
	if (rc == -ENOENT || rc == -EOPNOTSUPP)
		return set_err(err, err_bytes, -EOPNOTSUPP,
			       "gate plug on '%s': kernel has no sch_plug: %s; "
			       "use gate=relay", p->vif_name, strerror(-rc));
	if (rc < 0)
		return set_err(err, err_bytes, rc,
			       "gate plug on '%s': cannot add a plug qdisc to '%s': %s",
			       p->vif_name, p->ifb_name, strerror(-rc));
	return 0;
}

static int make_redirect(struct plug_port *p, char *err, size_t err_bytes)
{
	struct nl_msg *msg;
	int rc;

	rc = plug_msg_ingress_add(&msg, p->vif);
	rc = say(p, rc, msg);
	p->ingress_made = rc == 0;
	if (rc == -EEXIST && p->ifb_made)
		return set_err(err, err_bytes, rc,
			       "gate plug on '%s': it already has an ingress qdisc: remove that "
			       "(tc qdisc del dev %s ingress)", p->vif_name, p->vif_name);
	if (rc < 0 && rc != -EEXIST)
		return set_err(err, err_bytes, rc,
			       "gate plug on '%s': cannot add an ingress qdisc: %s",
			       p->vif_name, strerror(-rc));
	rc = plug_msg_redirect_add(&msg, p->vif, p->ifb);
	rc = say(p, rc, msg);
	if (rc < 0 && rc != -EEXIST)
		return set_err(err, err_bytes, rc,
			       "gate plug on '%s': cannot redirect to '%s': %s",
			       p->vif_name, p->ifb_name, strerror(-rc));
	p->ifb_made = p->ingress_made = true; /* ours to remove from now on */
	return 0;
}

void plug_port_close(struct plug_port *p)
{
	struct nl_msg *msg;
	int rc;

	if (p->ingress_made) {
		rc = plug_msg_ingress_del(&msg, p->vif);
		say(p, rc, msg); /* fails when the vif went with the guest */
	}
	if (p->ifb_made) {
		rc = plug_msg_link_del(&msg, p->ifb);
		say(p, rc, msg);
	}
	p->ingress_made = p->ifb_made = p->closed = false;
	p->vif = p->ifb = 0;
}

int plug_port_open(struct plug_port *p, const char *vif, char *err, size_t err_bytes)
{
	int rc = tap_name_check(vif, "tap", err, err_bytes);

	if (rc < 0)
		return rc;
	memcpy(p->vif_name, vif, strlen(vif) + 1);
	p->vif = p->io->ifindex(p->io_ctx, vif);
	if (p->vif == 0)
		return set_err(err, err_bytes, -ENODEV,
			       "gate plug: there is no interface '%s': name the one that carries "
			       "the guest's output",
			       vif);
	rc = make_ifb(p, err, err_bytes);
	if (rc == 0)
		rc = make_plug(p, err, err_bytes);
	if (rc == 0)
		rc = make_redirect(p, err, err_bytes);
	return rc;
}

/* ---- closed sets ---- */

int plug_port_close_set(struct plug_port *p, uint64_t epoch)
{
	int rc;

	if (p->closed)
		return 0; /* see the top of gate_plug.c: the kernel has no place for two */
	rc = plug(p, PLUG_BUFFER);
	if (rc < 0)
		return rc;
	p->closed = true;
	p->closed_epoch = epoch;
	return 0;
}

int plug_port_release_set(struct plug_port *p)
{
	int rc = plug(p, PLUG_RELEASE_ONE);

	if (rc == 0)
		p->closed = false;
	return rc;
}

void plug_port_stats(const struct plug_port *p, struct gate_stats *out)
{
	struct plug_stats s = { 0 };

	if (p->io->stats(p->io_ctx, p->ifb, &s) < 0)
		memset(&s, 0, sizeof(s));
	out->held += s.qlen;
	out->held_bytes += s.backlog_bytes;
	out->released += p->past.packets + s.packets;
	out->dropped += p->past.drops + s.drops;
}

#endif /* HAVE_LIBNL_ROUTE */
