/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qualify_devices.h"

#include <errno.h>
#include <fcntl.h>
#include <time.h>
#include <unistd.h>

#include "qualify/exerciser/exerciser_board.h"
#include "qualify_site.h"
#include "util.h"

#define STEPS 4
#define DISK "disk = " QUALIFY_PLACE

/* The NIC has no bridge, so no other VM and no client can notice it. */
const char qualify_devices_config[] =
	"memory = " EXERCISER_MEMORY "\ncpus = 2\nsource = here\noutput_timeout = 0\n"
	"nic = remus-qualify offload=on\nguest_agent = on\n"
	"qemu_arg = -device pcie-root-port,id=pci.1,bus=pcie.0,addr=0x10,chassis=1\n"
	"qemu_arg = -device virtio-rng-pci -device virtio-balloon-pci -device virtio-tablet-pci\n"
	"qemu_arg = -device qemu-xhci -device usb-tablet -device i6300esb -device vmgenid\n"
	/* clang-format off */
	DISK "/virtio at=01:00.0\n"
	DISK "/scsi bus=scsi\n"
	DISK "/sata bus=sata\n"
	DISK "/cd readonly bus=scsi\n"
	DISK "/cd readonly bus=sata\n";
/* clang-format on */

static int make_disk(const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600), rc = 0;
	uint8_t sector[2048];

	if (fd < 0)
		return -errno;
	for (size_t i = 0; rc == 0 && i < EXERCISER_DISK_BYTES / sizeof(sector); i++)
		rc = write_fully(fd, memset(sector, (uint8_t)i, sizeof(sector)), sizeof(sector));
	close(fd);
	return rc;
}

int qualify_devices_make_disks(void)
{
	static const char *const paths[] = { QUALIFY_PLACE "/virtio", QUALIFY_PLACE "/scsi",
					     QUALIFY_PLACE "/sata", QUALIFY_PLACE "/cd" };
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < ARRAY_LEN(paths); i++)
		rc = make_disk(paths[i]);
	return rc;
}

/* -EAGAIN: not yet. */
static int judge(const struct exerciser_board *from, const struct exerciser_board *now, char *err,
		 size_t err_bytes)
{
	int rc = 0;

	if (now->boots != 1)
		return set_err(err, err_bytes, now->boots == 0 ? -EAGAIN : -EIO,
			       "the guest has booted %u times", now->boots);
	for (size_t i = 0; rc != -EIO && i < min_u64(now->tasks, EXERCISER_TASKS); i++) {
		const struct exerciser_task *t = &now->task[i];

		if (t->failed || t->steps - from->task[i].steps < STEPS)
			rc = set_err(err, err_bytes, t->failed ? -EIO : -EAGAIN,
				     "%.32s %s at command %#x (%.32s, line %u)", t->name,
				     t->failed ? "has failed" : "hangs", t->command, t->function,
				     t->line);
	}
	return rc;
}

int qualify_devices_watch(int fd, uint64_t end_ns, char *err, size_t err_bytes)
{
	struct exerciser_board board[2];

	for (size_t i = 0;; i = 1) {
		int rc;

		if (pread(fd, &board[i], sizeof(board[i]), EXERCISER_BOARD) != sizeof(board[i]))
			return set_err(err, err_bytes, -EIO, "cannot read the guest's memory");
		rc = judge(&board[0], &board[i], err, err_bytes);
		if (rc != -EAGAIN || now_mono_ns() >= end_ns)
			return rc;
		nanosleep(&(struct timespec){ .tv_nsec = 10 * NS_PER_MS }, NULL);
	}
}
