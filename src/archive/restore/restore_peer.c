/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * restore_peer.c - the disks of the other nodes, before and after a restore; see restore.h.
 *
 * All disks of the restored node overwrite the others'.  So a restore of only some must be on the node whose
 * other disks are the newer ones, be it by the guest's writes or by an earlier restore.  Afterwards the other
 * nodes note that their disks are older: restore_record.c.
 */
#include <poll.h>
#include <unistd.h>

#include "archive/disk_traits.h"
#include "archive/own_store.h"
#include "node/node_files.h"
#include "durable_file.h"
#include "lineage.h"
#include "node/node_group.h"
#include "read_file.h"
#include "restore.h"
#include "util.h"

#define SUMMARY " summary=" /* in the store's status: remus-store(8) */
#define STORE_START_MS 10000
#define LOOK_MS 50

/* remusd reads the file when it starts: vm_older.h. */
static int note_older(struct node_call *c, const struct disk_summary *found, const char *than)
{
	const struct vm_config *cfg = c->conf.cfg;
	char path[PATH_MAX], lineage[LINEAGE_NOTE_BYTES],
		text[LINEAGE_NOTE_BYTES + VM_NAME_MAX + 2];
	int rc;

	snprintf(path, sizeof(path), "%s/%s.older", cfg->state_dir, cfg->name);
	snprintf(text, sizeof(text), "%s%.*s%s", lineage_note(&found->lineage, lineage),
		 cfg->nodes > 2 ? VM_NAME_MAX : 0, than, cfg->nodes > 2 ? "\n" : "");
	rc = found->lineage.family == 0 ? 0 : durable_file_write(path, text, strlen(text));
	return rc < 0 ? NODE_FAIL(c, rc, "%s: %s", path, strerror(-rc)) : 0;
}

/* The request is repeated until remusd has a store, and has written its note. */
static int tell_remusd(struct node_call *c, const char *than)
{
	const uint64_t until_ms = now_boot_ms() + STORE_START_MS;

	do {
		json_t *reply = nullptr;
		const enum ctl_exit x =
			ctl_request(&c->ctl, json_pack("{s:s, s:s}", "cmd", "older", "than", than),
				    &reply, NODE_ERR(c));
		const bool is_done = json_is_true(json_object_get(reply, "done"));

		json_decref(reply);
		if (x != CTL_DONE || is_done)
			return node_result(c, x);
	} while (ctl_pause(until_ms, LOOK_MS));
	return NODE_FAIL(
		c, -ETIMEDOUT,
		"remusd cannot open its disks or write to state_dir: see 'remusctl status %s'",
		c->ctl.vm);
}

static int serve_disks_at_rest(struct node_call *c, const struct at_rest_request *q,
			       struct store_answer *r)
{
	char state[PATH_MAX], hex[DISK_SUMMARY_HEX_BYTES];
	const char *than = q->older_than;
	const struct vm_config *cfg = c->conf.cfg;
	struct disk_summary found;
	int rc;

	snprintf(state, sizeof(state), "%s/%s.disks", cfg->state_dir, cfg->name);
	if (q->with_remusd && node_has_remusd(cfg->name))
		return tell_remusd(c, than);
	if (node_has_remusd(cfg->name) || node_has_preserved(cfg))
		return NODE_FAIL(c, -EBUSY, "a remusd has the disks");
	if (cfg->shared || access(state, F_OK) < 0)
		return 0;
	/* A store that is opened by a file that was edited alone takes the disks for replaced ones. */
	rc = disks_check_numbers(cfg, NODE_ERR(c));
	if (rc == 0)
		rc = ctl_disks_summary(cfg, false, &found, NODE_ERR(c));
	if (rc == 0 && than[0] != '\0')
		rc = note_older(c, &found, than);
	if (rc < 0)
		return rc;
	disk_summary_to_hex(hex, &found);
	r->answer = json_string_value(message_own(r, json_sprintf(SUMMARY "%s", hex)));
	return r->answer != NULL ? 0 : NODE_FAIL(c, -ENOMEM, "out of memory");
}
NODE_DEFINE(disks_at_rest, "disks-at-rest", nullptr, NODE_CONFIG);

/* 1: it is known.  0: that node cannot be asked, or has no record.  -EAGAIN: its remusd has no store. */
static int ask_summary(struct node_group *g, struct node_member *m, struct disk_summary *out)
{
	const bool has_remusd = m != NULL && node_group_status(g, m) != NULL;
	char ignored[8];
	MESSAGE_AUTO struct store_answer reply = {};
	const char *found;
	bool is_known;

	if (m == NULL)
		return 0;
	(void)node_group_call(g, m,
			      has_remusd ? op_verify(&(struct verify_request){}, &reply) :
					   op_disks_at_rest(&(struct at_rest_request){}, &reply),
			      ignored, sizeof(ignored));
	found = strstr(reply.answer, SUMMARY);
	is_known = found != NULL && disk_summary_from_hex(found + strlen(SUMMARY), out) == 0;
	return !is_known && has_remusd ? -EAGAIN : is_known;
}

/* After a restore, remusd takes a second to start its store again. */
static int await_summary(struct node_group *g, struct node_member *m, struct disk_summary *out)
{
	const uint64_t until_ms = now_boot_ms() + STORE_START_MS;
	int rc;

	while ((rc = ask_summary(g, m, out)) == -EAGAIN && now_boot_ms() < until_ms)
		(void)poll(NULL, 0, LOOK_MS);
	return rc;
}

static bool is_noted_as_older(const struct vm_config *cfg, const struct disk_summary *here)
{
	char text[LINEAGE_NOTE_BYTES], lineage[LINEAGE_NOTE_BYTES];

	lineage_note(&here->lineage, lineage);
	return read_file_start(text, sizeof(text), "%s/%s.older", cfg->state_dir, cfg->name) > 0 &&
	       strncmp(text, lineage, strlen(lineage)) == 0;
}

static int judge(struct restore *r, const char *peer, const struct disk_summary *here,
		 const struct disk_summary *there)
{
	if (there->lineage.family == 0 || disks_may_overwrite(here, there) == OVERWRITE_YES)
		return 0;
	if (disks_may_overwrite(there, here) == OVERWRITE_YES) {
		snprintf(r->elsewhere, sizeof(r->elsewhere), "%.*s", VM_NAME_MAX, peer);
		return set_err(ERR(r), -EREMOTE, "the other disks here are older than %s's", peer);
	}
	if (!disks_may_lack_writes(here, there))
		return 0;
	return set_err(
		ERR(r), -ESTALE,
		"the other disks here may be older than %s's, and would replace them: first run "
		"'remusctl source %s' on the node with the right ones, or restore all disks",
		peer, r->ctl->vm);
}

static int compare_with_peer(struct restore *r, struct node_group *g, const char *peer)
{
	struct disk_summary here, there;
	const int knows_there = await_summary(g, node_group_member(g, peer), &there);

	if (knows_there < 0)
		return set_err(
			ERR(r), knows_there,
			"%s may have newer ones of the other disks, and cannot open them: see "
			"'remusctl status %s' there; if they are lost, add --without %s",
			peer, r->ctl->vm, peer);
	if (await_summary(g, g->self, &here) <= 0)
		return 0; /* the store refuses to keep disks that it does not know */
	if (knows_there > 0)
		return judge(r, peer, &here, &there);
	if (is_noted_as_older(r->cfg, &here))
		return set_err(
			ERR(r), -ESTALE,
			"the other disks here are older than %s's, which does not answer: restore "
			"all disks; if that node is lost, add --without %s",
			peer, peer);
	return 0;
}

int restore_check_peer(struct restore *r, struct node_look *look)
{
	const char *peer = r->cfg->node[!r->cfg->self].name;
	struct node_group *g = node_is_left_out(r->ctl, peer) ? NULL : node_look(look, r->ctl);

	return g != NULL ? compare_with_peer(r, g, peer) : 0;
}

/* The names of devices change by accident, and clones of one template look alike to disk_match(). */
static uint32_t other_volumes(const struct disk_summary *s)
{
	return s->condition == DISKS_REPLACED ? s->affected & s->content & ~s->files : 0;
}

static uint32_t disk_bit(const struct restore *r, const char *path)
{
	const struct vm_disk *d = path != nullptr ? restore_disk_at(r->cfg, path) : nullptr;

	return d != nullptr ? UINT32_C(1) << d->number : 0;
}

static uint32_t named_targets(const struct restore *r)
{
	uint32_t disks = disk_bit(r, r->args.disk);

	for (unsigned int i = 0; i < r->args.maps; i++) {
		const char *to = strchr(r->args.map[i], '=');

		disks |= to != nullptr ? disk_bit(r, to + 1) : 0;
	}
	return disks;
}

/* The restore would overwrite it here, and permit that on the other nodes.  A node that cannot open its
 * disks now finds another volume only after the order, which then does not cover it (lineage.h). */
int restore_check_replaced(struct restore *r, struct node_look *look)
{
	struct node_group *g = r->ctl->dry_run ? nullptr : node_look(look, r->ctl);
	struct disk_summary here = { .condition = DISKS_NEW }, there;

	if (g == nullptr || g->self == nullptr)
		return 0;
	if (ask_summary(g, g->self, &here) > 0 && (other_volumes(&here) & ~named_targets(r)) != 0)
		return set_err(
			ERR(r), -EXDEV,
			"a path here leads to another volume than the guest had, with content: "
			"correct the path; to overwrite that disk, name it with --map or --disk");
	for (struct node_member *m = g->member; m < g->member + g->members; m++)
		if (m != g->self && ask_summary(g, m, &there) > 0 && other_volumes(&there) != 0 &&
		    disks_may_overwrite(&here, &there) != OVERWRITE_YES)
			return set_err(
				ERR(r), -EXDEV,
				"a path on %s leads to another volume than the guest had, which "
				"would be overwritten: correct the path, or make that disk blank",
				m->node.name);
	return 0;
}
