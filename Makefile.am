# SPDX-License-Identifier: GPL-2.0-or-later
# The only Makefile: what each folder adds stands in its Makefile.inc.
ACLOCAL_AMFLAGS = -I m4

AM_CPPFLAGS = \
	-D_GNU_SOURCE \
	-include $(top_builddir)/config.h \
	-I$(top_srcdir)/src/lib \
	-I$(top_srcdir)/src/lib/process \
	-I$(top_srcdir)/src/lib/loop \
	-I$(top_srcdir)/src/config \
	-I$(top_srcdir)/src/config/syntax \
	-I$(top_srcdir)/src/ipc \
	-I$(top_srcdir)/src/link \
	-I$(top_srcdir)/src/pages \
	-I$(top_srcdir)/src/stream \
	-I$(top_srcdir)/src/gate \
	-I$(top_srcdir)/src/gate/net \
	-I$(top_srcdir)/src/ticket \
	-I$(top_srcdir)/src/store \
	-I$(top_srcdir)/src/store/file \
	-I$(top_srcdir)/src/store/epochs \
	-I$(top_srcdir)/src/store/guard \
	-I$(top_srcdir)/src/store/wire \
	-I$(top_srcdir)/src/store/link \
	-I$(top_srcdir)/src/store/verify \
	-I$(top_srcdir)/src/store/change \
	-I$(top_srcdir)/src/store/plugin \
	-I$(top_srcdir)/src/disks \
	-I$(top_srcdir)/src/guest \
	-I$(top_srcdir)/src/guest/preload \
	-I$(top_srcdir)/src/guest/dirty \
	-I$(top_srcdir)/src/guest/qemu \
	-I$(top_srcdir)/src/guest/qemu/args \
	-I$(top_srcdir)/src/guest/qemu/state \
	-I$(top_srcdir)/src/guest/qemu/process \
	-I$(top_srcdir)/src/guest/xen \
	-I$(top_srcdir)/src/epoch \
	-I$(top_srcdir)/src/epoch/primary \
	-I$(top_srcdir)/src/epoch/primary/sender \
	-I$(top_srcdir)/src/epoch/primary/timing \
	-I$(top_srcdir)/src/epoch/backup \
	-I$(top_srcdir)/src/recovery \
	-I$(top_srcdir)/src/recovery/inspect \
	-I$(top_srcdir)/src/vm \
	-I$(top_srcdir)/src/host \
	-I$(top_srcdir)/src/history \
	-I$(top_srcdir)/src/vm/disks \
	-I$(top_srcdir)/src/vm/change \
	-I$(top_srcdir)/src/vm/report \
	-I$(top_srcdir)/src/import \
	-I$(top_srcdir)/src/import/model \
	-I$(top_srcdir)/src/import/libvirt \
	-I$(top_srcdir)/src/import/proxmox \
	-I$(top_srcdir)/src/import/export \
	-I$(top_srcdir)/src/import/adopt \
	-I$(top_srcdir)/src/metrics \
	-I$(top_srcdir)/src/libvirt \
	-I$(top_srcdir)/src/ctl \
	-I$(top_srcdir)/src/cluster \
	-I$(top_srcdir)/src/ctl/show \
	-I$(top_srcdir)/src/ctl/node \
	-I$(top_srcdir)/src/ctl/remote \
	-I$(top_srcdir)/src/ctl/change \
	-I$(top_srcdir)/src/ctl/disks \
	-I$(top_srcdir)/src/ctl/doctor \
	-I$(top_srcdir)/fence/witness \
	-I$(top_srcdir)/fence/qdevice \
	-I$(top_srcdir)/fence/agent \
	-DREMUS_CONFDIR='"$(confdir)"' \
	-DREMUS_SBINDIR='"$(sbindir)"' \
	-DREMUS_OCFDIR='"$(ocfdir)"' \
	-DREMUS_PKGLIBDIR='"$(pkglibdir)"'
REMUS_CFLAGS = -std=c11 $(WARN_CFLAGS) $(HARDEN_CFLAGS) \
	$(LIBQB_CFLAGS) $(GNUTLS_CFLAGS) $(JANSSON_CFLAGS) $(XXHASH_CFLAGS) $(ZSTD_CFLAGS) \
	$(LIBNL_ROUTE_CFLAGS) $(LIBCURL_CFLAGS)
AM_CFLAGS = $(REMUS_CFLAGS) $(PIE_CFLAGS) $(SAN_CFLAGS) $(FUZZ_CFLAGS)
AM_LDFLAGS = $(HARDEN_LDFLAGS) $(PIE_LDFLAGS)

EXTRA_DIST = autogen.sh m4/remus.m4 .clang-format .clang-tidy tests/.clang-tidy
CLEANFILES =
ARFLAGS = cr
noinst_LIBRARIES =
bin_PROGRAMS =
sbin_PROGRAMS =
check_PROGRAMS =
dist_check_SCRIPTS =
EXTRA_PROGRAMS =
noinst_PROGRAMS =

# ---- the tests ----
TESTS =
TEST_EXTENSIONS = .sh
SH_LOG_COMPILER = $(BASH_PATH)
# Tests that are not worth running, or cannot run, under valgrind.
VALGRIND_SKIP =
AM_TESTS_ENVIRONMENT = \
	top_srcdir='$(abs_top_srcdir)'; export top_srcdir; \
	top_builddir='$(abs_top_builddir)'; export top_builddir; \
	REMUS_TRACK_LIB='$(abs_top_builddir)/src/libremus-track.so'; \
	export REMUS_TRACK_LIB; \
	REMUS_STRICT=1; export REMUS_STRICT;

# Whole folders of scripts: a new part, case or lab file needs no line here.
EXTRA_DIST += .ci tests/check tests/demo tests/cluster tests/e2e tests/lib tests/nodes \
	tests/packages tests/parts tests/upgrade src/debian src/rpm

include src/Makefile.inc
include src/version.mk
include src/lib/Makefile.inc
include src/config/Makefile.inc
include src/ipc/Makefile.inc
include src/link/Makefile.inc
include src/pages/Makefile.inc
include src/stream/Makefile.inc
include src/gate/Makefile.inc
include src/ticket/Makefile.inc
include src/store/Makefile.inc
include src/disks/Makefile.inc
include src/guest/Makefile.inc
include src/epoch/Makefile.inc
include src/recovery/Makefile.inc
include src/host/Makefile.inc
include src/history/Makefile.inc
include src/vm/Makefile.inc
include src/cluster/Makefile.inc
include src/ctl/Makefile.inc
include src/import/Makefile.inc
include src/metrics/Makefile.inc
include src/libvirt/Makefile.inc
include fence/Makefile.inc
include agents/Makefile.inc
include man/Makefile.inc
include tests/unit/Makefile.inc
include tests/store/Makefile.inc
include tests/qemu/Makefile.inc
include tests/pair/Makefile.inc
include tests/source/Makefile.inc
include tests/recovery/Makefile.inc
include tests/import/Makefile.inc
include tests/metrics/Makefile.inc
include tests/libvirt/Makefile.inc
include tests/ctl/Makefile.inc
include tests/manual/Makefile.inc
include tests/agents/Makefile.inc
include tests/fence/Makefile.inc
include tests/qdevice/Makefile.inc
include tests/witness/Makefile.inc
include tests/sim/Makefile.inc
include tests/sweep/Makefile.inc
include tests/threads/Makefile.inc
include tests/fuzz/Makefile.inc
include tests/bench/Makefile.inc
include tests/kvm/Makefile.inc
include tests/xen/Makefile.inc

# The unit tests once more, each under valgrind: an error or a lost block of
# memory is a failure.
check-valgrind: $(check_PROGRAMS) $(bin_PROGRAMS) $(sbin_PROGRAMS)
	@if test '$(VALGRIND)' = no; then \
		echo 'check-valgrind: no valgrind here' >&2; exit 1; fi
	tests=; for t in $(TESTS); do \
		case "$$t" in *.sh) continue ;; esac; \
		case " $(VALGRIND_SKIP) " in *" $$t "*) ;; \
		*) tests="$$tests $$t" ;; esac; done; \
	REMUS_VALGRIND=1 $(MAKE) $(AM_MAKEFLAGS) check TESTS="$$tests" \
		LOG_COMPILER='$(VALGRIND)' \
		LOG_FLAGS='-q --error-exitcode=99 --leak-check=full \
			--errors-for-leak-kinds=definite --child-silent-after-fork=yes'
.PHONY: check-valgrind

# The lint of the C files, or of some: make tidy FILES=src/store/guard/guard.c
# Without _FORTIFY_SOURCE, whose macros hide the calls of the C library from the checks.
LINT_C = $(BASH_PATH) $(top_srcdir)/tests/lib/lint_c.sh
tidy: config.h
	@$(LINT_C) tidy $(FILES) -- $(DEFS) $(DEFAULT_INCLUDES) $(AM_CPPFLAGS) $(CPPFLAGS) \
		$(REMUS_CFLAGS) $(COROSYNC_CFLAGS) $(LIBMICROHTTPD_CFLAGS) $(LIBXML2_CFLAGS) \
		$(NBDKIT_CFLAGS) $(RECOVERY_CFLAGS) $(XENLIGHT_CFLAGS) $(CMOCKA_CFLAGS) \
		-U_FORTIFY_SOURCE -Wno-error -Wno-unknown-warning-option
format:
	@$(LINT_C) format $(FILES)
.PHONY: tidy format

# Packages for this machine's Debian, into deb/.
deb: dist-gzip
	'$(top_srcdir)/src/debian/build' '$(distdir).tar.gz' deb
# Those for RHEL, into rpm/.
rpm: dist-gzip
	'$(top_srcdir)/src/rpm/build' '$(distdir).tar.gz' rpm
.PHONY: deb rpm

AM_DISTCHECK_CONFIGURE_FLAGS = \
	--with-systemdsystemunitdir="$$dc_install_base/lib/systemd/system" \
	--with-ocfdir="$$dc_install_base/lib/ocf" \
	--with-confdir="$$dc_install_base/etc/remus"
