# SPDX-License-Identifier: GPL-2.0-or-later
# src/config/Makefile.inc - the reader of remus.conf(5).

src_libremus_a_SOURCES += \
	src/config/archive_plan.c \
	src/config/archive_plan.h \
	src/config/config_names.c \
	src/config/config_names.h \
	src/config/corosync_cmap.c \
	src/config/corosync_nodes.c \
	src/config/corosync_nodes.h \
	src/config/cluster_key.c \
	src/config/cluster_key.h \
	src/config/vnc_password.c \
	src/config/vnc_password.h \
	src/config/pacemaker_tools.h \
	src/config/witness_list.c \
	src/config/witness_list.h \
	src/config/guest_vifs.h \
	src/config/key_file.c \
	src/config/key_file.h \
	src/config/qemu_args.c \
	src/config/qemu_args.h \
	src/config/recover_policy.c \
	src/config/recover_policy.h \
	src/config/vm_config.c \
	src/config/vm_config.h \
	src/config/vm_config_check.c \
	src/config/vm_config_devices.c \
	src/config/vm_config_diff.c \
	src/config/vm_config_diff.h \
	src/config/vm_config_disks.c \
	src/config/vm_config_guest_agent.c \
	src/config/vm_config_hotplug.c \
	src/config/vm_config_hotplug.h \
	src/config/vm_config_limits.c \
	src/config/vm_config_limits.h \
	src/config/vm_config_keys.c \
	src/config/vm_config_kinds.c \
	src/config/vm_config_load.c \
	src/config/vm_config_names.c \
	src/config/vm_config_nics.c \
	src/config/vm_config_nodes.c \
	src/config/vm_config_onboard.c \
	src/config/vm_config_parse.h \
	src/config/vm_config_verify.c \
	src/config/syntax/config_amount.c \
	src/config/syntax/config_file.c \
	src/config/syntax/config_file.h \
	src/config/syntax/config_lines.c \
	src/config/syntax/config_lines.h \
	src/config/syntax/config_quote.c \
	src/config/syntax/config_quote.h \
	src/config/syntax/config_text.c \
	src/config/syntax/config_text.h \
	src/config/syntax/config_value.c \
	src/config/syntax/config_value.h
