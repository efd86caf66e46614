# SPDX-License-Identifier: GPL-2.0-or-later
# src/ctl/Makefile.inc - remusctl.

sbin_PROGRAMS += src/remusctl
src_remusctl_SOURCES = \
	src/ctl/remusctl.c \
	src/ctl/remusctl.h \
	src/ctl/remusctl_ask.c \
	src/ctl/remusctl_commands.c \
	src/ctl/remusctl_console.c \
	src/ctl/remusctl_decide.c \
	src/ctl/remusctl_do.c \
	src/ctl/remusctl_help.c \
	src/ctl/remusctl_move.c \
	src/ctl/remusctl_protect.c \
	src/ctl/remusctl_screen.c \
	src/ctl/remusctl_shell.c \
	src/ctl/guardian.c \
	src/ctl/guardian.h \
	src/ctl/remusctl_move_to.c \
	src/ctl/reconcile/reconcile.h \
	src/ctl/reconcile/reconcile_call.c \
	src/ctl/reconcile/reconcile_key.c \
	src/ctl/reconcile/reconcile_nodes.c \
	src/ctl/reconcile/reconcile_vm.c \
	src/ctl/reconcile/alert_deliver.c \
	src/ctl/reconcile/remusctl_alert.c \
	src/ctl/reconcile/remusctl_reconcile.c \
	src/ctl/remote/confirm.c \
	src/ctl/remote/confirm.h \
	src/ctl/remote/libvirt_domains.c \
	src/ctl/remote/libvirt_domains.h \
	src/ctl/remote/remote.c \
	src/ctl/remote/remote.h \
	src/ctl/remote/remote_console.c \
	src/ctl/remote/remote_files.c \
	src/ctl/remote/remote_history.c \
	src/ctl/remote/remote_provide.c \
	src/ctl/remote/remote_disks.h \
	src/ctl/disks/disk_verify.h \
	src/ctl/remote/remote_host.c \
	src/ctl/remote/remote_restore.c \
	src/ctl/node/message.c \
	src/ctl/node/message.h \
	src/ctl/node/node_basics.c \
	src/ctl/node/node_basics.h \
	src/ctl/node/operations.c \
	src/ctl/node/operations.h \
	src/ctl/node/remusd_replies.h \
	src/ctl/remote/remote_source.c \
	src/ctl/remote/standing.c \
	src/ctl/remote/standing.h \
	src/ctl/change/disk_change.c \
	src/ctl/change/disk_numbers.c \
	src/ctl/change/disk_numbers.h \
	src/ctl/change/disk_change.h \
	src/ctl/change/new_disks.c \
	src/ctl/change/new_disks.h \
	src/ctl/change/remusctl_devices.c \
	src/ctl/change/remusctl_images.c \
	src/ctl/change/remusctl_images.h \
	src/ctl/change/remusctl_rekey.c \
	src/ctl/change/remusctl_witness.c \
	src/ctl/change/witness_calls.c \
	src/ctl/change/witness_calls.h \
	src/ctl/change/witness_wish.c \
	src/ctl/change/witness_wish.h \
	src/ctl/change/remusctl_reload.c \
	src/ctl/change/remusctl_restart.c \
	src/ctl/disks/archive.h \
	src/ctl/disks/archive_chain.c \
	src/ctl/disks/archive_disk.c \
	src/ctl/disks/archive_index.c \
	src/ctl/disks/archive_tar.c \
	src/ctl/disks/block_sums.c \
	src/ctl/disks/block_sums.h \
	src/ctl/disks/image_file.c \
	src/ctl/disks/image_file.h \
	src/ctl/disks/image_reader.c \
	src/ctl/disks/image_reader.h \
	src/ctl/disks/copy_job.c \
	src/ctl/disks/copy_job.h \
	src/ctl/disks/snapshot_rest.c \
	src/ctl/disks/snapshot_source.c \
	src/ctl/disks/snapshot_source.h \
	src/ctl/disks/store_view.c \
	src/ctl/disks/store_view.h \
	src/ctl/disks/archive_restore.c \
	src/ctl/disks/archive_work.c \
	src/ctl/disks/archive_write.c \
	src/ctl/disks/disk_match.c \
	src/ctl/disks/disk_match.h \
	src/ctl/disks/disk_traits.c \
	src/ctl/disks/disk_traits.h \
	src/ctl/disks/remusctl_quiesce.c \
	src/ctl/disks/remusctl_quiesce.h \
	src/ctl/disks/remusctl_resize.c \
	src/ctl/disks/remusctl_restore.c \
	src/ctl/disks/remusctl_snapshot.c \
	src/ctl/disks/remusctl_verify.c \
	src/ctl/disks/last_inquiry.c \
	src/ctl/disks/last_inquiry.h \
	src/ctl/disks/register_round.c \
	src/ctl/disks/register_round.h \
	src/ctl/disks/restore.h \
	src/ctl/disks/restore_record.c \
	src/ctl/disks/archive_trust.c \
	src/ctl/disks/restore_input.c \
	src/ctl/disks/restore_node.c \
	src/ctl/disks/restore_peer.c \
	src/ctl/disks/restore_plan.c \
	src/ctl/disks/restore_space.c \
	src/ctl/disks/restore_write.c \
	src/ctl/disks/own_store.c \
	src/ctl/disks/own_store.h \
	src/ctl/doctor/doctor_alerts.c \
	src/ctl/doctor/doctor_gather.h \
	src/ctl/doctor/doctor_host.c \
	src/ctl/doctor/doctor_judge.c \
	src/ctl/doctor/doctor_judge.h \
	src/ctl/doctor/doctor_peers.c \
	src/ctl/doctor/doctor_vms.c \
	src/ctl/doctor/estimate_model.c \
	src/ctl/doctor/estimate_model.h \
	src/ctl/doctor/estimate_qemu.c \
	src/ctl/doctor/estimate_qemu.h \
	src/ctl/doctor/estimate_sample.c \
	src/ctl/doctor/estimate_sample.h \
	src/ctl/doctor/remusctl_check.c \
	src/ctl/doctor/remusctl_doctor.c \
	src/ctl/doctor/remusctl_estimate.c \
	src/ctl/doctor/remusctl_models.c \
	src/ctl/show/remusctl_list.c \
	src/ctl/show/remusctl_progress.c \
	src/ctl/show/remusctl_recoveries.c \
	src/ctl/show/remusctl_show.c \
	src/ctl/show/remusctl_status.c \
	src/ctl/show/remusctl_table.c \
	src/ctl/show/remusctl_text.c \
	src/ctl/show/remusctl_top.c
src_remusctl_LDADD = $(CLUSTER_LIBS) $(LIBNBD_LIBS)

# One configuration on all nodes.
src_remusctl_SOURCES += \
	src/ctl/change/remusctl_apply.c \
	src/ctl/change/remusctl_remove.c \
	src/ctl/change/remusctl_remove.h \
	src/ctl/node/config_change.c \
	src/ctl/node/config_change.h \
	src/ctl/node/config_doc.c \
	src/ctl/node/config_doc.h \
	src/ctl/node/config_next.c \
	src/ctl/node/config_next.h \
	src/ctl/node/config_plan.c \
	src/ctl/node/config_plan.h \
	src/ctl/node/node_allow.c \
	src/ctl/node/node_allow.h \
	src/ctl/node/node_blanks.c \
	src/ctl/node/node_blanks.h \
	src/ctl/node/node_files.c \
	src/ctl/node/node_files.h \
	src/ctl/node/node_group.c \
	src/ctl/node/node_group.h \
	src/ctl/node/node_key.c \
	src/ctl/node/node_key.h \
	src/ctl/node/node_link.c \
	src/ctl/node/node_link.h \
	src/ctl/node/node_prepare.c \
	src/ctl/node/node_prepare.h \
	src/ctl/node/node_remove.c \
	src/ctl/node/node_remove.h \
	src/ctl/node/node_roster.c \
	src/ctl/node/node_roster.h \
	src/ctl/node/node_witness.c \
	src/ctl/node/node_witness.h \
	src/ctl/node/node_session.c \
	src/ctl/node/node_session.h \
	src/ctl/node/remusctl_serve.c

if HAVE_SYSTEMD
nodist_systemdsystemunit_DATA += src/ctl/remus-node.service src/ctl/remus-archive.service \
	src/ctl/remus-archive.timer
endif
CLEANFILES += src/ctl/remus-node.service src/ctl/remus-archive.service
EXTRA_DIST += src/ctl/remus-node.service.in src/ctl/remus-archive.service.in src/ctl/remus-archive.timer
src/ctl/remus-archive.service: $(top_srcdir)/src/ctl/remus-archive.service.in Makefile
	@$(MKDIR_P) src/ctl
	$(AM_V_GEN)$(SED) -e 's|[@]sbindir@|$(sbindir)|g' \
		'$(top_srcdir)/src/ctl/remus-archive.service.in' > $@.new && mv -f $@.new $@
src/ctl/remus-node.service: $(top_srcdir)/src/ctl/remus-node.service.in Makefile
	@$(MKDIR_P) src/ctl
	$(AM_V_GEN)$(SED) -e 's|[@]sbindir@|$(sbindir)|g' -e 's|[@]confdir@|$(confdir)|g' \
		'$(top_srcdir)/src/ctl/remus-node.service.in' > $@.new && mv -f $@.new $@

src_remusctl_SOURCES += \
	src/ctl/change/witness_cluster.c \
	src/ctl/change/witness_cluster.h \
	src/ctl/doctor/capacity.c \
	src/ctl/doctor/capacity.h \
	src/ctl/doctor/doctor_cluster.c \
	src/ctl/doctor/doctor_placement.c \
	src/ctl/remusctl_cluster.c \
	src/ctl/show/status_cluster.c

src_remusctl_SOURCES += \
	src/ctl/qualify/qualify.h \
	src/ctl/qualify/qualify_board.h \
	src/ctl/qualify/qualify_devices.c \
	src/ctl/qualify/qualify_devices.h \
	src/ctl/qualify/qualify_exerciser.S \
	src/ctl/qualify/qualify_guest.S \
	src/ctl/qualify/qualify_judge.c \
	src/ctl/qualify/qualify_judge.h \
	src/ctl/qualify/qualify_pair.c \
	src/ctl/qualify/qualify_points.c \
	src/ctl/qualify/qualify_site.c \
	src/ctl/qualify/qualify_site.h \
	src/ctl/qualify/remusctl_qualify.c

# A firmware, so none of the host's flags apply.  It needs no 32-bit library.
EXERCISER_CODE = \
	src/ctl/exerciser/ahci.c \
	src/ctl/exerciser/ata_drive.c \
	src/ctl/exerciser/bare.c \
	src/ctl/exerciser/displays.c \
	src/ctl/exerciser/ide.c \
	src/ctl/exerciser/medium.c \
	src/ctl/exerciser/nics.c \
	src/ctl/exerciser/pci.c \
	src/ctl/exerciser/platform.c \
	src/ctl/exerciser/scsi_unit.c \
	src/ctl/exerciser/start.S \
	src/ctl/exerciser/tasks.c \
	src/ctl/exerciser/tpm_tis.c \
	src/ctl/exerciser/usb.c \
	src/ctl/exerciser/virtio_blk.c \
	src/ctl/exerciser/virtio_ring.c \
	src/ctl/exerciser/virtio_scsi.c \
	src/ctl/exerciser/virtio_small.c
EXERCISER_FILES = $(EXERCISER_CODE) \
	src/ctl/exerciser/ata_drive.h \
	src/ctl/exerciser/bare.h \
	src/ctl/exerciser/exerciser.ld \
	src/ctl/exerciser/exerciser_board.h \
	src/ctl/exerciser/medium.h \
	src/ctl/exerciser/scsi_unit.h \
	src/ctl/exerciser/virtio_ring.h
EXTRA_DIST += $(EXERCISER_FILES)
CLEANFILES += src/exerciser.bin
src/exerciser.bin: $(EXERCISER_FILES)
	$(AM_V_CCLD)$(MKDIR_P) src && $(CC) -m32 -march=i686 -mgeneral-regs-only -Os \
		-std=c23 $(WARN_CFLAGS) -ffreestanding -fno-pic -fno-stack-protector -fno-strict-aliasing \
		-fcf-protection=none -nostdlib -static -o $@ \
		-Wl,--build-id=none,-T,$(srcdir)/src/ctl/exerciser/exerciser.ld \
		$$(for f in $(EXERCISER_CODE); do echo $(srcdir)/$$f; done)
if X86_64
EXERCISER_USER = src/ctl/qualify/qualify_exerciser.$(OBJEXT)
$(EXERCISER_USER): src/exerciser.bin
endif

# Would the VMs survive the loss of a host?
src_remusctl_SOURCES += \
	src/ctl/overview/overview.h \
	src/ctl/overview/overview_host.c \
	src/ctl/overview/overview_judge.c \
	src/ctl/overview/overview_pacemaker.c \
	src/ctl/overview/remusctl_overview.c

# An archive every night.
src_remusctl_SOURCES += \
	src/ctl/schedule/remusctl_schedule.c \
	src/ctl/schedule/schedule.h \
	src/ctl/schedule/schedule_dir.c \
	src/ctl/schedule/schedule_rules.c \
	src/ctl/schedule/schedule_run.c \
	src/ctl/schedule/schedule_state.c
