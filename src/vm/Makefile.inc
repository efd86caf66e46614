# SPDX-License-Identifier: GPL-2.0-or-later
# src/vm/Makefile.inc - remusd.

src_libremus_a_SOURCES += \
	src/vm/disk_fit.c \
	src/vm/disk_fit.h \
	src/vm/firmware_fit.c \
	src/vm/firmware_fit.h \
	src/vm/history_file.c \
	src/vm/history_file.h \
	src/vm/history_rows.h \
	src/vm/host_fit.c \
	src/vm/host_fit.h \
	src/vm/image_digest.c \
	src/vm/image_digest.h \
	src/vm/last_step.c \
	src/vm/last_step.h \
	src/vm/on_change.c \
	src/vm/on_change.h \
	src/vm/peer_ask.c \
	src/vm/peer_ask.h \
	src/vm/port_owner.c \
	src/vm/port_owner.h \
	src/vm/reexec.c \
	src/vm/reexec.h \
	src/vm/start_check.c \
	src/vm/start_check.h \
	src/vm/takeover.c \
	src/vm/takeover.h \
	src/vm/vm.c \
	src/vm/vm.h \
	src/vm/vm_arbiter.c \
	src/vm/vm_cluster.c \
	src/vm/vm_commands.c \
	src/vm/vm_console.c \
	src/vm/vm_devices.c \
	src/vm/vm_devices.h \
	src/vm/vm_devices_plug.c \
	src/vm/vm_discard.c \
	src/vm/vm_disks.c \
	src/vm/vm_drift.c \
	src/vm/vm_drift.h \
	src/vm/vm_fitness.c \
	src/vm/vm_guest_agent.c \
	src/vm/vm_guest_agent.h \
	src/vm/vm_history.c \
	src/vm/vm_history.h \
	src/vm/vm_images.c \
	src/vm/vm_images.h \
	src/vm/vm_internal.h \
	src/vm/vm_keep.c \
	src/vm/vm_kept.c \
	src/vm/vm_key.c \
	src/vm/vm_key.h \
	src/vm/vm_last.c \
	src/vm/vm_last.h \
	src/vm/vm_models.c \
	src/vm/vm_models.h \
	src/vm/vm_move.c \
	src/vm/vm_move.h \
	src/vm/vm_notify.c \
	src/vm/vm_notify.h \
	src/vm/vm_older.c \
	src/vm/vm_older.h \
	src/vm/vm_origin.c \
	src/vm/vm_protect.c \
	src/vm/vm_protect.h \
	src/vm/vm_recoveries.c \
	src/vm/vm_recoveries.h \
	src/vm/vm_reload.c \
	src/vm/vm_reload.h \
	src/vm/vm_resize.c \
	src/vm/vm_resize.h \
	src/vm/vm_set.c \
	src/vm/vm_shutdown.c \
	src/vm/vm_source.c \
	src/vm/vm_source.h \
	src/vm/vm_source_peer.c \
	src/vm/vm_source_text.c \
	src/vm/vm_start.c \
	src/vm/vm_status.c \
	src/vm/vm_stored.c \
	src/vm/vm_stored.h \
	src/vm/vm_takeover.c \
	src/vm/vm_unmap.c \
	src/vm/vm_verify.c \
	src/vm/vm_watch.c \
	src/vm/vm_watch.h

sbin_PROGRAMS += src/remusd
src_remusd_SOURCES = src/vm/main.c
src_remusd_LDADD = $(REMUS_LIBS)
