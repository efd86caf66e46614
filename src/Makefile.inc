# SPDX-License-Identifier: GPL-2.0-or-later
# src/Makefile.inc - the helper library, which the programs and all tests
# share.  Each folder's Makefile.inc adds its sources and its programs.

noinst_LIBRARIES += src/libremus.a
src_libremus_a_SOURCES =

# Compiled with flags of their own, and put into libremus.a: codec_xrle.c and
# page_sums.c ask the processor before they call anything in here.
# So is what includes Xen's headers, which want GNU's C.
noinst_LIBRARIES += src/libremus_avx2.a src/libremus_avx512.a src/libremus_xen.a
OTHER_OBJECTS = $(src_libremus_avx2_a_OBJECTS) $(src_libremus_avx512_a_OBJECTS) \
	$(src_libremus_xen_a_OBJECTS)
src_libremus_a_LIBADD = $(OTHER_OBJECTS)
src_libremus_a_DEPENDENCIES = $(OTHER_OBJECTS)

REMUS_LIBS = src/libremus.a $(LIBQB_LIBS) $(GNUTLS_LIBS) $(JANSSON_LIBS) \
	$(XXHASH_LIBS) $(ZSTD_LIBS) $(LIBNL_ROUTE_LIBS) $(LIBCURL_LIBS) \
	$(XENLIGHT_LIBS) $(CMAP_LIBS) -lpthread

if HAVE_SYSTEMD
nodist_systemdsystemunit_DATA = src/remusd@.service
pacemakerdropindir = $(systemdsystemunitdir)/pacemaker.service.d
nodist_pacemakerdropin_DATA = src/remus-ha.conf
endif
unitscriptdir = $(pkgdatadir)
dist_unitscript_SCRIPTS = src/remusd-unit
CLEANFILES += src/remusd@.service src/remus-ha.conf
EXTRA_DIST += src/remusd@.service.in src/example.conf
src/remusd@.service: $(top_srcdir)/src/remusd@.service.in Makefile
	@$(MKDIR_P) src
	$(AM_V_GEN)$(SED) -e 's|[@]sbindir@|$(sbindir)|g' \
		-e 's|[@]confdir@|$(confdir)|g' -e 's|[@]pkgdatadir@|$(pkgdatadir)|g' \
		'$(top_srcdir)/src/remusd@.service.in' > $@.new && mv -f $@.new $@
# The agent starts the unit without waiting for its dependencies, so Pacemaker waits for them.
src/remus-ha.conf: src/remusd@.service
	$(AM_V_GEN)grep -e '^\[Unit\]' -e '^After=' src/remusd@.service > $@.new && \
		mv -f $@.new $@
dist_doc_DATA = README src/example.conf tests/bench/RESULTS

bashcompletiondir = $(datadir)/bash-completion/completions
dist_bashcompletion_DATA = src/completion/remusctl
