/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * witness_change.c - `remusctl witness`.  Each step is in all files, and in force in each remusd,
 * before the next one begins.  Nodes that are one step apart are safe beside each other.
 *
 *	on      arbiter = both, with the witnesses -> they vote -> arbiter = witness
 *	change  the new witnesses too -> they vote -> the old ones lose their seats -> and lines
 *	off     arbiter = both -> Pacemaker requires fencing -> the nodes agree on the ticket -> no witnesses
 *
 * A run begins by putting the files in force, which completes the step of an interrupted one.
 */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

#include "change.h"
#include "command/command.h"
#include "node/config_change.h"
#include "site/site.h"
#include "util.h"
#include "witness_calls.h"
#include "witness_cluster.h"
#include "witness_wish.h"

#define POLL_MS 50
#define STEP_MS 15000

struct run {
	const struct ctl *ctl;
	bool promises; /* that all witnesses work */
	struct config_change *change;
	struct witness_wish wish;
	struct witness_list coming, going; /* with the nodes spelt out */
	bool changed;			   /* a file has */
	char *err;
	size_t err_bytes;
};

#define FAIL(r, exit, ...) ((enum ctl_exit)set_err((r)->err, (r)->err_bytes, exit, __VA_ARGS__))

static const struct vm_config *config(const struct run *r)
{
	return config_change_config(r->change);
}

/* ---- remusd on all nodes ---- */

/* False, with a line in r->err: not yet. */
typedef bool condition(struct run *r, const char *node, const json_t *census);

/* Takes `request`, and repeats it on each node until `holds`. */
static enum ctl_exit await_all(struct run *r, json_t *request, condition *holds)
{
	uint64_t end = now_boot_ms() + STEP_MS;
	enum ctl_exit x = CTL_DONE;

	for (unsigned int i = 0; x == CTL_DONE && i < config_change_nodes(r->change);) {
		const char *node = config_change_node(r->change, i);
		json_t *census = NULL;

		x = config_change_ask(r->change, node, json_incref(request), &census, r->err,
				      r->err_bytes);
		if (x == CTL_DONE ?
			    holds(r, node, census) :
			    x == CTL_NO_ANSWER && config_change_status(r->change, i) == NULL) {
			x = CTL_DONE; /* one that starts later reads the file */
			i++;
		} else if (x == CTL_DONE &&
			   (remusd_census_of(census).overridden || now_boot_ms() >= end)) {
			x = CTL_REFUSED;
		} else if (x == CTL_DONE) {
			(void)poll(NULL, 0, POLL_MS);
		}
		json_decref(census);
	}
	json_decref(request);
	return x;
}

static json_t *request(bool take)
{
	return json_pack("{s:s, s:b}", "cmd", "witnesses", "take", take);
}

static bool has_taken(struct run *r, const char *node, const json_t *census)
{
	FAIL(r, CTL_REFUSED, "%s: %s", node,
	     remusd_census_of(census).overridden ?
		     "the resource's parameter 'witnesses' overrides the configuration: move it "
		     "there while the VM is stopped" :
		     "remusd stays busy with the ticket: see 'remusctl status' there");
	return !remusd_census_of(census).overridden && !remusd_census_of(census).busy;
}

static bool knows_ticket(struct run *r, const char *node, const json_t *census)
{
	FAIL(r, CTL_REFUSED,
	     "%s has lost its peer, and its ticket may be outdated: see 'remusctl "
	     "status %s' there",
	     node, r->ctl->vm);
	return !remusd_census_of(census).apart;
}

static bool is_left_out(const struct run *r, const char *name)
{
	const struct vm_config *cfg = config(r);
	bool is_node = false;

	for (unsigned int i = 0; i < cfg->nodes; i++)
		is_node |= strcmp(cfg->listed[i].name, name) == 0;
	for (unsigned int i = 0; i < config_change_nodes(r->change); i++)
		is_node &= strcmp(config_change_node(r->change, i), name) != 0;
	return is_node;
}

static bool is_settled(struct run *r, const char *node, const json_t *census)
{
	FAIL(r, CTL_REFUSED,
	     "%s: no majority of the witnesses decides: see 'remusctl witness %s' there", node,
	     r->ctl->vm);
	return !remusd_census_of(census).primary || remusd_census_of(census).settled;
}

static bool have_come(struct run *r, const char *node, const json_t *census)
{
	json_t *w;
	size_t i;

	json_array_foreach(remusd_census_of(census).witnesses, i, w) {
		if (witness_list_find(&r->coming, census_witness_of(w).name) < 0 ||
		    (remusd_census_of(census).primary ? census_witness_of(w).votes :
							census_witness_of(w).responds))
			continue;
		FAIL(r, CTL_REFUSED, "%s: witness %s %s%s", node, census_witness_of(w).name,
		     census_witness_of(w).responds ? "gets no vote" : "does not respond: ",
		     census_witness_of(w).why);
		return false;
	}
	return knows_ticket(r, node, census) && is_settled(r, node, census);
}

static bool have_gone(struct run *r, const char *node, const json_t *census)
{
	bool gone = is_settled(r, node, census);
	json_t *w;
	size_t i;

	json_array_foreach(remusd_census_of(census).witnesses, i, w)
		gone &= !remusd_census_of(census).primary || !census_witness_of(w).seated ||
			witness_list_find(&r->going, census_witness_of(w).name) < 0;
	return gone;
}

/* ---- the files ---- */

static unsigned int count_lines(const struct run *r, const char *key)
{
	unsigned int n = 0;

	for (size_t i = 0; i < config(r)->lines.count; i++)
		n += strcmp(config(r)->lines.entry[i].key, key) == 0;
	return n;
}

/* Removes the first lines of `key`, until so many are left. */
static enum ctl_exit leave_lines(struct run *r, const char *key, unsigned int left)
{
	enum ctl_exit x = CTL_DONE;

	for (unsigned int n = count_lines(r, key); x == CTL_DONE && n > left; n--)
		x = config_change_remove(r->change, key, 0, r->err, r->err_bytes);
	return x;
}

/* The file must be valid after each edit; with `witness = nodes` it is so without an arbiter. */
static enum ctl_exit edit_lines(struct run *r, const struct witness_lines *l, const char *arbiter)
{
	bool clients = config(r)->takeover_clients || !witness_lines_any(&r->wish.before);
	bool is_implied = l->nodes && r->wish.before.nodes && count_lines(r, "arbiter") == 0 &&
			  arbiter != NULL && strcmp(arbiter, "witness") == 0;
	enum ctl_exit x = leave_lines(r, "witness", 1);
	char value[512];

	if (x == CTL_DONE && count_lines(r, "witness") == 0)
		x = leave_lines(r, "arbiter", 0);
	if (x == CTL_DONE)
		x = config_change_replace(r->change, "witness", 0, "nodes", r->err, r->err_bytes);
	if (x == CTL_DONE && !is_implied)
		x = arbiter == NULL ? leave_lines(r, "arbiter", 0) :
				      config_change_replace(r->change, "arbiter", 0, arbiter,
							    r->err, r->err_bytes);
	if (x == CTL_DONE && arbiter == NULL)
		x = leave_lines(r, "takeover", 0);
	else if (x == CTL_DONE && !l->nodes && clients && config(r)->alone_run &&
		 count_lines(r, "takeover") == 0)
		x = config_change_add(r->change, "takeover", "clients", r->err, r->err_bytes);
	for (unsigned int i = 0; x == CTL_DONE && i < l->named.n; i++) {
		snprintf(value, sizeof(value), "%s %s", l->named.witness[i].name,
			 l->named.witness[i].url);
		x = config_change_add(r->change, "witness", value, r->err, r->err_bytes);
		if (x == CTL_DONE)
			x = leave_lines(r, "witness", i + 1 + l->nodes);
	}
	return x == CTL_DONE ? leave_lines(r, "witness", l->named.n + l->nodes) : x;
}

/* `witness = nodes` allows no long lease, not even for the time of the edits. */
static enum ctl_exit edit(struct run *r, const struct witness_lines *l, const char *arbiter)
{
	char written[64];
	const char *lease =
		config_lines_value(&config(r)->lines, "lease", 0, written, sizeof(written));
	enum ctl_exit x;

	if (config(r)->lease_ms <= NODE_WITNESS_LEASE_MAX_MS)
		return edit_lines(r, l, arbiter);
	x = config_change_rewrite(r->change, "lease", 0, "1s", r->err, r->err_bytes);
	if (x == CTL_DONE)
		x = edit_lines(r, l, arbiter);
	if (x == CTL_DONE)
		x = config_change_replace(r->change, "lease", 0, lease, r->err, r->err_bytes);
	return x;
}

/* Without witnesses, `arbiter` is NULL, or "operator" for a VM that is not to get the site's. */
static enum ctl_exit step(struct run *r, const struct witness_lines *l, const char *arbiter)
{
	enum ctl_exit x = edit(r, l, witness_lines_any(l) ? arbiter : NULL);

	if (x == CTL_DONE && !witness_lines_any(l) && arbiter != NULL)
		x = config_change_add(r->change, "arbiter", arbiter, r->err, r->err_bytes);
	if (x != CTL_DONE)
		return x;
	x = config_change_commit(r->change, r->err, r->err_bytes);
	r->changed |= x == CTL_DONE || x == CTL_OUTCOME_UNKNOWN;
	return x == CTL_DONE ? await_all(r, request(true), has_taken) : x;
}

/* ---- the plan ---- */

static void spell_out(struct run *r, const struct witness_lines *l, struct witness_list *out)
{
	struct vm_config cfg = *config(r);

	cfg.node_witnesses = l->nodes;
	cfg.witnesses = l->named.n;
	memcpy(cfg.witness, l->named.witness, sizeof(cfg.witness));
	witness_list_read(out, &cfg, NULL);
}

static enum ctl_exit plan(struct run *r)
{
	bool in_force = strcmp(config(r)->arbiter, "witness") == 0;
	struct witness_list before, after;

	spell_out(r, &r->wish.before, &before);
	spell_out(r, &r->wish.after, &after);
	if (r->wish.after.nodes && after.n < 3)
		return FAIL(
			r, CTL_REFUSED,
			"two nodes need a witness on a third machine: run 'remus-witness --join' "
			"there, and then 'remusctl witness %s add NAME=ADDRESS'",
			r->ctl->vm);
	for (const struct witness_address *w = after.witness; w < after.witness + after.n; w++) {
		if ((!in_force || !witness_list_has(&before, w)) && !is_left_out(r, w->name))
			r->coming.witness[r->coming.n++] = *w;
	}
	for (unsigned int i = 0; i < before.n; i++)
		if (witness_list_find(&after, before.witness[i].name) < 0)
			r->going.witness[r->going.n++] = before.witness[i];
	return CTL_DONE;
}

static enum ctl_exit report_silent(struct run *r, unsigned int witness, const char *why)
{
	return FAIL(r, CTL_REFUSED,
		    "witness %s at %s does not respond: %s: check its name, its key, the "
		    "firewall, and that it runs (remus-witness(8))",
		    r->coming.witness[witness].name, r->coming.witness[witness].url, why);
}

static enum ctl_exit prepare(struct run *r)
{
	enum ctl_exit x = CTL_DONE;
	struct witness_errors e;

	for (unsigned int i = 0; x == CTL_DONE && i < config_change_nodes(r->change); i++)
		x = config_change_call(
			r->change, i,
			op_witness(&(struct witness_request){ .start = r->wish.after.nodes }, NULL),
			r->err, r->err_bytes);
	if (x != CTL_DONE)
		return x;
	witnesses_greet(config(r), &r->coming, &e);
	for (unsigned int i = 0; i < r->coming.n; i++)
		if (e.why[i][0] != '\0')
			return report_silent(r, i, e.why[i]);
	return await_all(r, request(true), has_taken);
}

static enum ctl_exit switch_off(struct run *r)
{
	enum ctl_exit x = await_all(r, request(false), knows_ticket);

	if (x == CTL_DONE)
		x = step(r, &r->wish.between, "both");
	if (x == CTL_DONE && witness_require_fencing(r->ctl, r->err, r->err_bytes) < 0)
		x = CTL_REFUSED;
	if (x == CTL_DONE)
		x = await_all(r, request(false), knows_ticket);
	return x == CTL_DONE ? step(r, &r->wish.after, site_has_majority() ? "operator" : NULL) : x;
}

static enum ctl_exit retire(struct run *r)
{
	json_t *names = json_array();

	for (unsigned int i = 0; i < r->going.n; i++)
		json_array_append_new(names, json_string(r->going.witness[i].name));
	return await_all(r, json_pack("{s:s, s:o}", "cmd", "witnesses", "retire", names),
			 have_gone);
}

/* A VM that had no witnesses must not be left depending on ones that do not work. */
static void take_back(struct run *r)
{
	char why[1024];

	snprintf(why, sizeof(why), "%s", r->err);
	r->changed = step(r, &r->wish.before, NULL) != CTL_DONE;
	FAIL(r, CTL_REFUSED, "%s", why);
}

static enum ctl_exit switch_to_wish(struct run *r)
{
	bool in_force = strcmp(config(r)->arbiter, "witness") == 0;
	/* Without a roster, another list in the file would be another majority at once. */
	enum ctl_exit x = await_all(r, request(false), in_force ? is_settled : knows_ticket);

	if (x == CTL_DONE)
		x = step(r, &r->wish.between, in_force ? "witness" : "both");
	if (x == CTL_DONE)
		x = await_all(r, request(false), have_come);
	if (x != CTL_DONE && r->changed && !witness_lines_any(&r->wish.before))
		take_back(r);
	if (x == CTL_DONE)
		x = retire(r);
	if (x == CTL_DONE)
		x = step(r, &r->wish.after, "witness");
	return x == CTL_DONE ? await_all(r, request(false), have_come) : x;
}

static int update_cluster(struct run *r)
{
	int rc;

	if (witness_lines_any(&r->wish.after))
		return witness_guard_set_up(config_change_group(r->change), false, r->err,
					    r->err_bytes);
	/* Again: a monitor that began before the change may have put the option back. */
	rc = witness_require_fencing(r->ctl, r->err, r->err_bytes);
	return rc < 0 ? rc : witness_guard_release(r->ctl, r->err, r->err_bytes);
}

/* A change checks only the witnesses that it brings in, so that it can replace a dead one.  `on`
 * promises that all of them work. */
static enum ctl_exit check_all(struct run *r)
{
	struct witness_list all;
	struct witness_errors e;

	spell_out(r, &r->wish.after, &all);
	r->coming.n = 0;
	for (unsigned int i = 0; i < all.n; i++)
		if (!is_left_out(r, all.witness[i].name))
			r->coming.witness[r->coming.n++] = all.witness[i];
	witnesses_greet(config(r), &r->coming, &e);
	for (unsigned int i = 0; i < r->coming.n; i++) {
		if (e.why[i][0] == '\0')
			continue;
		report_silent(r, i, e.why[i]);
		if (r->promises)
			return CTL_REFUSED;
		ctl_warn("%s: %s", r->ctl->vm, r->err);
	}
	/* While a node is away, the holder may have taken the others' seats on purpose. */
	return r->promises && r->coming.n == all.n ? await_all(r, request(false), have_come) :
						     CTL_DONE;
}

static void forget_former(struct run *r)
{
	struct witness_errors e;

	witnesses_forget(config(r), &r->going, &e);
	for (unsigned int i = 0; i < r->going.n; i++)
		if (e.why[i][0] != '\0')
			ctl_warn("%s: witness %s has no vote any more, but retains a register: %s",
				 r->ctl->vm, r->going.witness[i].name, e.why[i]);
}

static enum ctl_exit carry_out(struct run *r)
{
	enum ctl_exit x = plan(r);

	if (x == CTL_DONE)
		x = prepare(r);
	if (x == CTL_DONE && witness_lines_any(&r->wish.between))
		x = witness_lines_any(&r->wish.after) ? switch_to_wish(r) : switch_off(r);
	if (x == CTL_DONE &&
	    (update_cluster(r) < 0 || site_review_race(r->ctl, NULL, r->err, r->err_bytes) < 0))
		x = CTL_REFUSED;
	if (x == CTL_DONE && witness_lines_any(&r->wish.after)) {
		r->changed = false; /* the change itself is complete */
		x = check_all(r);
	}
	if (x == CTL_DONE) {
		r->err[0] = '\0';
		forget_former(r);
	} else if (r->changed) {
		snprintf(r->err + strlen(r->err), r->err_bytes - strlen(r->err),
			 "; the change is incomplete, but safe: run the command again");
		x = CTL_OUTCOME_UNKNOWN;
	}
	return x;
}

enum ctl_exit witnesses_change(const struct ctl *ctl, const char *const *word, int words,
			       bool *has_witnesses, char *err, size_t err_bytes)
{
	struct run r = { .ctl = ctl,
			 .promises = strcmp(word[0], "on") == 0,
			 .err = err,
			 .err_bytes = err_bytes };
	enum ctl_exit x = config_change_open(&r.change, ctl, err, err_bytes);

	if (x == CTL_DONE &&
	    witness_wish_read(&r.wish, config(&r), word, words, err, err_bytes) < 0)
		x = CTL_USAGE;
	if (x == CTL_DONE)
		x = carry_out(&r);
	*has_witnesses = witness_lines_any(&r.wish.after);
	config_change_close(r.change);
	return x;
}

enum ctl_exit witnesses_follow_site(const struct ctl *ctl, const struct witness_list *site,
				    const struct witness_list *former, char *err, size_t err_bytes)
{
	struct run r = { .ctl = ctl, .err = err, .err_bytes = err_bytes };
	enum ctl_exit x = config_change_open(&r.change, ctl, err, err_bytes);

	if (x == CTL_DONE && witness_wish_of_site(&r.wish, config(&r), site, former))
		x = carry_out(&r);
	config_change_close(r.change);
	return x;
}

enum ctl_exit witnesses_switch_on(const struct ctl *ctl, char *err, size_t err_bytes)
{
	bool unused;

	return witnesses_change(ctl, (const char *[]){ "on" }, 1, &unused, err, err_bytes);
}
