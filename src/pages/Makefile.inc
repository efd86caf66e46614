# SPDX-License-Identifier: GPL-2.0-or-later
# src/pages/Makefile.inc - the codecs of memory pages.

src_libremus_a_SOURCES += \
	src/pages/codec_xrle.c \
	src/pages/codec_xrle.h \
	src/pages/codec_xrle_256.h \
	src/pages/codec_xrle_impl.h \
	src/pages/codec_xrle_sse2.c \
	src/pages/digest.c \
	src/pages/digest.h \
	src/pages/page.c \
	src/pages/page.h \
	src/pages/page_cache.c \
	src/pages/page_cache.h \
	src/pages/page_history.c \
	src/pages/page_history.h \
	src/pages/page_memory.c \
	src/pages/page_memory.h \
	src/pages/page_pack.c \
	src/pages/page_pack.h \
	src/pages/page_range.c \
	src/pages/page_range.h \
	src/pages/page_record.c \
	src/pages/page_record.h \
	src/pages/page_sums.c \
	src/pages/page_sums.h \
	src/pages/page_view.c \
	src/pages/page_view.h

src_libremus_avx2_a_SOURCES = src/pages/codec_xrle_avx2.c src/pages/digest_avx2.c \
	src/pages/page_sums_avx2.c
src_libremus_avx2_a_CFLAGS = $(AM_CFLAGS)
src_libremus_avx512_a_SOURCES = src/pages/codec_xrle_avx512.c src/pages/page_sums_avx512.c
src_libremus_avx512_a_CFLAGS = $(AM_CFLAGS)
if X86_64
src_libremus_avx2_a_CFLAGS += -mavx2 -mbmi -mbmi2 -mvpclmulqdq
src_libremus_avx512_a_CFLAGS += -mavx512f -mavx512bw -mbmi -mbmi2 -mvpclmulqdq
endif
