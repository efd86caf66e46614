# SPDX-License-Identifier: GPL-2.0-or-later
# src/store/Makefile.inc - the nbdkit plugin that serves the guest's disks.

STORE_SOURCES = \
	src/store/backing.c \
	src/store/backing.h \
	src/store/changes.c \
	src/store/changes.h \
	src/store/chunks.c \
	src/store/chunks.h \
	src/store/disk_direct.c \
	src/store/disk_direct.h \
	src/store/disk_file.c \
	src/store/disk_file.h \
	src/store/disk_fs.c \
	src/store/disk_fs.h \
	src/store/disk_identity.c \
	src/store/disk_identity.h \
	src/store/disk_probe.c \
	src/store/disk_probe.h \
	src/store/disk_samples.c \
	src/store/disk_samples.h \
	src/store/disk_wait.c \
	src/store/disk_wait.h \
	src/store/disk_zero.c \
	src/store/disk_zero.h \
	src/store/extents.c \
	src/store/extents.h \
	src/store/formers.c \
	src/store/formers.h \
	src/store/guard.c \
	src/store/guard.h \
	src/store/guard_lineage.c \
	src/store/guard_open.c \
	src/store/guard_priv.h \
	src/store/guard_record.c \
	src/store/guard_record.h \
	src/store/guard_resize.c \
	src/store/held.c \
	src/store/held.h \
	src/store/iov_source.h \
	src/store/journal.c \
	src/store/journal.h \
	src/store/lineage.c \
	src/store/lineage.h \
	src/store/link_source.c \
	src/store/link_source.h \
	src/store/new_note.c \
	src/store/new_note.h \
	src/store/pair.c \
	src/store/pair.h \
	src/store/pairing.c \
	src/store/pairing.h \
	src/store/peer_msg.c \
	src/store/peer_msg.h \
	src/store/records.c \
	src/store/records.h \
	src/store/runs.c \
	src/store/runs.h \
	src/store/snapshot.c \
	src/store/snapshot.h \
	src/store/store.c \
	src/store/store.h \
	src/store/store_control.c \
	src/store/store_control.h \
	src/store/store_copy.c \
	src/store/store_epochs.c \
	src/store/store_faults.c \
	src/store/store_faults.h \
	src/store/store_file.c \
	src/store/store_file.h \
	src/store/store_formers.c \
	src/store/store_formers.h \
	src/store/store_frames.c \
	src/store/store_frames.h \
	src/store/store_guard.c \
	src/store/store_guard.h \
	src/store/store_last.c \
	src/store/store_last.h \
	src/store/store_link.c \
	src/store/store_link.h \
	src/store/store_link_send.c \
	src/store/store_link_take.c \
	src/store/store_members.c \
	src/store/store_members.h \
	src/store/store_new.c \
	src/store/store_new.h \
	src/store/store_open.c \
	src/store/store_peer.c \
	src/store/store_peer.h \
	src/store/store_priv.h \
	src/store/store_resize.c \
	src/store/store_resize.h \
	src/store/store_retain.c \
	src/store/store_retain.h \
	src/store/store_send.h \
	src/store/store_shared.c \
	src/store/store_shared.h \
	src/store/store_snapshot.c \
	src/store/store_socket.c \
	src/store/store_socket.h \
	src/store/store_source.c \
	src/store/store_still.c \
	src/store/store_still.h \
	src/store/store_words.c \
	src/store/store_words.h \
	src/store/todo.c \
	src/store/todo.h \
	src/store/verify.c \
	src/store/verify.h \
	src/store/verify_batch.c \
	src/store/verify_batch.h \
	src/store/verify_link.c \
	src/store/verify_msg.c \
	src/store/verify_msg.h \
	src/store/verify_priv.h \
	src/store/verify_read.c \
	src/store/verify_read.h \
	src/store/verify_state.c \
	src/store/verify_state.h \
	src/store/verify_status.c \
	src/store/verify_status.h \
	src/store/verify_worker.c \
	src/store/writeback.c \
	src/store/writeback.h
src_libremus_a_SOURCES += $(STORE_SOURCES)

# Loaded by nbdkit.  Its threads run until the process ends: never unloaded.
if HAVE_NBDKIT
storelibdir = $(pkglibdir)
storelib_PROGRAMS = src/remus-store.so
src_remus_store_so_SOURCES = \
	src/lib/discard.c \
	src/lib/jail.c \
	src/lib/jail_trace.c \
	src/lib/thread.c \
	src/lib/unix_connect.c \
	src/lib/util.c \
	src/store/remus-store.c \
	$(STORE_SOURCES)
nodist_src_remus_store_so_SOURCES = src/lib/version.c
src_remus_store_so_CFLAGS = $(REMUS_CFLAGS) $(NBDKIT_CFLAGS) -fPIC \
	-fvisibility=hidden
src_remus_store_so_LDFLAGS = $(HARDEN_LDFLAGS) -shared -Wl,-z,nodelete
src_remus_store_so_LDADD = $(XXHASH_LIBS) $(ZSTD_LIBS) -lpthread
endif
