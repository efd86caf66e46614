# SPDX-License-Identifier: GPL-2.0-or-later
# src/cluster/Makefile.inc - the libraries about Pacemaker.

# The resource agent's decisions.
noinst_LIBRARIES += src/cluster/libdecide.a
src_cluster_libdecide_a_SOURCES = \
	src/cluster/decide.c \
	src/cluster/decide.h \
	src/cluster/decide_action.c \
	src/cluster/decide_action.h \
	src/cluster/decide_boot.c \
	src/cluster/decide_boot.h \
	src/cluster/decide_discard.c \
	src/cluster/decide_discard.h \
	src/cluster/decide_leave.c \
	src/cluster/decide_leave.h \
	src/cluster/decide_protect.c \
	src/cluster/decide_protect.h \
	src/cluster/decide_score.c \
	src/cluster/decide_score.h \
	src/cluster/decide_ticket.c \
	src/cluster/decide_ticket.h
DECIDE_LIBS = src/cluster/libdecide.a $(REMUS_LIBS)

# The resource agent, without a system call: agent/agent.h.
noinst_LIBRARIES += src/cluster/libagent.a
src_cluster_libagent_a_CFLAGS = $(AM_CFLAGS) $(XML_CFLAGS)
src_cluster_libagent_a_SOURCES = \
	src/cluster/actions/alone.c \
	src/cluster/actions/clone_options.c \
	src/cluster/actions/demote.c \
	src/cluster/actions/discard_step.c \
	src/cluster/actions/events.c \
	src/cluster/actions/failures.c \
	src/cluster/actions/follow.c \
	src/cluster/actions/held.c \
	src/cluster/actions/hold.c \
	src/cluster/actions/monitor.c \
	src/cluster/actions/notify.c \
	src/cluster/actions/on_fail.c \
	src/cluster/actions/peer.c \
	src/cluster/actions/preserve.c \
	src/cluster/actions/promote.c \
	src/cluster/actions/publish.c \
	src/cluster/actions/reload.c \
	src/cluster/actions/score.c \
	src/cluster/actions/shared_disks.c \
	src/cluster/actions/shutdown.c \
	src/cluster/actions/spare.c \
	src/cluster/actions/start.c \
	src/cluster/actions/stop.c \
	src/cluster/actions/takeover.c \
	src/cluster/agent/agent.c \
	src/cluster/agent/agent.h \
	src/cluster/agent/agent_priv.h \
	src/cluster/agent/effective.c \
	src/cluster/agent/hook.c \
	src/cluster/agent/parameters.c \
	src/cluster/agent/state_files.c \
	src/cluster/agent/text_pool.c \
	src/cluster/agent/text_pool.h \
	src/cluster/agent/unit.c \
	src/cluster/facts/cluster_facts.c \
	src/cluster/facts/definition_text.c \
	src/cluster/facts/definition_text.h \
	src/cluster/facts/fencing_verdict.c \
	src/cluster/facts/fencing_verdict.h \
	src/cluster/facts/node_facts.c \
	src/cluster/facts/plan_graph.c \
	src/cluster/facts/plan_graph.h \
	src/cluster/facts/questions.c \
	src/cluster/facts/remusd_facts.c \
	src/cluster/facts/xml_query.c \
	src/cluster/facts/xml_query.h
AGENT_LIBS = src/cluster/libagent.a $(DECIDE_LIBS) $(XML_LIBS)

# agents/Makefile.inc installs it.  Each monitor loads it, so it links only what it calls.
noinst_PROGRAMS += src/remus-agent
src_remus_agent_SOURCES = \
	src/cluster/agent/agent_host.c \
	src/cluster/agent/agent_host.h \
	src/cluster/agent/agent_host_process.c \
	src/cluster/agent/remus-agent.c
src_remus_agent_LDFLAGS = $(AM_LDFLAGS) -Wl,--as-needed
src_remus_agent_LDADD = $(AGENT_LIBS)

# What Pacemaker knows of the machines.
noinst_LIBRARIES += src/cluster/libcluster.a
src_cluster_libcluster_a_CFLAGS = $(AM_CFLAGS) $(XML_CFLAGS)
src_cluster_libcluster_a_SOURCES = \
	src/cluster/cluster_cib.c \
	src/cluster/cluster_cib.h \
	src/cluster/cluster_fencing.c \
	src/cluster/cluster_fencing.h \
	src/cluster/cluster_guard.c \
	src/cluster/cluster_guard.h \
	src/cluster/cluster_remove.c \
	src/cluster/cluster_remove.h \
	src/cluster/cluster_tool.c \
	src/cluster/cluster_tool.h \
	src/cluster/cluster_view.c \
	src/cluster/cluster_view.h \
	src/cluster/view_marker.h

CLUSTER_LIBS = src/cluster/libcluster.a $(AGENT_LIBS)
