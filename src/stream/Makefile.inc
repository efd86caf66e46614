# SPDX-License-Identifier: GPL-2.0-or-later
# src/stream/Makefile.inc - Xen's migration streams, and remus-stream.

src_libremus_a_SOURCES += \
	src/stream/stream_frame.c \
	src/stream/stream_frame.h \
	src/stream/stream_names.c \
	src/stream/stream_pack.c \
	src/stream/stream_pack.h \
	src/stream/stream_parse.c \
	src/stream/stream_parse.h \
	src/stream/stream_state.c \
	src/stream/stream_state.h \
	src/stream/stream_unpack.c \
	src/stream/stream_unpack.h

bin_PROGRAMS += src/remus-stream
src_remus_stream_SOURCES = \
	src/stream/remus-stream.c \
	src/stream/stream_bench.c \
	src/stream/stream_bench.h \
	src/stream/stream_bench_run.c \
	src/stream/stream_input.c \
	src/stream/stream_inspect.c \
	src/stream/stream_tool.h
src_remus_stream_LDADD = $(REMUS_LIBS)
