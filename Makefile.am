# SPDX-License-Identifier: GPL-2.0-or-later
# The only Makefile: what each folder adds stands in its Makefile.inc.
ACLOCAL_AMFLAGS = -I m4

# With -I the compiler would look for each system header in all these folders.
AM_CPPFLAGS = \
	-D_GNU_SOURCE \
	-include $(top_builddir)/config.h \
	-iquote $(top_srcdir)/src \
	-iquote $(top_srcdir)/src/lib \
	-iquote $(top_srcdir)/src/lib/process \
	-iquote $(top_srcdir)/src/lib/loop \
	-iquote $(top_srcdir)/src/config \
	-iquote $(top_srcdir)/src/config/syntax \
	-iquote $(top_srcdir)/src/ipc \
	-iquote $(top_srcdir)/src/link \
	-iquote $(top_srcdir)/src/pages \
	-iquote $(top_srcdir)/src/stream \
	-iquote $(top_srcdir)/src/gate \
	-iquote $(top_srcdir)/src/gate/net \
	-iquote $(top_srcdir)/src/standing \
	-iquote $(top_srcdir)/src/ticket \
	-iquote $(top_srcdir)/src/store \
	-iquote $(top_srcdir)/src/store/file \
	-iquote $(top_srcdir)/src/store/epochs \
	-iquote $(top_srcdir)/src/store/guard \
	-iquote $(top_srcdir)/src/store/wire \
	-iquote $(top_srcdir)/src/store/link \
	-iquote $(top_srcdir)/src/store/verify \
	-iquote $(top_srcdir)/src/store/change \
	-iquote $(top_srcdir)/src/store/plugin \
	-iquote $(top_srcdir)/src/disks \
	-iquote $(top_srcdir)/src/guest \
	-iquote $(top_srcdir)/src/guest/preload \
	-iquote $(top_srcdir)/src/guest/dirty \
	-iquote $(top_srcdir)/src/guest/qemu \
	-iquote $(top_srcdir)/src/guest/qemu/args \
	-iquote $(top_srcdir)/src/guest/qemu/state \
	-iquote $(top_srcdir)/src/guest/qemu/process \
	-iquote $(top_srcdir)/src/guest/xen \
	-iquote $(top_srcdir)/src/epoch \
	-iquote $(top_srcdir)/src/epoch/primary \
	-iquote $(top_srcdir)/src/epoch/primary/sender \
	-iquote $(top_srcdir)/src/epoch/primary/timing \
	-iquote $(top_srcdir)/src/epoch/backup \
	-iquote $(top_srcdir)/src/recovery \
	-iquote $(top_srcdir)/src/recovery/inspect \
	-iquote $(top_srcdir)/src/vm \
	-iquote $(top_srcdir)/src/host \
	-iquote $(top_srcdir)/src/history \
	-iquote $(top_srcdir)/src/alert \
	-iquote $(top_srcdir)/src/vm/disks \
	-iquote $(top_srcdir)/src/vm/change \
	-iquote $(top_srcdir)/src/vm/crash \
	-iquote $(top_srcdir)/src/vm/report \
	-iquote $(top_srcdir)/src/import \
	-iquote $(top_srcdir)/src/import/model \
	-iquote $(top_srcdir)/src/import/libvirt \
	-iquote $(top_srcdir)/src/import/proxmox \
	-iquote $(top_srcdir)/src/import/export \
	-iquote $(top_srcdir)/src/import/adopt \
	-iquote $(top_srcdir)/src/metrics \
	-iquote $(top_srcdir)/src/libvirt \
	-iquote $(top_srcdir)/src/ctl \
	-iquote $(top_srcdir)/src/cluster/admin \
	-iquote $(top_srcdir)/src/cluster/agent \
	-iquote $(top_srcdir)/src/cluster/decide \
	-iquote $(top_srcdir)/src/cluster/model \
	-iquote $(top_srcdir)/src/qualify/exerciser \
	-iquote $(top_srcdir)/fence/witness \
	-iquote $(top_srcdir)/fence/qdevice \
	-iquote $(top_srcdir)/fence/agent \
	-DREMUS_CONFDIR='"$(confdir)"' \
	-DREMUS_SBINDIR='"$(sbindir)"' \
	-DREMUS_OCFDIR='"$(ocfdir)"' \
	-DREMUS_PKGLIBDIR='"$(pkglibdir)"'
SOURCE_CFLAGS = -std=c23 $(WARN_CFLAGS) \
	$(LIBQB_CFLAGS) $(GNUTLS_CFLAGS) $(JANSSON_CFLAGS) $(XXHASH_CFLAGS) $(ZSTD_CFLAGS) $(LIBNBD_CFLAGS) \
	$(LIBNL_ROUTE_CFLAGS) $(LIBCURL_CFLAGS) $(XML_CFLAGS) $(CMAP_CFLAGS)
REMUS_CFLAGS = $(SOURCE_CFLAGS) $(HARDEN_CFLAGS)
AM_CFLAGS = $(REMUS_CFLAGS) $(SAN_CFLAGS) $(FUZZ_CFLAGS)
# Most programs are linked with all libraries, and GCC as its makers configure it drops none.
AM_LDFLAGS = -Wl,--as-needed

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
EXTRA_DIST += .ci tests/admin tests/check tests/demo tests/cluster tests/e2e tests/lib tests/nodes \
	tests/cockpit tests/packages tests/parts tests/upgrade src/debian src/rpm

include src/Makefile.inc
include src/version.mk
include src/lib/Makefile.inc
include src/config/Makefile.inc
include src/ipc/Makefile.inc
include src/link/Makefile.inc
include src/pages/Makefile.inc
include src/stream/Makefile.inc
include src/gate/Makefile.inc
include src/standing/Makefile.inc
include src/ticket/Makefile.inc
include src/store/Makefile.inc
include src/disks/Makefile.inc
include src/guest/Makefile.inc
include src/epoch/Makefile.inc
include src/recovery/Makefile.inc
include src/host/Makefile.inc
include src/history/Makefile.inc
include src/alert/Makefile.inc
include src/vm/Makefile.inc
include src/cluster/Makefile.inc
include src/command/Makefile.inc
include src/node/Makefile.inc
include src/archive/Makefile.inc
include src/change/Makefile.inc
include src/inspect/Makefile.inc
include src/qualify/Makefile.inc
include src/import/Makefile.inc
include src/metrics/Makefile.inc
include src/service/Makefile.inc
include src/ctl/Makefile.inc
include src/libvirt/Makefile.inc
include src/cockpit/Makefile.inc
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
include tests/domains/Makefile.inc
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
LINT_C = $(BASH_PATH) $(top_srcdir)/tests/lib/lint_c.sh
tidy: config.h
	@$(LINT_C) tidy $(FILES) -- $(DEFS) $(DEFAULT_INCLUDES) $(AM_CPPFLAGS) $(CPPFLAGS) \
		$(SOURCE_CFLAGS) $(COROSYNC_CFLAGS) $(LIBMICROHTTPD_CFLAGS) $(LIBXML2_CFLAGS) \
		$(NBDKIT_CFLAGS) $(RECOVERY_CFLAGS) $(XENLIGHT_CFLAGS) $(CMOCKA_CFLAGS) \
		-std=gnu23 -Wno-error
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
