/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Frames that follow a guest to its new host wait there until it runs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "frame_queue.h"
#include "vm_input.h"
#include "vm_internal.h"

static size_t given_bytes;

static void give(struct gate *g, const uint8_t *nic, const void *frame, size_t len)
{
	(void)g;
	assert_ptr_equal(frame, nic + MAC_BYTES);
	given_bytes += len;
}

static void the_longest_frame_waits_too(void **state)
{
	static const struct gate_ops ops = { .give = give };
	static const uint8_t payload[MAC_BYTES + FRAME_BYTES_MAX];
	static struct vm vm = { .phase = VM_BACKUP, .env.gops = &ops };
	struct frame_queue *queue = NULL;

	(void)state;
	vm_input_take(&vm, &queue, payload, sizeof(payload));
	assert_int_equal(given_bytes, 0);
	vm_input_deliver(&vm, queue);
	assert_int_equal(given_bytes, FRAME_BYTES_MAX);
	frame_queue_free(queue);
}

int main(void)
{
	static const struct CMUnitTest tests[] = { cmocka_unit_test(the_longest_frame_waits_too) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
