# SPDX-License-Identifier: GPL-2.0-or-later
# tests/metrics/Makefile.inc - what Prometheus and a browser get.

METRICS_TESTS = \
	tests/metrics/test_metrics_text \
	tests/metrics/test_report \
	tests/metrics/test_vm_history \
	tests/metrics/test_vm_notify
if HAVE_CMOCKA
check_PROGRAMS += $(METRICS_TESTS)
TESTS += $(METRICS_TESTS)
endif

tests_metrics_test_metrics_text_SOURCES = tests/metrics/test_metrics_text.c
tests_metrics_test_metrics_text_LDADD = $(METRICS_LIBS) $(CMOCKA_LIBS)

tests_metrics_test_report_SOURCES = tests/metrics/test_report.c
tests_metrics_test_report_LDADD = $(METRICS_LIBS) $(CMOCKA_LIBS)

tests_metrics_test_vm_history_SOURCES = tests/metrics/test_vm_history.c
tests_metrics_test_vm_history_LDADD = $(REMUS_LIBS) $(CMOCKA_LIBS)

tests_metrics_test_vm_notify_SOURCES = tests/metrics/test_vm_notify.c
tests_metrics_test_vm_notify_LDADD = $(REMUS_LIBS) $(CMOCKA_LIBS)

METRICS_SH = \
	tests/metrics/test_alert.sh \
	tests/metrics/test_incidents.sh \
	tests/metrics/test_log.sh \
	tests/metrics/test_metrics.sh \
	tests/metrics/test_prometheus.sh
TESTS += $(METRICS_SH)
EXTRA_DIST += $(METRICS_SH) tests/metrics/rules_test.yml
