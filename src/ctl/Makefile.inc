# SPDX-License-Identifier: GPL-2.0-or-later
# src/ctl/Makefile.inc - remusctl.

sbin_PROGRAMS += src/remusctl
src_remusctl_SOURCES = \
	src/ctl/disk_change.c \
	src/ctl/disk_change.h \
	src/ctl/doctor_cluster.c \
	src/ctl/doctor_gather.h \
	src/ctl/doctor_host.c \
	src/ctl/doctor_judge.c \
	src/ctl/doctor_judge.h \
	src/ctl/doctor_peers.c \
	src/ctl/doctor_vms.c \
	src/ctl/estimate_model.c \
	src/ctl/estimate_model.h \
	src/ctl/estimate_qemu.c \
	src/ctl/estimate_qemu.h \
	src/ctl/estimate_sample.c \
	src/ctl/estimate_sample.h \
	src/ctl/remusctl.c \
	src/ctl/remusctl.h \
	src/ctl/remusctl_ask.c \
	src/ctl/remusctl_check.c \
	src/ctl/remusctl_commands.c \
	src/ctl/remusctl_console.c \
	src/ctl/remusctl_decide.c \
	src/ctl/remusctl_devices.c \
	src/ctl/remusctl_do.c \
	src/ctl/remusctl_doctor.c \
	src/ctl/remusctl_estimate.c \
	src/ctl/remusctl_help.c \
	src/ctl/remusctl_images.c \
	src/ctl/remusctl_images.h \
	src/ctl/remusctl_list.c \
	src/ctl/remusctl_models.c \
	src/ctl/remusctl_move.c \
	src/ctl/remusctl_progress.c \
	src/ctl/remusctl_protect.c \
	src/ctl/remusctl_quiesce.c \
	src/ctl/remusctl_quiesce.h \
	src/ctl/remusctl_recoveries.c \
	src/ctl/remusctl_rekey.c \
	src/ctl/remusctl_reload.c \
	src/ctl/remusctl_resize.c \
	src/ctl/remusctl_restore.c \
	src/ctl/remusctl_screen.c \
	src/ctl/remusctl_shell.c \
	src/ctl/remusctl_show.c \
	src/ctl/remusctl_snapshot.c \
	src/ctl/remusctl_status.c \
	src/ctl/remusctl_table.c \
	src/ctl/remusctl_text.c \
	src/ctl/remusctl_verify.c \
	src/ctl/remusctl_top.c
src_remusctl_LDADD = $(DECIDE_LIBS)

# One configuration on all nodes.
src_remusctl_SOURCES += \
	src/ctl/config_change.c \
	src/ctl/config_change.h \
	src/ctl/config_doc.c \
	src/ctl/config_doc.h \
	src/ctl/config_next.c \
	src/ctl/config_next.h \
	src/ctl/config_plan.c \
	src/ctl/config_plan.h \
	src/ctl/node_allow.c \
	src/ctl/node_allow.h \
	src/ctl/node_files.c \
	src/ctl/node_files.h \
	src/ctl/node_group.c \
	src/ctl/node_group.h \
	src/ctl/node_key.c \
	src/ctl/node_key.h \
	src/ctl/node_link.c \
	src/ctl/node_link.h \
	src/ctl/node_remove.c \
	src/ctl/node_remove.h \
	src/ctl/view_marker.h \
	src/ctl/node_session.c \
	src/ctl/node_session.h \
	src/ctl/remusctl_apply.c \
	src/ctl/remusctl_remove.c \
	src/ctl/remusctl_remove.h \
	src/ctl/remusctl_serve.c

if HAVE_SYSTEMD
nodist_systemdsystemunit_DATA += src/ctl/remus-node.service
endif
CLEANFILES += src/ctl/remus-node.service
EXTRA_DIST += src/ctl/remus-node.service.in
src/ctl/remus-node.service: $(top_srcdir)/src/ctl/remus-node.service.in Makefile
	@$(MKDIR_P) src/ctl
	$(AM_V_GEN)$(SED) -e 's|[@]sbindir@|$(sbindir)|g' -e 's|[@]confdir@|$(confdir)|g' \
		'$(top_srcdir)/src/ctl/remus-node.service.in' > $@.new && mv -f $@.new $@

# The resource agent's decisions.
noinst_LIBRARIES += src/ctl/libdecide.a
src_ctl_libdecide_a_SOURCES = \
	src/ctl/decide.c \
	src/ctl/decide.h \
	src/ctl/decide_boot.c \
	src/ctl/decide_boot.h \
	src/ctl/decide_discard.c \
	src/ctl/decide_discard.h \
	src/ctl/decide_leave.c \
	src/ctl/decide_leave.h \
	src/ctl/decide_protect.c \
	src/ctl/decide_protect.h \
	src/ctl/decide_score.c \
	src/ctl/decide_score.h \
	src/ctl/decide_ticket.c \
	src/ctl/decide_ticket.h
DECIDE_LIBS = src/ctl/libdecide.a $(REMUS_LIBS)

# What Pacemaker knows of the machines.
noinst_LIBRARIES += src/ctl/libcluster.a
src_ctl_libcluster_a_CFLAGS = $(AM_CFLAGS) $(LIBXML2_CFLAGS)
src_ctl_libcluster_a_SOURCES = \
	src/ctl/cluster_remove.c \
	src/ctl/cluster_remove.h \
	src/ctl/cluster_view.c \
	src/ctl/cluster_view.h

CLUSTER_LIBS = src/ctl/libcluster.a $(REMUS_LIBS) $(LIBXML2_LIBS)
src_remusctl_SOURCES += src/ctl/remusctl_cluster.c
src_remusctl_LDADD += $(CLUSTER_LIBS)
