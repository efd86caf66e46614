# SPDX-License-Identifier: GPL-2.0-or-later
# src/libvirt/Makefile.inc - remus-libvirt, which shows guests as libvirt domains.

noinst_LIBRARIES += src/libvirt/libview.a
src_libvirt_libview_a_SOURCES = \
	src/libvirt/view_console.c \
	src/libvirt/view_console.h \
	src/libvirt/view_display.c \
	src/libvirt/view_display.h \
	src/libvirt/view_follow.c \
	src/libvirt/view_follow.h \
	src/libvirt/view_guest.c \
	src/libvirt/view_guest.h \
	src/libvirt/view_qmp.c \
	src/libvirt/view_qmp.h \
	src/libvirt/view_server.c \
	src/libvirt/view_server.h \
	src/libvirt/view_socket.c \
	src/libvirt/view_socket.h \
	src/libvirt/view_standin.c \
	src/libvirt/view_standin.h \
	src/libvirt/view_stats.c \
	src/libvirt/view_stats.h \
	src/libvirt/view_virsh.c \
	src/libvirt/view_virsh.h \
	src/libvirt/view_xml.c \
	src/libvirt/view_xml.h

sbin_PROGRAMS += src/remus-libvirt
src_remus_libvirt_SOURCES = src/libvirt/main.c
src_remus_libvirt_LDADD = src/libvirt/libview.a $(REMUS_LIBS)

if HAVE_SYSTEMD
nodist_systemdsystemunit_DATA += src/libvirt/remus-libvirt.service
endif
CLEANFILES += src/libvirt/remus-libvirt.service
EXTRA_DIST += src/libvirt/remus-libvirt.service.in
src/libvirt/remus-libvirt.service: $(top_srcdir)/src/libvirt/remus-libvirt.service.in Makefile
	@$(MKDIR_P) src/libvirt
	$(AM_V_GEN)$(SED) -e 's|[@]sbindir@|$(sbindir)|g' \
		'$(top_srcdir)/src/libvirt/remus-libvirt.service.in' > $@.new && mv -f $@.new $@
