# SPDX-License-Identifier: GPL-2.0-or-later
# tests/qemu/Makefile.inc - scripts with a real QEMU and a guest of a few instructions.

QEMU_SH = \
	tests/qemu/test_sandbox_status.sh \
	tests/qemu/test_trial.sh \
	tests/qemu/test_upgraded.sh \
	tests/qemu/test_activate_waits.sh \
	tests/qemu/test_backup_cannot_start.sh \
	tests/qemu/test_check_trial.sh \
	tests/qemu/test_console_blocked.sh \
	tests/qemu/test_guards.sh \
	tests/qemu/test_guest_cpu.sh \
	tests/qemu/test_guest_cpu_kvm.sh \
	tests/qemu/test_guest_ram.sh \
	tests/qemu/test_guest_sleep.sh \
	tests/qemu/test_disk_options.sh \
	tests/qemu/test_flash_kept.sh \
	tests/qemu/test_exerciser_channel.sh \
	tests/qemu/test_full_stops.sh \
	tests/qemu/test_genid.sh \
	tests/qemu/test_remusd_crash.sh \
	tests/qemu/test_gpu_reset.sh \
	tests/qemu/test_large_memory.sh \
	tests/qemu/test_large_screen.sh \
	tests/qemu/test_handover_undone.sh \
	tests/qemu/test_many_ranges.sh \
	tests/qemu/test_usual_guest.sh \
	tests/qemu/test_hung_qemu.sh \
	tests/qemu/test_rescue.sh \
	tests/qemu/test_slow_load.sh \
	tests/qemu/test_guest_clock.sh \
	tests/qemu/test_guest_clock_tcg.sh \
	tests/qemu/test_guest_incidents.sh \
	tests/qemu/test_alert_crashes.sh \
	tests/qemu/test_guest_log.sh \
	tests/qemu/test_guest_pit.sh \
	tests/qemu/test_image_stalls.sh \
	tests/qemu/test_interval.sh \
	tests/qemu/test_idle_vcpus.sh \
	tests/qemu/test_ioeventfd.sh \
	tests/qemu/test_ioeventfd_drain.sh \
	tests/qemu/test_page_parts.sh \
	tests/qemu/test_qualify.sh \
	tests/qemu/test_red_hat.sh \
	tests/qemu/test_roms.sh \
	tests/qemu/test_link_threads.sh \
	tests/qemu/test_resync_traffic.sh \
	tests/qemu/test_unfit_backup.sh \
	tests/qemu/test_unmap_ahead.sh
TESTS += $(QEMU_SH)

EXTRA_DIST += $(QEMU_SH) \
	tests/qemu/all_devices.sh \
	tests/qemu/clock_ask.py \
	tests/qemu/clock_guest.S \
	tests/qemu/conformance.sh \
	tests/qemu/exerciser.py \
	tests/qemu/gpu_guest.S \
	tests/qemu/guest_clock.sh \
	tests/qemu/guest_poweroff.sh \
	tests/qemu/guest_tpm.sh \
	tests/qemu/tpm_guest.sh \
	tests/qemu/tpm_stored.sh \
	tests/qemu/orders.sh tests/qemu/vnc_login.py \
	tests/qemu/log_guest.S \
	tests/qemu/look_preload.c \
	tests/qemu/order_guest.S \
	tests/qemu/qualify_faults.c \
	tests/qemu/ranges_guest.c \
	tests/qemu/refusing_qemu.py \
	tests/qemu/restless_preload.c \
	tests/qemu/same_guest.py \
	tests/qemu/screen_guest.c \
	tests/qemu/tiny_qemu.sh \
	tests/qemu/tpm_guest.S \
	tests/qemu/trial_overdue.sh \
	tests/qemu/vcpus_guest.S \
	tests/qemu/virtio_guest.S
