# SPDX-License-Identifier: GPL-2.0-or-later
# src/service/Makefile.inc - remus-node.

sbin_PROGRAMS += src/remus-node
src_remus_node_SOURCES = \
	src/service/operations.c \
	src/service/operations.h \
	src/service/serve.c
src_remus_node_LDADD = $(INSPECT_LIBS)

if HAVE_SYSTEMD
nodist_systemdsystemunit_DATA += src/service/remus-node.service
endif
CLEANFILES += src/service/remus-node.service
EXTRA_DIST += src/service/remus-node.service.in
src/service/remus-node.service: $(top_srcdir)/src/service/remus-node.service.in Makefile
	@$(MKDIR_P) src/service
	$(AM_V_GEN)$(SED) -e 's|[@]sbindir@|$(sbindir)|g' -e 's|[@]confdir@|$(confdir)|g' \
		'$(top_srcdir)/src/service/remus-node.service.in' > $@.new && mv -f $@.new $@
