# SPDX-License-Identifier: GPL-2.0-or-later
# src/node/Makefile.inc - requests to the nodes of a VM, and transactions over all of them.

noinst_LIBRARIES += src/node/libnode.a
src_node_libnode_a_SOURCES = \
	src/node/config_change.c \
	src/node/config_change.h \
	src/node/config_doc.c \
	src/node/config_doc.h \
	src/node/config_plan.c \
	src/node/config_plan.h \
	src/node/node_allow.c \
	src/node/node_allow.h \
	src/node/node_basics.c \
	src/node/node_basics.h \
	src/node/node_blanks.c \
	src/node/node_blanks.h \
	src/node/node_copies.c \
	src/node/node_copies.h \
	src/node/node_files.c \
	src/node/node_files.h \
	src/node/node_group.c \
	src/node/node_group.h \
	src/node/node_key.c \
	src/node/node_key.h \
	src/node/node_link.c \
	src/node/node_link.h \
	src/node/node_prepare.c \
	src/node/node_prepare.h \
	src/node/node_roster.c \
	src/node/node_roster.h \
	src/node/node_session.c \
	src/node/node_session.h \
	src/node/node_witness.c \
	src/node/node_witness.h \
	src/node/remote/console_lock.c \
	src/node/remote/libvirt_domains.c \
	src/node/remote/libvirt_domains.h \
	src/node/remote/remote.c \
	src/node/remote/remote.h \
	src/node/remote/remote_console.c \
	src/node/remote/remote_files.c \
	src/node/remote/remote_history.c \
	src/node/remote/remote_host.c \
	src/node/remote/remote_provide.c \
	src/node/remusd_ask.c \
	src/node/remusd_ask.h \
	src/node/spare.c \
	src/node/spare.h
NODE_LIBS = src/node/libnode.a $(COMMAND_LIBS)
