# SPDX-License-Identifier: GPL-2.0-or-later
# src/ctl/Makefile.inc - remusctl: options, help and printing.

sbin_PROGRAMS += src/remusctl
src_remusctl_SOURCES = \
	src/ctl/remusctl.c \
	src/ctl/remusctl.h \
	src/ctl/remusctl_adopt.c \
	src/ctl/remusctl_alert.c \
	src/ctl/remusctl_apply.c \
	src/ctl/remusctl_archive.c \
	src/ctl/remusctl_change.c \
	src/ctl/remusctl_check.c \
	src/ctl/remusctl_cluster.c \
	src/ctl/remusctl_commands.c \
	src/ctl/remusctl_console.c \
	src/ctl/remusctl_do.c \
	src/ctl/remusctl_doctor.c \
	src/ctl/remusctl_estimate.c \
	src/ctl/remusctl_help.c \
	src/ctl/remusctl_import.c \
	src/ctl/remusctl_metrics.c \
	src/ctl/remusctl_models.c \
	src/ctl/remusctl_print.c \
	src/ctl/remusctl_qualify.c \
	src/ctl/remusctl_reload.c \
	src/ctl/remusctl_report.c \
	src/ctl/remusctl_resize.c \
	src/ctl/remusctl_screen.c \
	src/ctl/remusctl_serve.c \
	src/ctl/remusctl_site.c \
	src/ctl/remusctl_shell.c \
	src/ctl/remusctl_verify.c \
	src/ctl/remusctl_where.c \
	src/ctl/show/remusctl_list.c \
	src/ctl/show/remusctl_overview.c \
	src/ctl/show/remusctl_progress.c \
	src/ctl/show/remusctl_recoveries.c \
	src/ctl/show/remusctl_status.c \
	src/ctl/show/remusctl_table.c \
	src/ctl/show/remusctl_top.c \
	src/ctl/show/status_cluster.c
src_remusctl_LDADD = src/qualify/libqualify.a $(IMPORT_LIBS) $(METRICS_LIBS)
