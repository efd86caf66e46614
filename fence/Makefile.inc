# SPDX-License-Identifier: GPL-2.0-or-later
# fence/Makefile.inc - what runs beside remusd: the witness on the clients.

# ---- remus-witness ----

# All but main(), for its tests and the fuzzer.
WITNESS_SOURCES = \
	fence/vote_lease.c \
	fence/vote_lease.h \
	fence/witness.c \
	fence/witness.h \
	fence/witness_alive.c \
	fence/witness_config.c \
	fence/witness_config.h \
	fence/witness_config_keys.c \
	fence/witness_config_priv.h \
	fence/witness_evidence.c \
	fence/witness_evidence.h \
	fence/witness_http.c \
	fence/witness_http.h \
	fence/witness_nonce.c \
	fence/witness_nonce.h \
	fence/witness_priv.h \
	fence/witness_probe.c \
	fence/witness_probe.h \
	fence/witness_probe_kinds.c \
	fence/witness_probe_priv.h \
	fence/witness_store.c \
	fence/witness_store.h \
	fence/witness_view.c \
	fence/witness_vote.c
EXTRA_DIST += fence/remus-witness.service.in

WITNESS_LIBS = fence/libwitness.a $(REMUS_LIBS) $(LIBMICROHTTPD_LIBS)
if HAVE_LIBMICROHTTPD
noinst_LIBRARIES += fence/libwitness.a
fence_libwitness_a_SOURCES = $(WITNESS_SOURCES)
fence_libwitness_a_CFLAGS = $(AM_CFLAGS) $(LIBMICROHTTPD_CFLAGS)

sbin_PROGRAMS += fence/remus-witness
fence_remus_witness_SOURCES = fence/witness_main.c
fence_remus_witness_LDADD = $(WITNESS_LIBS)

if HAVE_SYSTEMD
nodist_systemdsystemunit_DATA += fence/remus-witness.service
endif
endif
CLEANFILES += fence/remus-witness.service
fence/remus-witness.service: $(top_srcdir)/fence/remus-witness.service.in Makefile
	@$(MKDIR_P) fence
	$(AM_V_GEN)$(SED) -e 's|[@]sbindir@|$(sbindir)|g' \
		-e 's|[@]confdir@|$(confdir)|g' \
		'$(top_srcdir)/fence/remus-witness.service.in' > $@.new && mv -f $@.new $@
# ---- end of remus-witness ----

# ---- fence_clientprobe ----

# All but main(), for its tests.
noinst_LIBRARIES += fence/libfence.a
fence_libfence_a_SOURCES = \
	fence/fence_core.c \
	fence/fence_core.h \
	fence/fence_core_priv.h \
	fence/fence_look.c \
	fence/fence_metadata.c \
	fence/fence_options.c \
	fence/fence_options.h \
	fence/fence_options_priv.h \
	fence/fence_report.c \
	fence/fence_run.c \
	fence/fence_run.h \
	fence/fence_sight.c \
	fence/fence_sight.h \
	fence/fence_view.c \
	fence/fence_view.h
FENCE_LIBS = fence/libfence.a $(REMUS_LIBS)

sbin_PROGRAMS += fence/fence_clientprobe
fence_fence_clientprobe_SOURCES = fence/fence_clientprobe.c
fence_fence_clientprobe_LDADD = $(FENCE_LIBS)
# ---- end of fence_clientprobe ----

# ---- remus-qdevice ----

# What needs no corosync, for its tests.
noinst_LIBRARIES += fence/libqdevice.a
fence_libqdevice_a_SOURCES = \
	fence/qdevice_config.c \
	fence/qdevice_config.h \
	fence/qdevice_core.c \
	fence/qdevice_core.h \
	fence/qdevice_status.c \
	fence/qdevice_status.h \
	fence/vote_lease.c \
	fence/vote_lease.h
QDEVICE_LIBS = fence/libqdevice.a $(REMUS_LIBS)
EXTRA_DIST += fence/remus-qdevice.service.in \
	fence/corosync.service.d/remus-qdevice.conf \
	fence/corosync-qdevice.service.d/remus-qdevice.conf

if HAVE_COROSYNC
sbin_PROGRAMS += fence/remus-qdevice fence/remus-qdevice-tool
if HAVE_SYSTEMD
nodist_systemdsystemunit_DATA += fence/remus-qdevice.service
corosyncdropindir = $(systemdsystemunitdir)/corosync.service.d
corosyncdropin_DATA = fence/corosync.service.d/remus-qdevice.conf
qdevicedropindir = $(systemdsystemunitdir)/corosync-qdevice.service.d
qdevicedropin_DATA = fence/corosync-qdevice.service.d/remus-qdevice.conf
endif
endif
fence_remus_qdevice_SOURCES = \
	fence/qdevice_ask.c \
	fence/qdevice_cluster.c \
	fence/qdevice_cluster.h \
	fence/qdevice_daemon.h \
	fence/remus-qdevice.c
fence_remus_qdevice_CFLAGS = $(AM_CFLAGS) $(COROSYNC_CFLAGS)
fence_remus_qdevice_LDADD = $(QDEVICE_LIBS) $(COROSYNC_LIBS)
fence_remus_qdevice_tool_SOURCES = fence/remus-qdevice-tool.c
fence_remus_qdevice_tool_LDADD = $(QDEVICE_LIBS)

CLEANFILES += fence/remus-qdevice.service
fence/remus-qdevice.service: $(top_srcdir)/fence/remus-qdevice.service.in Makefile
	@$(MKDIR_P) fence
	$(AM_V_GEN)$(SED) -e 's|[@]sbindir@|$(sbindir)|g' \
		'$(top_srcdir)/fence/remus-qdevice.service.in' > $@.new && mv -f $@.new $@
# ---- end of remus-qdevice ----
