/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "handshake.h"

#include <endian.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "last_holder.h"
#include "machine_id.h"
#include "ticket.h"
#include "store_frames.h"
#include "util.h"
#include "version.h"

static enum handshake_verdict refuse_with(struct wire_refuse *r,
					  enum handshake_verdict v,
					  const struct wire_hello *local,
					  unsigned int code, const char *fmt,
					  ...)
	__attribute__((format(printf, 5, 6)));

static enum handshake_verdict refuse_with(struct wire_refuse *r,
					  enum handshake_verdict v,
					  const struct wire_hello *local,
					  unsigned int code, const char *fmt,
					  ...)
{
	va_list ap;

	memset(r, 0, sizeof(*r));
	r->code = (uint16_t)code;
	r->generation = local->generation;
	va_start(ap, fmt);
	vsnprintf(r->text, sizeof(r->text), fmt, ap);
	va_end(ap);
	return v;
}

_Static_assert((int)TICKET_NONE == (int)WIRE_TICKET_NONE &&
		       (int)TICKET_PROTECTED == (int)WIRE_TICKET_PROTECTED &&
		       (int)TICKET_ALONE == (int)WIRE_TICKET_ALONE,
	       "one numbering");

/* < 0: the remote ticket is older; 0; > 0: newer */
static int remote_is_newer(const struct wire_hello *local,
			   const struct wire_hello *remote)
{
	struct ticket l = { .generation = local->generation,
			    .state = (enum ticket_state)local->ticket_state };
	struct ticket r = { .generation = remote->generation,
			    .state = (enum ticket_state)remote->ticket_state };

	return ticket_cmp(&r, &l);
}

static enum handshake_verdict judge_primaries(const struct wire_hello *local,
					      const struct wire_hello *remote,
					      struct wire_refuse *r)
{
	int newer = remote_is_newer(local, remote);

	if (newer > 0)
		return refuse_with(r, HANDSHAKE_STEP_DOWN, local,
				   WIRE_REFUSE_ROLE,
				   "%s steps down: %s has a newer ticket "
				   "(generation %llu)",
				   local->node, remote->node,
				   (unsigned long long)remote->generation);
	if (newer < 0)
		return refuse_with(r, HANDSHAKE_REFUSE, local,
				   WIRE_REFUSE_SUPERSEDED,
				   "%s runs %s under a newer ticket "
				   "(generation %llu)",
				   local->node, local->vm,
				   (unsigned long long)local->generation);
	return refuse_with(r, HANDSHAKE_REFUSE, local, WIRE_REFUSE_ROLE,
			   "both %s and %s are primary of %s in generation "
			   "%llu",
			   local->node, remote->node, local->vm,
			   (unsigned long long)local->generation);
}

static bool is_leftover(const struct wire_hello *h, const struct wire_hello *other)
{
	return generation_is_leftover(h->generation, generation_vm_id(other->generation));
}

static enum handshake_verdict judge_roles(const struct wire_hello *local,
					  const struct wire_hello *remote,
					  struct wire_refuse *r)
{
	int newer = remote_is_newer(local, remote);

	/* No ticket of another VM ends a guest, or makes this node its backup. */
	if (is_leftover(local, remote) || is_leftover(remote, local))
		return refuse_with(r, HANDSHAKE_REFUSE, local, WIRE_REFUSE_VM, LEFTOVER_ADVICE,
				   is_leftover(local, remote) ? local->node : remote->node);
	if (local->role == WIRE_ROLE_PRIMARY &&
	    remote->role == WIRE_ROLE_PRIMARY)
		return judge_primaries(local, remote, r);
	if (local->role == remote->role)
		return refuse_with(r, HANDSHAKE_REFUSE, local,
				   WIRE_REFUSE_ROLE,
				   "%s and %s are both backup of %s",
				   local->node, remote->node, local->vm);
	if (local->role == WIRE_ROLE_BACKUP && newer < 0 &&
	    local->ticket_state == WIRE_TICKET_NONE &&
	    remote->ticket_state == WIRE_TICKET_ALONE)
		return refuse_with(r, HANDSHAKE_REFUSE, local,
				   WIRE_REFUSE_BUSY,
				   "%s stopped %s in generation %llu, which %s does not know: "
				   "boot it again there",
				   local->node, local->vm,
				   (unsigned long long)local->generation,
				   remote->node);
	if (local->role == WIRE_ROLE_BACKUP && newer < 0)
		return refuse_with(r, HANDSHAKE_REFUSE, local,
				   WIRE_REFUSE_STALE,
				   "%s knows a newer ticket of %s (generation "
				   "%llu)",
				   local->node, local->vm,
				   (unsigned long long)local->generation);
	if (local->role == WIRE_ROLE_PRIMARY && newer > 0)
		return refuse_with(r, HANDSHAKE_STEP_DOWN, local,
				   WIRE_REFUSE_ROLE,
				   "%s steps down: %s knows a newer ticket "
				   "(generation %llu)",
				   local->node, remote->node,
				   (unsigned long long)remote->generation);
	return HANDSHAKE_OK;
}

void handshake_tell_machine(struct wire_hello *out, uint64_t id)
{
	if (id == 0)
		return;
	out->capabilities |= HANDSHAKE_CAP_MACHINE;
	if (out->role == WIRE_ROLE_PRIMARY)
		out->have_chain = id;
	else
		out->stream = id;
}

#define SEEN_AT 8 /* in a backup's fingerprint */

void handshake_tell_seen(struct wire_hello *out, uint64_t seen)
{
	const uint64_t bytes = htole64(seen);

	out->capabilities |= HANDSHAKE_CAP_SEEN;
	if (out->role == WIRE_ROLE_PRIMARY)
		out->have_stream = seen;
	else
		memcpy(out->fingerprint + SEEN_AT, &bytes, sizeof(bytes));
}

static bool guest_sees_the_same(const struct wire_hello *primary, const struct wire_hello *backup)
{
	const uint64_t bytes = htole64(primary->have_stream);

	return (primary->capabilities & backup->capabilities & HANDSHAKE_CAP_SEEN) != 0 &&
	       memcmp(backup->fingerprint + SEEN_AT, &bytes, sizeof(bytes)) == 0;
}

/* 0, or < 0 with the line to refuse with. */
static int judge_machines(const struct wire_hello *local,
			  const struct wire_hello *remote, char *why,
			  size_t why_bytes)
{
	const struct wire_hello *p = local, *b = remote;
	uint64_t backup;

	if ((local->capabilities & remote->capabilities &
	     HANDSHAKE_CAP_MACHINE) == 0)
		return memcmp(local->fingerprint, remote->fingerprint,
			      sizeof(local->fingerprint)) == 0 ? 0 :
			set_err(why, why_bytes, -EXDEV,
				"%s and %s differ in hypervisor version or VM hardware",
				local->node, remote->node);
	if (local->role == remote->role)
		return 0; /* no guest is to go from one to the other */
	if (local->role == WIRE_ROLE_BACKUP) {
		p = remote;
		b = local;
	}
	backup = b->stream;
	if (guest_sees_the_same(p, b))
		backup = machine_id_with_digest(backup, p->have_chain);
	return machine_id_judge(p->have_chain, p->node, backup, b->node, why, why_bytes);
}

static int judge_disks(const struct wire_hello *local,
		       const struct wire_hello *remote, char *why,
		       size_t why_bytes)
{
	bool here = (local->capabilities & HANDSHAKE_CAP_DISKS) != 0;
	bool there = (remote->capabilities & HANDSHAKE_CAP_DISKS) != 0;

	if (here == there)
		return 0;
	return set_err(why, why_bytes, -EXDEV,
		       "%s has disks for %s, %s has none: use the same configuration on both "
		       "nodes",
		       here ? local->node : remote->node, local->vm,
		       here ? remote->node : local->node);
}

enum handshake_verdict handshake_judge(const struct wire_hello *local,
				       const struct wire_hello *remote,
				       const char *peer_node,
				       struct wire_refuse *r)
{
	uint32_t either = local->capabilities | remote->capabilities;
	enum handshake_verdict verdict;
	char why[WIRE_TEXT_MAX + 1];

	if (remote->version_min > local->version_max ||
	    remote->version_max < local->version_min)
		return refuse_with(r, HANDSHAKE_REFUSE, local,
				   WIRE_REFUSE_VERSION,
				   "%s speaks protocol %u to %u, %s %u to %u",
				   local->node, local->version_min,
				   local->version_max, remote->node,
				   remote->version_min, remote->version_max);
	if ((remote->capabilities & HANDSHAKE_CAPABILITIES) != HANDSHAKE_CAPABILITIES)
		return refuse_with(r, HANDSHAKE_REFUSE, local, WIRE_REFUSE_VERSION,
				   "%s " VERSION_TOO_OLD, remote->node);
	if (strcmp(local->vm, remote->vm) != 0)
		return refuse_with(r, HANDSHAKE_REFUSE, local, WIRE_REFUSE_VM,
				   "%s has VM %s here, not %s", local->node,
				   local->vm, remote->vm);
	if (local->page_bytes != remote->page_bytes ||
	    local->npages != remote->npages)
		return refuse_with(r, HANDSHAKE_REFUSE, local,
				   WIRE_REFUSE_GEOMETRY,
				   "%s has %llu pages of %u bytes, %s %llu of "
				   "%u",
				   local->node,
				   (unsigned long long)local->npages,
				   local->page_bytes, remote->node,
				   (unsigned long long)remote->npages,
				   remote->page_bytes);
	if (judge_disks(local, remote, why, sizeof(why)) < 0 ||
	    judge_machines(local, remote, why, sizeof(why)) < 0)
		return refuse_with(r, HANDSHAKE_REFUSE, local,
				   WIRE_REFUSE_GEOMETRY, "%s", why);
	if (strcmp(local->node, remote->node) == 0)
		return refuse_with(r, HANDSHAKE_REFUSE, local, WIRE_REFUSE_ROLE,
				   "node %s connected to itself: check the node lines",
				   local->node);
	if (strcmp(peer_node, remote->node) != 0)
		return refuse_with(r, HANDSHAKE_REFUSE, local, WIRE_REFUSE_ROLE,
				   "the peer of %s is %s, not %s", local->node,
				   peer_node, remote->node);
	verdict = judge_roles(local, remote, r);
	if (verdict == HANDSHAKE_OK && (either & HANDSHAKE_BY_OPERATOR) != 0 &&
	    (either & HANDSHAKE_BY_WITNESSES) != 0)
		return refuse_with(r, HANDSHAKE_REFUSE, local, WIRE_REFUSE_GEOMETRY,
				   "only %s uses witnesses: give both nodes the same 'arbiter'",
				   (local->capabilities & HANDSHAKE_BY_WITNESSES) != 0 ? local->node :
											 remote->node);
	return verdict;
}

enum wire_refusal handshake_older_code(const struct ticket *known, const char *primary,
				       uint64_t generation)
{
	if (known->generation == generation && known->state == TICKET_ALONE &&
	    strcmp(known->holder, primary) == 0)
		return WIRE_REFUSE_BUSY;
	return WIRE_REFUSE_STALE;
}

int handshake_refusal_is_final(const struct wire_refuse *refuse,
			       const struct wire_hello *local)
{
	return (refuse->code == WIRE_REFUSE_SUPERSEDED ||
		refuse->code == WIRE_REFUSE_STALE) &&
	       refuse->generation >= local->generation;
}

uint64_t handshake_store_peer(uint32_t capabilities)
{
	return STORE_PEER_CURRENT |
	       ((capabilities & HANDSHAKE_CAP_DISK_PLACES) != 0 ? STORE_PEER_PLACES : 0);
}
