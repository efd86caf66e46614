# SPDX-License-Identifier: GPL-2.0-or-later
# src/history/Makefile.inc - a VM's history of protection.

src_libremus_a_SOURCES += \
	src/history/history_file.c \
	src/history/history_file.h \
	src/history/history_rows.h \
	src/history/vm_history.c \
	src/history/vm_history.h
