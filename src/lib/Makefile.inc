# SPDX-License-Identifier: GPL-2.0-or-later
# src/lib/Makefile.inc - helpers that know nothing of the product.

src_libremus_a_SOURCES += \
	src/lib/apart.c \
	src/lib/apart.h \
	src/lib/background.c \
	src/lib/background.h \
	src/lib/child.c \
	src/lib/child.h \
	src/lib/child_run.c \
	src/lib/child_run.h \
	src/lib/clock_jump.c \
	src/lib/clock_jump.h \
	src/lib/compression.c \
	src/lib/compression.h \
	src/lib/curl_loop.c \
	src/lib/curl_loop.h \
	src/lib/discard.c \
	src/lib/discard.h \
	src/lib/durable_file.c \
	src/lib/durable_file.h \
	src/lib/host_net.c \
	src/lib/host_net.h \
	src/lib/jail.c \
	src/lib/jail.h \
	src/lib/jail_trace.c \
	src/lib/jail_trace.h \
	src/lib/jailed.c \
	src/lib/jailed.h \
	src/lib/json_file.c \
	src/lib/json_file.h \
	src/lib/log.c \
	src/lib/log.h \
	src/lib/loop.c \
	src/lib/loop.h \
	src/lib/loop_soon.c \
	src/lib/near_name.c \
	src/lib/near_name.h \
	src/lib/oom.c \
	src/lib/oom.h \
	src/lib/process_state.c \
	src/lib/process_state.h \
	src/lib/resting_timer.c \
	src/lib/resting_timer.h \
	src/lib/ring.c \
	src/lib/ring.h \
	src/lib/sandbox.c \
	src/lib/sandbox.h \
	src/lib/signals.c \
	src/lib/signals.h \
	src/lib/thread.c \
	src/lib/thread.h \
	src/lib/thread_pool.c \
	src/lib/thread_pool.h \
	src/lib/unix_connect.c \
	src/lib/unix_connect.h \
	src/lib/util.c \
	src/lib/util.h \
	src/lib/varint.h \
	src/lib/version.h
nodist_src_libremus_a_SOURCES = src/lib/version.c
