/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tasks.c - the exerciser's scheduler, and its board: see bare.h. */
#include "bare.h"
#include "exerciser_board.h"

#define STACKS 0x200000
#define STACK_BYTES 0x40000
#define SAVED_BYTES 32 /* by switch_stack() */
#define TURN_NS 4000000
#define APIC 0xfee00000

enum {
	APIC_EOI = 0xb0,
	APIC_ENABLE = 0xf0,
	APIC_TIMER = 0x320,
	APIC_COUNT = 0x380,
	APIC_DIVIDE = 0x3e0
};

/* start.S */
void switch_stack(uint32_t *other);
void await_interrupt(void);
void exercise(void);

static struct task {
	driver_fn *driver;
	uint32_t device, stack;
	const char *function;
} task[EXERCISER_TASKS];
uint32_t reboot_blockers;
static uint32_t current;
static struct exerciser_board *board;

static void put_name(char *to, const char *name)
{
	for (size_t i = 0; i < EXERCISER_NAME_BYTES - 1; i++)
		name += (to[i] = *name) != '\0';
}

static void run_task(void)
{
	for (;;) {
		task[current].driver(task[current].device);
		round_done(NULL);
		rest(1);
	}
}

void task_add(const char *name, driver_fn *driver, uint32_t device)
{
	uint32_t n = board->tasks, top = STACKS + (n + 1) * STACK_BYTES - 8;

	CHECK(n < EXERCISER_TASKS);
	AT(32, top) = (uint32_t)(uintptr_t)run_task;
	task[n] = (struct task){ driver, device, top - SAVED_BYTES, NULL };
	put_name(board->task[n].name, name);
	board->tasks++;
}

void task_wait(const char *function, uint32_t line)
{
	if (task[current].function != function)
		put_name(board->task[current].function, function);
	task[current].function = function;
	board->task[current].line = line;
	switch_stack(&task[current].stack);
}

void task_step(void)
{
	board->task[current].steps++;
}

void task_fail(const char *function, uint32_t line)
{
	for (;;) {
		task_wait(function, line);
		board->task[current].failed = 1;
	}
}

void task_command(uint32_t command)
{
	board->task[current].command = command;
}

void rest(uint32_t turns)
{
	while (turns-- > 0)
		AWAIT(true);
}

void round_done(const char *kind)
{
	char name[EXERCISER_NAME_BYTES] = "";
	uint32_t i = 0;

	put_name(name, kind != NULL ? kind : board->task[current].name);
	while (i < board->kinds && !equal(board->kind[i].name, name, sizeof(name)))
		i++;
	CHECK(i < EXERCISER_KINDS);
	put_name(board->kind[i].name, name);
	board->kind[i].rounds++;
	board->kinds += i == board->kinds;
}

void exercise(void)
{
	board = pointer_to(EXERCISER_BOARD);
	memset(&board->tasks, 0, sizeof(*board) - sizeof(board->boots));
	AT(8, EXERCISER_REBOOT) = 0;
	OUT(8, 0x21, 0xff); /* the PIC */
	AT(32, APIC + APIC_ENABLE) = 0x1ff;
	AT(32, APIC + APIC_DIVIDE) = 0xb;
	AT(32, APIC + APIC_TIMER) = 32;
	pci_add_tasks();
	platform_add_tasks();
	tpm_add_task();
	board->boots++;
	for (;;) {
		for (current = 0; current < board->tasks; current++)
			switch_stack(&task[current].stack);
		if (AT(8, EXERCISER_REBOOT) != 0 && reboot_blockers == 0)
			OUT(8, 0xcf9, 6);
		AT(32, APIC + APIC_COUNT) = 1 + random_below(TURN_NS);
		await_interrupt();
		AT(32, APIC + APIC_EOI) = 0;
	}
}
