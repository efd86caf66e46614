# SPDX-License-Identifier: GPL-2.0-or-later
# src/store/Makefile.inc - the nbdkit plugin that serves the guest's disks.

STORE_SOURCES = \
	src/store/block_table.h \
	src/store/snapshot.c \
	src/store/snapshot.h \
	src/store/store.c \
	src/store/store.h \
	src/store/store_page.h \
	src/store/store_epochs.c \
	src/store/store_faults.c \
	src/store/store_faults.h \
	src/store/store_formers.c \
	src/store/store_formers.h \
	src/store/store_guard.c \
	src/store/store_guard.h \
	src/store/store_last.c \
	src/store/store_last.h \
	src/store/store_lend.h \
	src/store/copy_manners.h \
	src/store/store_limits.c \
	src/store/store_limits.h \
	src/store/store_writer.c \
	src/store/store_bell.c \
	src/store/store_bell.h \
	src/store/write_pace.c \
	src/store/write_pace.h \
	src/store/write_window.c \
	src/store/write_window.h \
	src/store/store_open.c \
	src/store/store_priv.h \
	src/store/store_proof.c \
	src/store/store_proof.h \
	src/store/store_retain.c \
	src/store/store_retain.h \
	src/store/store_snapshot.c \
	src/store/store_source.c \
	src/store/store_undo.c \
	src/store/store_undo.h \
	src/store/change/new_note.c \
	src/store/change/new_note.h \
	src/store/change/store_members.c \
	src/store/change/store_members.h \
	src/store/change/store_new.c \
	src/store/change/store_new.h \
	src/store/change/store_resize.c \
	src/store/change/store_resize.h \
	src/store/change/store_still.c \
	src/store/change/store_still.h \
	src/store/epochs/backing.c \
	src/store/epochs/backing.h \
	src/store/epochs/changes.c \
	src/store/epochs/changes.h \
	src/store/epochs/chunks.c \
	src/store/epochs/chunks.h \
	src/store/epochs/extents.c \
	src/store/epochs/extents.h \
	src/store/epochs/formers.c \
	src/store/epochs/formers.h \
	src/store/epochs/hashes.c \
	src/store/epochs/hashes.h \
	src/store/epochs/held.c \
	src/store/epochs/held.h \
	src/store/epochs/journal.c \
	src/store/epochs/journal.h \
	src/store/epochs/landmarks.c \
	src/store/epochs/landmarks.h \
	src/store/epochs/pair.c \
	src/store/epochs/pair.h \
	src/store/epochs/pairing.c \
	src/store/epochs/pairing.h \
	src/store/epochs/progress.c \
	src/store/epochs/progress.h \
	src/store/epochs/runs.c \
	src/store/epochs/runs.h \
	src/store/file/disk_direct.c \
	src/store/file/disk_direct.h \
	src/store/file/disk_file.c \
	src/store/file/disk_file.h \
	src/store/file/disk_fs.c \
	src/store/file/disk_fs.h \
	src/store/file/disk_identity.c \
	src/store/file/disk_identity.h \
	src/store/file/disk_probe.c \
	src/store/file/disk_probe.h \
	src/store/file/disk_samples.c \
	src/store/file/disk_samples.h \
	src/store/file/disk_wait.c \
	src/store/file/disk_wait.h \
	src/store/file/disk_zero.c \
	src/store/file/disk_zero.h \
	src/store/file/iov_source.h \
	src/store/file/slot_label.c \
	src/store/file/slot_label.h \
	src/store/file/store_file.c \
	src/store/file/store_file.h \
	src/store/file/writeback.c \
	src/store/file/writeback.h \
	src/store/guard/guard.c \
	src/store/guard/guard.h \
	src/store/guard/guard_lineage.c \
	src/store/guard/guard_open.c \
	src/store/guard/guard_priv.h \
	src/store/guard/guard_record.c \
	src/store/guard/guard_record.h \
	src/store/guard/guard_resize.c \
	src/store/guard/guard_rewrite.c \
	src/store/guard/lineage.c \
	src/store/guard/lineage.h \
	src/store/link/link_source.c \
	src/store/link/link_source.h \
	src/store/link/store_blocks.c \
	src/store/link/store_blocks.h \
	src/store/link/store_copy.c \
	src/store/link/store_link.c \
	src/store/link/store_link.h \
	src/store/link/store_link_send.c \
	src/store/link/store_stream.c \
	src/store/link/store_link_take.c \
	src/store/link/store_peer.c \
	src/store/link/store_peer.h \
	src/store/link/store_send.h \
	src/store/link/store_shared.c \
	src/store/link/store_shared.h \
	src/store/link/todo.c \
	src/store/link/todo.h \
	src/store/link/undo.c \
	src/store/link/undo.h \
	src/store/plugin/store_control.c \
	src/store/plugin/store_control.h \
	src/store/plugin/store_socket.c \
	src/store/plugin/store_socket.h \
	src/store/verify/verify.c \
	src/store/verify/verify.h \
	src/store/verify/verify_batch.c \
	src/store/verify/verify_batch.h \
	src/store/verify/verify_link.c \
	src/store/verify/verify_mend.c \
	src/store/verify/verify_msg.c \
	src/store/verify/verify_msg.h \
	src/store/verify/verify_places.c \
	src/store/verify/verify_places.h \
	src/store/verify/verify_priv.h \
	src/store/verify/verify_read.c \
	src/store/verify/verify_read.h \
	src/store/verify/verify_state.c \
	src/store/verify/verify_state.h \
	src/store/verify/verify_status.c \
	src/store/verify/verify_status.h \
	src/store/verify/verify_unread.c \
	src/store/verify/verify_worker.c \
	src/store/wire/block_refs.c \
	src/store/wire/block_refs.h \
	src/store/wire/peer_msg.c \
	src/store/wire/peer_msg.h \
	src/store/wire/proof_result.h \
	src/store/wire/records.c \
	src/store/wire/records.h \
	src/store/wire/store_frames.c \
	src/store/wire/store_frames.h \
	src/store/wire/store_words.c \
	src/store/wire/store_words.h
src_libremus_a_SOURCES += $(STORE_SOURCES)

# Loaded by nbdkit.  Its threads run until the process ends: never unloaded.
if HAVE_NBDKIT
storelibdir = $(pkglibdir)
storelib_PROGRAMS = src/remus-store.so
src_remus_store_so_SOURCES = \
	src/lib/discard.c \
	src/lib/line_buffer.c \
	src/lib/rate_limit.c \
	src/lib/read_file.c \
	src/lib/unix_connect.c \
	src/lib/util.c \
	src/lib/loop/thread.c \
	src/lib/process/jail.c \
	src/lib/process/jail_trace.c \
	src/store/plugin/remus-store.c \
	$(STORE_SOURCES)
nodist_src_remus_store_so_SOURCES = src/lib/version.c
src_remus_store_so_CFLAGS = $(REMUS_CFLAGS) $(NBDKIT_CFLAGS) -fPIC \
	-fvisibility=hidden
src_remus_store_so_LDFLAGS = $(HARDEN_SO_LDFLAGS) -shared -Wl,-z,nodelete
src_remus_store_so_LDADD = $(XXHASH_LIBS) $(ZSTD_LIBS) -lpthread
endif
