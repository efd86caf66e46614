# SPDX-License-Identifier: GPL-2.0-or-later
# src/disks/Makefile.inc - remusd's side of the store.

src_libremus_a_SOURCES += \
	src/disks/cd_image.c \
	src/disks/cd_image.h \
	src/disks/disk_devices.c \
	src/disks/disk_devices.h \
	src/disks/disk_image.c \
	src/disks/disk_image.h \
	src/disks/disk_job.c \
	src/disks/disk_job.h \
	src/disks/disk_link.c \
	src/disks/disk_link.h \
	src/disks/disks.c \
	src/disks/disks.h \
	src/disks/disks_follow.c \
	src/disks/disks_limits.c \
	src/disks/disks_page.c \
	src/disks/disks_priv.h \
	src/disks/disks_proof.c \
	src/disks/disks_retain.c \
	src/disks/disks_watch.c \
	src/disks/nbd_device.c \
	src/disks/nbd_device.h \
	src/disks/nbd_export.c \
	src/disks/nbd_export.h \
	src/disks/nbd_io.c \
	src/disks/nbd_io.h \
	src/disks/encryption.c \
	src/disks/encryption.h \
	src/disks/new_disk.c \
	src/disks/new_disk.h \
	src/disks/path_watch.c \
	src/disks/path_watch.h \
	src/disks/store_ask.c \
	src/disks/store_ask.h \
	src/disks/store_process.c \
	src/disks/store_process.h \
	src/disks/tpm_image.c \
	src/disks/tpm_image.h \
	src/disks/verify_log.c \
	src/disks/verify_log.h
