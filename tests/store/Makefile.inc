# SPDX-License-Identifier: GPL-2.0-or-later
# tests/store/Makefile.inc - scripts with remusd and its disk store.

# For test_precopy_status.sh.
check_PROGRAMS += tests/store/remusd-outrun
tests_store_remusd_outrun_SOURCES = $(src_remusd_SOURCES) tests/store/outrun.c
tests_store_remusd_outrun_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=precopy_plan,--wrap=precopy_takes,--wrap=driver_slow
tests_store_remusd_outrun_LDADD = $(src_remusd_LDADD)

STORE_SH = \
	tests/store/test_disk_changed.sh \
	tests/store/test_disk_source.sh \
	tests/store/test_disk_volumes.sh \
	tests/store/test_disks_differ.sh \
	tests/store/test_larger_volume.sh \
	tests/store/test_rollback_alone.sh \
	tests/store/test_rot_read.sh \
	tests/store/test_barrier_error.sh \
	tests/store/test_idle_disk.sh \
	tests/store/test_blocks.sh \
	tests/store/test_image_deleted.sh \
	tests/store/test_snapshot_moment.sh \
	tests/store/test_writes_stream.sh \
	tests/store/test_durable.sh \
	tests/store/test_hung_store.sh \
	tests/store/test_disk_unwatched.sh \
	tests/store/test_limits.sh \
	tests/store/test_last_epoch.sh \
	tests/store/test_archive.sh \
	tests/store/test_archive_costs.sh \
	tests/store/test_restore.sh \
	tests/store/test_restore_identity.sh \
	tests/store/test_resync_status.sh \
	tests/store/test_resync_undone.sh \
	tests/store/test_resync_unreadable.sh \
	tests/store/test_rollback.sh \
	tests/store/test_shared_path.sh \
	tests/store/test_shared_store_dies.sh \
	tests/store/test_shared_switchover.sh \
	tests/store/test_sick_backup.sh \
	tests/store/test_write_limit.sh \
	tests/store/test_restart_unit.sh \
	tests/store/test_protect_off.sh \
	tests/store/test_lasting_failures.sh \
	tests/store/test_one_authority.sh \
	tests/store/test_reinstalled_holder.sh \
	tests/store/test_erased.sh \
	tests/store/test_foreign_disks.sh \
	tests/store/test_lost_disks.sh \
	tests/store/test_precopy_status.sh \
	tests/store/test_remove_disks.sh \
	tests/store/test_storage_both.sh \
	tests/store/test_storage_cable.sh \
	tests/store/test_storage_faults.sh \
	tests/store/test_storage_shared.sh \
	tests/store/test_store_errors.sh \
	tests/store/test_store_plugin.sh \
	tests/store/test_store_shared.sh \
	tests/store/test_store_thin.sh \
	tests/store/test_verify.sh
TESTS += $(STORE_SH)

EXTRA_DIST += $(STORE_SH) \
	tests/store/last_epoch_lab.sh \
	tests/store/nbd_guest.py \
	tests/store/rollback_lab.sh \
	tests/store/storage_lab.sh \
	tests/store/store_nbdkit.sh \
	tests/store/old_archive.sh \
	tests/store/two_disks.sh
