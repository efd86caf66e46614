# SPDX-License-Identifier: GPL-2.0-or-later
# src/change/Makefile.inc - what changes a VM, or the cluster, on all nodes.

noinst_LIBRARIES += src/change/libchange.a
src_change_libchange_a_SOURCES = \
	src/change/apply.c \
	src/change/change.h \
	src/change/config_next.c \
	src/change/config_next.h \
	src/change/devices.c \
	src/change/disk_change.c \
	src/change/disk_change.h \
	src/change/disk_numbers.c \
	src/change/disk_numbers.h \
	src/change/move.c \
	src/change/move_to.c \
	src/change/new_disks.c \
	src/change/new_disks.h \
	src/change/node_remove.c \
	src/change/node_remove.h \
	src/change/protection.c \
	src/change/reconcile/alert_deliver.c \
	src/change/reconcile/reconcile.c \
	src/change/reconcile/reconcile.h \
	src/change/reconcile/reconcile_alerts.c \
	src/change/reconcile/reconcile_call.c \
	src/change/reconcile/reconcile_key.c \
	src/change/reconcile/reconcile_nodes.c \
	src/change/reconcile/reconcile_vm.c \
	src/change/rekey.c \
	src/change/remove.c \
	src/change/remove.h \
	src/change/restart.c \
	src/change/site/site.h \
	src/change/site/site_follow.c \
	src/change/site/site_hosts.c \
	src/change/site/site_keeper.c \
	src/change/site/site_links.c \
	src/change/site/site_links.h \
	src/change/site/site_nodes.c \
	src/change/site/site_race.c \
	src/change/site/site_setup.c \
	src/change/site/site_work.h \
	src/change/witness_calls.c \
	src/change/witness_calls.h \
	src/change/witness_change.c \
	src/change/witness_cluster.c \
	src/change/witness_cluster.h \
	src/change/witness_wish.c \
	src/change/witness_wish.h
CHANGE_LIBS = src/change/libchange.a $(ARCHIVE_LIBS)
