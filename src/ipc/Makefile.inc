# SPDX-License-Identifier: GPL-2.0-or-later
# src/ipc/Makefile.inc - the channel between remusctl and remusd.

src_libremus_a_SOURCES += \
	src/ipc/ipc.c \
	src/ipc/ipc.h \
	src/ipc/ipc_client.c \
	src/ipc/ipc_name.h \
	src/ipc/ipc_priv.h \
	src/ipc/ipc_qb.c \
	src/ipc/ipc_socket.c
