# SPDX-License-Identifier: GPL-2.0-or-later
# src/guest/Makefile.inc - the drivers of the hypervisors.

src_libremus_a_SOURCES += \
	src/guest/arrival.c \
	src/guest/arrival.h \
	src/guest/driver.c \
	src/guest/driver.h \
	src/guest/driver_fake.c \
	src/guest/driver_hotplug.h \
	src/guest/fake_work.c \
	src/guest/fake_work.h \
	src/guest/guest_time.c \
	src/guest/guest_time.h \
	src/guest/log_wire.h \
	src/guest/machine_id.c \
	src/guest/machine_id.h \
	src/guest/qga.c \
	src/guest/qga.h \
	src/guest/qga_wire.c \
	src/guest/qga_wire.h \
	src/guest/qmp.c \
	src/guest/qmp.h \
	src/guest/ram_file.c \
	src/guest/ram_file.h \
	src/guest/ram_free.c \
	src/guest/ram_free.h \
	src/guest/rpc.c \
	src/guest/rpc.h \
	src/guest/rpc_wire.h \
	src/guest/tpm_wire.h \
	src/guest/turn.h \
	src/guest/dirty/tracker.c \
	src/guest/dirty/tracker.h \
	src/guest/dirty/tracker_audit.c \
	src/guest/dirty/tracker_audit.h \
	src/guest/dirty/tracker_compare.c \
	src/guest/dirty/tracker_gaps.c \
	src/guest/dirty/tracker_gaps.h \
	src/guest/dirty/tracker_log.c \
	src/guest/dirty/tracker_log.h \
	src/guest/dirty/tracker_maps.c \
	src/guest/dirty/tracker_maps.h \
	src/guest/dirty/tracker_observer.c \
	src/guest/dirty/tracker_observer.h \
	src/guest/dirty/tracker_pagemap.c \
	src/guest/dirty/tracker_proof.c \
	src/guest/dirty/tracker_proof.h \
	src/guest/dirty/tracker_softdirty.c \
	src/guest/qemu/driver_qemu.c \
	src/guest/qemu/driver_qemu_direct.c \
	src/guest/qemu/driver_qemu_extras.c \
	src/guest/qemu/driver_qemu_hardware.c \
	src/guest/qemu/driver_qemu_host.c \
	src/guest/qemu/driver_qemu_hotplug.c \
	src/guest/qemu/driver_qemu_note.c \
	src/guest/qemu/driver_qemu_pause.c \
	src/guest/qemu/driver_qemu_priv.h \
	src/guest/qemu/driver_qemu_recover.c \
	src/guest/qemu/driver_qemu_rehearsal.c \
	src/guest/qemu/driver_qemu_screen.c \
	src/guest/qemu/driver_qemu_sleep.c \
	src/guest/qemu/driver_qemu_slow.c \
	src/guest/qemu/driver_qemu_standby.c \
	src/guest/qemu/driver_qemu_start.c \
	src/guest/qemu/driver_qemu_survey.c \
	src/guest/qemu/driver_qemu_trouble.c \
	src/guest/qemu/driver_qemu_unmap.c \
	src/guest/qemu/qemu_guest_agent.c \
	src/guest/qemu/qemu_guest_agent.h \
	src/guest/qemu/qemu_idle.c \
	src/guest/qemu/qemu_idle.h \
	src/guest/qemu/qemu_orphan.c \
	src/guest/qemu/qemu_orphan.h \
	src/guest/qemu/qemu_plug.c \
	src/guest/qemu/qemu_plug.h \
	src/guest/qemu/qemu_resize.c \
	src/guest/qemu/qemu_resize.h \
	src/guest/qemu/qemu_screen.c \
	src/guest/qemu/qemu_screen.h \
	src/guest/qemu/args/qemu_cmdline.c \
	src/guest/qemu/args/qemu_cmdline.h \
	src/guest/qemu/args/qemu_cpu.c \
	src/guest/qemu/args/qemu_cpu.h \
	src/guest/qemu/args/qemu_devices.c \
	src/guest/qemu/args/qemu_devices.h \
	src/guest/qemu/args/qemu_disks.c \
	src/guest/qemu/args/qemu_disks.h \
	src/guest/qemu/args/qemu_files.c \
	src/guest/qemu/args/qemu_files.h \
	src/guest/qemu/args/qemu_firmware.c \
	src/guest/qemu/args/qemu_firmware.h \
	src/guest/qemu/args/qemu_genid.c \
	src/guest/qemu/args/qemu_genid.h \
	src/guest/qemu/args/qemu_images.c \
	src/guest/qemu/args/qemu_images.h \
	src/guest/qemu/args/qemu_nics.c \
	src/guest/qemu/args/qemu_nics.h \
	src/guest/qemu/args/qemu_places.c \
	src/guest/qemu/args/qemu_places.h \
	src/guest/qemu/args/qemu_uefi.c \
	src/guest/qemu/args/qemu_uefi.h \
	src/guest/qemu/args/qemu_series.c \
	src/guest/qemu/args/qemu_series.h \
	src/guest/qemu/args/qemu_virtio.c \
	src/guest/qemu/args/qemu_virtio.h \
	src/guest/qemu/args/qemu_words.c \
	src/guest/qemu/args/qemu_words.h \
	src/guest/qemu/process/qemu_dry_run.c \
	src/guest/qemu/process/qemu_dry_run.h \
	src/guest/qemu/process/qemu_load.c \
	src/guest/qemu/process/qemu_load.h \
	src/guest/qemu/process/qemu_models.c \
	src/guest/qemu/process/qemu_models.h \
	src/guest/qemu/process/qemu_probe.c \
	src/guest/qemu/process/qemu_process.c \
	src/guest/qemu/process/qemu_process.h \
	src/guest/qemu/process/qemu_program.c \
	src/guest/qemu/process/qemu_program.h \
	src/guest/qemu/process/qemu_recover.c \
	src/guest/qemu/process/qemu_recover.h \
	src/guest/qemu/process/qemu_survey.c \
	src/guest/qemu/process/qemu_survey.h \
	src/guest/qemu/process/qemu_tpm.c \
	src/guest/qemu/process/qemu_tpm.h \
	src/guest/qemu/process/qemu_trial.c \
	src/guest/qemu/process/qemu_trial.h \
	src/guest/qemu/state/qemu_migration.c \
	src/guest/qemu/state/qemu_migration.h \
	src/guest/qemu/state/qemu_blocks.c \
	src/guest/qemu/state/qemu_blocks.h \
	src/guest/qemu/state/qemu_clock.c \
	src/guest/qemu/state/qemu_clock.h \
	src/guest/qemu/state/qemu_extras.c \
	src/guest/qemu/state/qemu_extras.h \
	src/guest/qemu/state/qemu_ram_list.c \
	src/guest/qemu/state/qemu_ram_list.h \
	src/guest/qemu/state/qemu_revert.c \
	src/guest/qemu/state/qemu_revert.h \
	src/guest/qemu/state/qemu_stream.c \
	src/guest/qemu/state/qemu_stream.h \
	src/guest/qemu/state/qemu_synic.c \
	src/guest/qemu/state/qemu_synic.h \
	src/guest/qemu/state/qemu_trailer.h \
	src/guest/qemu/state/qemu_uefi_copy.c \
	src/guest/qemu/state/qemu_uefi_copy.h \
	src/guest/xen/driver_xen.c \
	src/guest/xen/driver_xen.h \
	src/guest/xen/driver_xen_end.c \
	src/guest/xen/driver_xen_feed.c \
	src/guest/xen/driver_xen_keep.c \
	src/guest/xen/driver_xen_next.c \
	src/guest/xen/driver_xen_priv.h \
	src/guest/xen/driver_xen_start.c \
	src/guest/xen/xen_child.c \
	src/guest/xen/xen_child.h \
	src/guest/xen/xen_copy.c \
	src/guest/xen/xen_copy.h \
	src/guest/xen/xen_disks.c \
	src/guest/xen/xen_disks.h \
	src/guest/xen/xen_emulator.c \
	src/guest/xen/xen_emulator.h \
	src/guest/xen/xen_helper.c \
	src/guest/xen/xen_helper.h \
	src/guest/xen/xen_image.c \
	src/guest/xen/xen_image.h \
	src/guest/xen/xen_needs.c \
	src/guest/xen/xen_needs.h \
	src/guest/xen/xen_orphan.c \
	src/guest/xen/xen_orphan.h \
	src/guest/xen/xen_old.c \
	src/guest/xen/xen_old.h \
	src/guest/xen/xen_ops.h \
	src/guest/xen/xen_state.c \
	src/guest/xen/xen_state.h \
	src/guest/xen/xen_twin.c \
	src/guest/xen/xen_twin.h

src_libremus_xen_a_SOURCES = src/guest/xen/xen_libxl.c src/guest/xen/xen_libxl_priv.h \
	src/guest/xen/xen_libxl_check.c src/guest/xen/xen_libxl_emulator.c \
	src/guest/xen/xen_libxl_list.c src/guest/xen/xen_libxl_restore.c \
	src/guest/xen/xen_libxl_save.c src/guest/xen/xen_vif.c src/guest/xen/xen_vif.h
src_libremus_xen_a_CFLAGS = $(AM_CFLAGS) $(XENLIGHT_CFLAGS) -std=gnu11

tpmdir = $(pkglibdir)
tpm_PROGRAMS = src/remus-tpm
src_remus_tpm_SOURCES = \
	src/guest/tpm/main.c \
	src/guest/tpm/swtpm.c \
	src/guest/tpm/swtpm.h \
	src/guest/tpm/swtpm_storage.c \
	src/guest/tpm/swtpm_storage.h \
	src/guest/tpm/swtpm_wire.c \
	src/guest/tpm/swtpm_wire.h \
	src/guest/tpm/timed_io.c \
	src/guest/tpm/timed_io.h \
	src/guest/tpm/tpm_chip.c \
	src/guest/tpm/tpm_chip.h \
	src/guest/tpm/tpm_memory.c \
	src/guest/tpm/tpm_memory.h \
	src/guest/tpm/tpm_disk.c \
	src/guest/tpm/tpm_disk.h
src_remus_tpm_LDADD = $(REMUS_LIBS)

# Preloaded into the emulator, hence never with a sanitizer, and with nothing
# but libc.  Not by libtool: one shared object for one system needs none.
tracklibdir = $(pkglibdir)
tracklib_PROGRAMS = src/libremus-track.so
src_libremus_track_so_SOURCES = \
	src/gate/net/offload.c \
	src/guest/unmap_slice.h \
	src/guest/preload/balloon_preload.c \
	src/guest/preload/block_preload.c \
	src/guest/preload/block_preload.h \
	src/guest/preload/catch_up.h \
	src/guest/preload/clock_preload.c \
	src/guest/preload/clock_preload.h \
	src/guest/preload/leave_preload.c \
	src/guest/preload/leave_preload.h \
	src/guest/preload/log_devices.c \
	src/guest/preload/log_kvm.c \
	src/guest/preload/log_kvm.h \
	src/guest/preload/log_kvm_proof.c \
	src/guest/preload/log_preload.c \
	src/guest/preload/log_preload.h \
	src/guest/preload/log_qemu.c \
	src/guest/preload/log_qemu.h \
	src/guest/preload/pause/device_state.c \
	src/guest/preload/pause/device_state.h \
	src/guest/preload/pause/drain.c \
	src/guest/preload/pause/drain.h \
	src/guest/preload/pause/ide_resume.c \
	src/guest/preload/pause/kvm_state.c \
	src/guest/preload/pause/kvm_state.h \
	src/guest/preload/pause/pause_preload.c \
	src/guest/preload/pause/long_arrays.c \
	src/guest/preload/pause/long_arrays.h \
	src/guest/preload/pause/qemu_tables.c \
	src/guest/preload/pause/qemu_tables.h \
	src/guest/preload/pause/short_pause.c \
	src/guest/preload/pause/short_pause.h \
	src/guest/preload/pause/sink.c \
	src/guest/preload/pause/sink.h \
	src/guest/preload/pause/vcpu_reads.c \
	src/guest/preload/pause/vcpu_reads.h \
	src/guest/preload/pause/vcpu_stop.c \
	src/guest/preload/pause/vcpu_stop.h \
	src/guest/preload/pause/virtio_devices.c \
	src/guest/preload/pause/virtio_devices.h \
	src/guest/preload/pause/write_cache.c \
	src/guest/preload/pause/write_cache.h \
	src/guest/preload/pit_preload.c \
	src/guest/preload/pit_preload.h \
	src/guest/preload/rpc_preload.c \
	src/guest/preload/rpc_preload.h \
	src/guest/preload/run_state.h \
	src/guest/preload/sleep_preload.c \
	src/guest/preload/sleep_preload.h \
	src/guest/preload/slices.h \
	src/guest/preload/slow_preload.c \
	src/guest/preload/slow_preload.h \
	src/guest/preload/socket_preload.c \
	src/guest/preload/tap_preload.c \
	src/guest/preload/tap_preload.h \
	src/guest/preload/ticks_preload.c \
	src/guest/preload/ticks_preload.h \
	src/guest/preload/track_preload.c \
	src/guest/preload/unmap_preload.c \
	src/guest/preload/unmap_preload.h
src_libremus_track_so_CFLAGS = $(REMUS_CFLAGS) -fPIC
src_libremus_track_so_LDFLAGS = $(HARDEN_LDFLAGS) -shared -Wl,-soname,libremus-track.so
src_libremus_track_so_LDADD = -ldl -lpthread
