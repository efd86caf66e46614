# SPDX-License-Identifier: GPL-2.0-or-later
# src/lib/Makefile.inc - helpers that know nothing of the product.

src_libremus_a_SOURCES += \
	src/lib/compression.c \
	src/lib/compression.h \
	src/lib/discard.c \
	src/lib/discard.h \
	src/lib/durable_file.c \
	src/lib/durable_file.h \
	src/lib/host_net.c \
	src/lib/host_net.h \
	src/lib/json_file.c \
	src/lib/json_file.h \
	src/lib/line_buffer.c \
	src/lib/line_buffer.h \
	src/lib/log.c \
	src/lib/log.h \
	src/lib/near_name.c \
	src/lib/near_name.h \
	src/lib/read_file.c \
	src/lib/read_file.h \
	src/lib/ring.c \
	src/lib/ring.h \
	src/lib/unix_connect.c \
	src/lib/unix_connect.h \
	src/lib/util.c \
	src/lib/util.h \
	src/lib/varint.h \
	src/lib/version.h \
	src/lib/loop/background.c \
	src/lib/loop/background.h \
	src/lib/loop/clock_jump.c \
	src/lib/loop/clock_jump.h \
	src/lib/loop/curl_loop.c \
	src/lib/loop/curl_loop.h \
	src/lib/loop/loop.c \
	src/lib/loop/loop.h \
	src/lib/loop/loop_soon.c \
	src/lib/loop/resting_timer.c \
	src/lib/loop/resting_timer.h \
	src/lib/loop/thread.c \
	src/lib/loop/thread.h \
	src/lib/loop/thread_pool.c \
	src/lib/loop/thread_pool.h \
	src/lib/process/apart.c \
	src/lib/process/apart.h \
	src/lib/process/child.c \
	src/lib/process/child.h \
	src/lib/process/child_run.c \
	src/lib/process/child_run.h \
	src/lib/process/jail.c \
	src/lib/process/jail.h \
	src/lib/process/jail_trace.c \
	src/lib/process/jail_trace.h \
	src/lib/process/jailed.c \
	src/lib/process/jailed.h \
	src/lib/process/oom.c \
	src/lib/process/oom.h \
	src/lib/process/process_fd.h \
	src/lib/process/process_state.c \
	src/lib/process/process_state.h \
	src/lib/process/sandbox.c \
	src/lib/process/sandbox.h \
	src/lib/process/signals.c \
	src/lib/process/signals.h
nodist_src_libremus_a_SOURCES = src/lib/version.c
