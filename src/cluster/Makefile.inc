# SPDX-License-Identifier: GPL-2.0-or-later
# src/cluster/Makefile.inc - the libraries about Pacemaker.

# The resource agent's decisions.
noinst_LIBRARIES += src/cluster/libdecide.a
src_cluster_libdecide_a_SOURCES = \
	src/cluster/decide.c \
	src/cluster/decide.h \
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

# What Pacemaker knows of the machines.
noinst_LIBRARIES += src/cluster/libcluster.a
src_cluster_libcluster_a_CFLAGS = $(AM_CFLAGS) $(LIBXML2_CFLAGS)
src_cluster_libcluster_a_SOURCES = \
	src/cluster/cluster_remove.c \
	src/cluster/cluster_remove.h \
	src/cluster/cluster_view.c \
	src/cluster/cluster_view.h \
	src/cluster/view_marker.h

CLUSTER_LIBS = src/cluster/libcluster.a $(REMUS_LIBS) $(LIBXML2_LIBS)
