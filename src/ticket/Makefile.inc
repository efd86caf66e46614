# SPDX-License-Identifier: GPL-2.0-or-later
# src/ticket/Makefile.inc - which node may run the guest.

src_libremus_a_SOURCES += \
	src/ticket/arbiter.c \
	src/ticket/arbiter.h \
	src/ticket/arbiter_operator.c \
	src/ticket/arbiter_witness.c \
	src/ticket/arbiter_witness_census.c \
	src/ticket/arbiter_witness_priv.h \
	src/ticket/arbiter_witness_report.c \
	src/ticket/report_board.c \
	src/ticket/report_board.h \
	src/ticket/ticket_acceptor.c \
	src/ticket/ticket_acceptor.h \
	src/ticket/ticket_courier.c \
	src/ticket/ticket_courier.h \
	src/ticket/ticket_file.c \
	src/ticket/ticket_file.h \
	src/ticket/ticket_founding.c \
	src/ticket/ticket_founding.h \
	src/ticket/ticket_json.c \
	src/ticket/ticket_json.h \
	src/ticket/ticket_lease.c \
	src/ticket/ticket_minority.c \
	src/ticket/ticket_move.c \
	src/ticket/ticket_proposer.c \
	src/ticket/ticket_proposer.h \
	src/ticket/ticket_proposer_priv.h \
	src/ticket/ticket_register.c \
	src/ticket/ticket_register.h \
	src/ticket/ticket_roster.c \
	src/ticket/ticket_roster.h \
	src/ticket/ticket_upkeep.c \
	src/ticket/witness_apart.c \
	src/ticket/witness_apart.h \
	src/ticket/witness_auth.c \
	src/ticket/witness_auth.h \
	src/ticket/witness_client.c \
	src/ticket/witness_client.h \
	src/ticket/witness_message.c \
	src/ticket/witness_message.h \
	src/ticket/witness_transfer.c \
	src/ticket/witness_transfer.h
