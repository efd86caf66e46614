# SPDX-License-Identifier: GPL-2.0-or-later
# src/import/Makefile.inc - definitions of other programs as remus.conf(5), and back.

noinst_LIBRARIES += src/import/libimport.a
src_import_libimport_a_CFLAGS = $(AM_CFLAGS) $(LIBXML2_CFLAGS)
src_import_libimport_a_SOURCES = \
	src/import/export.c \
	src/import/export.h \
	src/import/export_args.c \
	src/import/export_choice.c \
	src/import/export_choice.h \
	src/import/export_cpu.c \
	src/import/export_devices.c \
	src/import/export_options.c \
	src/import/export_priv.h \
	src/import/export_xml.c \
	src/import/free_port.c \
	src/import/free_port.h \
	src/import/import_domain.c \
	src/import/import_domain.h \
	src/import/import_tpm.c \
	src/import/import_tpm.h \
	src/import/machine.c \
	src/import/machine.h \
	src/import/machine_cpu.c \
	src/import/machine_disks.c \
	src/import/machine_finish.c \
	src/import/machine_fit.c \
	src/import/machine_rules.c \
	src/import/machine_write.c \
	src/import/private_file.c \
	src/import/private_file.h \
	src/import/proxmox.c \
	src/import/proxmox.h \
	src/import/proxmox_devices.c \
	src/import/proxmox_disks.c \
	src/import/proxmox_lines.c \
	src/import/proxmox_options.c \
	src/import/proxmox_priv.h \
	src/import/shell_word.c \
	src/import/shell_word.h \
	src/import/source.c \
	src/import/source.h \
	src/import/tpm_copy.c \
	src/import/tpm_copy.h
libvirt_sources = \
	src/import/libvirt.c \
	src/import/libvirt.h \
	src/import/libvirt_cpu.c \
	src/import/libvirt_devices.c \
	src/import/libvirt_disks.c \
	src/import/libvirt_firmware.c \
	src/import/libvirt_nics.c \
	src/import/libvirt_pci.c \
	src/import/libvirt_priv.h \
	src/import/libvirt_tpm.c \
	src/import/libvirt_unread.c
if HAVE_LIBXML2
src_import_libimport_a_SOURCES += $(libvirt_sources)
endif
EXTRA_DIST += $(libvirt_sources)

# It uses the other library, which therefore stands behind it once more.
IMPORT_LIBS = src/import/libimport.a $(REMUS_LIBS) $(LIBXML2_LIBS)
src_remusctl_SOURCES += src/import/remusctl_export.c src/import/remusctl_import.c
src_remusctl_LDADD += $(IMPORT_LIBS)
