# SPDX-License-Identifier: GPL-2.0-or-later
# src/qualify/Makefile.inc - a test guest proves that two hosts can protect a VM.

noinst_LIBRARIES += src/qualify/libqualify.a
src_qualify_libqualify_a_SOURCES = \
	src/qualify/qualify.h \
	src/qualify/qualify_board.h \
	src/qualify/qualify_devices.c \
	src/qualify/qualify_devices.h \
	src/qualify/qualify_exerciser.S \
	src/qualify/qualify_guest.S \
	src/qualify/qualify_judge.c \
	src/qualify/qualify_judge.h \
	src/qualify/qualify_pair.c \
	src/qualify/qualify_points.c \
	src/qualify/qualify_site.c \
	src/qualify/qualify_site.h

# A firmware, so none of the host's flags apply.  It needs no 32-bit library.
EXERCISER_CODE = \
	src/qualify/exerciser/ahci.c \
	src/qualify/exerciser/ata_drive.c \
	src/qualify/exerciser/bare.c \
	src/qualify/exerciser/displays.c \
	src/qualify/exerciser/ide.c \
	src/qualify/exerciser/medium.c \
	src/qualify/exerciser/nics.c \
	src/qualify/exerciser/pci.c \
	src/qualify/exerciser/platform.c \
	src/qualify/exerciser/scsi_unit.c \
	src/qualify/exerciser/start.S \
	src/qualify/exerciser/tasks.c \
	src/qualify/exerciser/tpm_tis.c \
	src/qualify/exerciser/usb.c \
	src/qualify/exerciser/virtio_blk.c \
	src/qualify/exerciser/virtio_ring.c \
	src/qualify/exerciser/virtio_scsi.c \
	src/qualify/exerciser/virtio_small.c
EXERCISER_FILES = $(EXERCISER_CODE) \
	src/qualify/exerciser/ata_drive.h \
	src/qualify/exerciser/bare.h \
	src/qualify/exerciser/exerciser.ld \
	src/qualify/exerciser/exerciser_board.h \
	src/qualify/exerciser/medium.h \
	src/qualify/exerciser/scsi_unit.h \
	src/qualify/exerciser/virtio_ring.h
EXTRA_DIST += $(EXERCISER_FILES)
CLEANFILES += src/exerciser.bin
src/exerciser.bin: $(EXERCISER_FILES)
	$(AM_V_CCLD)$(MKDIR_P) src && $(CC) -m32 -march=i686 -mgeneral-regs-only -Os \
		-std=c23 $(WARN_CFLAGS) -ffreestanding -fno-pic -fno-stack-protector -fno-strict-aliasing \
		-fcf-protection=none -nostdlib -static -o $@ \
		-Wl,--build-id=none,-T,$(srcdir)/src/qualify/exerciser/exerciser.ld \
		$$(for f in $(EXERCISER_CODE); do echo $(srcdir)/$$f; done)
if X86_64
EXERCISER_USER = src/qualify/qualify_exerciser.$(OBJEXT)
$(EXERCISER_USER): src/exerciser.bin
endif
