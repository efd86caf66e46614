/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "operations.h"

#include "archive/disk_traits.h"
#include "archive/disk_verify.h"
#include "archive/last_inquiry.h"
#include "archive/remote_disks.h"
#include "archive/restore/restore.h"
#include "archive/schedule/schedule.h"
#include "change/new_disks.h"
#include "change/node_remove.h"
#include "change/reconcile/reconcile.h"
#include "inspect/lookout/lookout.h"
#include "inspect/overview/overview.h"
#include "node/node_basics.h"
#include "node/node_key.h"
#include "node/node_prepare.h"
#include "node/remote/libvirt_domains.h"
#include "node/remote/remote.h"

const struct node_operation *const node_operations[] = {
	&node_op_lock,		&node_op_read,	       &node_op_prepare,
	&node_op_check,		&node_op_images,       &node_op_commit,
	&node_op_forget,	&node_op_remusd,       &node_op_remove,
	&node_op_key,		&node_op_witness,      &node_op_console,
	&node_op_history,	&node_op_ticket,       &node_op_verify,
	&node_op_schedule,	&node_op_source_begin, &node_op_source_open,
	&node_op_source_data,	&node_op_source_read,  &node_op_source_done,
	&node_op_source_end,	&node_op_restore_file, &node_op_restore_put,
	&node_op_restore_close, &node_op_restore_run,  &node_op_disk_numbers,
	&node_op_disks_at_rest, &node_op_address,      &node_op_alerts,
	&node_op_outage,	&node_op_witness_key,  &node_op_reconcile,
	&node_op_port,		&node_op_domains,      &node_op_libvirt,
	&node_op_host,		&node_op_overview,     &node_op_memory,
	&node_op_file,		&node_op_file_write,   nullptr,
};
