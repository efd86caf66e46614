# SPDX-License-Identifier: GPL-2.0-or-later
# src/cluster/Makefile.inc - the libraries about Pacemaker.

noinst_LIBRARIES += src/cluster/libdecide.a src/cluster/libagent.a src/cluster/libcluster.a
AGENT_LIBS = src/cluster/libagent.a src/cluster/libdecide.a $(REMUS_LIBS) $(XML_LIBS)
CLUSTER_LIBS = src/cluster/libcluster.a $(AGENT_LIBS)

# The resource agent's decisions: decide/step.h.
src_cluster_libdecide_a_SOURCES = \
	src/cluster/decide/agenda.c \
	src/cluster/decide/agenda.h \
	src/cluster/decide/agent_codes.h \
	src/cluster/decide/alone.c \
	src/cluster/decide/begin.c \
	src/cluster/decide/boot.c \
	src/cluster/decide/clone_options.c \
	src/cluster/decide/demote.c \
	src/cluster/decide/destroy.c \
	src/cluster/decide/events.c \
	src/cluster/decide/facts.h \
	src/cluster/decide/failover.c \
	src/cluster/decide/failures.c \
	src/cluster/decide/follow.c \
	src/cluster/decide/held.c \
	src/cluster/decide/leave.c \
	src/cluster/decide/maintenance.c \
	src/cluster/decide/monitor.c \
	src/cluster/decide/notify.c \
	src/cluster/decide/peer.c \
	src/cluster/decide/phases.h \
	src/cluster/decide/preserve.c \
	src/cluster/decide/promote.c \
	src/cluster/decide/publish.c \
	src/cluster/decide/refusal.c \
	src/cluster/decide/reload.c \
	src/cluster/decide/remusd.c \
	src/cluster/decide/room.c \
	src/cluster/decide/score.c \
	src/cluster/decide/shared_disks.c \
	src/cluster/decide/shutdown.c \
	src/cluster/decide/situation.c \
	src/cluster/decide/spare.c \
	src/cluster/decide/start.c \
	src/cluster/decide/state_record.h \
	src/cluster/decide/step.h \
	src/cluster/decide/stop.c \
	src/cluster/decide/takeover.c \
	src/cluster/decide/tickets.c

# The agent's loop and the cluster's reader, without a system call: agent/agent.h.
src_cluster_libagent_a_SOURCES = \
	src/cluster/agent/agent.c \
	src/cluster/agent/agent.h \
	src/cluster/agent/agent_priv.h \
	src/cluster/agent/configuration.c \
	src/cluster/agent/destruction.c \
	src/cluster/agent/files.c \
	src/cluster/agent/hook.c \
	src/cluster/agent/pacemaker.c \
	src/cluster/agent/parameters.c \
	src/cluster/agent/record_file.c \
	src/cluster/agent/remusd_channel.c \
	src/cluster/agent/services.c \
	src/cluster/agent/sources.c \
	src/cluster/agent/tenants.c \
	src/cluster/model/cluster.c \
	src/cluster/model/cluster.h \
	src/cluster/model/cluster_capacity.c \
	src/cluster/model/cluster_capacity.h \
	src/cluster/model/cluster_cib.c \
	src/cluster/model/cluster_cib.h \
	src/cluster/model/cluster_constraints.c \
	src/cluster/model/cluster_constraints.h \
	src/cluster/model/cluster_defaults.c \
	src/cluster/model/cluster_facts.c \
	src/cluster/model/cluster_fencing.c \
	src/cluster/model/cluster_fencing.h \
	src/cluster/model/cluster_geo.c \
	src/cluster/model/cluster_geo.h \
	src/cluster/model/cluster_locations.c \
	src/cluster/model/cluster_objection.h \
	src/cluster/model/cluster_order.c \
	src/cluster/model/cluster_order.h \
	src/cluster/model/cluster_placement.c \
	src/cluster/model/cluster_placement.h \
	src/cluster/model/cluster_quorum.c \
	src/cluster/model/cluster_relations.c \
	src/cluster/model/cluster_relations.h \
	src/cluster/model/cluster_schedule.c \
	src/cluster/model/cluster_types.h \
	src/cluster/model/text_pool.c \
	src/cluster/model/text_pool.h \
	src/cluster/model/xml_query.c \
	src/cluster/model/xml_query.h

# agents/Makefile.inc installs it.  Each monitor loads it, so it links only what it calls.
noinst_PROGRAMS += src/remus-agent
src_remus_agent_SOURCES = \
	src/cluster/agent/agent_host.c \
	src/cluster/agent/agent_host.h \
	src/cluster/agent/agent_host_process.c \
	src/cluster/agent/remus-agent.c
src_remus_agent_LDFLAGS = $(AM_LDFLAGS) -Wl,--as-needed
src_remus_agent_LDADD = $(AGENT_LIBS)

# What remusctl and the fencing guard do with the cluster.
src_cluster_libcluster_a_SOURCES = \
	src/cluster/admin/cluster_guard.c \
	src/cluster/admin/cluster_guard.h \
	src/cluster/admin/cluster_resource.c \
	src/cluster/admin/cluster_silence.c \
	src/cluster/admin/cluster_silence.h \
	src/cluster/admin/cluster_tool.c \
	src/cluster/admin/cluster_tool.h \
	src/cluster/admin/cluster_view.c \
	src/cluster/admin/cluster_view.h \
	src/cluster/admin/site_settings.c \
	src/cluster/admin/site_settings.h \
	src/cluster/admin/view_marker.h
