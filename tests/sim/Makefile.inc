# SPDX-License-Identifier: GPL-2.0-or-later
# tests/sim/Makefile.inc - both nodes of the daemon in one process, through
# random schedules of crashes (tests/sim/sim.h).

check_PROGRAMS += tests/sim/failover_sim
# With the witness's decisions, because libwitness.a is not built without libmicrohttpd.
tests_sim_failover_sim_SOURCES = \
	fence/witness/vote_lease.c \
	fence/witness/witness.c \
	fence/witness/witness_alive.c \
	fence/witness/witness_config.c \
	fence/witness/witness_config_keys.c \
	fence/witness/witness_disk.c \
	fence/witness/witness_evidence.c \
	fence/witness/witness_health.c \
	fence/witness/witness_nonce.c \
	fence/witness/witness_view.c \
	fence/witness/witness_vms.c \
	fence/witness/witness_vote.c \
	tests/sim/failover_sim.c \
	tests/sim/sim.h \
	tests/sim/sim_break.c \
	tests/sim/sim_conn.c \
	tests/sim/sim_driver.c \
	tests/sim/sim_gate.c \
	tests/sim/sim_guest.c \
	tests/sim/sim_guest.h \
	tests/sim/sim_host.c \
	tests/sim/sim_net.c \
	tests/sim/sim_net.h \
	tests/sim/sim_node.c \
	tests/sim/sim_operator.c \
	tests/sim/sim_store.c \
	tests/sim/sim_store.h \
	tests/sim/sim_store_ask.c \
	tests/sim/sim_store_copy.c \
	tests/sim/sim_store_link.c \
	tests/sim/sim_when.c \
	tests/sim/sim_witness.c \
	tests/sim/sim_witness.h \
	tests/sim/sim_witness_net.c \
	tests/sim/sim_world.c \
	tests/unit/emulated_avx512.c

# The simulation defines conn.h, witness_client.h, the daemon's side of ipc.h, the store
# (disk_link.h, store_ask.h, store_process.h) and what is used of qb_loop itself, so that those
# members of libremus.a are not taken.  What cannot be left out that way is wrapped:
# clocks, disk, and, for --break, the seams where a rule can be broken.
SIM_WRAP = \
	-Wl,--wrap=audit_step_ns \
	-Wl,--wrap=driver_collect \
	-Wl,--wrap=commit_step \
	-Wl,--wrap=disks_are_idle \
	-Wl,--wrap=disks_await \
	-Wl,--wrap=disks_seal \
	-Wl,--wrap=disks_takeover \
	-Wl,--wrap=driver_find \
	-Wl,--wrap=durable_file_check \
	-Wl,--wrap=epoch_step \
	-Wl,--wrap=gate_find \
	-Wl,--wrap=now_boot_ns \
	-Wl,--wrap=now_mono_ns \
	-Wl,--wrap=primary_audit_acked \
	-Wl,--wrap=primary_feed \
	-Wl,--wrap=primary_output_waits \
	-Wl,--wrap=when_next \
	-Wl,--wrap=receiver_apply \
	-Wl,--wrap=receiver_drop \
	-Wl,--wrap=intake_matches \
	-Wl,--wrap=sender_distrust \
	-Wl,--wrap=takeover_next \
	-Wl,--wrap=ticket_lease_over_ms \
	-Wl,--wrap=ticket_load \
	-Wl,--wrap=ticket_store
# sim_host.c
SIM_HOST_WRAP = \
	-Wl,--wrap=ZSTD_compress2 \
	-Wl,--wrap=apart_new \
	-Wl,--wrap=clock_gettime \
	-Wl,--wrap=clock_jump_watch \
	-Wl,--wrap=corosync_nodes_read \
	-Wl,--wrap=disk_job_run \
	-Wl,--wrap=durable_file_keep_room \
	-Wl,--wrap=getrandom \
	-Wl,--wrap=page_sums_fast \
	-Wl,--wrap=read_file_start \
	-Wl,--wrap=reserve_fill \
	-Wl,--wrap=time \
	-Wl,--wrap=vm_key_check \
	-Wl,--wrap=xrle_decode \
	-Wl,--wrap=xrle_decode_apart \
	-Wl,--wrap=xrle_encode \
	-Wl,--wrap=xrle_encode_apart \
	-Wl,--wrap=xrle_encode_groups
tests_sim_failover_sim_LDFLAGS = $(AM_LDFLAGS) $(SIM_WRAP) $(SIM_HOST_WRAP)
tests_sim_failover_sim_LDADD = $(REMUS_LIBS)

# The ticket alone, by many more schedules. libwitness.a is not built without libmicrohttpd.
check_PROGRAMS += tests/sim/ticket_sim
tests_sim_ticket_sim_SOURCES = \
	fence/witness/witness_evidence.c \
	tests/sim/roster_watch.c \
	tests/sim/roster_watch.h \
	tests/sim/schedules.c \
	tests/sim/schedules.h \
	tests/sim/ticket_asker.c \
	tests/sim/ticket_break.c \
	tests/sim/ticket_cluster.c \
	tests/sim/ticket_members.c \
	tests/sim/ticket_node.c \
	tests/sim/ticket_outside.c \
	tests/sim/ticket_sim.c \
	tests/sim/ticket_witness.c \
	tests/sim/ticket_world.c \
	tests/sim/ticket_world.h
tests_sim_ticket_sim_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=roster_begin_change \
	-Wl,--wrap=roster_found \
	-Wl,--wrap=roster_quorum \
	-Wl,--wrap=roster_restrict \
	-Wl,--wrap=ticket_change \
	-Wl,--wrap=ticket_lease_end_ms \
	-Wl,--wrap=ticket_lease_over_ms \
	-Wl,--wrap=ticket_majority \
	-Wl,--wrap=ticket_proposer_start
tests_sim_ticket_sim_LDADD = $(REMUS_LIBS)

# The disks of a guest: src/store through losses of power.
check_PROGRAMS += tests/sim/store_sim
tests_sim_store_sim_SOURCES = \
	tests/sim/schedules.c \
	tests/sim/schedules.h \
	tests/sim/store_failures.c \
	tests/sim/store_files.c \
	tests/sim/store_guest.c \
	tests/sim/store_nodes.c \
	tests/sim/store_nodes.h \
	tests/sim/store_resync.c \
	tests/sim/store_sim.c \
	tests/sim/store_snapshots.c \
	tests/sim/store_world.h
tests_sim_store_sim_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=changes_mark \
	-Wl,--wrap=formers_mark -Wl,--wrap=formers_store -Wl,--wrap=progress_proves \
	-Wl,--wrap=hashes_store
tests_sim_store_sim_LDADD = $(REMUS_LIBS)

# The same disks, and an administrator.  The simulation defines what link_source.c and
# store_source.c call of the rest of the store.
check_PROGRAMS += tests/sim/admin_sim
tests_sim_admin_sim_SOURCES = \
	tests/sim/admin_cluster.c \
	tests/sim/admin_files.c \
	tests/sim/admin_hands.c \
	tests/sim/admin_link.c \
	tests/sim/admin_oracle.c \
	tests/sim/admin_sim.c \
	tests/sim/admin_snapshots.c \
	tests/sim/admin_store.c \
	tests/sim/admin_world.h \
	tests/sim/boot_verdict.c \
	tests/sim/boot_verdict.h \
	tests/sim/schedules.c \
	tests/sim/schedules.h
tests_sim_admin_sim_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=boot_choose -Wl,--wrap=clock_gettime \
	-Wl,--wrap=disks_may_overwrite -Wl,--wrap=guard_accept -Wl,--wrap=guard_adopt \
	-Wl,--wrap=guard_advance -Wl,--wrap=held_valve -Wl,--wrap=progress_is_behind \
	-Wl,--wrap=undo_begin
tests_sim_admin_sim_LDADD = $(CLUSTER_LIBS)

# Any node of a cluster: which of them may have the machine.
check_PROGRAMS += tests/sim/nodes_sim
tests_sim_nodes_sim_SOURCES = \
	tests/sim/boot_verdict.c \
	tests/sim/boot_verdict.h \
	tests/sim/nodes_sim.c \
	tests/sim/schedules.c \
	tests/sim/schedules.h
tests_sim_nodes_sim_LDADD = $(CLUSTER_LIBS)

# The resource agent under Pacemaker's scheduler.
if HAVE_LIBMICROHTTPD
check_PROGRAMS += tests/sim/agent_sim
endif
tests_sim_agent_sim_SOURCES = \
	tests/sim/agent/admin.c \
	tests/sim/agent/agent_sim.c \
	tests/sim/agent/attrition.c \
	tests/sim/agent/basics.h \
	tests/sim/agent/catalogue.c \
	tests/sim/agent/cib.c \
	tests/sim/agent/citizen.c \
	tests/sim/agent/cluster_world.h \
	tests/sim/agent/commands.c \
	tests/sim/agent/controller.c \
	tests/sim/agent/coroutine.c \
	tests/sim/agent/counts.c \
	tests/sim/agent/counts.h \
	tests/sim/agent/course.c \
	tests/sim/agent/decisions.c \
	tests/sim/agent/disk_calls.c \
	tests/sim/agent/drives.c \
	tests/sim/agent/episodes.c \
	tests/sim/agent/events.c \
	tests/sim/agent/executor.c \
	tests/sim/agent/faults.c \
	tests/sim/agent/fence_race.c \
	tests/sim/agent/fencer.c \
	tests/sim/agent/heap.c \
	tests/sim/agent/hook.c \
	tests/sim/agent/host.c \
	tests/sim/agent/host_faults.c \
	tests/sim/agent/images.c \
	tests/sim/agent/images.h \
	tests/sim/agent/membership.c \
	tests/sim/agent/memo.c \
	tests/sim/agent/neighbours.h \
	tests/sim/agent/oracle.c \
	tests/sim/agent/plain.c \
	tests/sim/agent/plans.c \
	tests/sim/agent/remusd.c \
	tests/sim/agent/renewal.c \
	tests/sim/agent/resync.c \
	tests/sim/agent/rules.c \
	tests/sim/agent/rules.h \
	tests/sim/agent/rules_agent.c \
	tests/sim/agent/scheduler.c \
	tests/sim/agent/snapshots.c \
	tests/sim/agent/stories.c \
	tests/sim/agent/tasks.c \
	tests/sim/agent/tools.c \
	tests/sim/agent/twin.c \
	tests/sim/agent/witnesses.c \
	tests/sim/roster_watch.c \
	tests/sim/roster_watch.h \
	tests/sim/schedules.c \
	tests/sim/schedules.h
# The seams of rules.c.
AGENT_RULES_WRAP = \
	-Wl,--wrap=agent_pacemaker_step \
	-Wl,--wrap=agent_read \
	-Wl,--wrap=agent_write \
	-Wl,--wrap=arbiter_census_outlook \
	-Wl,--wrap=boot_choose \
	-Wl,--wrap=cib_geo_ticket \
	-Wl,--wrap=discard_decide \
	-Wl,--wrap=disks_may_overwrite \
	-Wl,--wrap=fence_guard_judge \
	-Wl,--wrap=fence_guard_lone_guests \
	-Wl,--wrap=primary_could_switch_over \
	-Wl,--wrap=progress_is_behind \
	-Wl,--wrap=progress_proves \
	-Wl,--wrap=ra_is_left_alone \
	-Wl,--wrap=ra_leave \
	-Wl,--wrap=ra_rivals \
	-Wl,--wrap=ra_why_awaits_peer \
	-Wl,--wrap=roster_dispensable \
	-Wl,--wrap=roster_may_found \
	-Wl,--wrap=roster_quorum \
	-Wl,--wrap=roster_recalled \
	-Wl,--wrap=roster_voter_is_rolled_back \
	-Wl,--wrap=storage_proof_verdict \
	-Wl,--wrap=ticket_change \
	-Wl,--wrap=ticket_has_newest \
	-Wl,--wrap=ticket_proposer_start \
	-Wl,--wrap=vm_network_is_cut \
	-Wl,--wrap=vm_outlook_add_status \
	-Wl,--wrap=vm_takeover_obstacle \
	-Wl,--wrap=witness_disk_checked
tests_sim_agent_sim_LDFLAGS = $(AM_LDFLAGS) $(AGENT_RULES_WRAP) \
	-Wl,--wrap=vm_config_free,--wrap=vm_config_skim \
	-Wl,--wrap=clock_gettime,--wrap=clock_jump_watch,--wrap=durable_file_keep_room \
	-Wl,--wrap=getrandom,--wrap=loop_timer_cancel,--wrap=loop_timer_set,--wrap=now_boot_ns \
	-Wl,--wrap=roster_found,--wrap=roster_restrict \
	-Wl,--wrap=json_dumps,--wrap=witness_auth_check,--wrap=witness_json_parse \
	-Wl,--wrap=job_run,--wrap=nonces_add,--wrap=nonces_new \
	-Wl,--wrap=qb_log_real_,--wrap=ticket_load,--wrap=ticket_store,--wrap=witness_list_read
tests_sim_agent_sim_LDADD = $(AGENT_LIBS) $(WITNESS_LIBS) $(FENCE_LIBS)

SIM_SH = \
	tests/sim/test_admin.sh \
	tests/sim/test_failovers.sh \
	tests/sim/test_nodes.sh \
	tests/sim/test_same_schedule.sh \
	tests/sim/test_store.sh \
	tests/sim/test_ticket.sh
# What they look for ends a schedule early: sanitizers see more of the others.  They do not
# follow the coroutines of agent_sim.
BROKEN_SH = \
	tests/sim/test_admin_broken_rules.sh \
	tests/sim/test_agent.sh \
	tests/sim/test_broken_rules.sh \
	tests/sim/test_nodes_broken_rules.sh \
	tests/sim/test_store_broken_rules.sh \
	tests/sim/test_ticket_broken_rules.sh
TESTS += $(SIM_SH) $(BROKEN_SH)
EXTRA_DIST += $(SIM_SH) $(BROKEN_SH) tests/sim/lib.sh tests/sim/run tests/sim/agent/.clang-format
