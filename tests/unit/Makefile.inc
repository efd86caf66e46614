# SPDX-License-Identifier: GPL-2.0-or-later
# tests/unit/Makefile.inc - one cmocka program per module, in folders that mirror src.

UNIT_TESTS = \
	tests/unit/lib/test_apart \
	tests/unit/lib/test_child \
	tests/unit/ticket/test_arbiter_operator \
	tests/unit/ticket/test_arbiter_witness \
	tests/unit/store/test_backing \
	tests/unit/epoch/test_audit \
	tests/unit/epoch/test_resync \
	tests/unit/epoch/test_capture \
	tests/unit/lib/test_child_run \
	tests/unit/pages/test_codec_xrle \
	tests/unit/epoch/test_commit \
	tests/unit/lib/test_compression \
	tests/unit/config/test_config_devices \
	tests/unit/cluster/test_cluster_constraints \
	tests/unit/cluster/test_cluster_fencing \
	tests/unit/cluster/test_cluster_outlook \
	tests/unit/cluster/test_site \
	tests/unit/cluster/test_agent_steps \
	tests/unit/cluster/test_cluster_schedule \
	tests/unit/cluster/test_cluster_view \
	tests/unit/link/test_admission \
	tests/unit/alert/test_alert \
	tests/unit/ctl/test_config_doc \
	tests/unit/node/test_message \
	tests/unit/config/test_config_disks \
	tests/unit/cluster/test_decide_action \
	tests/unit/cluster/test_decide_held \
	tests/unit/cluster/test_decide_leave \
	tests/unit/cluster/test_cold_boot \
	tests/unit/cluster/test_verdicts \
	tests/unit/config/test_config_forms \
	tests/unit/config/test_config_hotplug \
	tests/unit/config/test_config_diff \
	tests/unit/config/test_config_common \
	tests/unit/link/test_backlog \
	tests/unit/link/test_conn \
	tests/unit/link/test_conn_listen \
	tests/unit/link/test_conn_rest \
	tests/unit/link/test_conn_stall \
	tests/unit/link/test_tls_lanes \
	tests/unit/pages/test_digest \
	tests/unit/lib/test_discard \
	tests/unit/disks/test_disk_image \
	tests/unit/store/test_disk_wait \
	tests/unit/disks/test_tpm_image \
	tests/unit/guest/test_driver_ops \
	tests/unit/guest/test_driver_qemu \
	tests/unit/guest/test_driver_slow \
	tests/unit/guest/test_driver_xen \
	tests/unit/guest/test_driver_xen_last_copy \
	tests/unit/guest/test_driver_xen_reboot \
	tests/unit/guest/test_driver_xen_standby \
	tests/unit/lib/test_clock_jump \
	tests/unit/lib/test_durable_file \
	tests/unit/epoch/test_epoch \
	tests/unit/gate/test_clients \
	tests/unit/gate/test_paths \
	tests/unit/store/test_write_pace \
	tests/unit/store/test_write_window \
	tests/unit/gate/test_frame_queue \
	tests/unit/gate/test_gate_cards \
	tests/unit/gate/test_gate_core \
	tests/unit/gate/test_gate_fake \
	tests/unit/gate/test_gate_plug \
	tests/unit/gate/test_gate_relay \
	tests/unit/gate/test_net_check \
	tests/unit/gate/test_net_filter \
	tests/unit/epoch/test_fitness \
	tests/unit/epoch/test_handshake \
	tests/unit/epoch/test_inflight \
	tests/unit/ipc/test_ipc \
	tests/unit/lib/test_jail \
	tests/unit/config/test_key_file \
	tests/unit/vm/test_on_change \
	tests/unit/vm/test_vm_input \
	tests/unit/epoch/test_pace \
	tests/unit/pages/test_page \
	tests/unit/pages/test_page_cache \
	tests/unit/pages/test_page_history \
	tests/unit/pages/test_page_pack \
	tests/unit/pages/test_page_range \
	tests/unit/pages/test_page_record \
	tests/unit/pages/test_page_sums \
	tests/unit/vm/test_peer_ask \
	tests/unit/lib/test_reading \
	tests/unit/lib/test_resting_timer \
	tests/unit/lib/test_worker \
	tests/unit/gate/test_permit \
	tests/unit/guest/test_qemu_cmdline \
	tests/unit/guest/test_qemu_cpu \
	tests/unit/guest/test_qemu_devices \
	tests/unit/guest/test_qemu_disks \
	tests/unit/guest/test_qemu_hotplug \
	tests/unit/guest/test_qemu_idle \
	tests/unit/guest/test_qemu_images \
	tests/unit/guest/test_qemu_ram_list \
	tests/unit/guest/test_qemu_restore \
	tests/unit/guest/test_resume_preload \
	tests/unit/guest/test_qemu_stream \
	tests/unit/guest/test_guest_time \
	tests/unit/guest/test_qga_wire \
	tests/unit/guest/test_qmp \
	tests/unit/epoch/test_receiver \
	tests/unit/epoch/test_receiver_threads \
	tests/unit/guest/test_rpc \
	tests/unit/cluster/test_decide \
	tests/unit/ctl/test_disk_match \
	tests/unit/standing/test_last_holder \
	tests/unit/standing/test_survival \
	tests/unit/ctl/test_capacity \
	tests/unit/ctl/test_doctor_judge \
	tests/unit/ctl/test_estimate_model \
	tests/unit/ctl/test_overview_judge \
	tests/unit/ctl/test_overview_fencing \
	tests/unit/ctl/test_remusctl \
	tests/unit/ctl/test_schedule \
	tests/unit/ctl/test_remusctl_check \
	tests/unit/ctl/test_remusctl_show \
	tests/unit/gate/test_segments \
	tests/unit/lib/test_signals \
	tests/unit/epoch/test_sender \
	tests/unit/epoch/test_sender_disks \
	tests/unit/epoch/test_sender_threads \
	tests/unit/epoch/test_stage \
	tests/unit/epoch/test_status \
	tests/unit/store/test_snapshot \
	tests/unit/ticket/test_report_board \
	tests/unit/store/test_peer_msg \
	tests/unit/store/test_store \
	tests/unit/disks/test_nbd_device \
	tests/unit/disks/test_store_ask \
	tests/unit/store/test_store_extents \
	tests/unit/store/test_store_held \
	tests/unit/store/test_store_journal \
	tests/unit/store/test_lineage \
	tests/unit/store/test_undo \
	tests/unit/store/test_guard \
	tests/unit/store/test_disk_identity \
	tests/unit/store/test_disk_direct \
	tests/unit/store/test_store_link \
	tests/unit/store/test_hashes \
	tests/unit/store/test_store_pair \
	tests/unit/disks/test_store_process \
	tests/unit/store/test_store_trim \
	tests/unit/store/test_store_verify \
	tests/unit/store/test_verify_parts \
	tests/unit/stream/test_stream \
	tests/unit/vm/test_last_step \
	tests/unit/vm/test_takeover \
	tests/unit/lib/test_thread_pool \
	tests/unit/ticket/test_ticket \
	tests/unit/ticket/test_ticket_acceptor \
	tests/unit/ticket/test_ticket_move \
	tests/unit/ticket/test_ticket_proposer \
	tests/unit/ticket/test_ticket_roster \
	tests/unit/ticket/test_ticket_authority \
	tests/unit/ticket/test_ticket_register \
	tests/unit/guest/test_tracker \
	tests/unit/guest/test_tracker_kvm \
	tests/unit/guest/test_tracker_log \
	tests/unit/guest/test_tracker_log_kvm \
	tests/unit/lib/test_util \
	tests/unit/config/test_vm_config \
	tests/unit/epoch/test_when \
	tests/unit/config/test_cluster_key \
	tests/unit/config/test_witness_list \
	tests/unit/gate/test_addresses \
	tests/unit/gate/test_guest_ips \
	tests/unit/gate/test_nwfilter_xml \
	tests/unit/vm/test_storage_proof \
	tests/unit/vm/test_stranded \
	tests/unit/epoch/test_patience \
	tests/unit/epoch/test_cadence \
	tests/unit/epoch/test_disk_packing \
	tests/unit/epoch/test_block_credit \
	tests/unit/epoch/test_copy_queue \
	tests/unit/epoch/test_precopy \
	tests/unit/link/test_wire \
	tests/unit/ticket/test_witness_apart \
	tests/unit/ticket/test_witness_auth \
	tests/unit/ticket/test_witness_message \
	tests/unit/guest/test_xen_disks \
	tests/unit/guest/test_xen_emulator \
	tests/unit/gate/test_offload \
	tests/unit/guest/test_qemu_migration \
	tests/unit/guest/test_xen_copy \
	tests/unit/guest/test_xen_old \
	tests/unit/guest/test_xen_twin \
	tests/unit/guest/test_xen_state
UNIT_LIBS = $(REMUS_LIBS) $(CMOCKA_LIBS)

if HAVE_CMOCKA
check_PROGRAMS += $(UNIT_TESTS)
TESTS += $(UNIT_TESTS)
endif

tests_unit_ticket_test_arbiter_operator_SOURCES = tests/unit/ticket/test_arbiter_operator.c
tests_unit_ticket_test_arbiter_operator_LDADD = $(UNIT_LIBS)
tests_unit_guest_test_driver_xen_SOURCES = tests/unit/guest/test_driver_xen.c \
	tests/unit/guest/driven_xen.h \
	tests/unit/guest/heard_guest.h \
	tests/unit/guest/fake_xen.h
tests_unit_guest_test_driver_xen_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_driver_xen_last_copy_SOURCES = tests/unit/guest/test_driver_xen_last_copy.c
tests_unit_guest_test_driver_xen_last_copy_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_driver_xen_reboot_SOURCES = tests/unit/guest/test_driver_xen_reboot.c
tests_unit_guest_test_driver_xen_reboot_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_driver_xen_standby_SOURCES = tests/unit/guest/test_driver_xen_standby.c
tests_unit_guest_test_driver_xen_standby_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_xen_disks_SOURCES = tests/unit/guest/test_xen_disks.c
tests_unit_guest_test_xen_disks_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_xen_emulator_SOURCES = tests/unit/guest/test_xen_emulator.c
tests_unit_guest_test_xen_emulator_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_xen_copy_SOURCES = tests/unit/guest/test_xen_copy.c
tests_unit_guest_test_xen_copy_LDADD = $(UNIT_LIBS)
tests_unit_guest_test_xen_copy_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=ram_file_open

tests_unit_guest_test_xen_twin_SOURCES = tests/unit/guest/test_xen_twin.c
tests_unit_guest_test_xen_twin_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_xen_old_SOURCES = tests/unit/guest/test_xen_old.c
tests_unit_guest_test_xen_old_LDADD = $(UNIT_LIBS)

tests_unit_gate_test_offload_SOURCES = tests/unit/gate/test_offload.c src/guest/preload/tap_preload.c
tests_unit_gate_test_offload_LDADD = $(UNIT_LIBS)
tests_unit_guest_test_qemu_migration_LDADD = $(UNIT_LIBS)
tests_unit_guest_test_xen_state_SOURCES = tests/unit/guest/test_xen_state.c \
	tests/unit/stream_make.h
tests_unit_guest_test_xen_state_LDADD = $(UNIT_LIBS)
tests_unit_ticket_test_arbiter_witness_SOURCES = tests/unit/ticket/test_arbiter_witness.c
tests_unit_ticket_test_arbiter_witness_LDADD = $(UNIT_LIBS)

tests_unit_epoch_test_capture_SOURCES = tests/unit/epoch/test_capture.c
tests_unit_epoch_test_capture_LDADD = $(UNIT_LIBS)

tests_unit_lib_test_child_run_LDADD = $(UNIT_LIBS)
tests_unit_lib_test_discard_LDADD = $(UNIT_LIBS)

tests_unit_pages_test_codec_xrle_SOURCES = tests/unit/pages/test_codec_xrle.c \
	tests/unit/pages/golden_vector.h \
	tests/unit/avx512_in_c.h tests/unit/emulated_avx512.c
tests_unit_pages_test_codec_xrle_LDADD = $(UNIT_LIBS)

tests_unit_epoch_test_commit_SOURCES = tests/unit/epoch/test_commit.c
tests_unit_epoch_test_commit_LDADD = $(UNIT_LIBS)

tests_unit_lib_test_compression_SOURCES = tests/unit/lib/test_compression.c
tests_unit_lib_test_compression_LDADD = $(UNIT_LIBS)

tests_unit_config_test_config_devices_SOURCES = tests/unit/config/test_config_devices.c \
	tests/unit/config_lines.h
tests_unit_config_test_config_devices_LDADD = $(UNIT_LIBS)

tests_unit_cluster_test_cluster_constraints_SOURCES = tests/unit/cluster/test_cluster_constraints.c
tests_unit_cluster_test_cluster_constraints_LDADD = $(AGENT_LIBS) $(CMOCKA_LIBS)
tests_unit_cluster_test_cluster_outlook_SOURCES = tests/unit/cluster/test_cluster_outlook.c
tests_unit_cluster_test_cluster_outlook_LDADD = $(AGENT_LIBS) $(CMOCKA_LIBS)
tests_unit_cluster_test_cluster_fencing_SOURCES = tests/unit/cluster/test_cluster_fencing.c
tests_unit_cluster_test_cluster_fencing_LDADD = $(AGENT_LIBS) $(CMOCKA_LIBS)

tests_unit_cluster_test_site_SOURCES = tests/unit/cluster/test_site.c
tests_unit_cluster_test_site_LDADD = $(CHANGE_LIBS) $(CMOCKA_LIBS)

tests_unit_cluster_test_agent_steps_SOURCES = tests/unit/cluster/test_agent_steps.c \
	src/cluster/agent/agent_host.c src/cluster/agent/agent_host_process.c
tests_unit_cluster_test_agent_steps_LDADD = $(AGENT_LIBS) $(CMOCKA_LIBS)

tests_unit_cluster_test_cluster_schedule_SOURCES = tests/unit/cluster/test_cluster_schedule.c
tests_unit_cluster_test_cluster_schedule_LDADD = $(CLUSTER_LIBS) $(CMOCKA_LIBS)
tests_unit_cluster_test_cluster_view_SOURCES = tests/unit/cluster/test_cluster_view.c
tests_unit_cluster_test_cluster_view_LDADD = $(CLUSTER_LIBS) $(CMOCKA_LIBS)

tests_unit_cluster_test_decide_action_LDADD = $(CLUSTER_LIBS) $(CMOCKA_LIBS)

tests_unit_cluster_test_decide_held_LDADD = $(CLUSTER_LIBS) $(CMOCKA_LIBS)

tests_unit_cluster_test_verdicts_LDADD = $(CLUSTER_LIBS) $(CMOCKA_LIBS)
tests_unit_cluster_test_cold_boot_LDADD = $(CLUSTER_LIBS) $(CMOCKA_LIBS)

tests_unit_cluster_test_decide_leave_SOURCES = tests/unit/cluster/test_decide_leave.c \
	tests/unit/cluster/question.c
tests_unit_cluster_test_decide_leave_LDADD = $(CLUSTER_LIBS) $(CMOCKA_LIBS)

tests_unit_config_test_config_disks_SOURCES = tests/unit/config/test_config_disks.c \
	tests/unit/config_lines.h
tests_unit_config_test_config_disks_LDADD = $(UNIT_LIBS)

tests_unit_config_test_config_forms_SOURCES = tests/unit/config/test_config_forms.c
tests_unit_config_test_config_forms_LDADD = $(UNIT_LIBS)

tests_unit_link_test_backlog_SOURCES = tests/unit/link/test_backlog.c
tests_unit_link_test_backlog_LDADD = $(UNIT_LIBS)

tests_unit_link_test_conn_SOURCES = tests/unit/link/test_conn.c tests/unit/link/conn_world.h
tests_unit_link_test_conn_LDADD = $(UNIT_LIBS)

tests_unit_link_test_conn_rest_SOURCES = tests/unit/link/test_conn_rest.c \
	tests/unit/link/conn_world.h
tests_unit_link_test_conn_rest_LDADD = $(UNIT_LIBS)
tests_unit_link_test_conn_stall_SOURCES = tests/unit/link/test_conn_stall.c \
	tests/unit/link/conn_world.h
tests_unit_link_test_conn_stall_LDADD = $(UNIT_LIBS)

tests_unit_link_test_conn_listen_SOURCES = tests/unit/link/test_conn_listen.c \
	tests/unit/link/conn_world.h tests/unit/netns.h
tests_unit_link_test_conn_listen_LDADD = $(UNIT_LIBS)

tests_unit_link_test_tls_lanes_SOURCES = tests/unit/link/test_tls_lanes.c
tests_unit_link_test_tls_lanes_LDADD = $(UNIT_LIBS)

tests_unit_pages_test_digest_SOURCES = tests/unit/pages/test_digest.c
tests_unit_pages_test_digest_LDADD = $(UNIT_LIBS)

tests_unit_disks_test_disk_image_SOURCES = tests/unit/disks/test_disk_image.c
tests_unit_disks_test_disk_image_LDADD = $(UNIT_LIBS)
tests_unit_disks_test_tpm_image_LDADD = $(UNIT_LIBS)
tests_unit_guest_test_qemu_images_LDADD = $(UNIT_LIBS)
tests_unit_store_test_disk_wait_SOURCES = tests/unit/store/test_disk_wait.c
tests_unit_store_test_disk_wait_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_driver_ops_SOURCES = tests/unit/guest/test_driver_ops.c
tests_unit_guest_test_driver_ops_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_driver_qemu_SOURCES = tests/unit/guest/test_driver_qemu.c \
	tests/unit/guest/heard_guest.h
tests_unit_guest_test_driver_qemu_LDADD = $(UNIT_LIBS)
tests_unit_guest_test_driver_qemu_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=qmp_send,--wrap=malloc \
	-Wl,--wrap=qemu_recover_look

tests_unit_guest_test_driver_slow_SOURCES = tests/unit/guest/test_driver_slow.c \
	tests/unit/guest/heard_guest.h
tests_unit_guest_test_driver_slow_LDADD = $(UNIT_LIBS)

tests_unit_lib_test_clock_jump_SOURCES = tests/unit/lib/test_clock_jump.c
tests_unit_lib_test_clock_jump_LDADD = $(UNIT_LIBS)
tests_unit_lib_test_durable_file_SOURCES = tests/unit/lib/test_durable_file.c
tests_unit_lib_test_durable_file_LDADD = $(UNIT_LIBS)
tests_unit_epoch_test_epoch_SOURCES = tests/unit/epoch/test_epoch.c
tests_unit_epoch_test_epoch_LDADD = $(UNIT_LIBS)

tests_unit_gate_test_paths_SOURCES = tests/unit/gate/test_paths.c
tests_unit_gate_test_paths_LDADD = $(UNIT_LIBS)

tests_unit_gate_test_clients_SOURCES = tests/unit/gate/test_clients.c
tests_unit_gate_test_clients_LDADD = $(UNIT_LIBS)

tests_unit_store_test_write_pace_SOURCES = tests/unit/store/test_write_pace.c src/store/write_pace.c
tests_unit_store_test_write_pace_LDADD = $(UNIT_LIBS)
tests_unit_store_test_write_window_SOURCES = tests/unit/store/test_write_window.c \
	src/store/store_limits.c src/store/write_pace.c src/store/write_window.c
tests_unit_store_test_write_window_LDADD = $(UNIT_LIBS)

tests_unit_gate_test_frame_queue_SOURCES = tests/unit/gate/test_frame_queue.c
tests_unit_gate_test_frame_queue_LDADD = $(UNIT_LIBS)

tests_unit_gate_test_gate_cards_SOURCES = tests/unit/gate/test_gate_cards.c tests/unit/netns.h
tests_unit_gate_test_gate_cards_LDADD = $(UNIT_LIBS)

tests_unit_gate_test_net_check_SOURCES = tests/unit/gate/test_net_check.c tests/unit/netns.h
tests_unit_gate_test_net_check_LDADD = $(UNIT_LIBS)

tests_unit_link_test_admission_SOURCES = tests/unit/link/test_admission.c
tests_unit_link_test_admission_LDADD = $(UNIT_LIBS)

tests_unit_alert_test_alert_SOURCES = tests/unit/alert/test_alert.c
tests_unit_alert_test_alert_LDADD = $(UNIT_LIBS)

tests_unit_gate_test_net_filter_SOURCES = tests/unit/gate/test_net_filter.c tests/unit/netns.h
tests_unit_gate_test_net_filter_LDADD = $(UNIT_LIBS)

tests_unit_gate_test_gate_core_SOURCES = tests/unit/gate/test_gate_core.c
tests_unit_gate_test_gate_core_LDADD = $(UNIT_LIBS)

tests_unit_gate_test_gate_fake_SOURCES = tests/unit/gate/test_gate_fake.c
tests_unit_gate_test_gate_fake_LDADD = $(UNIT_LIBS)

tests_unit_gate_test_gate_plug_SOURCES = tests/unit/gate/test_gate_plug.c tests/unit/netns.h
tests_unit_gate_test_gate_plug_LDADD = $(UNIT_LIBS)

tests_unit_gate_test_gate_relay_SOURCES = tests/unit/gate/test_gate_relay.c tests/unit/netns.h
tests_unit_gate_test_gate_relay_LDADD = $(UNIT_LIBS)

tests_unit_epoch_test_fitness_SOURCES = tests/unit/epoch/test_fitness.c
tests_unit_epoch_test_fitness_LDADD = $(UNIT_LIBS)

tests_unit_epoch_test_handshake_SOURCES = tests/unit/epoch/test_handshake.c
tests_unit_epoch_test_handshake_LDADD = $(UNIT_LIBS)

tests_unit_epoch_test_inflight_SOURCES = tests/unit/epoch/test_inflight.c
tests_unit_epoch_test_inflight_LDADD = $(UNIT_LIBS)

tests_unit_ipc_test_ipc_SOURCES = tests/unit/ipc/test_ipc.c tests/unit/qb_leftovers.h
tests_unit_ipc_test_ipc_LDADD = $(UNIT_LIBS)

tests_unit_gate_test_segments_SOURCES = tests/unit/gate/test_segments.c tests/unit/segment_frames.h
tests_unit_gate_test_segments_LDADD = $(UNIT_LIBS)

tests_unit_lib_test_signals_LDADD = $(UNIT_LIBS)

tests_unit_lib_test_apart_SOURCES = tests/unit/lib/test_apart.c tests/unit/children.h
tests_unit_lib_test_apart_LDADD = $(UNIT_LIBS)

tests_unit_lib_test_child_SOURCES = tests/unit/lib/test_child.c
tests_unit_lib_test_child_LDADD = $(UNIT_LIBS)

tests_unit_lib_test_jail_SOURCES = tests/unit/lib/test_jail.c
tests_unit_lib_test_jail_LDADD = $(UNIT_LIBS)

tests_unit_config_test_key_file_SOURCES = tests/unit/config/test_key_file.c
tests_unit_config_test_key_file_LDADD = $(UNIT_LIBS)

tests_unit_vm_test_on_change_SOURCES = tests/unit/vm/test_on_change.c
tests_unit_vm_test_on_change_LDADD = $(UNIT_LIBS)

tests_unit_lib_test_resting_timer_SOURCES = tests/unit/lib/test_resting_timer.c
tests_unit_lib_test_resting_timer_LDADD = $(UNIT_LIBS)

tests_unit_epoch_test_audit_SOURCES = tests/unit/epoch/test_audit.c
tests_unit_epoch_test_audit_LDADD = $(UNIT_LIBS)

tests_unit_epoch_test_resync_SOURCES = tests/unit/epoch/test_resync.c
tests_unit_epoch_test_resync_LDADD = $(UNIT_LIBS)

tests_unit_epoch_test_pace_SOURCES = tests/unit/epoch/test_pace.c tests/unit/epoch/fake_conn.h
tests_unit_epoch_test_pace_LDADD = $(UNIT_LIBS)

tests_unit_pages_test_page_SOURCES = tests/unit/pages/test_page.c
tests_unit_pages_test_page_LDADD = $(UNIT_LIBS)

tests_unit_pages_test_page_cache_SOURCES = tests/unit/pages/test_page_cache.c
tests_unit_pages_test_page_cache_LDADD = $(UNIT_LIBS)

tests_unit_pages_test_page_history_SOURCES = tests/unit/pages/test_page_history.c
tests_unit_pages_test_page_history_LDADD = $(UNIT_LIBS)

tests_unit_pages_test_page_pack_SOURCES = tests/unit/pages/test_page_pack.c \
	tests/unit/pages/golden_vector.h \
	tests/unit/pack_version2.h
tests_unit_pages_test_page_pack_LDADD = $(UNIT_LIBS)

tests_unit_pages_test_page_range_SOURCES = tests/unit/pages/test_page_range.c
tests_unit_pages_test_page_range_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=fstat,--wrap=fstat64,--wrap=statx
tests_unit_pages_test_page_range_LDADD = $(UNIT_LIBS)

tests_unit_pages_test_page_record_SOURCES = tests/unit/pages/test_page_record.c \
	tests/unit/pages/golden_vector.h
tests_unit_pages_test_page_record_LDADD = $(UNIT_LIBS)

tests_unit_pages_test_page_sums_SOURCES = tests/unit/pages/test_page_sums.c
tests_unit_pages_test_page_sums_LDADD = $(UNIT_LIBS)

tests_unit_vm_test_vm_input_SOURCES = tests/unit/vm/test_vm_input.c
tests_unit_vm_test_vm_input_LDADD = $(UNIT_LIBS)

tests_unit_vm_test_peer_ask_SOURCES = tests/unit/vm/test_peer_ask.c
tests_unit_vm_test_peer_ask_LDADD = $(UNIT_LIBS)
tests_unit_gate_test_permit_SOURCES = tests/unit/gate/test_permit.c
tests_unit_gate_test_permit_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_qemu_cmdline_SOURCES = tests/unit/guest/test_qemu_cmdline.c
tests_unit_guest_test_qemu_cmdline_LDADD = $(UNIT_LIBS)

tests_unit_config_test_config_hotplug_LDADD = $(UNIT_LIBS)
tests_unit_guest_test_qemu_hotplug_LDADD = $(UNIT_LIBS)

tests_unit_config_test_config_common_SOURCES = tests/unit/config/test_config_common.c
tests_unit_config_test_config_common_LDADD = $(UNIT_LIBS)

tests_unit_config_test_config_diff_SOURCES = tests/unit/config/test_config_diff.c \
	tests/unit/config_lines.h
tests_unit_config_test_config_diff_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_qemu_devices_SOURCES = tests/unit/guest/test_qemu_devices.c \
	tests/unit/config_lines.h
tests_unit_guest_test_qemu_devices_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_qemu_disks_SOURCES = tests/unit/guest/test_qemu_disks.c \
	tests/unit/guest/heard_guest.h tests/unit/with_store.h
tests_unit_guest_test_qemu_disks_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_qemu_cpu_SOURCES = tests/unit/guest/test_qemu_cpu.c
tests_unit_guest_test_qemu_cpu_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_qemu_ram_list_SOURCES = tests/unit/guest/test_qemu_ram_list.c
tests_unit_guest_test_qemu_ram_list_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_qemu_restore_SOURCES = tests/unit/guest/test_qemu_restore.c
tests_unit_guest_test_qemu_restore_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_resume_preload_SOURCES = tests/unit/guest/test_resume_preload.c \
	src/guest/preload/resume_preload.c
tests_unit_guest_test_resume_preload_LDADD = $(CMOCKA_LIBS)

tests_unit_guest_test_qemu_stream_SOURCES = tests/unit/guest/test_qemu_stream.c
tests_unit_guest_test_qemu_stream_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_guest_time_SOURCES = tests/unit/guest/test_guest_time.c
tests_unit_guest_test_guest_time_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_qga_wire_SOURCES = tests/unit/guest/test_qga_wire.c
tests_unit_guest_test_qga_wire_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_qmp_SOURCES = tests/unit/guest/test_qmp.c
tests_unit_guest_test_qmp_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_rpc_LDADD = $(UNIT_LIBS)

tests_unit_epoch_test_receiver_SOURCES = tests/unit/epoch/test_receiver.c tests/unit/children.h \
	tests/unit/pack_version2.h
tests_unit_epoch_test_receiver_LDADD = $(UNIT_LIBS)

tests_unit_epoch_test_receiver_threads_SOURCES = tests/unit/epoch/test_receiver_threads.c \
	tests/unit/children.h
tests_unit_epoch_test_receiver_threads_LDADD = $(UNIT_LIBS)

tests_unit_ctl_test_remusctl_SOURCES = tests/unit/ctl/test_remusctl.c tests/unit/qb_leftovers.h \
	tests/unit/ctl/run_remusctl.h
tests_unit_ctl_test_remusctl_LDADD = $(UNIT_LIBS)

tests_unit_ctl_test_remusctl_check_SOURCES = tests/unit/ctl/test_remusctl_check.c \
	tests/unit/ctl/run_remusctl.h
tests_unit_ctl_test_remusctl_check_LDADD = $(UNIT_LIBS)

tests_unit_ctl_test_config_doc_SOURCES = tests/unit/ctl/test_config_doc.c
tests_unit_ctl_test_config_doc_LDADD = $(NODE_LIBS) $(UNIT_LIBS)
tests_unit_node_test_message_SOURCES = tests/unit/node/test_message.c
tests_unit_node_test_message_LDADD = $(NODE_LIBS) $(UNIT_LIBS)
tests_unit_ctl_test_disk_match_SOURCES = tests/unit/ctl/test_disk_match.c
tests_unit_ctl_test_disk_match_LDADD = $(INSPECT_LIBS) $(UNIT_LIBS)

tests_unit_standing_test_last_holder_SOURCES = tests/unit/standing/test_last_holder.c
tests_unit_standing_test_last_holder_LDADD = $(UNIT_LIBS)

tests_unit_standing_test_survival_SOURCES = tests/unit/standing/test_survival.c
tests_unit_standing_test_survival_LDADD = $(UNIT_LIBS)

tests_unit_ctl_test_capacity_SOURCES = tests/unit/ctl/test_capacity.c
tests_unit_ctl_test_capacity_LDADD = $(INSPECT_LIBS) $(UNIT_LIBS)
tests_unit_ctl_test_overview_fencing_SOURCES = tests/unit/ctl/test_overview_fencing.c
tests_unit_ctl_test_overview_fencing_LDADD = $(INSPECT_LIBS) $(UNIT_LIBS)

tests_unit_ctl_test_overview_judge_SOURCES = tests/unit/ctl/test_overview_judge.c
tests_unit_ctl_test_overview_judge_LDADD = $(INSPECT_LIBS) $(UNIT_LIBS)
tests_unit_ctl_test_schedule_SOURCES = tests/unit/ctl/test_schedule.c
tests_unit_ctl_test_schedule_LDADD = $(INSPECT_LIBS) $(UNIT_LIBS)
tests_unit_ctl_test_doctor_judge_SOURCES = tests/unit/ctl/test_doctor_judge.c
tests_unit_ctl_test_doctor_judge_LDADD = $(INSPECT_LIBS) $(UNIT_LIBS)

tests_unit_cluster_test_decide_SOURCES = tests/unit/cluster/test_decide.c \
	tests/unit/cluster/question.c tests/unit/cluster/question.h
tests_unit_cluster_test_decide_LDADD = $(CLUSTER_LIBS) $(CMOCKA_LIBS)

tests_unit_ctl_test_estimate_model_SOURCES = tests/unit/ctl/test_estimate_model.c
tests_unit_ctl_test_estimate_model_LDADD = $(INSPECT_LIBS) $(UNIT_LIBS)

tests_unit_ctl_test_remusctl_show_SOURCES = tests/unit/ctl/test_remusctl_show.c
tests_unit_ctl_test_remusctl_show_LDADD = $(INSPECT_LIBS) $(UNIT_LIBS)

sender_world = tests/unit/epoch/sender_world.h tests/unit/epoch/sender_guest.h \
	tests/unit/epoch/fake_conn.h tests/unit/no_threads.h
sender_wraps = $(AM_LDFLAGS) -Wl,--wrap=page_history_write \
	-Wl,--wrap=pthread_create -Wl,--wrap=now_mono_ns

tests_unit_epoch_test_sender_SOURCES = tests/unit/epoch/test_sender.c $(sender_world)
tests_unit_epoch_test_sender_LDADD = $(UNIT_LIBS)
tests_unit_epoch_test_sender_LDFLAGS = $(sender_wraps)

tests_unit_epoch_test_sender_disks_SOURCES = tests/unit/epoch/test_sender_disks.c \
	tests/unit/epoch/fake_conn.h
tests_unit_epoch_test_sender_disks_LDADD = $(UNIT_LIBS)
tests_unit_epoch_test_sender_disks_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=disk_link_peek \
	-Wl,--wrap=disk_link_next

tests_unit_epoch_test_sender_threads_SOURCES = tests/unit/epoch/test_sender_threads.c \
	$(sender_world)
tests_unit_epoch_test_sender_threads_LDADD = $(UNIT_LIBS)
tests_unit_epoch_test_sender_threads_LDFLAGS = $(sender_wraps)

tests_unit_lib_test_thread_pool_SOURCES = tests/unit/lib/test_thread_pool.c tests/unit/no_threads.h
tests_unit_lib_test_thread_pool_LDADD = $(UNIT_LIBS)
tests_unit_lib_test_thread_pool_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=pthread_create

tests_unit_epoch_test_stage_SOURCES = tests/unit/epoch/test_stage.c
tests_unit_epoch_test_stage_LDADD = $(UNIT_LIBS)

tests_unit_epoch_test_status_SOURCES = tests/unit/epoch/test_status.c
tests_unit_epoch_test_status_LDADD = $(UNIT_LIBS)

tests_unit_store_test_backing_SOURCES = tests/unit/store/test_backing.c tests/unit/store/store_ram.h
tests_unit_store_test_backing_LDADD = $(UNIT_LIBS)
tests_unit_store_test_snapshot_SOURCES = tests/unit/store/test_snapshot.c \
	tests/unit/store/store_ram.h
tests_unit_store_test_snapshot_LDADD = $(UNIT_LIBS)
tests_unit_store_test_peer_msg_SOURCES = tests/unit/store/test_peer_msg.c
tests_unit_store_test_peer_msg_LDADD = $(UNIT_LIBS)

tests_unit_store_test_store_SOURCES = tests/unit/store/test_store.c
tests_unit_store_test_store_LDADD = $(UNIT_LIBS)

tests_unit_ticket_test_report_board_SOURCES = tests/unit/ticket/test_report_board.c
tests_unit_ticket_test_report_board_LDADD = $(UNIT_LIBS)

tests_unit_disks_test_nbd_device_SOURCES = tests/unit/disks/test_nbd_device.c
tests_unit_disks_test_nbd_device_LDADD = $(UNIT_LIBS)

tests_unit_disks_test_store_ask_SOURCES = tests/unit/disks/test_store_ask.c
tests_unit_disks_test_store_ask_LDADD = $(UNIT_LIBS)

tests_unit_store_test_store_extents_SOURCES = tests/unit/store/test_store_extents.c
tests_unit_store_test_store_extents_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=tsearch
tests_unit_store_test_store_extents_LDADD = $(UNIT_LIBS)

tests_unit_store_test_store_held_SOURCES = tests/unit/store/test_store_held.c \
	tests/unit/store/store_ram.h
tests_unit_store_test_store_held_LDADD = $(UNIT_LIBS)

tests_unit_store_test_store_journal_SOURCES = tests/unit/store/test_store_journal.c \
	tests/unit/store/store_ram.h
tests_unit_store_test_store_journal_LDADD = $(UNIT_LIBS)

tests_unit_store_test_undo_SOURCES = tests/unit/store/test_undo.c
tests_unit_store_test_undo_LDADD = $(UNIT_LIBS)

tests_unit_store_test_lineage_SOURCES = tests/unit/store/test_lineage.c
tests_unit_store_test_lineage_LDADD = $(UNIT_LIBS)

tests_unit_store_test_guard_SOURCES = tests/unit/store/test_guard.c
tests_unit_store_test_guard_LDADD = $(UNIT_LIBS)

tests_unit_store_test_disk_identity_SOURCES = tests/unit/store/test_disk_identity.c
tests_unit_store_test_disk_identity_LDADD = $(UNIT_LIBS)

tests_unit_store_test_disk_direct_SOURCES = tests/unit/store/test_disk_direct.c
tests_unit_store_test_disk_direct_LDADD = $(UNIT_LIBS)
tests_unit_store_test_store_trim_SOURCES = tests/unit/store/test_store_trim.c
tests_unit_store_test_store_trim_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=fallocate,--wrap=fallocate64 \
	-Wl,--wrap=fdatasync
tests_unit_store_test_store_trim_LDADD = $(UNIT_LIBS)
tests_unit_store_test_store_link_SOURCES = tests/unit/store/test_store_link.c
tests_unit_store_test_store_link_LDADD = $(UNIT_LIBS)

tests_unit_store_test_hashes_SOURCES = tests/unit/store/test_hashes.c
tests_unit_store_test_hashes_LDADD = $(UNIT_LIBS)

tests_unit_store_test_store_pair_SOURCES = tests/unit/store/test_store_pair.c \
	tests/unit/store/store_ram.h
tests_unit_store_test_store_pair_LDADD = $(UNIT_LIBS)

tests_unit_disks_test_store_process_SOURCES = tests/unit/disks/test_store_process.c \
	tests/unit/with_store.h
tests_unit_disks_test_store_process_LDADD = $(UNIT_LIBS)

tests_unit_store_test_store_verify_SOURCES = tests/unit/store/test_store_verify.c
tests_unit_store_test_store_verify_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=pread -Wl,--wrap=pread64
tests_unit_store_test_store_verify_LDADD = $(UNIT_LIBS)

tests_unit_store_test_verify_parts_SOURCES = tests/unit/store/test_verify_parts.c \
	tests/unit/store/store_ram.h
tests_unit_store_test_verify_parts_LDADD = $(UNIT_LIBS)

tests_unit_stream_test_stream_SOURCES = tests/unit/stream/test_stream.c tests/unit/stream_make.h \
	tests/unit/pack_version2.h
tests_unit_stream_test_stream_LDADD = $(UNIT_LIBS)

tests_unit_ticket_test_ticket_SOURCES = tests/unit/ticket/test_ticket.c
tests_unit_ticket_test_ticket_LDADD = $(UNIT_LIBS)

tests_unit_ticket_test_ticket_move_SOURCES = tests/unit/ticket/test_ticket_move.c
tests_unit_ticket_test_ticket_move_LDADD = $(UNIT_LIBS)

tests_unit_ticket_test_ticket_acceptor_SOURCES = tests/unit/ticket/test_ticket_acceptor.c
tests_unit_ticket_test_ticket_acceptor_LDADD = $(UNIT_LIBS)

tests_unit_ticket_test_ticket_proposer_SOURCES = tests/unit/ticket/test_ticket_proposer.c
tests_unit_ticket_test_ticket_proposer_LDADD = $(UNIT_LIBS)

tests_unit_ticket_test_ticket_roster_SOURCES = tests/unit/ticket/test_ticket_roster.c
tests_unit_ticket_test_ticket_roster_LDADD = $(UNIT_LIBS)

tests_unit_ticket_test_ticket_authority_SOURCES = tests/unit/ticket/test_ticket_authority.c
tests_unit_ticket_test_ticket_authority_LDADD = $(UNIT_LIBS)

tests_unit_ticket_test_ticket_register_SOURCES = tests/unit/ticket/test_ticket_register.c
tests_unit_ticket_test_ticket_register_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_tracker_SOURCES = tests/unit/guest/test_tracker.c
tests_unit_guest_test_tracker_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_tracker_kvm_SOURCES = tests/unit/guest/test_tracker_kvm.c
tests_unit_guest_test_tracker_kvm_LDADD = $(UNIT_LIBS) -ldl

tests_unit_guest_test_tracker_log_SOURCES = tests/unit/guest/test_tracker_log.c
tests_unit_guest_test_tracker_log_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_tracker_log_kvm_SOURCES = tests/unit/guest/test_tracker_log_kvm.c \
	src/guest/preload/log_kvm.c src/guest/preload/log_kvm_proof.c
tests_unit_guest_test_tracker_log_kvm_LDADD = $(UNIT_LIBS)

tests_unit_lib_test_reading_SOURCES = tests/unit/lib/test_reading.c
tests_unit_lib_test_reading_LDADD = $(UNIT_LIBS)

tests_unit_lib_test_worker_SOURCES = tests/unit/lib/test_worker.c
tests_unit_lib_test_worker_LDADD = $(UNIT_LIBS)

tests_unit_lib_test_util_SOURCES = tests/unit/lib/test_util.c
tests_unit_lib_test_util_LDADD = $(UNIT_LIBS)

tests_unit_config_test_vm_config_SOURCES = tests/unit/config/test_vm_config.c
tests_unit_config_test_vm_config_LDADD = $(UNIT_LIBS)

tests_unit_vm_test_last_step_SOURCES = tests/unit/vm/test_last_step.c
tests_unit_vm_test_last_step_LDADD = $(UNIT_LIBS)
tests_unit_vm_test_takeover_SOURCES = tests/unit/vm/test_takeover.c
tests_unit_vm_test_takeover_LDADD = $(UNIT_LIBS)

tests_unit_guest_test_qemu_idle_SOURCES = tests/unit/guest/test_qemu_idle.c
tests_unit_guest_test_qemu_idle_LDADD = $(UNIT_LIBS)

tests_unit_epoch_test_cadence_SOURCES = tests/unit/epoch/test_cadence.c
tests_unit_epoch_test_cadence_LDADD = $(UNIT_LIBS)
tests_unit_epoch_test_disk_packing_SOURCES = tests/unit/epoch/test_disk_packing.c
tests_unit_epoch_test_disk_packing_LDADD = $(UNIT_LIBS)
tests_unit_epoch_test_block_credit_SOURCES = tests/unit/epoch/test_block_credit.c
tests_unit_epoch_test_block_credit_LDADD = $(UNIT_LIBS)
tests_unit_epoch_test_copy_queue_SOURCES = tests/unit/epoch/test_copy_queue.c
tests_unit_epoch_test_copy_queue_LDADD = $(UNIT_LIBS)

tests_unit_epoch_test_precopy_SOURCES = tests/unit/epoch/test_precopy.c
tests_unit_epoch_test_precopy_LDADD = $(UNIT_LIBS)

tests_unit_epoch_test_when_SOURCES = tests/unit/epoch/test_when.c
tests_unit_epoch_test_when_LDADD = $(UNIT_LIBS)

tests_unit_config_test_cluster_key_SOURCES = tests/unit/config/test_cluster_key.c
tests_unit_config_test_cluster_key_LDADD = $(UNIT_LIBS)
tests_unit_config_test_cluster_key_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=corosync_nodes_read

tests_unit_config_test_witness_list_SOURCES = tests/unit/config/test_witness_list.c
tests_unit_config_test_witness_list_LDADD = $(UNIT_LIBS)

tests_unit_gate_test_addresses_SOURCES = tests/unit/gate/test_addresses.c
tests_unit_gate_test_addresses_LDADD = $(UNIT_LIBS)

tests_unit_gate_test_guest_ips_SOURCES = tests/unit/gate/test_guest_ips.c
tests_unit_gate_test_guest_ips_LDADD = $(UNIT_LIBS)

tests_unit_gate_test_nwfilter_xml_SOURCES = tests/unit/gate/test_nwfilter_xml.c
tests_unit_gate_test_nwfilter_xml_LDADD = $(UNIT_LIBS)

tests_unit_vm_test_storage_proof_SOURCES = tests/unit/vm/test_storage_proof.c
tests_unit_vm_test_storage_proof_LDADD = $(UNIT_LIBS)
tests_unit_vm_test_stranded_SOURCES = tests/unit/vm/test_stranded.c
tests_unit_vm_test_stranded_LDADD = $(UNIT_LIBS)

tests_unit_epoch_test_patience_SOURCES = tests/unit/epoch/test_patience.c
tests_unit_epoch_test_patience_LDADD = $(UNIT_LIBS)

tests_unit_link_test_wire_SOURCES = tests/unit/link/test_wire.c tests/unit/wire_recode.h
tests_unit_link_test_wire_LDADD = $(UNIT_LIBS)

tests_unit_ticket_test_witness_apart_SOURCES = tests/unit/ticket/test_witness_apart.c \
	tests/unit/ticket/confined.h
tests_unit_ticket_test_witness_apart_LDADD = $(UNIT_LIBS)

tests_unit_ticket_test_witness_auth_SOURCES = tests/unit/ticket/test_witness_auth.c
tests_unit_ticket_test_witness_auth_LDADD = $(UNIT_LIBS)

tests_unit_ticket_test_witness_message_SOURCES = tests/unit/ticket/test_witness_message.c
tests_unit_ticket_test_witness_message_LDADD = $(UNIT_LIBS)

# What remus-witness is made of.
WITNESS_TESTS = \
	tests/unit/witness/test_vote_lease \
	tests/unit/witness/test_witness \
	tests/unit/witness/test_witness_config \
	tests/unit/witness/test_disk_check \
	tests/unit/witness/test_witness_evidence \
	tests/unit/witness/test_witness_store
if HAVE_CMOCKA
if HAVE_LIBMICROHTTPD
check_PROGRAMS += $(WITNESS_TESTS)
TESTS += $(WITNESS_TESTS)
endif
endif

tests_unit_witness_test_vote_lease_SOURCES = tests/unit/witness/test_vote_lease.c
tests_unit_witness_test_vote_lease_LDADD = $(WITNESS_LIBS) $(CMOCKA_LIBS)

tests_unit_witness_test_witness_SOURCES = tests/unit/witness/test_witness.c
tests_unit_witness_test_witness_LDADD = $(WITNESS_LIBS) $(CMOCKA_LIBS)

tests_unit_witness_test_witness_config_SOURCES = tests/unit/witness/test_witness_config.c
tests_unit_witness_test_witness_config_LDADD = $(WITNESS_LIBS) $(CMOCKA_LIBS)

tests_unit_witness_test_witness_evidence_SOURCES = tests/unit/witness/test_witness_evidence.c
tests_unit_witness_test_witness_evidence_LDADD = $(WITNESS_LIBS) $(CMOCKA_LIBS)

tests_unit_witness_test_disk_check_SOURCES = tests/unit/witness/test_disk_check.c
tests_unit_witness_test_disk_check_LDADD = $(WITNESS_LIBS) $(CMOCKA_LIBS)

tests_unit_witness_test_witness_store_SOURCES = tests/unit/witness/test_witness_store.c
tests_unit_witness_test_witness_store_LDADD = $(WITNESS_LIBS) $(CMOCKA_LIBS)

# They start network namespaces, an emulator, or helpers that they kill or confine:
# nothing for valgrind.
VALGRIND_SKIP += \
	tests/unit/lib/test_apart \
	tests/unit/lib/test_child \
	tests/unit/lib/test_child_run \
	tests/unit/guest/test_driver_qemu \
	tests/unit/guest/test_driver_slow \
	tests/unit/guest/test_driver_xen \
	tests/unit/guest/test_driver_xen_last_copy \
	tests/unit/guest/test_driver_xen_reboot \
	tests/unit/guest/test_driver_xen_standby \
	tests/unit/gate/test_gate_cards \
	tests/unit/gate/test_gate_plug \
	tests/unit/gate/test_gate_relay \
	tests/unit/gate/test_net_check \
	tests/unit/gate/test_net_filter \
	tests/unit/lib/test_jail \
	tests/unit/guest/test_qemu_disks \
	tests/unit/disks/test_store_process \
	tests/unit/link/test_tls_lanes \
	tests/unit/guest/test_tracker \
	tests/unit/guest/test_tracker_kvm \
	tests/unit/ticket/test_witness_apart

# Thousands of links.
VALGRIND_SKIP += tests/unit/store/test_store_link

EXTRA_DIST += tests/unit/xrle_reference.py tests/unit/golden

# For cases that are kept outside the project.
EXTRA_DIST += tests/unit/two_nodes.sh tests/unit/two_disks.sh tests/unit/tiny_qemu.sh
