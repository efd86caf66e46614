dnl SPDX-License-Identifier: GPL-2.0-or-later
AC_PREREQ([2.69])
m4_ifndef([PKG_PROG_PKG_CONFIG], [m4_fatal([pkg.m4 is missing: install pkg-config
(Debian) or pkgconf-pkg-config (Fedora)])])
AC_INIT([remus-ha], [0.5.0])
AC_CONFIG_SRCDIR([src/gate/permit.c])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_MACRO_DIRS([m4])
AC_CONFIG_HEADERS([config.h])
AM_INIT_AUTOMAKE([1.15 foreign subdir-objects parallel-tests -Wall])
AM_SILENT_RULES([yes])

AC_CANONICAL_HOST
AC_PROG_CC
REMUS_NEEDS_COMPILER
AM_PROG_AS
AC_PROG_RANLIB
AM_PROG_AR
AC_PROG_SED
AC_SYS_LARGEFILE
PKG_PROG_PKG_CONFIG([0.29])

AS_CASE([$host_os], [linux*], [],
	[AC_MSG_ERROR([remus-ha runs on Linux; this is $host_os])])
AM_CONDITIONAL([X86_64], [test "x$host_cpu" = xx86_64])

dnl ---- what it cannot do without ----
dnl The versions are those with the youngest function or option that is used.
remus_missing= remus_debian= remus_fedora= remus_debian_more= remus_fedora_more=
AS_IF([test -z "$PKG_CONFIG"], [
	remus_missing="
    pkg-config 0.29, without which the others cannot be found"
	remus_debian=" pkg-config" remus_fedora=" pkgconf-pkg-config"
	PKG_CONFIG=false
])
REMUS_NEEDS_PKG([LIBQB], [libqb >= 2.0.5], [libqb-dev], [libqb-devel])
REMUS_NEEDS_PKG([GNUTLS], [gnutls >= 3.6.14], [libgnutls28-dev], [gnutls-devel])
REMUS_NEEDS_PKG([JANSSON], [jansson >= 2.10], [libjansson-dev], [jansson-devel])
REMUS_NEEDS_PKG([XXHASH], [libxxhash >= 0.8], [libxxhash-dev], [xxhash-devel])
REMUS_NEEDS_PKG([ZSTD], [libzstd >= 1.4], [libzstd-dev], [libzstd-devel])
REMUS_NEEDS_PKG([LIBNBD], [libnbd >= 1.6], [libnbd-dev], [libnbd-devel])
REMUS_NEEDS_PKG([CMAP], [libcmap], [libcmap-dev], [corosynclib-devel])
REMUS_NEEDS_PKG([XML], [libxml-2.0 >= 2.9.10], [libxml2-dev], [libxml2-devel])

dnl ---- parts that can be left out ----
REMUS_OPTION_PKG([curl], [LIBCURL], [libcurl >= 7.76],
	[HTTP to the witnesses, by libcurl],
	[libcurl4-gnutls-dev], [libcurl-devel])
REMUS_OPTION_PKG([witness], [LIBMICROHTTPD], [libmicrohttpd >= 0.9.71],
	[the daemon remus-witness, by libmicrohttpd],
	[libmicrohttpd-dev], [libmicrohttpd-devel])
REMUS_OPTION_PKG([corosync], [COROSYNC],
	[libvotequorum >= 2.4.2 libcmap libcorosync_common],
	[the quorum device remus-qdevice, by corosync's libraries],
	[libvotequorum-dev libcmap-dev], [corosynclib-devel])
REMUS_OPTION_PKG([plug], [LIBNL_ROUTE], [libnl-route-3.0 >= 3.2.24 libnl-3.0],
	[the output gate "plug" (sch_plug), by libnl-route-3],
	[libnl-route-3-dev], [libnl3-devel])
REMUS_OPTION_PKG([xen], [XENLIGHT],
	[xenlight >= 4.17 xlutil xenguest xencontrol xenstore xentoollog],
	[the driver for domains of Xen, by libxenlight and libxenguest],
	[libxen-dev], [xen-devel])
AC_CHECK_MEMBERS([libxl_domain_config.num_virtios], [], [], [[#include <libxl.h>]])
REMUS_OPTION_PKG([store], [NBDKIT], [nbdkit >= 1.32],
	[remus-store, the guest's disks by epochs: a plugin for nbdkit],
	[nbdkit-plugin-dev], [nbdkit-devel])
REMUS_OPTION_PKG([import], [LIBXML2], [libxml-2.0 >= 2.9.10],
	[remusctl import of libvirt's definitions, by libxml2],
	[libxml2-dev], [libxml2-devel])
dnl Debian 12 has no zydis.pc.
zydis=no
AC_CHECK_HEADER([Zydis/Zydis.h],
	[AC_CHECK_LIB([Zydis], [ZydisDecoderDecodeFull], [zydis=yes])])
AS_IF([test $zydis = no], [
	AS_CASE([${with_recovery-check}],
		[yes], [
			remus_missing="$remus_missing
    Zydis 4"
			remus_debian="$remus_debian libzydis-dev"
			remus_fedora="$remus_fedora zydis-devel"],
		[check], [
			with_recovery=no
			remus_debian_more="$remus_debian_more libzydis-dev"
			remus_fedora_more="$remus_fedora_more zydis-devel"])])
REMUS_OPTION_PKG([recovery], [RECOVERY], [libbpf >= 1.0],
	[recovery: servers in the guest outlive memory errors, by libbpf and Zydis],
	[libbpf-dev libzydis-dev], [libbpf-devel zydis-devel])
AS_IF([test $zydis = no],
	[recovery_said="no: needs Zydis 4 (Debian: libzydis-dev; Fedora: zydis-devel)"])
REMUS_OPTION_PKG([cmocka], [CMOCKA], [cmocka >= 1.1],
	[unit tests in C, by cmocka],
	[libcmocka-dev], [libcmocka-devel])
REMUS_NEEDS_ALL

AC_ARG_WITH([systemdsystemunitdir],
	[AS_HELP_STRING([--with-systemdsystemunitdir=DIR|no],
		[where systemd units go (default: what systemd.pc says, or else
		/usr/lib/systemd/system where that is)])],
	[], [with_systemdsystemunitdir=check])
AS_CASE([$with_systemdsystemunitdir],
	[check|yes], [
		remus_asked=$with_systemdsystemunitdir
		with_systemdsystemunitdir=$($PKG_CONFIG \
			--variable=systemdsystemunitdir systemd 2>/dev/null)
		dnl Debian 13 has systemd.pc in a package of its own, systemd-dev.
		AS_IF([test -z "$with_systemdsystemunitdir" &&
			test -d /usr/lib/systemd/system],
			[with_systemdsystemunitdir=/usr/lib/systemd/system])
		AS_IF([test -z "$with_systemdsystemunitdir"], [
			AS_IF([test "x$remus_asked" = xyes],
				[AC_MSG_ERROR([no systemd here: name the directory for its units])])
			with_systemdsystemunitdir=no
		])
	])
AS_IF([test "x$with_systemdsystemunitdir" != xno],
	[AC_SUBST([systemdsystemunitdir], [$with_systemdsystemunitdir])])
AM_CONDITIONAL([HAVE_SYSTEMD], [test "x$with_systemdsystemunitdir" != xno])

AC_ARG_WITH([confdir],
	[AS_HELP_STRING([--with-confdir=DIR],
		[where definitions of machines are (default: /etc/remus)])],
	[], [with_confdir=/etc/remus])
AC_SUBST([confdir], [$with_confdir])

AC_ARG_WITH([ocfdir],
	[AS_HELP_STRING([--with-ocfdir=DIR],
		[where Pacemaker looks for agents (default: /usr/lib/ocf)])],
	[], [with_ocfdir=/usr/lib/ocf])
AC_SUBST([ocfdir], [$with_ocfdir])

dnl ---- how it is compiled ----
AC_ARG_ENABLE([werror],
	[AS_HELP_STRING([--enable-werror], [every warning is an error])],
	[], [enable_werror=no])
AC_ARG_ENABLE([hardening],
	[AS_HELP_STRING([--disable-hardening], [no hardening flags of our own])],
	[], [enable_hardening=yes])
AC_ARG_ENABLE([sanitizers],
	[AS_HELP_STRING([--enable-sanitizers],
		[AddressSanitizer and UndefinedBehaviorSanitizer])],
	[], [enable_sanitizers=no])
AC_ARG_ENABLE([fuzzers],
	[AS_HELP_STRING([--enable-fuzzers],
		[build tests/fuzz with libFuzzer (needs CC=clang-22)])],
	[], [enable_fuzzers=no])

WARN_CFLAGS="-Wall -Wextra -Wshadow -Wvla -Wmissing-prototypes -Wformat=2"
AS_IF([test "x$enable_werror" = xyes], [WARN_CFLAGS="$WARN_CFLAGS -Werror"])

dnl -fhardened leaves out what CFLAGS or -fPIC decide otherwise, and warns of that (gcc(1), -Whardened).
dnl It would also zero the variables and check the calls that the sanitizers judge better.
HARDEN_CFLAGS=
HARDEN_SO_LDFLAGS=
AS_IF([test "x$enable_hardening$enable_sanitizers$enable_fuzzers" = xyesnono], [
	HARDEN_CFLAGS="-fhardened -Wno-hardened"
	dnl With -shared it passes nothing to the linker, and no option silences that warning.
	HARDEN_SO_LDFLAGS="-fno-hardened -Wl,-z,relro,-z,now"
])

SAN_CFLAGS=
AS_IF([test "x$enable_sanitizers" = xyes], [
	AX_SAN="-fsanitize=address,undefined"
	SAN_CFLAGS="$AX_SAN -fno-sanitize-recover=undefined -fno-omit-frame-pointer"
	dnl Under the sanitizers gcc loses the ranges of loop counters, and warns of what cannot
	dnl happen (gcc(1), -fsanitize=undefined).  Other builds keep the warning.
	SAN_CFLAGS="$SAN_CFLAGS -Wno-format-truncation"
	remus_save_CFLAGS=$CFLAGS
	CFLAGS="$CFLAGS $AX_SAN"
	AC_MSG_CHECKING([whether $CC links with $AX_SAN])
	AC_LINK_IFELSE([AC_LANG_PROGRAM([], [])], [AC_MSG_RESULT([yes])],
		[AC_MSG_RESULT([no])
		AC_MSG_ERROR([--enable-sanitizers: $CC cannot link with them])])
	CFLAGS=$remus_save_CFLAGS
])

FUZZ_CFLAGS=
AS_IF([test "x$enable_fuzzers" = xyes], [
	FUZZ_CFLAGS="-fsanitize=fuzzer-no-link,address,undefined"
	remus_save_CFLAGS=$CFLAGS
	CFLAGS="$CFLAGS -fsanitize=fuzzer,address"
	AC_MSG_CHECKING([whether $CC has libFuzzer])
	AC_LINK_IFELSE([AC_LANG_SOURCE([[
		#include <stddef.h>
		int LLVMFuzzerTestOneInput(const unsigned char *d, size_t n);
		int LLVMFuzzerTestOneInput(const unsigned char *d, size_t n)
		{ return d == NULL && n > 0; }]])],
		[AC_MSG_RESULT([yes])],
		[AC_MSG_RESULT([no])
		AC_MSG_ERROR([--enable-fuzzers needs clang 22 and its runtime library])])
	CFLAGS=$remus_save_CFLAGS
])
AM_CONDITIONAL([FUZZERS], [test "x$enable_fuzzers" = xyes])

AC_SUBST([WARN_CFLAGS])
AC_SUBST([HARDEN_CFLAGS])
AC_SUBST([HARDEN_SO_LDFLAGS])
AC_SUBST([SAN_CFLAGS])
AC_SUBST([FUZZ_CFLAGS])

AC_PATH_PROG([VALGRIND], [valgrind], [no])
AC_PATH_PROG([BASH_PATH], [bash], [/bin/bash])

AC_CONFIG_FILES([Makefile])
AC_OUTPUT

AC_MSG_NOTICE([

  $PACKAGE_STRING for $host_os on $host_cpu
    compiler          $CC $CFLAGS
    warnings          $WARN_CFLAGS
    hardening         ${HARDEN_CFLAGS:-no}
    sanitizers        $enable_sanitizers
    fuzzers           $enable_fuzzers

    driver qemu       yes
    driver xen        $xen_said
    gate relay        yes
    gate plug         $plug_said
    libcurl           $curl_said
    remus-witness     $witness_said
    remus-qdevice     $corosync_said
    remus-store       $store_said
    remusctl import   $import_said
    recovery          $recovery_said
    unit tests in C   $cmocka_said
    valgrind          $VALGRIND
    systemd units     $with_systemdsystemunitdir
    definitions in    $confdir
    resource agent in $ocfdir/resource.d/remus
])
