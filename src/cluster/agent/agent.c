/* SPDX-License-Identifier: GPL-2.0-or-later */
/* agent.c - the loop of one call: decide, then read a fact or cause an effect. */
#include "agent_priv.h"

void agent_log(struct agent *a, int level, const char *text)
{
	a->ops->log(a->ctx, level, FORMAT(a, "%s: %s", a->cluster.vm, text));
}

void agent_forget_some(struct agent *a, enum source first, enum source end)
{
	memset(&a->facts.known[first], 0, end - first);
	a->record_is_current = false;
}

void agent_forget(struct agent *a)
{
	a->facts.known[SOURCE_STATUS] = false;
	agent_forget_some(a, SOURCE_FILES, SOURCES);
	cluster_forget(&a->cluster);
}

static const char *query(struct cluster *c, const char *const *argv, bool all_nodes,
			 unsigned int timeout_s)
{
	const struct agent_program tool = { .argv = argv,
					    .timeout_s = timeout_s,
					    .all_nodes = all_nodes };
	struct agent *a = (struct agent *)c;
	const char *output;

	agent_forget_some(a, SOURCE_FILES, SOURCE_NODES); /* a query takes time */
	return a->ops->run(a->ctx, &tool, &output) == 0 ? output : NULL;
}

int agent_exec(struct agent *a, struct agent_program program, const char **output)
{
	int code;

	program.errors = true;
	code = a->ops->run(a->ctx, &program, output);
	*output = pool_trim(a->pool, *output);
	if (**output == '\0')
		*output = FORMAT(a, "%s has exited with %d", program.argv[0], code);
	agent_forget(a);
	return code;
}

const char *agent_unnamed(const char *message, const char *name)
{
	size_t bytes = strlen(name);

	return strncmp(message, name, bytes) == 0 && message[bytes] == ':' &&
			       message[bytes + 1] == ' ' ?
		       message + bytes + 2 :
		       message;
}

struct outcome agent_do(struct agent *a, const char *const *argv)
{
	const char *output;

	return agent_exec(a, (struct agent_program){ .argv = argv }, &output) == 0 ?
		       DONE :
		       REFUSED(a, "%s", agent_unnamed(output, "remusctl"));
}

static struct outcome lock(struct agent *a, enum agent_lock which, int64_t wait_s)
{
	static const enum agent_file files[AGENT_LOCKS] = {
		[LOCK_QUEUE] = FILE_QUEUE,
		[LOCK_TAKEOVERS] = FILE_TAKEOVERS,
		[LOCK_TAKEOVERS_SHARED] = FILE_TAKEOVERS,
		[LOCK_RECORDS] = FILE_RECORDS,
		[LOCK_ROOM] = FILE_ROOM,
	};
	const char *path = agent_path(a, files[which]);

	if (wait_s > 0) { /* its holder may change anything */
		agent_forget(a);
		agent_forget_some(a, SOURCE_CONFIGS, SOURCE_FILES);
	}
	return a->ops->lock(a->ctx, which, path, (unsigned int)wait_s) ?
		       DONE :
		       REFUSED(a, "%s is locked", path);
}

/* It has no default, so that the compiler asks for each new step. */
static struct outcome outcome_of(struct agent *a, const struct step *s)
{
	switch (s->kind) {
	case STEP_PHASE:
	case STEP_RESULT:
	case STEP_RETURN:
		return a->progress.last;
	case STEP_READ:
		agent_read(a, s->source, s->timeout_s);
		return a->progress.last;
	case STEP_WAIT:
		if (s->pause_ms > 0)
			a->ops->sleep(a->ctx, (unsigned int)s->pause_ms);
		agent_forget(a);
		return a->progress.last;
	case STEP_LOG:
		agent_log(a, s->level, s->text);
		return a->progress.last;
	case STEP_EXPLAIN:
		a->ops->exit_reason(a->ctx, s->text);
		return a->progress.last;
	case STEP_UNLOCK:
		a->ops->unlock(a->ctx, s->lock);
		return a->progress.last;
	case STEP_STORE_RECORD:
		return agent_store_record(a) ? DONE :
					       REFUSED(a, "the state record cannot be written");
	case STEP_LOCK:
		return lock(a, s->lock, s->timeout_s);
	case STEP_REMOVE:
		agent_remove(a, s->file);
		return DONE;
	case STEP_REQUEST:
		return agent_request(a, s);
	case STEP_DESTROY:
		return agent_destroy(a, s);
	case STEP_USE_GIVEN:
	case STEP_USE_FORMER:
		agent_set_pending(a, s->parameters, s->kind == STEP_USE_FORMER);
		return DONE;
	case STEP_FOLLOW_PARAMETERS:
		agent_follow_parameters(a);
		return DONE;
	case STEP_STORE_PARAMETERS:
		return agent_store_parameters(a);
	case STEP_TELL_PARAMETERS:
		return agent_tell_parameters(a, s->parameters);
	case STEP_SET_PARAMETER:
		return agent_set_parameter(a, s->parameter);
	case STEP_CHECK_INSTALLATION:
		return agent_check_installation(a);
	case STEP_WRITE_CONFIG:
		return agent_write_config(a, s->nodes);
	case STEP_CHECK_HOST:
		return agent_check_host(a);
	case STEP_WRITE_NEXT:
		return agent_write_next(a, s->version, s->nodes);
	case STEP_SAVE_FORMER:
		return agent_save_former(a);
	case STEP_SWITCH_CONFIG:
		return agent_switch_config(a, s->file);
	case STEP_SET_PEER:
		return agent_set_peer(a, s->nodes);
	case STEP_NOTE_UNFENCED:
		return agent_note_unfenced(a, s->text);
	case STEP_NOTE_OBSTACLE:
		return same(s->text, agent_text(a, FILE_OBSTACLE)) ?
			       DONE :
			       agent_write(a, FILE_OBSTACLE, s->text);
	case STEP_WRITE_HOOK:
		return agent_write_hook(a);
	case STEP_RENEW_HOOK:
		return agent_renew_hook(a);
	case STEP_RUN_HOOK:
		(void)agent_start_hook(a, s->text, s->pause_s);
		return DONE;
	case STEP_WATCH:
		agent_watch(a);
		return DONE;
	case STEP_END_WATCHER:
		agent_end_watcher(a);
		return DONE;
	case STEP_RESUME:
		agent_resume(a, s->all_vms, s->text, cluster_names(&a->cluster, s->nodes));
		return DONE;
	case STEP_CLOSE_UNIT:
		agent_close_unit(a);
		return DONE;
	case STEP_OPEN_UNIT:
		return agent_open_unit(a);
	case STEP_START_UNIT:
		return agent_start_unit(a);
	case STEP_RUN_REMUSD:
		return agent_run_remusd(a);
	case STEP_START_WITNESS:
		return agent_start_witness(a);
	case STEP_START_NODE_SERVICE:
		return agent_start_node_service(a);
	case STEP_TELL:
		return agent_pacemaker_step(a, s, agent_tell, "change the attribute ");
	case STEP_HIDE_STATISTICS:
		return agent_pacemaker_step(a, s, agent_hide_statistics, "hide the statistics");
	case STEP_REFRESH_ATTRIBUTES:
		return agent_pacemaker_step(a, s, agent_refresh_attributes,
					    "refresh the node attributes");
	case STEP_SCORE:
	case STEP_BEGIN_SCORE:
		return agent_pacemaker_step(a, s, agent_set_score, "set the promotion score");
	case STEP_RECORD_TICKET:
		return agent_pacemaker_step(a, s, agent_record_ticket,
					    "record the ticket in the cluster");
	case STEP_SET_OPTION:
		return agent_pacemaker_step(a, s, agent_set_option, "change the clone's option ");
	case STEP_UNINTERLEAVE:
		return agent_pacemaker_step(a, s, agent_uninterleave, "set interleave=false");
	case STEP_CONSTRAIN:
		return agent_pacemaker_step(a, s, agent_constrain, "change the constraint *");
	case STEP_END_EVICTIONS:
		return agent_pacemaker_step(a, s, agent_end_evictions,
					    "lift the bans of other VMs");
	case STEP_BLOCK:
		return agent_pacemaker_step(a, s, agent_block, "set on-fail=block for ");
	case STEP_UNBLOCK:
		return agent_pacemaker_step(a, s, agent_unblock,
					    "take on-fail=block off the operation ");
	case STEP_CLEAN_UP:
		return agent_pacemaker_step(a, s, agent_clean_up, "clean up ");
	case STEP_REPORT_FAILURE:
		return agent_pacemaker_step(a, s, agent_report_failure, "report the failure");
	case STEP_WRITE_STATISTICS:
		return agent_pacemaker_step(a, s, agent_write_statistics, "show the statistics");
	case STEP_REFRESH_NODE:
		return agent_pacemaker_step(a, s, agent_refresh_node, "refresh the resource");
	case STEP_FENCE:
		return agent_pacemaker_step(a, s, agent_fence, "run the fencing");
	case STEP_DELETE_UNIQUE_HISTORY:
		return agent_pacemaker_step(a, s, agent_delete_unique_history,
					    "remove the history of VM:0 and VM:1");
	}
	return REFUSED(a, "there is no step %d", s->kind);
}

void agent_carry_out(struct agent *a, const struct step *s)
{
	a->progress.last = outcome_of(a, s);
	if (a->progress.last.reply != REPLY_DONE && s->complaint != NULL)
		agent_log(a, LOG_WARNING, FORMAT(a, "%s: %s", s->complaint, a->progress.last.why));
}

void agent_open(struct agent *a, const struct agent_ops *ops, void *ctx,
		const struct agent_call *call)
{
	*a = (struct agent){
		.cluster = { .query = query, .cib.pool = { .give_up = ops->give_up, .ctx = ctx } },
		.ops = ops,
		.ctx = ctx,
		.call = call,
		.pool = &a->cluster.cib.pool,
		.facts = { .names = &a->cluster.names, .pool = &a->cluster.cib.pool },
	};
	agent_read_call(a);
}

int agent_run(const struct agent_ops *ops, void *ctx, const struct agent_call *call)
{
	struct step step;
	struct agent a;

	agent_open(&a, ops, ctx, call);
	do {
		agent_load_record(&a);
		a.facts.now_s = (int64_t)(ops->uptime_ms(ctx) / 1000);
		step = next_step(&a.facts, &a.record, &a.progress);
		agent_store_record(&a);
		agent_carry_out(&a, &step);
		agent_store_record(&a);
	} while (step.kind != STEP_RETURN);
	cluster_close(&a.cluster);
	return step.code != OCF_SUCCESS ? (int)step.code : (int)step.hook_code;
}
