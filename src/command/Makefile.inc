# SPDX-License-Identifier: GPL-2.0-or-later
# src/command/Makefile.inc - what all commands share.

noinst_LIBRARIES += src/command/libcommand.a
src_command_libcommand_a_SOURCES = \
	src/command/command.c \
	src/command/command.h \
	src/command/guardian.c \
	src/command/guardian.h \
	src/command/message.c \
	src/command/message.h \
	src/command/remusd_replies.h \
	src/command/status_words.c \
	src/command/text.c
COMMAND_LIBS = src/command/libcommand.a $(CLUSTER_LIBS)
