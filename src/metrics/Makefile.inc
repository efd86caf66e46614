# SPDX-License-Identifier: GPL-2.0-or-later
# src/metrics/Makefile.inc - a machine's figures, for Prometheus and as a page.

noinst_LIBRARIES += src/metrics/libmetrics.a
src_metrics_libmetrics_a_SOURCES = \
	src/metrics/metrics_ask.c \
	src/metrics/metrics_ask.h \
	src/metrics/metrics_http.c \
	src/metrics/metrics_http.h \
	src/metrics/metrics_text.c \
	src/metrics/metrics_text.h \
	src/metrics/report.h \
	src/metrics/report_chart.c \
	src/metrics/report_data.c \
	src/metrics/report_json.c \
	src/metrics/report_merge.c \
	src/metrics/report_page.c \
	src/metrics/report_words.c
src_metrics_libmetrics_a_CFLAGS = $(AM_CFLAGS) $(LIBMICROHTTPD_CFLAGS)
METRICS_LIBS = src/metrics/libmetrics.a $(LIBMICROHTTPD_LIBS) $(ARCHIVE_LIBS) -lm

if HAVE_SYSTEMD
nodist_systemdsystemunit_DATA += src/metrics/remus-metrics.service
endif
CLEANFILES += src/metrics/remus-metrics.service
EXTRA_DIST += src/metrics/remus-metrics.service.in
src/metrics/remus-metrics.service: $(top_srcdir)/src/metrics/remus-metrics.service.in Makefile
	@$(MKDIR_P) src/metrics
	$(AM_V_GEN)$(SED) -e 's|[@]sbindir@|$(sbindir)|g' \
		'$(top_srcdir)/src/metrics/remus-metrics.service.in' > $@.new && mv -f $@.new $@

# For Prometheus and Grafana.
dist_pkgdata_DATA = \
	src/metrics/grafana-dashboard.json \
	src/metrics/prometheus-rules.yml
