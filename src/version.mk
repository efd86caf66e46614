# SPDX-License-Identifier: GPL-2.0-or-later
# src/version.mk - the commit in the version (src/lib/version.h, src/version-suffix).

VERSION_SUFFIX = $(SHELL) '$(top_srcdir)/src/version-suffix' '$(top_srcdir)'
EXTRA_DIST += src/version-suffix
CLEANFILES += src/lib/version.c

# Every make asks for the commit, and writes the file only when its text changes.
src/lib/version.c: always
	@suffix=$$($(VERSION_SUFFIX)) || exit; \
	case $$suffix in *[!0-9A-Za-z.+~]*) \
		echo "invalid version suffix '$$suffix': correct or remove $(top_srcdir)/.commit" >&2; \
		exit 1 ;; \
	esac; \
	text=$$(printf '%s\n' '/* Written by make: see src/version.mk. */' \
		'#include "version.h"' '' \
		"const char remus_version[] = \"$(VERSION)$$suffix\";" \
		'_Static_assert(sizeof(remus_version) <= VERSION_MAX + 1, "the version is too long");'); \
	test "$$text" = "$$(cat $@ 2>/dev/null)" || \
		{ $(MKDIR_P) src/lib && printf '%s\n' "$$text" >$@.new && mv -f $@.new $@; }
always:
.PHONY: always

dist-hook:
	$(VERSION_SUFFIX) >'$(distdir)/.commit'
