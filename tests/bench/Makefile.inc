# SPDX-License-Identifier: GPL-2.0-or-later
# tests/bench/Makefile.inc - measurements; `make bench` builds them all.

BENCHES = \
	tests/bench/bench_audit \
	tests/bench/bench_cache \
	tests/bench/bench_capture \
	tests/bench/bench_codec \
	tests/bench/bench_copy \
	tests/bench/bench_encode \
	tests/bench/bench_floor \
	tests/bench/bench_load \
	tests/bench/bench_qmp \
	tests/bench/bench_seal \
	tests/bench/bench_tracker \
	tests/bench/remusd_native
EXTRA_PROGRAMS += $(BENCHES)
CLEANFILES += $(BENCHES)
bench: $(BENCHES) $(sbin_PROGRAMS)
.PHONY: bench

tests_bench_bench_audit_SOURCES = tests/bench/bench_audit.c
tests_bench_bench_audit_LDADD = $(REMUS_LIBS)

tests_bench_bench_cache_SOURCES = tests/bench/bench_cache.c tests/bench/capture_file.h
tests_bench_bench_cache_LDADD = $(REMUS_LIBS)

tests_bench_bench_capture_SOURCES = tests/bench/bench_capture.c tests/bench/capture_file.h
tests_bench_bench_capture_LDADD = $(REMUS_LIBS)

tests_bench_bench_codec_SOURCES = tests/bench/bench_codec.c tests/bench/capture_file.h
tests_bench_bench_codec_LDADD = $(REMUS_LIBS) -llz4

tests_bench_bench_copy_SOURCES = tests/bench/bench_copy.c tests/bench/capture_file.h
tests_bench_bench_copy_LDADD = $(REMUS_LIBS)

tests_bench_bench_encode_SOURCES = tests/bench/bench_encode.c tests/bench/capture_file.h
tests_bench_bench_encode_LDADD = $(REMUS_LIBS)
tests_bench_bench_encode_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=pace_may_send

tests_bench_remusd_native_SOURCES = $(src_remusd_SOURCES) tests/bench/native_guest.c \
	src/guest/preload/tap_preload.c
tests_bench_remusd_native_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=driver_find
tests_bench_remusd_native_LDADD = $(src_remusd_LDADD)

tests_bench_bench_floor_SOURCES = tests/bench/bench_floor.c
tests_bench_bench_floor_LDADD = $(REMUS_LIBS)
tests_bench_bench_load_SOURCES = tests/bench/bench_load.c
tests_bench_bench_qmp_SOURCES = tests/bench/bench_qmp.c
tests_bench_bench_qmp_LDADD = $(JANSSON_LIBS)
tests_bench_bench_seal_SOURCES = tests/bench/bench_seal.c
tests_bench_bench_seal_LDADD = $(REMUS_LIBS)
tests_bench_bench_tracker_SOURCES = tests/bench/bench_tracker.c
tests_bench_bench_tracker_LDADD = $(REMUS_LIBS)

BENCH_SH = \
	tests/bench/test_plot.sh \
	tests/bench/test_record.sh \
	tests/bench/test_results.sh \
	tests/bench/test_scenarios.sh
TESTS += $(BENCH_SH)
EXTRA_DIST += $(BENCH_SH) \
	tests/bench/README \
	tests/bench/RESULTS \
	tests/bench/captures \
	tests/bench/cluster.sh \
	tests/bench/guest_io.c \
	tests/bench/hollow_preload.c \
	tests/bench/large_scenarios.sh \
	tests/bench/lib.sh \
	tests/bench/narrow.svg \
	tests/bench/placement.py \
	tests/bench/plot \
	tests/bench/qemu_events.py \
	tests/bench/qemu_migrate.py \
	tests/bench/rehearsal.py \
	tests/bench/record \
	tests/bench/table_resync.sh \
	tests/bench/run \
	tests/bench/scenario_configs.sh \
	tests/bench/scenario_draw.sh \
	tests/bench/scenario_judge.jq \
	tests/bench/scenario_table.sh \
	tests/bench/scenario_truth.jq \
	tests/bench/scenario_watch.sh \
	tests/bench/scenarios \
	tests/bench/show \
	tests/bench/table_adopted.sh \
	tests/bench/table_agent.sh \
	tests/bench/table_archive.sh \
	tests/bench/table_archive_chain.sh \
	tests/bench/table_audit.sh \
	tests/bench/longest_silence.py \
	tests/bench/native.sh \
	tests/bench/table_auto.sh \
	tests/bench/table_bulk.sh \
	tests/bench/table_colo.sh \
	tests/bench/table_compare.sh \
	tests/bench/table_compare_disks.sh \
	tests/bench/table_gate.sh \
	tests/bench/table_idle.sh \
	tests/bench/table_store.sh \
	tests/bench/table_cache.sh \
	tests/bench/table_capture.sh \
	tests/bench/table_cluster.sh \
	tests/bench/table_codec.sh \
	tests/bench/table_disk.sh \
	tests/bench/table_disk_start.sh \
	tests/bench/table_encode.sh \
	tests/bench/table_failover.sh \
	tests/bench/table_finding.sh \
	tests/bench/table_first_copy.sh \
	tests/bench/table_guest_disk.sh \
	tests/bench/table_healing.sh \
	tests/bench/table_healing_one.sh \
	tests/bench/table_ioeventfd.sh \
	tests/bench/table_large.sh \
	tests/bench/table_latency.sh \
	tests/bench/table_memory.sh \
	tests/bench/table_narrow.sh \
	tests/bench/table_native.sh \
	tests/bench/table_native_disk.sh \
	tests/bench/table_native_failover.sh \
	tests/bench/table_overview.sh \
	tests/bench/table_path.sh \
	tests/bench/table_pause.sh \
	tests/bench/table_placement.sh \
	tests/bench/table_plans.sh \
	tests/bench/table_rehearsal.sh \
	tests/bench/table_release.sh \
	tests/bench/table_round.sh \
	tests/bench/table_scale.sh \
	tests/bench/table_stream.sh \
	tests/bench/table_nodes.sh \
	tests/bench/table_switchover.sh \
	tests/bench/table_takeover.sh \
	tests/bench/table_throttle.sh \
	tests/bench/table_tracker.sh \
	tests/bench/table_vcpus.sh \
	tests/bench/table_verify.sh \
	tests/bench/table_workloads.sh \
	tests/bench/table_xen.sh \
	tests/bench/table_xen_workloads.sh \
	tests/bench/xen_netbuf.sh \
	tests/bench/workload_clients.sh \
	tests/bench/workload_guest.sh \
	tests/bench/workload_image.sh
