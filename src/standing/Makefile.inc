# SPDX-License-Identifier: GPL-2.0-or-later
# src/standing/Makefile.inc - the judge: who runs a VM, who has its newest disks, whether it would
# survive, and what may be overwritten.  Pure.

src_libremus_a_SOURCES += \
	src/standing/boot_choice.c \
	src/standing/boot_choice.h \
	src/standing/boot_ticket.c \
	src/standing/boot_ticket.h \
	src/standing/export_choice.c \
	src/standing/export_choice.h \
	src/standing/last_holder.c \
	src/standing/last_holder.h \
	src/standing/lineage.c \
	src/standing/lineage.h \
	src/standing/progress.c \
	src/standing/progress.h \
	src/standing/status_replica.h \
	src/standing/status_view.c \
	src/standing/status_view.h \
	src/standing/survival.c \
	src/standing/survival.h \
	src/standing/ticket.c \
	src/standing/ticket.h
