# SPDX-License-Identifier: GPL-2.0-or-later
# src/host/Makefile.inc - whether a VM fits this host; for remusd and remusctl.

src_libremus_a_SOURCES += \
	src/host/disk_fit.c \
	src/host/disk_fit.h \
	src/host/firmware_fit.c \
	src/host/firmware_fit.h \
	src/host/free_port.c \
	src/host/free_port.h \
	src/host/host_fit.c \
	src/host/host_fit.h \
	src/host/port_owner.c \
	src/host/port_owner.h \
	src/host/start_check.c \
	src/host/start_check.h
