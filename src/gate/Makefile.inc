# SPDX-License-Identifier: GPL-2.0-or-later
# src/gate/Makefile.inc - the guest's network output, held until it is committed.

src_libremus_a_SOURCES += \
	src/gate/bridge_vlan.c \
	src/gate/bridge_vlan.h \
	src/gate/frame_queue.c \
	src/gate/frame_queue.h \
	src/gate/gate.c \
	src/gate/gate.h \
	src/gate/gate_core.c \
	src/gate/gate_core.h \
	src/gate/gate_fake.c \
	src/gate/gate_fake.h \
	src/gate/gate_plug.c \
	src/gate/gate_relay.c \
	src/gate/links.c \
	src/gate/links.h \
	src/gate/net_check.c \
	src/gate/net_check.h \
	src/gate/net_judge.c \
	src/gate/net_judge.h \
	src/gate/net_watch.c \
	src/gate/net_watch.h \
	src/gate/ovs.c \
	src/gate/ovs.h \
	src/gate/ovs_links.c \
	src/gate/ovs_links.h \
	src/gate/permit.c \
	src/gate/permit.h \
	src/gate/permit_make.h \
	src/gate/plug_netlink.c \
	src/gate/plug_netlink.h \
	src/gate/plug_port.c \
	src/gate/plug_port.h \
	src/gate/segments.c \
	src/gate/segments.h \
	src/gate/tap.c \
	src/gate/tap.h \
	src/gate/tap_worker.c \
	src/gate/tap_worker.h
