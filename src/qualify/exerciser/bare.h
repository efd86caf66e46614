/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * bare.h - what the exerciser's drivers have in the place of an operating system.
 *
 * Each driver is a task.  Tasks take turns where they wait, so a checkpoint finds all of them in the
 * middle of a command.  Addresses are physical, so a device can use buffers on a task's stack.
 */
#ifndef REMUS_BARE_H
#define REMUS_BARE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define ALIGNED(bytes) __attribute__((aligned(bytes)))
#define BARRIER() __asm__ volatile("" ::: "memory")

/* Neither lets the compiler assume anything about the memory. */
uint32_t address_of(const volatile void *p);
void *pointer_to(uint32_t address);
#define AT(bits, address) (*(volatile uint##bits##_t *)pointer_to(address))

#define OUT(bits, port, value)                                                              \
	__asm__ volatile("out %0, %1" ::"a"((uint##bits##_t)(value)), "d"((uint16_t)(port)) \
			 : "memory")
uint8_t in8(uint32_t port);
uint16_t in16(uint32_t port);
uint32_t in32(uint32_t port);
#define IN(bits, port) in##bits(port)

void *memset(void *to, int byte, size_t bytes);
void *memcpy(void *to, const void *from, size_t bytes);
bool equal(const void *a, const void *b, size_t bytes);
void put_big(uint8_t *to, uint32_t value, unsigned int bytes);
uint32_t get_big(const uint8_t *from, unsigned int bytes);
uint32_t random_below(uint32_t limit);

/* ---- tasks.c ---- */

/* A driver makes one round, which begins with a reset if the device has one.  It is called for ever. */
typedef void driver_fn(uint32_t device);

void task_add(const char *name, driver_fn *driver, uint32_t device);
void task_wait(const char *function, uint32_t line);
void task_step(void);
_Noreturn void task_fail(const char *function, uint32_t line);
/* For the report of a failure. */
void task_command(uint32_t command);
/* No reboot begins while this is above 0. */
extern uint32_t reboot_blockers;
void rest(uint32_t turns);
/* NULL: the task's own name. */
void round_done(const char *kind);

#define AWAIT(condition)                               \
	do {                                           \
		do                                     \
			task_wait(__func__, __LINE__); \
		while (!(condition));                  \
		task_step();                           \
	} while (0)
#define CHECK(condition) ((condition) ? (void)0 : task_fail(__func__, __LINE__))

/* ---- pci.c: a device is its bus, slot and function, in 16 bits ---- */

void pci_add_tasks(void);
uint32_t pci_read(uint32_t device, uint32_t at);
void pci_write(uint32_t device, uint32_t at, uint32_t value);
uint32_t pci_bar(uint32_t device, uint32_t bar);
/* The offset of the first capability whose first word matches; 0: none. */
uint32_t pci_capability(uint32_t device, uint32_t mask, uint32_t word);

/* ---- the drivers ---- */

driver_fn drive_virtio_blk, drive_virtio_scsi, drive_virtio_net, drive_virtio_rng,
	drive_virtio_balloon, drive_virtio_serial, drive_virtio_input, drive_virtio_gpu, drive_vga,
	drive_e1000, drive_rtl8139, drive_uhci, drive_ehci, drive_xhci, drive_i6300esb,
	drive_pvpanic_pci, drive_tco, drive_smbus;
void ahci_add_tasks(uint32_t device);
void ide_add_tasks(uint32_t device);
void ehci_claim_ports(uint32_t device);
void platform_add_tasks(void);
void tpm_add_task(void);

#endif
