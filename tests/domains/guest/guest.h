/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * guest.h - a guest that tells what it sees, and sends and counts frames on request.
 *
 * It boots from its first disk under a BIOS or UEFI, has no operating system, and sleeps between
 * the ticks of a timer.  It runs at any address, so no initialised variable may hold a pointer.
 * probe.py is its counterpart.
 */
#ifndef DOMAINS_GUEST_H
#define DOMAINS_GUEST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#pragma GCC visibility push(hidden)

#define AT(type, address) (*(volatile __typeof__(type) *)(uintptr_t)(address))
#define BARRIER() __asm__ volatile("" ::: "memory")
#define FRAME_BYTES 2048
#define RING 256

/* ---- machine.c ---- */

void *memcpy(void *to, const void *from, size_t bytes);
void *memset(void *to, int byte, size_t bytes);
int memcmp(const void *a, const void *b, size_t bytes);
uint32_t port_in(uint16_t port, int bytes);
void port_out(uint16_t port, int bytes, uint32_t value);
/* A device is bus << 8 | slot << 3 | function. */
uint32_t pci_read(unsigned int device, unsigned int offset);
void pci_write(unsigned int device, unsigned int offset, uint32_t value);
uint64_t pci_bar(unsigned int device, unsigned int bar);
/* The next device that exists, or -1.  Begin with -1. */
int pci_next(int device);
void machine_start(void);
/* Returns at the next tick, unless the power button was pressed. */
void machine_sleep(void);
void machine_reboot(void);

/* ---- report.c: lines of KEY=VALUE ---- */

extern char report[16384];
extern size_t report_bytes;

/* %s is a string; %N, for a digit N, is an unsigned int in N hexadecimal digits. */
void say(const char *format, ...);
void report_smbios(const uint8_t *entry_point);
/* Ends the part that is known since the boot. */
void report_booted(void);
/* Replaces all that follows that part. */
void report_again(void);

/* ---- nic.c ---- */

struct virtqueue {
	struct {
		uint64_t address;
		uint32_t bytes;
		uint16_t flags, next;
	} descriptor[RING];
	volatile uint16_t available[RING + 4];
	volatile struct {
		uint16_t flags, index;
		uint32_t element[RING][2];
	} used;
	uint64_t doorbell;
	uint16_t size, number, taken;
} __attribute__((aligned(16)));

struct e1000_descriptor {
	uint64_t address;
	uint16_t bytes;
	uint8_t offset, command, status, unused[3];
};

struct nic {
	enum { VIRTIO, E1000, RTL8139 } model;
	uint64_t base;
	uint8_t mac[6];
	uint32_t features[2];
	unsigned int rx_at, tx_at;
	struct virtqueue queue[3];
	volatile struct e1000_descriptor rx[RING] __attribute__((aligned(128))), tx[8];
	uint8_t in[RING][FRAME_BYTES], out[FRAME_BYTES];
};

/* false: the device is no NIC that has a driver here. */
bool nic_start(struct nic *n, unsigned int device);
/* Programs the receive filter as Linux does.  `further` may be NULL, and `vlan` 0. */
void nic_filter(struct nic *n, const uint8_t *mac, const uint8_t *further, unsigned int vlan);
void nic_send(struct nic *n, const void *frame, size_t bytes);
/* The length of the next frame, or 0. */
size_t nic_receive(struct nic *n, uint8_t frame[FRAME_BYTES]);

/* ---- firmware.c, entered from start.S ---- */

struct bios_disk { /* two of them at 0x7000 */
	uint8_t geometry[16];
	uint64_t sectors;
	uint8_t unused[488];
	char label[512];
};

void bios_main(void);
void uefi_main(void *image, uintptr_t *system);

/* ---- serve.c ---- */

void serve(void);

#endif
