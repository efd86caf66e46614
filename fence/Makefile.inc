# SPDX-License-Identifier: GPL-2.0-or-later
# fence/Makefile.inc - what runs beside remusd: the witness on the clients.

# ---- remus-witness ----

# All but main(), for its tests and the fuzzer.
WITNESS_SOURCES = \
	fence/witness/disk_check.c \
	fence/witness/disk_check.h \
	fence/witness/twin_file.c \
	fence/witness/twin_file.h \
	fence/witness/vote_lease.c \
	fence/witness/vote_lease.h \
	fence/witness/witness.c \
	fence/witness/witness.h \
	fence/witness/witness_alive.c \
	fence/witness/witness_config.c \
	fence/witness/witness_config.h \
	fence/witness/witness_config_keys.c \
	fence/witness/witness_config_priv.h \
	fence/witness/witness_disk.c \
	fence/witness/witness_evidence.c \
	fence/witness/witness_evidence.h \
	fence/witness/witness_health.c \
	fence/witness/witness_http.c \
	fence/witness/witness_http.h \
	fence/witness/witness_nonce.c \
	fence/witness/witness_nonce.h \
	fence/witness/witness_priv.h \
	fence/witness/witness_probe.c \
	fence/witness/witness_probe.h \
	fence/witness/witness_probe_kinds.c \
	fence/witness/witness_probe_priv.h \
	fence/witness/witness_setup.c \
	fence/witness/witness_setup.h \
	fence/witness/witness_store.c \
	fence/witness/witness_store.h \
	fence/witness/witness_view.c \
	fence/witness/witness_vms.c \
	fence/witness/witness_vote.c \
	fence/witness/witness_writer.c \
	fence/witness/witness_writer.h
EXTRA_DIST += fence/witness/remus-witness.service.in fence/witness/remus-node-witness.service.in

WITNESS_LIBS = fence/libwitness.a $(REMUS_LIBS) $(LIBMICROHTTPD_LIBS)
if HAVE_LIBMICROHTTPD
noinst_LIBRARIES += fence/libwitness.a
fence_libwitness_a_SOURCES = $(WITNESS_SOURCES)
fence_libwitness_a_CFLAGS = $(AM_CFLAGS) $(LIBMICROHTTPD_CFLAGS)

sbin_PROGRAMS += fence/remus-witness
fence_remus_witness_SOURCES = fence/witness/witness_main.c
fence_remus_witness_LDADD = $(WITNESS_LIBS)

if HAVE_SYSTEMD
nodist_systemdsystemunit_DATA += fence/remus-witness.service fence/remus-node-witness.service
endif
endif
CLEANFILES += fence/remus-witness.service fence/remus-node-witness.service
fence/remus-witness.service fence/remus-node-witness.service: Makefile \
		$(top_srcdir)/fence/witness/remus-witness.service.in \
		$(top_srcdir)/fence/witness/remus-node-witness.service.in
	@$(MKDIR_P) fence
	$(AM_V_GEN)$(SED) -e 's|[@]sbindir@|$(sbindir)|g' \
		-e 's|[@]confdir@|$(confdir)|g' \
		'$(top_srcdir)/fence/witness/$(@F).in' > $@.new && mv -f $@.new $@
# ---- end of remus-witness ----

# ---- fence_clientprobe ----

# All but main(), for its tests.
noinst_LIBRARIES += fence/libfence.a
fence_libfence_a_SOURCES = \
	fence/agent/fence_core.c \
	fence/agent/fence_core.h \
	fence/agent/fence_core_priv.h \
	fence/agent/fence_guard.c \
	fence/agent/fence_guard.h \
	fence/agent/fence_look.c \
	fence/agent/fence_metadata.c \
	fence/agent/fence_options.c \
	fence/agent/fence_options.h \
	fence/agent/fence_options_priv.h \
	fence/agent/fence_report.c \
	fence/agent/fence_run.c \
	fence/agent/fence_run.h \
	fence/agent/fence_sight.c \
	fence/agent/fence_sight.h \
	fence/agent/fence_view.c \
	fence/agent/fence_view.h \
	fence/agent/guard_veto.c \
	fence/agent/guard_veto.h \
	fence/agent/guard_watch.c \
	fence/agent/guard_watch.h
FENCE_LIBS = fence/libfence.a $(REMUS_LIBS)

sbin_PROGRAMS += fence/fence_clientprobe
fence_fence_clientprobe_SOURCES = fence/agent/fence_clientprobe.c \
	fence/agent/fence_site.c \
	fence/agent/fence_site.h \
	fence/agent/guard_run.c \
	fence/agent/guard_run.h
fence_fence_clientprobe_LDADD = $(FENCE_LIBS) $(CLUSTER_LIBS)
# ---- end of fence_clientprobe ----

# ---- remus-qdevice ----

# What needs no corosync, for its tests.
noinst_LIBRARIES += fence/libqdevice.a
fence_libqdevice_a_SOURCES = \
	fence/qdevice/qdevice_config.c \
	fence/qdevice/qdevice_config.h \
	fence/qdevice/qdevice_core.c \
	fence/qdevice/qdevice_core.h \
	fence/qdevice/qdevice_status.c \
	fence/qdevice/qdevice_status.h \
	fence/witness/vote_lease.c \
	fence/witness/vote_lease.h
QDEVICE_LIBS = fence/libqdevice.a $(REMUS_LIBS)
EXTRA_DIST += fence/qdevice/remus-qdevice.service.in \
	fence/qdevice/corosync.service.d/remus-qdevice.conf \
	fence/qdevice/corosync-qdevice.service.d/remus-qdevice.conf

if HAVE_COROSYNC
sbin_PROGRAMS += fence/remus-qdevice fence/remus-qdevice-tool
if HAVE_SYSTEMD
nodist_systemdsystemunit_DATA += fence/remus-qdevice.service
corosyncdropindir = $(systemdsystemunitdir)/corosync.service.d
corosyncdropin_DATA = fence/qdevice/corosync.service.d/remus-qdevice.conf
qdevicedropindir = $(systemdsystemunitdir)/corosync-qdevice.service.d
qdevicedropin_DATA = fence/qdevice/corosync-qdevice.service.d/remus-qdevice.conf
endif
endif
fence_remus_qdevice_SOURCES = \
	fence/qdevice/qdevice_ask.c \
	fence/qdevice/qdevice_cluster.c \
	fence/qdevice/qdevice_cluster.h \
	fence/qdevice/qdevice_daemon.h \
	fence/qdevice/remus-qdevice.c
fence_remus_qdevice_CFLAGS = $(AM_CFLAGS) $(COROSYNC_CFLAGS)
fence_remus_qdevice_LDADD = $(QDEVICE_LIBS) $(COROSYNC_LIBS)
fence_remus_qdevice_tool_SOURCES = fence/qdevice/remus-qdevice-tool.c
fence_remus_qdevice_tool_LDADD = $(QDEVICE_LIBS)

CLEANFILES += fence/remus-qdevice.service
fence/remus-qdevice.service: $(top_srcdir)/fence/qdevice/remus-qdevice.service.in Makefile
	@$(MKDIR_P) fence
	$(AM_V_GEN)$(SED) -e 's|[@]sbindir@|$(sbindir)|g' \
		'$(top_srcdir)/fence/qdevice/remus-qdevice.service.in' > $@.new && mv -f $@.new $@
# ---- end of remus-qdevice ----
