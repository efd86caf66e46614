/* SPDX-License-Identifier: GPL-2.0-or-later */
/* agent_priv.h - the agent's edge: it turns texts into facts, and steps into effects.  It decides
 * nothing, and only the loop waits. */
#ifndef REMUS_AGENT_PRIV_H
#define REMUS_AGENT_PRIV_H

#include <inttypes.h>
#include <stdlib.h>
#include <syslog.h>

#include "agent.h"
#include "child_run.h"
#include "cluster.h"
#include "step.h"

#define PROCESSES_MAX 64

struct agent {
	struct cluster cluster; /* first, for its query() */
	const struct agent_ops *ops;
	void *ctx;
	const struct agent_call *call;
	struct text_pool *pool;

	struct facts facts;
	struct claim stored_ticket, cluster_ticket;
	const char *value[PARAMETERS]; /* in force */
	const char *scratch;	       /* of validate-all, or a probe */
	const char *statistic[TOPICS]; /* told, and not yet shown in the CIB */

	struct record record, on_disk;
	const char *record_text; /* as it was read or written; NULL: not yet */
	bool record_is_current, record_is_lost;
	struct progress progress;
};

#define FORMAT(a, ...) pool_format((a)->pool, __VA_ARGS__)
#define NODE(a, node) node_name_of(&(a)->cluster.names, node)
#define DONE ((struct outcome){ .reply = REPLY_DONE, .why = "" })
#define REFUSED(a, ...) ((struct outcome){ .reply = REPLY_REFUSED, .why = FORMAT(a, __VA_ARGS__) })

/* ---- agent.c ---- */

void agent_open(struct agent *a, const struct agent_ops *ops, void *ctx,
		const struct agent_call *call);
void agent_carry_out(struct agent *a, const struct step *s);
void agent_log(struct agent *a, int level, const char *text);
/* The facts are out of date: all but the configurations, or those from `first` to before `end`. */
void agent_forget(struct agent *a);
void agent_forget_some(struct agent *a, enum source first, enum source end);
/* The exit code of a program that may change something, and its output with stderr. */
int agent_exec(struct agent *a, struct agent_program program, const char **output);
struct outcome agent_do(struct agent *a, const char *const *argv);
/* A program's message, without the "NAME: " before it. */
const char *agent_unnamed(const char *message, const char *name);

/* ---- files.c ---- */

const char *agent_path(struct agent *a, enum agent_file file);
bool agent_has(struct agent *a, enum agent_file file);
const char *agent_text(struct agent *a, enum agent_file file); /* "" if it cannot be read */
struct outcome agent_write(struct agent *a, enum agent_file file, const char *text);
void agent_remove(struct agent *a, enum agent_file file); /* it logs a failure */

/* ---- facts ---- */

const char *agent_env(const struct agent *a, const char *name);
const char *agent_meta(struct agent *a, const char *name); /* OCF_RESKEY_CRM_meta_NAME */
void agent_read_call(struct agent *a);
void agent_read(struct agent *a, enum source source, int64_t timeout_s);
void agent_read_status(struct agent *a, int64_t timeout_s);
void agent_read_unit(struct agent *a);
uint64_t agent_read_demand(struct agent *a);
void agent_read_tenants(struct agent *a);
struct remusd_status agent_parse_status(struct cluster *c, const json_t *status);
const struct config_facts *agent_config(struct agent *a, enum config_version version);
int agent_parse_score(const char *text);
const char *agent_score_text(struct text_pool *p, int score);
enum instance_state agent_parse_state(const char *text);

void agent_load_record(struct agent *a);
/* Writes what has changed.  False: the latest change is only in memory. */
bool agent_store_record(struct agent *a);

/* ---- effects, as decide/step.h groups them ---- */

typedef struct outcome agent_effect(struct agent *a, const struct step *s);
agent_effect agent_request, agent_destroy;

void agent_set_pending(struct agent *a, unsigned int parameters, bool are_pending);
void agent_follow_parameters(struct agent *a);
struct outcome agent_store_parameters(struct agent *a);
struct outcome agent_tell_parameters(struct agent *a, unsigned int parameters);

struct outcome agent_set_parameter(struct agent *a, enum parameter p);
struct outcome agent_check_installation(struct agent *a);
struct outcome agent_write_config(struct agent *a, node_set peer);
struct outcome agent_check_host(struct agent *a);
struct outcome agent_write_next(struct agent *a, enum config_version version, node_set peer);
struct outcome agent_save_former(struct agent *a);
struct outcome agent_switch_config(struct agent *a, enum agent_file file);
struct outcome agent_set_peer(struct agent *a, node_set peer);
struct outcome agent_note_unfenced(struct agent *a, const char *why);

struct outcome agent_write_hook(struct agent *a);
struct outcome agent_renew_hook(struct agent *a);
pid_t agent_start_hook(struct agent *a, const char *action, int64_t pause_s); /* or 0; it logs */
void agent_watch(struct agent *a);
void agent_end_watcher(struct agent *a);
void agent_resume(struct agent *a, bool all_vms, const char *resources, const char *lost);

struct outcome agent_open_unit(struct agent *a);
struct outcome agent_start_unit(struct agent *a);
void agent_close_unit(struct agent *a);
struct outcome agent_run_remusd(struct agent *a);
struct outcome agent_start_witness(struct agent *a);
struct outcome agent_start_node_service(struct agent *a);

/* Causes one of the effects below, and logs its failure as "cannot PURPOSE". */
struct outcome agent_pacemaker_step(struct agent *a, const struct step *s, agent_effect *effect,
				    const char *purpose);
agent_effect agent_tell, agent_hide_statistics, agent_refresh_attributes, agent_set_score;
agent_effect agent_record_ticket, agent_set_option, agent_constrain, agent_block, agent_unblock;
agent_effect agent_uninterleave, agent_end_evictions, agent_clean_up, agent_report_failure;
agent_effect agent_write_statistics, agent_refresh_node, agent_fence, agent_delete_unique_history;

/* Takes `request`. */
struct outcome agent_send(struct agent *a, json_t *request, int64_t timeout_s);
struct outcome agent_set(struct agent *a, const char *key, const char *value);

#endif
