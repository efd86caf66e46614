/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vm_source_text.c - the disks of both nodes, for status and for refusals. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "env_calls.h"
#include "last_holder.h"
#include "util.h"
#include "vm_internal.h"

#define DESCRIPTION_BYTES 300

/* A guest that has failed, or powered itself off, leaves its primary behind. */
bool vm_source_runs(const struct vm *vm)
{
	return vm->primary != NULL && !vm_has_failed(vm);
}

/* Witnesses know of every run.  Without them, this node's ticket may be from before the last. */
static enum peer_part peer_part(const struct vm *vm)
{
	const struct arbiter_request boot = { .move = ARBITER_COLD_BOOT, .needs_newest = true };
	const struct ticket *own = arbiter_ticket(&vm->env);
	const struct peer_report *report = &vm->source.peer;
	const char *peer = env_peer(&vm->env)->name;
	struct ticket latest;

	if (vm->env.aops->judges) {
		if (vm->env.aops->outlook(vm->env.arbiter, &boot, &latest) == OUTLOOK_REFUSED &&
		    latest.generation > 0 && strcmp(ticket_last_holder(&latest), peer) == 0)
			return PEER_RAN_LAST;
		return PEER_HAD_NO_PART;
	}
	if (report->summary.lineage.family != 0 && report->generation > own->generation)
		return PEER_RAN_LAST;
	if (strcmp(own->holder, peer) == 0 && own->state == TICKET_ALONE)
		return PEER_RAN_LAST;
	if (strcmp(own->holder, peer) == 0 || strcmp(own->backup, peer) == 0)
		return PEER_WAS_PARTNER;
	return PEER_HAD_NO_PART;
}

static bool peer_is_leftover(const struct vm *vm)
{
	return generation_is_leftover(vm->source.peer.generation,
				      ticket_vm_id(arbiter_ticket(&vm->env)));
}

bool vm_source_facts(const struct vm *vm, bool attended, struct boot_facts *out)
{
	const struct disk_summary *ours = disks_summary(vm->env.disks);
	const struct ticket *own = arbiter_ticket(&vm->env);
	const uint64_t theirs = vm->source.peer.generation;
	const char *source = vm->env.cfg->source;

	if (ours == NULL)
		return false;
	*out = (struct boot_facts){ .here = *ours,
				    .there = vm->source.peer.summary,
				    .peer = vm_source_peer(vm),
				    .peer_part = peer_part(vm),
				    .accepts_loss = attended && vm_op_is(vm, OP_START) &&
						    vm->op.asks.accepts_loss,
				    .attended = attended,
				    .older = vm_older_is(vm),
				    .superseded = vm_older_than_third(vm) != NULL };
	out->is_leftover = generation_is_leftover(own->generation, generation_vm_id(theirs));
	if (peer_is_leftover(vm)) {
		out->there = boot_as_foreign(&out->there);
		out->peer_part = PEER_HAD_NO_PART;
	}
	out->source = source == NULL				    ? SOURCE_UNNAMED :
		      strcmp(source, env_self(&vm->env)->name) == 0 ? SOURCE_HERE :
		      strcmp(source, env_peer(&vm->env)->name) == 0 ? SOURCE_PEER :
								      SOURCE_ELSEWHERE;
	return true;
}

/* The path of the first of these disks, on this node or on the peer. */
static const char *path_of(const struct vm *vm, uint32_t disks, bool here)
{
	const struct vm_config *c = vm->env.cfg;

	for (unsigned int i = 0; i < c->disks; i++)
		if (!c->disk[i].readonly && (disks >> c->disk[i].number & 1) != 0)
			return c->disk[i].path[here ? c->self : 1 - c->self];
	return "a disk";
}

/* "beta: 64 MiB, last change 2026-01-31 12:00:00 UTC, /srv/web.img was replaced" */
static const char *describe(const struct vm *vm, const struct disk_summary *s, bool here,
			    char out[DESCRIPTION_BYTES])
{
	static const char *const what[] = {
		[DISKS_LOST] = "is blank now",
		[DISKS_CHANGED] = "was changed by another program",
		[DISKS_REPLACED] = "was replaced",
	};
	const char *node = here ? env_self(&vm->env)->name : env_peer(&vm->env)->name;
	bool large = s->bytes >= UINT64_C(10) << 30;
	char when[32];
	int n = snprintf(out, DESCRIPTION_BYTES, "%s: %llu %s", node,
			 (unsigned long long)(s->bytes >> (large ? 30 : 20)),
			 large ? "GiB" : "MiB");

	if (here ? vm_source_runs(vm) : vm->source.peer.runs)
		n += snprintf(out + n, DESCRIPTION_BYTES - (size_t)n, ", in use by the guest");
	else if (s->content != 0)
		n += snprintf(out + n, DESCRIPTION_BYTES - (size_t)n, ", last change %s",
			      utc_text((time_t)(s->written_ms / 1000), when, "unknown"));
	if (s->torn && s->condition == DISKS_CHANGED)
		snprintf(out + n, DESCRIPTION_BYTES - (size_t)n, ", partly restored or copied");
	else if (s->condition >= DISKS_LOST)
		snprintf(out + n, DESCRIPTION_BYTES - (size_t)n, ", %.120s %s",
			 path_of(vm, s->affected, here), what[s->condition]);
	else
		snprintf(out + n, DESCRIPTION_BYTES - (size_t)n, "%s",
			 s->torn		   ? ", partly copied" :
			 s->content == 0	   ? ", blank" :
			 disks_lost_writes(s)	   ? ", lacking its last writes" :
			 s->condition == DISKS_NEW ? ", not known to be this VM's" :
						     "");
	return out;
}

/* "alpha: ...; beta: ..." */
static const char *describe_both(const struct vm *vm, const struct boot_facts *f,
				 char out[2 * DESCRIPTION_BYTES + 2])
{
	char here[DESCRIPTION_BYTES], there[DESCRIPTION_BYTES];

	if (f->peer == PEER_DISKS_HEARD)
		describe(vm, &f->there, false, there);
	else
		snprintf(there, sizeof(there), "%s: no answer", env_peer(&vm->env)->name);
	snprintf(out, 2 * DESCRIPTION_BYTES + 2, "%s; %s", describe(vm, &f->here, true, here),
		 there);
	return out;
}

/* Both nodes say the same. */
static void explain_loss(const struct vm *vm, const char *blank, const char *other,
			 const char *both, char *why, size_t bytes)
{
	snprintf(
		why, bytes,
		"%s has lost its disks, and those of %s may be older (%s): put the lost ones back%s; "
		"otherwise 'remusctl source %s' on %s lets the guest boot there, and loses what it "
		"wrote on %s alone",
		blank, other, both, vm->env.cfg->nodes > 2 ? ", or use a node with newer ones" : "",
		vm->env.cfg->name, other, blank);
}

static void explain(const struct vm *vm, const struct boot_facts *f, enum boot_choice choice,
		    char *why, size_t bytes)
{
	const char *name = vm->env.cfg->name, *peer = env_peer(&vm->env)->name;
	const char *source = f->source == SOURCE_ELSEWHERE ? vm->env.cfg->source : peer;
	char both[2 * DESCRIPTION_BYTES + 2];

	describe_both(vm, f, both);
	why[0] = '\0';
	if (choice == BOOT_NEVER)
		snprintf(why, bytes,
			 "the disks here are in the middle of a resync, or of a restore: start it "
			 "where it ran last, or repeat the restore; if those disks are lost, see "
			 "remus-troubleshooting(7)");
	else if (f->is_leftover)
		snprintf(why, bytes, LEFTOVER_ADVICE, env_self(&vm->env)->name);
	else if (choice == BOOT_THERE && f->superseded)
		snprintf(
			why, bytes,
			"the disks of %s were restored since the guest ran here: start it there; if "
			"they are lost, 'remusctl source %s' here lets it boot from these",
			vm_older_than_third(vm), name);
	else if (choice == BOOT_WAIT)
		snprintf(why, bytes, "the disks of the two nodes are still being compared");
	else if (choice == BOOT_IF_ALONE)
		snprintf(why, bytes,
			 "the guest has never run on the disks here, and %s cannot be "
			 "asked about its own (%s)",
			 peer, both);
	else if (choice == BOOT_THERE && f->here.content == 0)
		snprintf(why, bytes, "the disks here are blank (%s): start it on %s", both, source);
	else if (choice == BOOT_THERE && f->peer == PEER_DISKS_HEARD &&
		 disks_went_back(&f->here, &f->there))
		snprintf(
			why, bytes,
			"the disks here are older: they lack writes that they once had, as after a "
			"rollback to a snapshot (%s): start it on %s, which loses what the guest "
			"wrote here alone; 'remusctl source %s' here would discard %s's newer data",
			both, peer, name, peer);
	else if (choice == BOOT_THERE && f->older)
		snprintf(
			why, bytes,
			"the disks here are older, and lack the guest's last writes (%s): start it "
			"on %s; 'remusctl source %s' here would discard %s's newer data",
			both, peer, name, peer);
	else if (choice == BOOT_THERE)
		snprintf(why, bytes,
			 "the disks here are %s (%s): start it on %s; 'remusctl source %s' "
			 "here would discard %s's newer data",
			 f->here.condition == DISKS_KNOWN ? "older" : "not the source", both,
			 source, name, source);
	else if (choice == BOOT_CONFLICT && f->here.condition == DISKS_KNOWN &&
		 disks_are_blank(&f->there) && boot_may_lose_writes(f))
		explain_loss(vm, peer, env_self(&vm->env)->name, both, why, bytes);
	else if (choice == BOOT_CONFLICT && boot_has_lost_newest(f))
		explain_loss(vm, env_self(&vm->env)->name, peer, both, why, bytes);
	else if (choice == BOOT_CONFLICT)
		snprintf(why, bytes,
			 "neither node's disks are known to be the right ones (%s): run "
			 "'remusctl source %s' on the node that has them, which discards the other "
			 "node's data",
			 both, name);
}

enum boot_choice vm_source_choose(const struct vm *vm, bool attended, char *why, size_t why_bytes)
{
	struct boot_facts f;
	enum boot_choice choice;

	if (!vm_source_facts(vm, attended, &f)) {
		snprintf(why, why_bytes, "the disks here are not ready");
		return BOOT_WAIT;
	}
	choice = vm->source.asked && !disks_outdated(vm->env.disks) ? boot_choose(&f) : BOOT_WAIT;
	explain(vm, &f, choice, why, why_bytes);
	return choice;
}

const char *vm_source_trouble(const struct vm *vm, char *buf, size_t bytes)
{
	const struct disk_summary *ours = disks_summary(vm->env.disks);
	int moved = ours != NULL ? disks_moved(vm->env.disks) : -1;

	buf[0] = '\0';
	if (moved >= 0)
		snprintf(buf, bytes, "disks: %.150s was removed or replaced while it was in use",
			 path_of(vm, UINT32_C(1) << moved, true));
	else if (ours != NULL && ours->condition >= DISKS_CHANGED && disks_outdated(vm->env.disks))
		snprintf(buf, bytes,
			 "disks: another program has written to %.150s while it was in use",
			 path_of(vm, ours->affected, true));
	return buf;
}

static bool is_guarded(const struct vm *vm)
{
	return vm->env.disks != NULL && !vm->env.cfg->shared;
}

const char *vm_source_boot(const struct vm *vm)
{
	struct boot_facts f;

	if (!is_guarded(vm) || vm_source_runs(vm))
		return "";
	if (!vm_source_facts(vm, false, &f) || !vm->source.asked || disks_outdated(vm->env.disks))
		return boot_choice_to_str(BOOT_WAIT);
	return boot_choice_to_str(boot_choose(&f));
}

bool vm_source_is_comparable(const struct vm *vm)
{
	const struct disk_summary *ours = disks_summary(vm->env.disks);
	const struct peer_report *r = &vm->source.peer;

	if (ours == NULL || r->heard_ms - r->target_ms <= 1500 ||
	    memcmp(&ours->lineage, &r->ours, sizeof(r->ours)) != 0)
		return false;
	return vm_source_runs(vm) ||
	       memcmp(&ours->progress, &r->target_progress, sizeof(ours->progress)) == 0;
}

/* The guest runs, and its disks may not overwrite the backup's.  Both nodes say the same. */
static bool explain_no_copy(const struct vm *vm, const struct boot_facts *f, char *why,
			    size_t bytes)
{
	bool here = vm_source_runs(vm);
	const char *self = env_self(&vm->env)->name, *peer = env_peer(&vm->env)->name;
	const struct disk_summary *source = here ? &f->here : &f->there;
	char both[2 * DESCRIPTION_BYTES + 2];

	/* Under a running guest, a summary that says "new" predates the boot. */
	if (f->peer != PEER_DISKS_HEARD || source->condition == DISKS_NEW || f->is_leftover ||
	    peer_is_leftover(vm) || !vm_source_is_comparable(vm) ||
	    disks_may_overwrite(source, here ? &f->there : &f->here) != OVERWRITE_NO)
		return false;
	snprintf(
		why, bytes,
		"disks: %s's are not overwritten, since they may hold newer or other data "
		"(%s): 'remusctl source %s' on %s discards that data; to keep it instead, shut the "
		"guest down and run that on %s",
		here ? peer : self, describe_both(vm, f, both), vm->env.cfg->name,
		here ? self : peer, here ? peer : self);
	return true;
}

/* What an administrator has to decide; "": nothing. */
static const char *conflict(struct vm *vm, const struct vm_status *st)
{
	char *why = vm->source.why;
	size_t bytes = sizeof(vm->source.why);
	struct boot_facts f;

	why[0] = '\0';
	if (!vm_source_facts(vm, false, &f) || st->state == STATE_PROTECTED ||
	    (st->state == STATE_STANDBY && st->link_up))
		return why;
	if (vm_source_runs(vm) || (f.peer == PEER_DISKS_HEARD && vm->source.peer.runs))
		explain_no_copy(vm, &f, why, bytes);
	else if (vm_source_choose(vm, false, why, bytes) != BOOT_CONFLICT)
		why[0] = '\0';
	return why;
}

void vm_source_tell(struct vm *vm, struct vm_status *st)
{
	const struct disk_summary *ours = disks_summary(vm->env.disks);

	if (ours == NULL || st->state == STATE_FAILED)
		return;
	if (*conflict(vm, st) != '\0' ||
	    *vm_source_trouble(vm, vm->source.why, sizeof(vm->source.why)) != '\0' ||
	    (vm_older_is(vm) && !st->link_up && !vm_source_runs(vm) &&
	     vm_source_choose(vm, false, vm->source.why, sizeof(vm->source.why)) == BOOT_THERE))
		st->reason = vm->source.why;
	if (ours->condition >= DISKS_CHANGED || disks_moved(vm->env.disks) >= 0)
		st->disks = "failing";
}

/* Do the disks here have all that the guest has written, as far as anybody has seen it? */
static bool is_current(const struct vm *vm, const struct vm_status *st, const struct boot_facts *f)
{
	const struct ticket *t = arbiter_ticket(&vm->env);
	enum boot_choice choice = boot_choose(f);

	if (f->here.condition >= DISKS_LOST || disks_outdated(vm->env.disks))
		return false;
	if (vm->primary != NULL || (st->state == STATE_STANDBY && st->link_up))
		return true;
	if (st->link_up || choice > BOOT_IF_ALONE)
		return false;
	if (f->peer == PEER_DISKS_HEARD &&
	    vm->source.peer.heard_ms > standby_parted_ms(vm->standby))
		return !vm->source.peer.runs;
	return t->generation == 0 ||
	       (t->state == TICKET_ALONE && strcmp(t->holder, env_self(&vm->env)->name) == 0);
}

/* A path need not be UTF-8, and must not take the status with it. */
static void put_text(json_t *status, const char *key, char *text)
{
	json_t *j = json_string(text);

	for (char *c = text; j == NULL && *c != '\0'; c++)
		if ((unsigned char)*c > '~')
			*c = '?';
	json_object_set_new(status, key, j != NULL ? j : json_string(text));
}

void vm_source_add_status(struct vm *vm, const struct vm_status *st, json_t *status)
{
	char text[VM_SOURCE_TEXT_BYTES] = "";
	struct boot_facts f;
	bool ready = vm_source_facts(vm, false, &f);

	if (!is_guarded(vm) || status == NULL)
		return;
	json_object_set_new(status, "disks_condition",
			    json_string(ready ? disks_condition_to_str(f.here.condition) : ""));
	json_object_set_new(status, "disks_current", json_boolean(ready && is_current(vm, st, &f)));
	json_object_set_new(status, "disks_written",
			    json_integer(ready ? (json_int_t)(f.here.written_ms / 1000) : 0));
	json_object_set_new(status, "disks_boot", json_string(vm_source_boot(vm)));
	if (!vm_source_runs(vm))
		vm_source_choose(vm, false, text, sizeof(text));
	put_text(status, "disks_boot_why", text);
	snprintf(text, sizeof(text), "%s", conflict(vm, st));
	put_text(status, "disks_conflict", text);
}
