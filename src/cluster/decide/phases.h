/* SPDX-License-Identifier: GPL-2.0-or-later */
/* phases.h - what the files of the decisions share.  A comment names a phase's arguments, and says when
 * it "succeeds" if it has an outcome. */
#ifndef REMUS_PHASES_H
#define REMUS_PHASES_H

#include "agenda.h"

struct turn ra_turn(const struct facts *f, const struct record *r, const struct memo *m);

/* ---- the actions; each succeeds unless it exits in another way ---- */

phase ra_begin, ra_start, ra_validate, ra_stop, ra_monitor, ra_promote, ra_demote, ra_notify,
	ra_reload;
phase ra_changed, ra_died, ra_taken, ra_cut, ra_clean_up_failures, ra_resume, ra_held, ra_look;

/* ---- situation.c: conclusions from the facts ---- */

bool ra_uses_witnesses(struct turn *t);
bool ra_may_run_alone(struct turn *t);
int64_t ra_ram_gib(struct turn *t);
int64_t ra_freeing_s(struct turn *t); /* for the exit of the processes that map the memory */
bool ra_has_spare_nodes(struct turn *t);
node_set ra_other_nodes(struct turn *t);
/* Nothing of the VM is on this node.  A silent remusd or a missing file does not prove that (S6). */
bool ra_is_absent(struct turn *t);
/* After a failed status: remusd runs, but this node lacks what asking takes. */
bool ra_cannot_ask(struct turn *t);
/* And it has a copy whose end nobody has ordered. */
bool ra_cannot_ask_about_copy(struct turn *t);
bool ra_may_be_last_copy(const struct turn *t); /* by the record */
bool ra_is_between_daemons(struct turn *t);	/* the guest */
/* The guest runs ahead of its promotion, and monitor does not contradict Pacemaker. */
bool ra_awaits_promotion(const struct turn *t);
/* It gets no backup meanwhile, which Pacemaker might promote without demoting this node. */
bool ra_has_resumed_early(const struct turn *t);
void ra_set_promotion(struct turn *t, enum promotion promotion);
const char *ra_reason(const struct turn *t); /* why there is no protection */

bool ra_is_member(struct turn *t, node_set node);
bool ra_is_fenced(struct turn *t, node_set node);
phase ra_await_late_fencing; /* before this node leaves the VM to its peer */
/* For an instance that Pacemaker takes for stopped: has it made sure of that? */
bool ra_is_surely_stopped(struct turn *t, node_set node);
bool ra_steps_down(const struct turn *t, node_set node); /* in this transition */
enum vm_order ra_order(struct turn *t);
bool ra_peer_is_unfit(const struct turn *t);
bool ra_could_resume(struct turn *t, node_set node);

/* ---- tickets.c ---- */

const char *ra_ticket_name(const struct turn *t, const struct claim *ticket);
const char *ra_ticket_text(const struct turn *t,
			   const struct claim *ticket); /* with its generation */
bool ra_is_alone(const struct turn *t);
struct claim ra_alone(const struct turn *t, node_set node); /* in this generation */
/* Below, at or above 0, in the order of ticket.h. */
int ra_compare_tickets(const struct claim *a, const struct claim *b);
bool ra_same_ticket(const struct claim *a, const struct claim *b);
/* Does the cluster's ticket show that another node has had the guest since `own`? */
bool ra_is_behind(const struct turn *t, const struct claim *own, const struct claim *cluster);
bool ra_is_behind_cluster(struct turn *t); /* by the stored ticket */

/* A new instance has heard from its primary by then, if there is one. */
#define UNINVITED_S 20

/* The verdict of last_holder.h on the cluster's ticket and those of all nodes. */
struct newest_ticket {
	struct claim ticket;
	node_set owner;		 /* the node that has it; 0: the cluster */
	node_set outdoes_holder; /* as in struct last_holder */
	bool has_run;
	bool is_behind;	  /* this node */
	bool is_leftover; /* its state, of a removed VM */
};

struct newest_ticket ra_newest_ticket(struct turn *t, const struct claim *own,
				      const struct claim *cluster);
const struct claim *ra_ticket_of(struct turn *t, node_set node); /* as that node reports it */
/* The generation in which that node and this one were a pair, if no older than the ticket here; else 0. */
uint64_t ra_pair_generation(struct turn *t, node_set node);
node_set ra_peer_by_ticket(struct turn *t);
/* NULL, or why the guest must neither record its ticket nor go on alone. */
const char *ra_why_not_leading(struct turn *t);
phase ra_record_ticket; /* ticket; succeeds */
bool ra_may_race(struct turn *t);
/* The nodes that could win a fence race, and would then have to know what is recorded next. */
node_set ra_rivals(struct turn *t);
phase ra_check_record; /* nodes: ra_rivals(); succeeds unless what was just recorded may be lost */
void ra_note_link(struct turn *t);
void ra_note_meeting(struct turn *t, const struct claim *own); /* in a probe */
/* NULL, or why this node does not boot the guest before it has met its peer again. */
const char *ra_why_awaits_peer(struct turn *t);

/* ---- boot.c: may this node run the guest? ---- */

struct verdict {
	enum { VERDICT_YES, VERDICT_WAIT, VERDICT_NO } answer;
	const char *why;
	uint64_t generation; /* the newest that is known */
};

bool ra_is_gone(struct turn *t, node_set node);
struct verdict ra_could_boot(struct turn *t); /* good enough for a score */
/* NULL, or the advice for a reinstalled node that the cluster's ticket still names. */
const char *ra_why_lacks_state(struct turn *t);
/* NULL, or the advice if the holder has lost its disks, and a third node may have the next best. */
const char *ra_why_disks_defer(struct turn *t);
struct verdict ra_may_boot(struct turn *t);
struct verdict ra_may_activate(struct turn *t, bool waits_for_cib);
struct verdict ra_may_offer(struct turn *t, const struct claim *own);

/* ---- leave.c, destroy.c: may the guest, or its replica, end on this node? ---- */

struct copy {
	node_set peer;
	bool is_guest, is_replica; /* the latter is complete and current */
	bool is_protected, link_up;
	bool is_alone; /* by the ticket no other node can resume the guest */
	bool peer_is_unfit;
	bool peer_lacks_score;	      /* for a failed check, while the guest runs here */
	bool handover_failed;	      /* in this action */
	bool is_silent, is_preserved; /* with these two, the rest comes from the stored ticket */
};

enum leave {
	LEAVE_END,	  /* it is not the last copy: end it without the power button */
	LEAVE_HAND_OVER,  /* by a last checkpoint */
	LEAVE_SHUT_DOWN,  /* by the power button */
	LEAVE_AWAIT_PEER, /* which shuts the guest down, and needs this replica until then */
	LEAVE_STAY,	  /* report success: demote leaves it running, and stop preserves it */
	LEAVE_TAKE_OVER,  /* the replica is the last copy: resume the guest, then refuse */
	LEAVE_REFUSE,
};

struct copy ra_copy_by_status(struct turn *t);
struct copy ra_copy_by_ticket(struct turn *t);
enum leave ra_leave(struct turn *t, struct copy c, const char **why_it_stays);
bool ra_remains(const struct turn *t, node_set node); /* its instance, throughout the transition */
bool ra_keeps_guest(struct turn *t, node_set node);
bool ra_is_last_to_leave(struct turn *t, node_set peer);

/* A STEP_DESTROY with its permit, or a STEP_RESULT with REPLY_NO_PERMIT. */
struct step ra_permit(struct turn *t, struct copy c);
void ra_destroy(struct turn *t, enum destruction how, int64_t timeout_s);
void ra_destroy_by_boot(struct turn *t, uint64_t generation);
phase ra_kill; /* as if the host had died; succeeds */

/* ---- remusd.c; all of these succeed or not ---- */

phase ra_ask;		/* for the status */
phase ra_await_answer;	/* timeout_s */
phase ra_await_role;	/* as_primary; timeout_s */
phase ra_await_absence; /* timeout_s */
phase ra_await_restored, ra_start_remusd, ra_start_next_remusd;
phase ra_resume_kept, ra_finish_restart; /* these succeed if they have started a remusd */
phase ra_report_silence;		 /* fails the action, unless the VM is absent */

/* ---- publish.c, score.c ---- */

phase ra_publish, ra_publish_anew, ra_forget_told, ra_publish_silence;
phase ra_publish_end; /* is_failure */
void ra_delete_attributes(struct turn *t, enum topic first, enum topic last);
void ra_request_transition(struct turn *t);
void ra_tell_own_ticket(struct turn *t, const struct claim *ticket);
void ra_advise(struct turn *t, enum topic topic, const char *text); /* also in the log */
void ra_add_advice(struct turn *t, const char *text);		    /* to t->m.advice */

int ra_score(struct turn *t);
phase ra_set_score, ra_score_spare_nodes; /* score */
phase ra_rate, ra_await_score, ra_check_score, ra_refresh_if_lost, ra_decline_promotion;
phase ra_offer; /* succeeds if this node has asked for an instance */

/* ---- the other files, a line for each ---- */

phase ra_check_start;			   /* start.c; succeeds */
phase ra_activate;			   /* promote.c; succeeds */
phase ra_hand_over, ra_hand_over_late;	   /* demote.c; the first succeeds */
phase ra_end_instance, ra_forget_instance; /* stop.c */
int64_t ra_stop_deadline(struct turn *t);  /* shutdown.c */
phase ra_obey_geo_ticket;
phase ra_shut_down, ra_press_and_end, ra_shut_down_for_good, ra_record_last_writes;
phase ra_refuse, ra_end_refusal, ra_lift_refusal, ra_unblock, ra_drop_preference; /* refusal.c */
phase ra_list_refusing_node, ra_drop_listings, ra_block_stop_for_good, ra_unblock_timed_out_stop;
phase ra_unblock_failed_stop; /* nodes */
bool ra_has_refused(const struct turn *t);
void ra_tell_wait(struct turn *t, enum instance_state state);
phase ra_leave_in_memory, ra_preserve, ra_tell_preserved, ra_attend_preserved; /* preserve.c */
phase ra_judge_preserved, ra_forget_preserved;
phase ra_attend_guest, ra_look_for_peer, ra_peer_is_gone, ra_want_protection; /* alone.c */
phase ra_exclude_peer_and_go_on;
bool ra_must_switch_on(struct turn *t);
bool ra_is_left_alone(struct turn *t); /* maintenance.c: Pacemaker recovers neither instance */
phase ra_fence_lost_peer, ra_correct_peer_state;
phase ra_judge_failover, ra_judge_failover_if_due;		  /* failover.c */
phase ra_replace_peer, ra_renew_connection, ra_follow_node_lines; /* peer.c */
node_set ra_wanted_peer(struct turn *t, enum config_version version);
bool ra_is_holder_cut_off(struct turn *t);
phase ra_apply_parameters;		       /* reload.c */
phase ra_take_over_first, ra_attend_promotion; /* takeover.c */
void ra_notice_move(struct turn *t);
phase ra_follow_ticket, ra_end_following;	   /* follow.c */
phase ra_attend_spares, ra_ban_peer, ra_drop_bans; /* spare.c */
phase ra_check_start_if_asked;
bool ra_has_free_node(struct turn *t);
phase ra_attend_options, ra_limit_instances, ra_undo_retyping; /* clone_options.c */
phase ra_correct_interleaving; /* succeeds if it has changed an option */
void ra_correct_option(struct turn *t, enum clone_option option);
bool ra_one_failure_excludes(struct turn *t); /* a node, until an administrator's cleanup */
phase ra_end_evictions, ra_claim_room, ra_end_claim, ra_begin_awaiting_room,
	ra_await_room; /* room.c */
bool ra_has_room(struct turn *t);
phase ra_attend_fencing; /* shared_disks.c */
bool ra_peer_may_write(struct turn *t);
phase ra_begin_cleanup, ra_begin_cleanup_by_list, ra_avert_restart; /* failures.c */
phase ra_clean_up_monitor;
void ra_report_own_failure(struct turn *t, bool of_guest); /* events.c */

#endif
