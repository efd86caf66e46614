# SPDX-License-Identifier: GPL-2.0-or-later
# src/recovery/Makefile.inc - servers in the guest outlive their memory errors.

if HAVE_RECOVERY
noinst_LIBRARIES += src/librecovery.a
src_librecovery_a_SOURCES = \
	src/recovery/cure.c \
	src/recovery/cure.h \
	src/recovery/cure_heap.c \
	src/recovery/cure_leave.c \
	src/recovery/debug_regs.h \
	src/recovery/doze.c \
	src/recovery/doze.h \
	src/recovery/fault.c \
	src/recovery/fault.h \
	src/recovery/history.c \
	src/recovery/history.h \
	src/recovery/ladder.c \
	src/recovery/ladder.h \
	src/recovery/monitor.c \
	src/recovery/monitor.h \
	src/recovery/past.c \
	src/recovery/past.h \
	src/recovery/probe.h \
	src/recovery/record.c \
	src/recovery/record.h \
	src/recovery/surgery.c \
	src/recovery/surgery.h \
	src/recovery/inspect/connections.c \
	src/recovery/inspect/connections.h \
	src/recovery/inspect/frames.c \
	src/recovery/inspect/frames.h \
	src/recovery/inspect/gdb.c \
	src/recovery/inspect/gdb.h \
	src/recovery/inspect/guest_memory.c \
	src/recovery/inspect/guest_memory.h \
	src/recovery/inspect/insn.c \
	src/recovery/inspect/insn.h \
	src/recovery/inspect/kernel.c \
	src/recovery/inspect/kernel.h \
	src/recovery/inspect/program.c \
	src/recovery/inspect/program.h \
	src/recovery/inspect/regs.h
src_librecovery_a_CFLAGS = $(AM_CFLAGS) $(RECOVERY_CFLAGS)
RECOVERY_ALL = src/librecovery.a $(REMUS_LIBS) $(RECOVERY_LIBS) -lZydis

recoverydir = $(pkglibdir)
recovery_PROGRAMS = src/remus-recovery
src_remus_recovery_SOURCES = src/recovery/main.c
src_remus_recovery_LDADD = $(RECOVERY_ALL)
endif
