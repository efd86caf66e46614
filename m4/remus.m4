dnl SPDX-License-Identifier: GPL-2.0-or-later

dnl REMUS_NEEDS_COMPILER
dnl GCC 16 or later.  Only clang has libFuzzer, so it may build the fuzz targets.
AC_DEFUN([REMUS_NEEDS_COMPILER], [
	AS_IF([test "x$enable_fuzzers" = xyes],
		[remus_version=__clang_major__ remus_least=22 remus_compiler=clang remus_example=clang-22],
		[remus_version=__GNUC__ remus_least=16 remus_compiler=GCC remus_example=gcc-16])
	AC_MSG_CHECKING([whether $CC is $remus_compiler $remus_least or later])
	AC_COMPILE_IFELSE([AC_LANG_SOURCE([[char enough[$remus_version >= $remus_least ? 1 : -1];]])],
		[AC_MSG_RESULT([yes])],
		[AC_MSG_RESULT([no])
		AC_MSG_ERROR([this build needs $remus_compiler $remus_least or later, but $CC is "$($CC --version | sed 1q)".
Put a newer one first in PATH, or name it: ./configure CC=$remus_example])])
])

dnl REMUS_WHY(MODULES)
dnl MODULES (as for PKG_CHECK_MODULES) are not there: what is, in $remus_why.
AC_DEFUN([REMUS_WHY], [
	remus_why="$1"
	for remus_word in $remus_why; do
		AS_CASE([$remus_word],
			[[[a-z]]*], [
				remus_has=$($PKG_CONFIG --modversion $remus_word 2>/dev/null)
				AS_IF([test -n "$remus_has"],
					[remus_why="$remus_why; here is $remus_word $remus_has"])
			])
	done
])

dnl REMUS_NEEDS_PKG(VARIABLE, MODULES, DEBIAN, FEDORA)
dnl PKG_CHECK_MODULES, but that it goes on where they are missing, so that
dnl REMUS_NEEDS_ALL can name all of them at once.
AC_DEFUN([REMUS_NEEDS_PKG], [
	PKG_CHECK_MODULES([$1], [$2], [], [
		REMUS_WHY([$2])
		remus_missing="$remus_missing
    $remus_why"
		remus_debian="$remus_debian $3"
		remus_fedora="$remus_fedora $4"
	])
])

dnl REMUS_OPTION_PKG(OPTION, VARIABLE, MODULES, HELP, DEBIAN, FEDORA)
dnl An optional part, --with-OPTION=yes|no|check.  Sets with_OPTION to yes or
dnl no, VARIABLE_CFLAGS and VARIABLE_LIBS, defines HAVE_VARIABLE, and makes the
dnl automake conditional HAVE_VARIABLE.  An unmet `yes` is an error: a package
dnl must not come out silently smaller than it was asked to be.  OPTION_said is
dnl for the summary: yes, no, or what is missing.
AC_DEFUN([REMUS_OPTION_PKG], [
	AC_ARG_WITH([$1],
		[AS_HELP_STRING([--with-$1=yes|no|check], [$4 (default: check)])],
		[], [with_$1=check])
	$1_said=
	AS_CASE([$with_$1],
		[yes], [REMUS_NEEDS_PKG([$2], [$3], [$5], [$6])],
		[check], [PKG_CHECK_MODULES([$2], [$3], [with_$1=yes], [
			with_$1=no
			REMUS_WHY([$3])
			$1_said="no: needs $remus_why (Debian: $5; Fedora: $6)"
			remus_debian_more="$remus_debian_more $5"
			remus_fedora_more="$remus_fedora_more $6"
		])],
		[no], [],
		[AC_MSG_ERROR([--with-$1 takes yes, no or check, not "$with_$1"])])
	AS_IF([test -z "$$1_said"], [$1_said=$with_$1])
	AS_IF([test "x$with_$1" = xyes],
		[AC_DEFINE([HAVE_$2], [1], [Define to 1 if $3 is to be used.])])
	AM_CONDITIONAL([HAVE_$2], [test "x$with_$1" = xyes])
])

dnl REMUS_NEEDS_ALL
dnl The end, where something was missing.
AC_DEFUN([REMUS_NEEDS_ALL], [
	AS_IF([test -n "$remus_missing"], [
		AS_IF([test -n "$remus_debian_more"], [remus_missing="$remus_missing

  and for parts that can be left out
    Debian, Ubuntu  apt-get install$remus_debian_more
    Fedora, RHEL    dnf install$remus_fedora_more"])
		AC_MSG_ERROR([missing, or older than needed:
    Debian, Ubuntu  apt-get install$remus_debian
    Fedora, RHEL    dnf install$remus_fedora
  for$remus_missing
])
	])
])
