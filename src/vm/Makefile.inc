# SPDX-License-Identifier: GPL-2.0-or-later
# src/vm/Makefile.inc - remusd.

src_libremus_a_SOURCES += \
	src/vm/last_step.c \
	src/vm/last_step.h \
	src/vm/peer_ask.c \
	src/vm/peer_ask.h \
	src/vm/reexec.c \
	src/vm/reexec.h \
	src/vm/stranded.h \
	src/vm/takeover.c \
	src/vm/takeover.h \
	src/vm/vm.c \
	src/vm/vm.h \
	src/vm/vm_arbiter.c \
	src/vm/vm_commands.c \
	src/vm/vm_discard.c \
	src/vm/vm_internal.h \
	src/vm/vm_keep.c \
	src/vm/vm_kept.c \
	src/vm/vm_last.c \
	src/vm/vm_last.h \
	src/vm/vm_move.c \
	src/vm/vm_move.h \
	src/vm/vm_input.c \
	src/vm/vm_input.h \
	src/vm/vm_network.c \
	src/vm/vm_network.h \
	src/vm/vm_older.c \
	src/vm/vm_older.h \
	src/vm/vm_outlook.c \
	src/vm/vm_outlook.h \
	src/vm/vm_shutdown.c \
	src/vm/vm_start.c \
	src/vm/vm_takeover.c \
	src/vm/vm_unmap.c \
	src/vm/change/vm_devices.c \
	src/vm/change/vm_devices.h \
	src/vm/change/vm_devices_plug.c \
	src/vm/change/vm_drift.c \
	src/vm/change/vm_drift.h \
	src/vm/change/vm_key.c \
	src/vm/change/vm_key.h \
	src/vm/change/vm_origin.c \
	src/vm/change/vm_protect.c \
	src/vm/change/vm_protect.h \
	src/vm/change/vm_reload.c \
	src/vm/change/vm_reload.h \
	src/vm/change/vm_witnesses.c \
	src/vm/change/vm_witnesses.h \
	src/vm/change/vm_set.c \
	src/vm/crash/crash.h \
	src/vm/crash/crash_keeper.c \
	src/vm/crash/crash_preserve.c \
	src/vm/crash/crash_watch.c \
	src/vm/disks/image_digest.c \
	src/vm/disks/image_digest.h \
	src/vm/disks/vm_disks.c \
	src/vm/disks/vm_images.c \
	src/vm/disks/vm_images.h \
	src/vm/disks/vm_resize.c \
	src/vm/disks/vm_resize.h \
	src/vm/disks/vm_shared.c \
	src/vm/disks/vm_source.c \
	src/vm/disks/vm_source.h \
	src/vm/disks/vm_source_peer.c \
	src/vm/disks/vm_source_text.c \
	src/vm/disks/vm_stored.c \
	src/vm/disks/vm_stored.h \
	src/vm/disks/vm_verify.c \
	src/vm/report/on_change.c \
	src/vm/report/on_change.h \
	src/vm/report/vm_alerts.c \
	src/vm/report/vm_alerts.h \
	src/vm/report/vm_cluster.c \
	src/vm/report/vm_console.c \
	src/vm/report/vm_fitness.c \
	src/vm/report/vm_guest_agent.c \
	src/vm/report/vm_guest_agent.h \
	src/vm/report/vm_models.c \
	src/vm/report/vm_models.h \
	src/vm/report/vm_notify.c \
	src/vm/report/vm_notify.h \
	src/vm/report/vm_recoveries.c \
	src/vm/report/vm_recoveries.h \
	src/vm/report/vm_status.c \
	src/vm/report/vm_watch.c \
	src/vm/report/vm_watch.h \
	src/vm/role/vm_backup.c \
	src/vm/role/vm_end.c \
	src/vm/role/vm_operation.c \
	src/vm/role/vm_phase.c \
	src/vm/role/vm_primary.c

sbin_PROGRAMS += src/remusd
src_remusd_SOURCES = src/vm/main.c
src_remusd_LDADD = $(REMUS_LIBS)
