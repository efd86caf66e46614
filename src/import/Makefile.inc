# SPDX-License-Identifier: GPL-2.0-or-later
# src/import/Makefile.inc - definitions of other programs as remus.conf(5), and back.

noinst_LIBRARIES += src/import/libimport.a
src_import_libimport_a_CFLAGS = $(AM_CFLAGS) $(LIBXML2_CFLAGS)
src_import_libimport_a_SOURCES = \
	src/import/import_domain.c \
	src/import/import_domain.h \
	src/import/import_tpm.c \
	src/import/import_tpm.h \
	src/import/shell_word.c \
	src/import/shell_word.h \
	src/import/source.c \
	src/import/source.h \
	src/import/tpm_copy.c \
	src/import/tpm_copy.h \
	src/import/virsh.c \
	src/import/virsh.h \
	src/import/export/export.c \
	src/import/export/export.h \
	src/import/export/export_args.c \
	src/import/export/export_cpu.c \
	src/import/export/export_devices.c \
	src/import/export/export_limits.c \
	src/import/export/export_options.c \
	src/import/export/export_priv.h \
	src/import/export/export_xml.c \
	src/import/model/guard_kinds.c \
	src/import/model/guard_kinds.h \
	src/import/model/machine.c \
	src/import/model/machine.h \
	src/import/model/machine_cpu.c \
	src/import/model/machine_disks.c \
	src/import/model/machine_finish.c \
	src/import/model/machine_fit.c \
	src/import/model/machine_limits.c \
	src/import/model/machine_rules.c \
	src/import/model/machine_write.c \
	src/import/proxmox/proxmox.c \
	src/import/proxmox/proxmox.h \
	src/import/proxmox/proxmox_devices.c \
	src/import/proxmox/proxmox_disks.c \
	src/import/proxmox/proxmox_lines.c \
	src/import/proxmox/proxmox_limits.c \
	src/import/proxmox/proxmox_options.c \
	src/import/proxmox/proxmox_priv.h
libvirt_sources = \
	src/import/libvirt/libvirt.c \
	src/import/libvirt/libvirt.h \
	src/import/libvirt/libvirt_cpu.c \
	src/import/libvirt/libvirt_devices.c \
	src/import/libvirt/libvirt_disks.c \
	src/import/libvirt/libvirt_display.c \
	src/import/libvirt/libvirt_firmware.c \
	src/import/libvirt/libvirt_guards.c \
	src/import/libvirt/libvirt_host.c \
	src/import/libvirt/libvirt_live.c \
	src/import/libvirt/libvirt_limits.c \
	src/import/libvirt/libvirt_network.c \
	src/import/libvirt/libvirt_nics.c \
	src/import/libvirt/libvirt_pci.c \
	src/import/libvirt/libvirt_priv.h \
	src/import/libvirt/libvirt_tpm.c \
	src/import/libvirt/libvirt_unread.c
if HAVE_LIBXML2
src_import_libimport_a_SOURCES += $(libvirt_sources)
endif
EXTRA_DIST += $(libvirt_sources)

IMPORT_LIBS = src/import/libimport.a $(INSPECT_LIBS) $(LIBXML2_LIBS)
src_import_libimport_a_SOURCES += \
	src/import/adopt/adopt.h \
	src/import/adopt/adopt_disks.c \
	src/import/adopt/adopt_former.c \
	src/import/adopt/adopt_nodes.c \
	src/import/adopt/adopt_peers.c \
	src/import/adopt/adopt_plan.c \
	src/import/adopt/adopt_rivals.c \
	src/import/adopt/adopt_source.c \
	src/import/adopt/adopt_switch.c \
	src/import/adopt/site_restore.c \
	src/import/adopt/adopt_writers.c \
	src/import/adopt/adopt_xen.c \
	src/import/adopt/former.c \
	src/import/adopt/former.h \
	src/import/adopt/former_cluster.c \
	src/import/adopt/former_cluster.h \
	src/import/adopt/former_constraints.c \
	src/import/adopt/former_group.c \
	src/import/adopt/hand_back.c \
	src/import/adopt/hand_back.h \
	src/import/adopt/original.c \
	src/import/adopt/original.h \
	src/import/adopt/original_merge.c \
	src/import/adopt/save_image.c \
	src/import/adopt/save_image.h \
	src/import/adopt/adopt.c \
	src/import/export_stopped.c \
	src/import/import_commands.h
