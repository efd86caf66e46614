/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_synic.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>

#include "page.h"
#include "qemu_stream.h"

#define PAGES_MAX 512u /* of 256 vCPUs */

struct qemu_synic {
	struct rpc *rpc;
	pid_t qemu;
	unsigned int pages, found;
	int rc;
	char name[PAGES_MAX][QEMU_BLOCK_NAME_BYTES];
	struct iovec there[PAGES_MAX];
	uint8_t content[];
};

void qemu_synic_add_page(struct qemu_synic *s, uint64_t address)
{
	s->there[s->found++] = (struct iovec){ (void *)(uintptr_t)address, REMUS_PAGE_SIZE };
	if (s->found == s->pages)
		s->rc = 0;
	qemu_synic_read(s);
}

static void on_found(void *ctx, int rc, uint64_t address)
{
	struct qemu_synic *s = ctx;

	if (rc == 0)
		qemu_synic_add_page(s, address);
	if (rc == 0 && s->found < s->pages)
		rc = rpc_post(s->rpc, RPC_SYNIC_PAGE, s->found);
	if (rc < 0)
		s->rc = rc;
}

int qemu_synic_new(struct qemu_synic **out, pid_t qemu, unsigned int cpus)
{
	unsigned int pages = 2 * cpus;
	struct qemu_synic *s;

	if (pages == 0 || pages > PAGES_MAX)
		return -EINVAL;
	s = calloc(1, sizeof(*s) + (size_t)pages * REMUS_PAGE_SIZE);
	if (s == NULL)
		return -ENOMEM;
	s->qemu = qemu;
	s->pages = pages;
	s->rc = -EINPROGRESS;
	for (unsigned int i = 0; i < pages; i++)
		rpc_synic_name(s->name[i], sizeof(s->name[i]), i);
	*out = s;
	return 0;
}

int qemu_synic_find(struct qemu_synic **out, struct rpc *rpc, pid_t qemu, unsigned int cpus)
{
	struct qemu_synic *s;
	int rc = qemu_synic_new(&s, qemu, cpus);

	if (rc < 0)
		return rc;
	s->rpc = rpc;
	rc = rpc_post(rpc, RPC_SYNIC_PAGE, 0);
	if (rc < 0) {
		free(s);
		return rc;
	}
	rpc_listen(rpc, RPC_SYNIC_PAGE, on_found, s);
	*out = s;
	return 0;
}

void qemu_synic_free(struct qemu_synic *s)
{
	free(s);
}

unsigned int qemu_synic_cpus(const struct qemu_synic *s)
{
	return s != NULL && (s->rc == 0 || s->rc == -EINPROGRESS) ? s->pages / 2 : 0;
}

int qemu_synic_status(const struct qemu_synic *s)
{
	return s == NULL ? 0 : s->rc;
}

void qemu_synic_read(struct qemu_synic *s)
{
	struct iovec here;
	ssize_t n;

	if (s == NULL || s->rc != 0)
		return;
	here = (struct iovec){ s->content, (size_t)s->pages * REMUS_PAGE_SIZE };
	n = process_vm_readv(s->qemu, &here, 1, s->there, s->pages, 0);
	if (n != (ssize_t)here.iov_len)
		s->rc = n < 0 ? -errno : -EFAULT;
}

size_t qemu_synic_room(const struct qemu_synic *s)
{
	return s == NULL ? 0 : QEMU_PAGES_ROOM(s->pages);
}

size_t qemu_synic_put(const struct qemu_synic *s, uint8_t *state, size_t bytes)
{
	uint8_t *page[PAGES_MAX];

	if (s == NULL || s->rc != 0)
		return bytes;
	bytes = qemu_stream_add_pages(state, bytes, s->name, s->pages, page);
	for (unsigned int i = 0; i < s->pages; i++)
		memcpy(page[i], s->content + (size_t)i * REMUS_PAGE_SIZE, REMUS_PAGE_SIZE);
	return bytes;
}
