# SPDX-License-Identifier: GPL-2.0-or-later
# src/archive/Makefile.inc - snapshots, archives, restores, and the verification of the disks.

noinst_LIBRARIES += src/archive/libarchive.a
src_archive_libarchive_a_SOURCES = \
	src/archive/archive.h \
	src/archive/archive_chain.c \
	src/archive/archive_days.c \
	src/archive/archive_days.h \
	src/archive/archive_disk.c \
	src/archive/archive_index.c \
	src/archive/archive_tar.c \
	src/archive/archive_trust.c \
	src/archive/archive_work.c \
	src/archive/archive_write.c \
	src/archive/block_sums.c \
	src/archive/block_sums.h \
	src/archive/copy_job.c \
	src/archive/copy_job.h \
	src/archive/disk_choice.c \
	src/archive/disk_choice.h \
	src/archive/disk_match.c \
	src/archive/disk_match.h \
	src/archive/disk_traits.c \
	src/archive/disk_traits.h \
	src/archive/disk_verify.c \
	src/archive/disk_verify.h \
	src/archive/image_file.c \
	src/archive/image_file.h \
	src/archive/image_reader.c \
	src/archive/image_reader.h \
	src/archive/last_inquiry.c \
	src/archive/last_inquiry.h \
	src/archive/own_store.c \
	src/archive/own_store.h \
	src/archive/quiesce.c \
	src/archive/quiesce.h \
	src/archive/register_round.c \
	src/archive/register_round.h \
	src/archive/remote_disks.h \
	src/archive/remote_source.c \
	src/archive/restore/archive_restore.c \
	src/archive/restore/remote_restore.c \
	src/archive/restore/restore.c \
	src/archive/restore/restore.h \
	src/archive/restore/restore_input.c \
	src/archive/restore/restore_node.c \
	src/archive/restore/restore_peer.c \
	src/archive/restore/restore_plan.c \
	src/archive/restore/restore_record.c \
	src/archive/restore/restore_space.c \
	src/archive/restore/restore_write.c \
	src/archive/schedule/schedule.c \
	src/archive/schedule/schedule.h \
	src/archive/schedule/schedule_dir.c \
	src/archive/schedule/schedule_rules.c \
	src/archive/schedule/schedule_run.c \
	src/archive/schedule/schedule_state.c \
	src/archive/snapshot_take.c \
	src/archive/snapshot_take.h \
	src/archive/snapshot_rest.c \
	src/archive/snapshot_source.c \
	src/archive/snapshot_source.h \
	src/archive/store_view.c \
	src/archive/store_view.h
ARCHIVE_LIBS = src/archive/libarchive.a $(NODE_LIBS) $(LIBNBD_LIBS)

if HAVE_SYSTEMD
nodist_systemdsystemunit_DATA += src/archive/schedule/remus-archive.service \
	src/archive/schedule/remus-archive.timer
endif
EXTRA_DIST += src/archive/schedule/remus-archive.timer
CLEANFILES += src/archive/schedule/remus-archive.service
EXTRA_DIST += src/archive/schedule/remus-archive.service.in
src/archive/schedule/remus-archive.service: $(top_srcdir)/src/archive/schedule/remus-archive.service.in Makefile
	@$(MKDIR_P) src/archive/schedule
	$(AM_V_GEN)$(SED) -e 's|[@]sbindir@|$(sbindir)|g' -e 's|[@]confdir@|$(confdir)|g' \
		'$(top_srcdir)/src/archive/schedule/remus-archive.service.in' > $@.new && mv -f $@.new $@
