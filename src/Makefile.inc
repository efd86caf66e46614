# SPDX-License-Identifier: GPL-2.0-or-later
# src/Makefile.inc - the helper library, which the programs and all tests
# share, and the programs.

noinst_LIBRARIES += src/libremus.a
src_libremus_a_SOURCES = \
	src/lib/apart.c \
	src/lib/apart.h \
	src/lib/background.c \
	src/lib/background.h \
	src/lib/child.c \
	src/lib/child.h \
	src/lib/clock_jump.c \
	src/lib/clock_jump.h \
	src/lib/compression.c \
	src/lib/compression.h \
	src/lib/config_amount.c \
	src/lib/config_file.c \
	src/lib/config_file.h \
	src/lib/config_quote.c \
	src/lib/config_quote.h \
	src/lib/config_text.c \
	src/lib/config_text.h \
	src/lib/config_value.c \
	src/lib/config_value.h \
	src/lib/curl_loop.c \
	src/lib/curl_loop.h \
	src/lib/durable_file.c \
	src/lib/durable_file.h \
	src/lib/jail.c \
	src/lib/jail.h \
	src/lib/jail_trace.c \
	src/lib/jail_trace.h \
	src/lib/json_file.c \
	src/lib/json_file.h \
	src/lib/host_net.c \
	src/lib/host_net.h \
	src/lib/key_file.c \
	src/lib/key_file.h \
	src/lib/log.c \
	src/lib/log.h \
	src/lib/loop.c \
	src/lib/loop.h \
	src/lib/near_name.c \
	src/lib/near_name.h \
	src/lib/qemu_args.c \
	src/lib/qemu_args.h \
	src/lib/recover_policy.c \
	src/lib/recover_policy.h \
	src/lib/resting_timer.c \
	src/lib/resting_timer.h \
	src/lib/ring.c \
	src/lib/ring.h \
	src/lib/thread_pool.c \
	src/lib/thread_pool.h \
	src/lib/unix_connect.c \
	src/lib/unix_connect.h \
	src/lib/util.c \
	src/lib/util.h \
	src/lib/varint.h \
	src/lib/vm_config.c \
	src/lib/vm_config.h \
	src/lib/vm_config_check.c \
	src/lib/vm_config_devices.c \
	src/lib/vm_config_disks.c \
	src/lib/vm_config_keys.c \
	src/lib/vm_config_kinds.c \
	src/lib/vm_config_names.c \
	src/lib/vm_config_nodes.c \
	src/lib/vm_config_verify.c \
	src/lib/vm_config_nics.c \
	src/lib/vm_config_parse.h \
	src/link/channel.c \
	src/link/channel.h \
	src/link/conn.c \
	src/link/conn.h \
	src/link/conn_io.c \
	src/link/conn_listen.c \
	src/link/conn_priv.h \
	src/link/tls.c \
	src/link/tls.h \
	src/link/tls_apart.c \
	src/link/tls_apart.h \
	src/link/tls_relay.c \
	src/link/tls_relay.h \
	src/link/wire.c \
	src/link/wire.h \
	src/pages/codec_xrle.c \
	src/pages/codec_xrle.h \
	src/pages/codec_xrle_256.h \
	src/pages/codec_xrle_impl.h \
	src/pages/codec_xrle_sse2.c \
	src/pages/digest.c \
	src/pages/digest.h \
	src/pages/pack_queue.c \
	src/pages/pack_queue.h \
	src/pages/page.c \
	src/pages/page.h \
	src/pages/page_cache.c \
	src/pages/page_cache.h \
	src/pages/page_memory.c \
	src/pages/page_memory.h \
	src/pages/page_pack.c \
	src/pages/page_pack.h \
	src/pages/page_range.c \
	src/pages/page_range.h \
	src/pages/page_record.c \
	src/pages/page_record.h \
	src/pages/page_sums.c \
	src/pages/page_sums.h \
	src/pages/page_view.c \
	src/pages/page_view.h \
	src/stream/stream_frame.c \
	src/stream/stream_frame.h \
	src/stream/stream_names.c \
	src/stream/stream_pack.c \
	src/stream/stream_pack.h \
	src/stream/stream_parse.c \
	src/stream/stream_parse.h \
	src/stream/stream_state.c \
	src/stream/stream_state.h \
	src/stream/stream_unpack.c \
	src/stream/stream_unpack.h \
	src/gate/bridge_vlan.c \
	src/gate/bridge_vlan.h \
	src/gate/frame_queue.c \
	src/gate/frame_queue.h \
	src/gate/gate.c \
	src/gate/gate.h \
	src/gate/gate_core.c \
	src/gate/gate_core.h \
	src/gate/gate_fake.c \
	src/gate/gate_fake.h \
	src/gate/gate_plug.c \
	src/gate/gate_relay.c \
	src/gate/links.c \
	src/gate/links.h \
	src/gate/net_check.c \
	src/gate/net_check.h \
	src/gate/net_judge.c \
	src/gate/net_judge.h \
	src/gate/net_watch.c \
	src/gate/net_watch.h \
	src/gate/ovs.c \
	src/gate/ovs.h \
	src/gate/ovs_links.c \
	src/gate/ovs_links.h \
	src/gate/permit.c \
	src/gate/permit.h \
	src/gate/permit_make.h \
	src/gate/plug_netlink.c \
	src/gate/plug_netlink.h \
	src/gate/plug_port.c \
	src/gate/plug_port.h \
	src/gate/segments.c \
	src/gate/segments.h \
	src/gate/tap.c \
	src/gate/tap.h \
	src/ticket/arbiter.c \
	src/ticket/arbiter.h \
	src/ticket/arbiter_operator.c \
	src/ticket/arbiter_witness.c \
	src/ticket/arbiter_witness_priv.h \
	src/ticket/arbiter_witness_report.c \
	src/ticket/report_board.c \
	src/ticket/report_board.h \
	src/ticket/ticket.c \
	src/ticket/ticket.h \
	src/ticket/ticket_acceptor.c \
	src/ticket/ticket_acceptor.h \
	src/ticket/ticket_courier.c \
	src/ticket/ticket_courier.h \
	src/ticket/ticket_lease.c \
	src/ticket/ticket_move.c \
	src/ticket/ticket_proposer.c \
	src/ticket/ticket_proposer.h \
	src/ticket/ticket_proposer_priv.h \
	src/ticket/ticket_register.c \
	src/ticket/ticket_register.h \
	src/ticket/witness_apart.c \
	src/ticket/witness_apart.h \
	src/ticket/witness_auth.c \
	src/ticket/witness_auth.h \
	src/ticket/witness_client.c \
	src/ticket/witness_client.h \
	src/ticket/witness_message.c \
	src/ticket/witness_message.h \
	src/ticket/witness_transfer.c \
	src/ticket/witness_transfer.h \
	src/store/backing.c \
	src/store/backing.h \
	src/store/changes.c \
	src/store/changes.h \
	src/store/chunks.c \
	src/store/chunks.h \
	src/store/disk_devices.c \
	src/store/disk_devices.h \
	src/store/disk_direct.c \
	src/store/disk_direct.h \
	src/store/disk_probe.c \
	src/store/disk_probe.h \
	src/store/disk_file.c \
	src/store/disk_file.h \
	src/store/disk_identity.c \
	src/store/disk_identity.h \
	src/store/disk_image.c \
	src/store/disk_image.h \
	src/store/disk_link.c \
	src/store/disk_link.h \
	src/store/disk_wait.c \
	src/store/disk_wait.h \
	src/store/disk_zero.c \
	src/store/disk_zero.h \
	src/store/disks.c \
	src/store/disks.h \
	src/store/disks_priv.h \
	src/store/disks_watch.c \
	src/store/extents.c \
	src/store/extents.h \
	src/store/formers.c \
	src/store/formers.h \
	src/store/boot_choice.c \
	src/store/boot_choice.h \
	src/store/disk_samples.c \
	src/store/disk_samples.h \
	src/store/guard.c \
	src/store/guard.h \
	src/store/guard_lineage.c \
	src/store/guard_open.c \
	src/store/guard_priv.h \
	src/store/guard_record.c \
	src/store/guard_record.h \
	src/store/lineage.c \
	src/store/lineage.h \
	src/store/link_source.c \
	src/store/link_source.h \
	src/store/path_watch.c \
	src/store/path_watch.h \
	src/store/store_guard.c \
	src/store/store_guard.h \
	src/store/store_source.c \
	src/store/held.c \
	src/store/held.h \
	src/store/iov_source.h \
	src/store/journal.c \
	src/store/journal.h \
	src/store/nbd_device.c \
	src/store/nbd_device.h \
	src/store/pair.c \
	src/store/pair.h \
	src/store/pairing.c \
	src/store/pairing.h \
	src/store/records.c \
	src/store/records.h \
	src/store/runs.c \
	src/store/runs.h \
	src/store/snapshot.c \
	src/store/snapshot.h \
	src/store/store.c \
	src/store/store.h \
	src/store/store_ask.c \
	src/store/store_ask.h \
	src/store/store_control.c \
	src/store/store_control.h \
	src/store/store_copy.c \
	src/store/store_epochs.c \
	src/store/store_file.c \
	src/store/store_file.h \
	src/store/store_faults.c \
	src/store/store_faults.h \
	src/store/store_shared.c \
	src/store/store_shared.h \
	src/store/store_formers.c \
	src/store/store_formers.h \
	src/store/store_frames.c \
	src/store/store_frames.h \
	src/store/store_link.c \
	src/store/store_link.h \
	src/store/store_link_send.c \
	src/store/store_link_take.c \
	src/store/store_open.c \
	src/store/store_priv.h \
	src/store/store_process.c \
	src/store/store_process.h \
	src/store/store_send.h \
	src/store/store_snapshot.c \
	src/store/store_socket.c \
	src/store/store_socket.h \
	src/store/store_words.c \
	src/store/store_words.h \
	src/store/writeback.c \
	src/store/writeback.h \
	src/store/verify.c \
	src/store/verify.h \
	src/store/verify_batch.c \
	src/store/verify_batch.h \
	src/store/verify_link.c \
	src/store/verify_log.c \
	src/store/verify_log.h \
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
	src/store/todo.c \
	src/store/todo.h \
	src/guest/driver.c \
	src/guest/driver.h \
	src/guest/driver_fake.c \
	src/guest/driver_qemu.c \
	src/guest/driver_qemu_host.c \
	src/guest/driver_qemu_pause.c \
	src/guest/driver_qemu_priv.h \
	src/guest/driver_qemu_recover.c \
	src/guest/driver_qemu_screen.c \
	src/guest/driver_qemu_standby.c \
	src/guest/driver_qemu_start.c \
	src/guest/driver_xen.c \
	src/guest/driver_xen.h \
	src/guest/driver_xen_feed.c \
	src/guest/driver_xen_keep.c \
	src/guest/driver_xen_priv.h \
	src/guest/driver_xen_start.c \
	src/guest/machine_id.c \
	src/guest/machine_id.h \
	src/guest/qemu_blocks.c \
	src/guest/qemu_blocks.h \
	src/guest/qemu_cmdline.c \
	src/guest/qemu_cmdline.h \
	src/guest/qemu_disks.c \
	src/guest/qemu_disks.h \
	src/guest/qemu_files.c \
	src/guest/qemu_files.h \
	src/guest/qemu_firmware.c \
	src/guest/qemu_firmware.h \
	src/guest/qemu_flash.c \
	src/guest/qemu_flash.h \
	src/guest/qemu_idle.c \
	src/guest/qemu_idle.h \
	src/guest/qemu_images.c \
	src/guest/qemu_images.h \
	src/guest/qemu_load.c \
	src/guest/qemu_load.h \
	src/guest/qemu_nics.c \
	src/guest/qemu_nics.h \
	src/guest/qemu_places.c \
	src/guest/qemu_places.h \
	src/guest/qemu_probe.c \
	src/guest/qemu_process.c \
	src/guest/qemu_process.h \
	src/guest/qemu_recover.c \
	src/guest/qemu_recover.h \
	src/guest/qemu_screen.c \
	src/guest/qemu_screen.h \
	src/guest/qemu_stream.c \
	src/guest/qemu_stream.h \
	src/guest/qemu_trial.c \
	src/guest/qemu_trial.h \
	src/guest/qemu_uefi.c \
	src/guest/qemu_uefi.h \
	src/guest/qemu_words.c \
	src/guest/qemu_words.h \
	src/guest/qmp.c \
	src/guest/qmp.h \
	src/guest/ram_file.c \
	src/guest/ram_file.h \
	src/guest/tracker.c \
	src/guest/tracker.h \
	src/guest/tracker_compare.c \
	src/guest/tracker_maps.c \
	src/guest/tracker_maps.h \
	src/guest/tracker_pagemap.c \
	src/guest/tracker_softdirty.c \
	src/guest/turn.h \
	src/guest/xen_child.c \
	src/guest/xen_child.h \
	src/guest/xen_disks.c \
	src/guest/xen_disks.h \
	src/guest/xen_emulator.c \
	src/guest/xen_emulator.h \
	src/guest/xen_helper.c \
	src/guest/xen_helper.h \
	src/guest/xen_image.c \
	src/guest/xen_image.h \
	src/guest/xen_old.c \
	src/guest/xen_old.h \
	src/guest/xen_ops.h \
	src/guest/xen_state.c \
	src/guest/xen_state.h \
	src/epoch/audit.c \
	src/epoch/audit.h \
	src/epoch/capture.c \
	src/epoch/capture.h \
	src/epoch/capture_digest.c \
	src/epoch/capture_digest.h \
	src/epoch/commit.c \
	src/epoch/commit.h \
	src/epoch/env.c \
	src/epoch/env.h \
	src/epoch/env_calls.c \
	src/epoch/env_calls.h \
	src/epoch/epoch.c \
	src/epoch/epoch.h \
	src/epoch/fitness.c \
	src/epoch/fitness.h \
	src/epoch/handshake.c \
	src/epoch/handshake.h \
	src/epoch/inflight.c \
	src/epoch/inflight.h \
	src/epoch/intake.c \
	src/epoch/intake.h \
	src/epoch/intake_apart.c \
	src/epoch/intake_apart.h \
	src/epoch/kept.c \
	src/epoch/kept.h \
	src/epoch/pace.c \
	src/epoch/pace.h \
	src/epoch/primary.c \
	src/epoch/primary.h \
	src/epoch/primary_audit.c \
	src/epoch/primary_disks.c \
	src/epoch/primary_handover.c \
	src/epoch/primary_link.c \
	src/epoch/primary_priv.h \
	src/epoch/primary_send.c \
	src/epoch/primary_status.c \
	src/epoch/primary_tick.c \
	src/epoch/primary_ticket.c \
	src/epoch/receiver.c \
	src/epoch/receiver.h \
	src/epoch/record_frame.c \
	src/epoch/record_frame.h \
	src/epoch/sender.c \
	src/epoch/sender.h \
	src/epoch/sender_disks.c \
	src/epoch/sender_empty.c \
	src/epoch/sender_end.c \
	src/epoch/sender_priv.h \
	src/epoch/stage.c \
	src/epoch/stage.h \
	src/epoch/standby.c \
	src/epoch/standby.h \
	src/epoch/standby_audit.c \
	src/epoch/standby_disks.c \
	src/epoch/standby_link.c \
	src/epoch/standby_priv.h \
	src/epoch/status.c \
	src/epoch/status.h \
	src/epoch/uplink.c \
	src/epoch/uplink.h \
	src/epoch/verify_json.c \
	src/epoch/verify_json.h \
	src/epoch/when.c \
	src/epoch/when.h \
	src/vm/disk_fit.c \
	src/vm/disk_fit.h \
	src/vm/host_fit.c \
	src/vm/host_fit.h \
	src/vm/ipc.c \
	src/vm/ipc.h \
	src/vm/ipc_client.c \
	src/vm/ipc_name.h \
	src/vm/ipc_priv.h \
	src/vm/ipc_qb.c \
	src/vm/ipc_socket.c \
	src/vm/on_change.c \
	src/vm/on_change.h \
	src/vm/peer_ask.c \
	src/vm/peer_ask.h \
	src/vm/port_owner.c \
	src/vm/port_owner.h \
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
	src/vm/vm_disks.c \
	src/vm/vm_fitness.c \
	src/vm/vm_internal.h \
	src/vm/vm_keep.c \
	src/vm/vm_history.c \
	src/vm/vm_history.h \
	src/vm/vm_notify.c \
	src/vm/vm_notify.h \
	src/vm/vm_move.c \
	src/vm/vm_move.h \
	src/vm/vm_recoveries.c \
	src/vm/vm_recoveries.h \
	src/vm/vm_set.c \
	src/vm/vm_shutdown.c \
	src/vm/vm_source.c \
	src/vm/vm_source.h \
	src/vm/vm_source_peer.c \
	src/vm/vm_source_text.c \
	src/vm/vm_start.c \
	src/vm/vm_status.c \
	src/vm/vm_takeover.c \
	src/vm/vm_verify.c \
	src/vm/vm_watch.c \
	src/vm/vm_watch.h

# Compiled with flags of their own, and put into libremus.a: codec_xrle.c and
# page_sums.c ask the processor before they call anything in here.
# So is what includes Xen's headers, which want GNU's C.
noinst_LIBRARIES += src/libremus_avx2.a src/libremus_avx512.a src/libremus_xen.a
src_libremus_xen_a_SOURCES = src/guest/xen_libxl.c src/guest/xen_libxl_priv.h \
	src/guest/xen_libxl_save.c src/guest/xen_vif.c src/guest/xen_vif.h
src_libremus_xen_a_CFLAGS = $(AM_CFLAGS) $(XENLIGHT_CFLAGS) -std=gnu11
src_libremus_avx2_a_SOURCES = src/pages/codec_xrle_avx2.c src/pages/page_sums_avx2.c
src_libremus_avx2_a_CFLAGS = $(AM_CFLAGS)
src_libremus_avx512_a_SOURCES = src/pages/codec_xrle_avx512.c src/pages/page_sums_avx512.c
src_libremus_avx512_a_CFLAGS = $(AM_CFLAGS)
if X86_64
src_libremus_avx2_a_CFLAGS += -mavx2 -mbmi -mbmi2 -mvpclmulqdq
src_libremus_avx512_a_CFLAGS += -mavx512f -mavx512bw -mbmi -mbmi2 -mvpclmulqdq
endif
OTHER_OBJECTS = $(src_libremus_avx2_a_OBJECTS) $(src_libremus_avx512_a_OBJECTS) \
	$(src_libremus_xen_a_OBJECTS)
src_libremus_a_LIBADD = $(OTHER_OBJECTS)
src_libremus_a_DEPENDENCIES = $(OTHER_OBJECTS)

REMUS_LIBS = src/libremus.a $(LIBQB_LIBS) $(GNUTLS_LIBS) $(JANSSON_LIBS) \
	$(XXHASH_LIBS) $(ZSTD_LIBS) $(LIBNL_ROUTE_LIBS) $(LIBCURL_LIBS) \
	$(XENLIGHT_LIBS) -lpthread

sbin_PROGRAMS += src/remusd
src_remusd_SOURCES = src/vm/main.c
src_remusd_LDADD = $(REMUS_LIBS)

sbin_PROGRAMS += src/remusctl
src_remusctl_SOURCES = \
	src/ctl/remusctl.c \
	src/ctl/remusctl.h \
	src/ctl/remusctl_ask.c \
	src/ctl/remusctl_check.c \
	src/ctl/remusctl_commands.c \
	src/ctl/remusctl_console.c \
	src/ctl/remusctl_do.c \
	src/ctl/remusctl_help.c \
	src/ctl/remusctl_images.c \
	src/ctl/remusctl_images.h \
	src/ctl/remusctl_list.c \
	src/ctl/remusctl_move.c \
	src/ctl/remusctl_progress.c \
	src/ctl/remusctl_recoveries.c \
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
src_remusctl_LDADD = $(REMUS_LIBS)

bin_PROGRAMS += src/remus-stream
src_remus_stream_SOURCES = \
	src/stream/remus-stream.c \
	src/stream/stream_bench.c \
	src/stream/stream_bench.h \
	src/stream/stream_bench_run.c \
	src/stream/stream_input.c \
	src/stream/stream_inspect.c \
	src/stream/stream_tool.h
src_remus_stream_LDADD = $(REMUS_LIBS)

# Preloaded into the emulator, hence never with a sanitizer, and with nothing
# but libc.  Not by libtool: one shared object for one system needs none.
tracklibdir = $(pkglibdir)
tracklib_PROGRAMS = src/libremus-track.so
src_libremus_track_so_SOURCES = \
	src/guest/block_preload.c \
	src/guest/block_preload.h \
	src/guest/leave_preload.c \
	src/guest/leave_preload.h \
	src/guest/socket_preload.c \
	src/guest/track_preload.c
src_libremus_track_so_CFLAGS = $(REMUS_CFLAGS) -fPIC
src_libremus_track_so_LDFLAGS = $(HARDEN_LDFLAGS) -shared -Wl,-soname,libremus-track.so
src_libremus_track_so_LDADD = -ldl

# Loaded by nbdkit.  Its threads run until the process ends: never unloaded.
if HAVE_NBDKIT
storelibdir = $(pkglibdir)
storelib_PROGRAMS = src/remus-store.so
src_remus_store_so_SOURCES = \
	src/lib/jail.c \
	src/lib/jail_trace.c \
	src/lib/unix_connect.c \
	src/lib/util.c \
	src/store/backing.c \
	src/store/changes.c \
	src/store/chunks.c \
	src/store/disk_direct.c \
	src/store/disk_probe.c \
	src/store/disk_file.c \
	src/store/disk_wait.c \
	src/store/disk_zero.c \
	src/store/disk_identity.c \
	src/store/disk_samples.c \
	src/store/guard.c \
	src/store/guard_lineage.c \
	src/store/guard_open.c \
	src/store/guard_record.c \
	src/store/lineage.c \
	src/store/link_source.c \
	src/store/store_guard.c \
	src/store/store_source.c \
	src/store/extents.c \
	src/store/formers.c \
	src/store/held.c \
	src/store/journal.c \
	src/store/pair.c \
	src/store/pairing.c \
	src/store/records.c \
	src/store/remus-store.c \
	src/store/runs.c \
	src/store/snapshot.c \
	src/store/store.c \
	src/store/store_control.c \
	src/store/store_copy.c \
	src/store/store_epochs.c \
	src/store/store_file.c \
	src/store/store_faults.c \
	src/store/store_shared.c \
	src/store/store_formers.c \
	src/store/store_frames.c \
	src/store/store_link.c \
	src/store/store_link_send.c \
	src/store/store_link_take.c \
	src/store/store_open.c \
	src/store/store_snapshot.c \
	src/store/store_socket.c \
	src/store/store_words.c \
	src/store/writeback.c \
	src/store/verify.c \
	src/store/verify_batch.c \
	src/store/verify_link.c \
	src/store/verify_msg.c \
	src/store/verify_read.c \
	src/store/verify_state.c \
	src/store/verify_status.c \
	src/store/verify_worker.c \
	src/store/todo.c
src_remus_store_so_CFLAGS = $(REMUS_CFLAGS) $(NBDKIT_CFLAGS) -fPIC \
	-fvisibility=hidden
src_remus_store_so_LDFLAGS = $(HARDEN_LDFLAGS) -shared -Wl,-z,nodelete
src_remus_store_so_LDADD = $(XXHASH_LIBS) $(ZSTD_LIBS) -lpthread
endif

if HAVE_SYSTEMD
nodist_systemdsystemunit_DATA = src/remusd@.service
endif
CLEANFILES += src/remusd@.service
EXTRA_DIST += src/remusd@.service.in src/example.conf
src/remusd@.service: $(top_srcdir)/src/remusd@.service.in Makefile
	@$(MKDIR_P) src
	$(AM_V_GEN)$(SED) -e 's|[@]sbindir@|$(sbindir)|g' \
		-e 's|[@]confdir@|$(confdir)|g' \
		'$(top_srcdir)/src/remusd@.service.in' > $@.new && mv -f $@.new $@
dist_doc_DATA = README src/example.conf

bashcompletiondir = $(datadir)/bash-completion/completions
dist_bashcompletion_DATA = src/completion/remusctl
