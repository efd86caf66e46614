# SPDX-License-Identifier: GPL-2.0-or-later
# tests/pair/Makefile.inc - scripts with one or two real remusd and a fake guest.

# It sends test_apply.sh's requests to remus-node.
check_PROGRAMS += tests/pair/node_caller
tests_pair_node_caller_SOURCES = tests/pair/node_caller.c
tests_pair_node_caller_LDADD = $(NODE_LIBS)

check_PROGRAMS += tests/pair/remusctl-lines
tests_pair_remusctl_lines_SOURCES = $(src_remusctl_SOURCES) tests/pair/change_lines.c
tests_pair_remusctl_lines_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=ctl_edit
tests_pair_remusctl_lines_LDADD = $(src_remusctl_LDADD)

# The shell test makes its streams with it.
check_PROGRAMS += tests/pair/make_stream
tests_pair_make_stream_SOURCES = tests/pair/make_stream.c tests/unit/stream_make.h

PAIR_SH = \
	tests/pair/test_backup_reader.sh \
	tests/pair/test_backup_reader_threads.sh \
	tests/pair/test_places.sh \
	tests/pair/test_sandboxes.sh \
	tests/pair/test_check_nics.sh \
	tests/pair/test_checks.sh \
	tests/pair/test_ctl_pair.sh \
	tests/pair/test_doctor.sh \
	tests/pair/test_estimate.sh \
	tests/pair/test_file_copy.sh \
	tests/pair/test_full_disks.sh \
	tests/pair/test_sync_turns.sh \
	tests/pair/test_keep.sh \
	tests/pair/test_key_file_stalls.sh \
	tests/pair/test_reload.sh \
	tests/pair/test_new_disks.sh \
	tests/pair/test_next_boot.sh \
	tests/pair/test_rekey.sh \
	tests/pair/test_list_cluster.sh \
	tests/pair/test_memory_audit.sh \
	tests/pair/test_guest_size.sh \
	tests/pair/test_harmless.sh \
	tests/pair/test_set_peer.sh \
	tests/pair/test_advice.sh \
	tests/pair/test_alert_cable.sh \
	tests/pair/test_alert_outages.sh \
	tests/pair/test_alert_services.sh \
	tests/pair/test_alerts.sh \
	tests/pair/test_apply.sh \
	tests/pair/test_apply_faults.sh \
	tests/pair/test_hotplug.sh \
	tests/pair/test_images.sh \
	tests/pair/test_lost_cd.sh \
	tests/pair/test_paths.sh \
	tests/pair/test_settings.sh \
	tests/pair/test_no_memory.sh \
	tests/pair/test_no_nic.sh \
	tests/pair/test_unfit.sh \
	tests/pair/test_remus_stream.sh \
	tests/pair/test_start.sh \
	tests/pair/test_start_check.sh \
	tests/pair/test_takeover_clients.sh \
	tests/pair/test_units.sh \
	tests/pair/test_version.sh \
	tests/pair/test_witness_change.sh \
	tests/pair/test_witness_disk.sh \
	tests/pair/test_witness_founding.sh \
	tests/pair/test_witness_heals.sh \
	tests/pair/test_witness_seats.sh \
	tests/pair/test_xen_verifier.sh
TESTS += $(PAIR_SH)

EXTRA_DIST += $(PAIR_SH) \
	tests/pair/apply_lab.sh \
	tests/pair/forbid_syscall.py \
	tests/pair/hook.sh \
	tests/pair/own_sendmail.sh \
	tests/pair/installed.sh \
	tests/pair/media_lab.sh \
	tests/pair/two_nodes.sh \
	tests/pair/witnesses.sh \
	tests/pair/witnesses_stored.sh \
	tests/pair/too_old.sh \
	tests/pair/witnesses_with_release.sh
