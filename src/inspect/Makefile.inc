# SPDX-License-Identifier: GPL-2.0-or-later
# src/inspect/Makefile.inc - what only looks: the doctor, the overview, and where a VM stands.

noinst_LIBRARIES += src/inspect/libinspect.a
src_inspect_libinspect_a_SOURCES = \
	src/inspect/confirm.c \
	src/inspect/confirm.h \
	src/inspect/doctor/capacity.c \
	src/inspect/doctor/capacity.h \
	src/inspect/doctor/doctor.c \
	src/inspect/doctor/doctor_alerts.c \
	src/inspect/doctor/doctor_cluster.c \
	src/inspect/doctor/doctor_gather.h \
	src/inspect/doctor/doctor_host.c \
	src/inspect/doctor/doctor_judge.c \
	src/inspect/doctor/doctor_judge.h \
	src/inspect/doctor/doctor_peers.c \
	src/inspect/doctor/doctor_placement.c \
	src/inspect/doctor/doctor_vms.c \
	src/inspect/doctor/estimate_model.c \
	src/inspect/doctor/estimate_model.h \
	src/inspect/doctor/estimate_qemu.c \
	src/inspect/doctor/estimate_qemu.h \
	src/inspect/doctor/estimate_sample.c \
	src/inspect/doctor/estimate_sample.h \
	src/inspect/lookout/lookout.c \
	src/inspect/lookout/lookout.h \
	src/inspect/lookout/lookout_count.c \
	src/inspect/lookout/lookout_hosts.c \
	src/inspect/lookout/lookout_plans.c \
	src/inspect/lookout/lookout_priv.h \
	src/inspect/overview/overview.c \
	src/inspect/overview/overview.h \
	src/inspect/overview/overview_fencing.c \
	src/inspect/overview/overview_fencing.h \
	src/inspect/overview/overview_host.c \
	src/inspect/overview/overview_judge.c \
	src/inspect/overview/overview_pacemaker.c \
	src/inspect/standing.c \
	src/inspect/standing.h
INSPECT_LIBS = src/inspect/libinspect.a $(CHANGE_LIBS)
