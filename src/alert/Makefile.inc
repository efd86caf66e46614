# SPDX-License-Identifier: GPL-2.0-or-later
# src/alert/Makefile.inc - messages to the administrator, by mail or a webhook.

src_libremus_a_SOURCES += \
	src/alert/alert.c \
	src/alert/alert.h \
	src/alert/alert_format.c \
	src/alert/alert_format.h \
	src/alert/alert_mark.c \
	src/alert/alert_mark.h \
	src/alert/alert_post.c \
	src/alert/alert_queue.c \
	src/alert/alert_queue.h \
	src/alert/alert_raise.c \
	src/alert/alert_raise.h \
	src/alert/alert_record.c \
	src/alert/alert_record.h \
	src/alert/alert_send.c \
	src/alert/alert_send.h \
	src/alert/guest_fate.c \
	src/alert/guest_fate.h \
	src/alert/recipients.c \
	src/alert/recipients.h
