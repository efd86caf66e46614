# SPDX-License-Identifier: GPL-2.0-or-later
# src/gate/Makefile.inc - the guest's network output, held until it is committed.

src_libremus_a_SOURCES += \
	src/gate/addresses.c \
	src/gate/addresses.h \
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
	src/gate/gate_relay_emit.c \
	src/gate/gate_relay_priv.h \
	src/gate/gate_relay_reach.c \
	src/gate/own_frames.c \
	src/gate/own_frames.h \
	src/gate/permit.c \
	src/gate/permit.h \
	src/gate/permit_make.h \
	src/gate/plug_netlink.c \
	src/gate/plug_netlink.h \
	src/gate/plug_port.c \
	src/gate/plug_port.h \
	src/gate/segments.c \
	src/gate/segments.h \
	src/gate/net/bridge_vlan.c \
	src/gate/net/bridge_vlan.h \
	src/gate/net/coalesce.c \
	src/gate/net/coalesce.h \
	src/gate/net/links.c \
	src/gate/net/links.h \
	src/gate/net/net_check.c \
	src/gate/net/net_check.h \
	src/gate/net/net_filter.c \
	src/gate/net/net_filter.h \
	src/gate/net/net_judge.c \
	src/gate/net/net_judge.h \
	src/gate/net/net_watch.c \
	src/gate/net/net_watch.h \
	src/gate/net/netlink.c \
	src/gate/net/netlink.h \
	src/gate/net/nft_rule.c \
	src/gate/net/nft_rule.h \
	src/gate/net/ovs.c \
	src/gate/net/ovs.h \
	src/gate/net/ovs_links.c \
	src/gate/net/ovs_links.h \
	src/gate/net/packet_fields.h \
	src/gate/net/tap.c \
	src/gate/net/tap.h \
	src/gate/net/tap_worker.c \
	src/gate/net/tap_worker.h
