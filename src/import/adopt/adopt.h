/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * adopt.h - what the parts of `remusctl adopt` share.
 *
 *	plan ─▶ files on all nodes ─▶ the guest runs here ─▶ libvirt forgets it ─▶ resource ─▶ protected
 *	                 '───────── undone ─────────'
 *
 * remusd's claim to the guest (arrival.h) is the one point of no return.  NAME.adopting exists
 * from the first change until libvirt has forgotten the domain, or all is undone; its holder locks it.
 * So a guardian, or the next adopt after a power failure, can tell which of the two is due.
 *
 * An int is 0, or -errno with a line in a->err.
 */
#ifndef REMUS_ADOPT_H
#define REMUS_ADOPT_H

#include "cluster_tool.h"
#include "import_commands.h"
#include "import_domain.h"
#include "node/node_group.h"
#include "util.h"
#include "xen_needs.h"

enum adopt_way {
	ADOPT_FILE,   /* a configuration; Pacemaker boots it */
	ADOPT_COLD,   /* a domain that is shut off */
	ADOPT_REBOOT, /* one that is to be shut down */
	ADOPT_LIVE,
	ADOPT_XL, /* a running domain of Xen; xl takes the part of libvirt */
};

struct adopt {
	struct ctl ctl;
	struct adopt_args args;
	bool is_quiet; /* after an obstacle */
	struct cluster cluster;
	struct node_files files;
	enum adopt_way way;
	struct import_domain domain;
	struct import_machine machine; /* as it will boot */
	struct import_machine running; /* with ADOPT_LIVE */
	struct xen_needs xen;
	struct config_doc conf, next;
	bool new_nodes, new_key; /* they are the cluster's, and were not in a file */
	unsigned int obstacles;	 /* that were printed; the rest of the checks is then a trial */
	unsigned int lose;	 /* guard_kinds.h: what --lose names */
	bool guest_lost;	 /* remusd took it from libvirt, and does not run it */
	char self[VM_NAME_MAX + 1], resource[VM_NAME_MAX + 16];
	char former[256]; /* the resource that has run the guest so far (former.h); "": none */
	char err[1400];
};

#define ADOPT_FAIL(a, ...) set_err((a)->err, sizeof((a)->err), __VA_ARGS__)
#define ERR(a) (a)->err, sizeof((a)->err)

/* "NAME: TEXT" on standard output; with --json on standard error. */
void adopt_say(const struct adopt *a, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Prints the line of a failed check, so that the next check can follow.  Returns 0. */
int adopt_note_obstacle(struct adopt *a, int rc);

/* Warns of the constraints and defaults in `c` that do not work for a->resource as they are meant. */
void adopt_tell_objections(const struct adopt *a, struct cib *c);

/* ---- adopt_disks.c ---- */

/* Says what adopt_prepare_disks() will do. */
void adopt_tell_disks(const struct adopt *a);
/* Refuses if a merge would fill a file system. */
int adopt_check_merges(struct adopt *a);
/* While libvirt has the domain: merges backing files, and ejects CDs that no longer exist.  Neither is
 * undone, for neither changes what the guest can read. */
int adopt_prepare_disks(struct adopt *a);

/* ---- adopt_source.c ---- */

/* An obstacle for all that would stop the switch on this node.  It changes nothing. */
void adopt_check_source(struct adopt *a);

/* ---- adopt_peers.c ---- */

/* An obstacle for each member whose CPU or volumes could not take the guest. */
void adopt_check_peers(struct adopt *a, struct node_group *g);

/* ---- adopt_writers.c ---- */

/* An obstacle for each disk that the store would refuse, once the domain has let go of it. */
void adopt_check_writers(struct adopt *a);
/* After the migration: checks that again, and lets the store open what the paused QEMU still has open. */
int adopt_note_paused_writer(struct adopt *a);

/* ---- adopt_rivals.c ---- */

/* The VirtualDomain or Xen resource of the domain with the VM's name; "": there is none. */
const char *adopt_find_former(struct adopt *a);
/* An obstacle for each resource but a->former that could start the guest. */
void adopt_check_rivals(struct adopt *a);

/* ---- adopt_former.c ---- */

/* Sets a->former, and an a->resource that can exist beside it. */
void adopt_former_identify(struct adopt *a);
/* Refuses, for this node does not have a->former's domain. */
int adopt_former_explain_absence(struct adopt *a);
/* An obstacle for each rival, and for all that cannot be converted. */
void adopt_former_check(struct adopt *a);
/* Converts a copy of the CIB; a dry run prints the changes. */
int adopt_former_rehearse(struct adopt *a);
/* These two do nothing without a->former. */
int adopt_former_hold(struct adopt *a);
int adopt_former_release(struct adopt *a);
/* Creates the VM's resource unless it exists, and deletes a->former.  It can be repeated. */
int adopt_former_replace(struct adopt *a);

/* ---- adopt_plan.c ---- */

/* Finds the domain or the file, and fills in `a`.  It changes nothing. */
int adopt_plan(struct adopt *a);
int adopt_set_port(struct adopt *a, int port);
/* Refuses if libvirt has a domain with the name of the VM in `path`. */
int adopt_check_no_domain(struct adopt *a, const char *path);

/* ---- adopt_nodes.c ---- */

/* Starts their remus-node, also for a dry run, and refuses a name that one of them has. */
int adopt_reach_nodes(struct adopt *a);
/* Checks all nodes, and but for a dry run gives them the files.  A domain also gets its guard. */
int adopt_install(struct adopt *a);
/* The other nodes get the domain's XML, for an export there.  It only warns. */
void adopt_share_original(struct adopt *a);
/* The guard for ADOPT_FILE, once Pacemaker has placed the VM.  Any earlier, the guard would take the
 * first node, and the guest would boot on the second. */
int adopt_guard(struct adopt *a);

/* ---- adopt_switch.c ---- */

/* The guest leaves libvirt, and runs under remusd. */
int adopt_switch(struct adopt *a);
/* After any outcome of that.  1: remusd has the guest, and libvirt has forgotten it; 0: libvirt has
 * it, and all is undone. */
int adopt_settle(struct adopt *a);

/* ---- adopt_xen.c ---- */

/* 1: the command is about an xl.cfg, of which a->conf.text is made; 0: it is not. */
int adopt_xen_read(struct adopt *a);
/* With a->conf complete: checks a VM with driver xen, and chooses ADOPT_XL if xl runs it. */
int adopt_xen_plan(struct adopt *a);
/* Refuses if a member has a domain that may be this guest, other than the one that is adopted. */
int adopt_xen_check_twins(struct adopt *a, struct node_group *g);
/* The domain becomes a file, which is offered to remusd. */
int adopt_xen_save(struct adopt *a);
/* After any outcome of that: the guest runs under xl, or a new domain has booted from its disks. */
int adopt_xen_resume(struct adopt *a);
/* Removes the file, which is out of date. */
int adopt_xen_forget(struct adopt *a);

#endif
