/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * log_preload.c - in libremus-track.so: the hypervisor's log of dirty pages, for remusd (log_wire.h).
 *
 *   KVM's vCPUs (log_kvm.h) ---- main memory ---------------------------.
 *           | other blocks                                              v
 *   devices, TCG --> QEMU's bitmap (log_qemu.h) --> `taken` --> remusd's bitmap
 *
 * TCG logs a write only while the page's entry in the vCPU's TLB says so.  Bits wait in `taken`
 * until all TLBs are reset.  A running vCPU does that itself: it may be between logging a page and
 * opening its entry (notdirty_write() in accel/tcg/cputlb.c).
 *
 * All but log_ioctl() and on_written() runs under QEMU's big lock.
 */
#include "log_preload.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "clock_preload.h"
#include "log_kvm.h"
#include "log_qemu.h"
#include "pause/short_pause.h"
#include "rpc_preload.h"

/* Between pauses, QEMU's bitmap is read at most once in a millisecond for each 8 GB. */
#define SCAN_PAGES_A_NS 2
/* A part of the main memory has no slot, behind VGA and ROMs.  At least a quarter has one. */
#define COVERED_PART 4

typedef void (*on_cpu_fn)(void *cpu, void *data);

IMPORTED bool tcg_allowed;
IMPORTED bool runstate_is_running(void);
IMPORTED void *qemu_add_vm_change_state_handler(void (*fn)(void *, bool, int), void *opaque);
IMPORTED void async_run_on_cpu(void *cpu, on_cpu_fn fn, void *data);
IMPORTED void tlb_reset_dirty(void *cpu, uintptr_t host, uintptr_t bytes);
IMPORTED unsigned int g_timeout_add(unsigned int ms, int (*fn)(void *), void *data); /* GLib's */

static struct log_kvm kvm;
static struct log_block block[LOG_PARTS];
static struct log_bits taken, shared;
static bool proven, begun;
static unsigned int resets_due; /* of TLBs */
static uint64_t scanned_ns;

/* NULL: remusd wants no log. */
static struct log_share *share(void)
{
	const struct rpc_page *page = rpc_shared_page();
	struct log_share *s = page != NULL && page->bulk_bytes != 0 ? rpc_shared_bulk() : NULL;

	return s != NULL && s->wanted != LOG_NONE ? s : NULL;
}

/* ---- KVM ---- */

static int kernel(int fd, unsigned long request, void *arg)
{
	return (int)syscall(SYS_ioctl, fd, request, arg);
}

static void on_written(uint8_t *page)
{
	uint64_t gfn = ((uintptr_t)page - (uintptr_t)kvm.main) / LOG_PAGE_BYTES;

	if (proven && gfn < block[LOG_MAIN].pages)
		log_bits_set(&shared, (size_t)(gfn / 64), UINT64_C(1) << gfn % 64);
	else
		log_qemu_mark(page);
}

int log_ioctl(int fd, unsigned long request, void *arg)
{
	if (kvm.kernel == NULL && (uint32_t)request == KVM_CREATE_VM && share() != NULL &&
	    log_qemu_exported()) {
		pthread_mutex_init(&kvm.lock, NULL);
		kvm.want_rings = share()->wanted == LOG_RINGS;
		kvm.written = on_written;
		kvm.kernel = kernel;
	}
	return kvm.kernel != NULL ? log_kvm_ioctl(&kvm, fd, request, arg) :
				    kernel(fd, request, arg);
}

/* ---- collections ---- */

static void share_word(__attribute__((unused)) void *ctx, size_t word, uint64_t bits)
{
	log_bits_set(&shared, word, bits);
}

static void publish(void)
{
	log_bits_take(&taken, share_word, NULL);
}

static void reset_tlb(void *cpu, __attribute__((unused)) void *data)
{
	tlb_reset_dirty(cpu, 0, UINTPTR_MAX);
}

static void reset_tlb_and_publish(void *cpu, void *data)
{
	reset_tlb(cpu, data);
	if (--resets_due == 0)
		publish();
}

static int collect_kvm(void)
{
	int rc = tcg_allowed ? 0 : log_kvm_collect(&kvm);

	if (rc > 0 || !begun)
		atomic_store(&share()->everything, 1);
	begun = true;
	if (rc < 0)
		return rc;
	return log_qemu_runs() ? 0 : -ESTALE;
}

/* True: TLBs have to be reset. */
static bool scan(void)
{
	bool any = false;

	for (int i = 0; i < LOG_PARTS; i++)
		any |= log_qemu_take(&block[i], &taken);
	scanned_ns = clock_page_now_ns();
	return any && tcg_allowed;
}

static void publish_after_resets(void)
{
	void *cpu;

	for (int i = 0; (cpu = qemu_get_cpu(i)) != NULL; i++, resets_due++)
		async_run_on_cpu(cpu, reset_tlb_and_publish, NULL);
}

static int collect_some(__attribute__((unused)) uint64_t *value)
{
	int rc = proven ? collect_kvm() : -EOPNOTSUPP;

	if (rc < 0 || resets_due != 0 ||
	    (clock_page_now_ns() - scanned_ns) * SCAN_PAGES_A_NS < block[LOG_MAIN].pages)
		return rc;
	if (scan())
		publish_after_resets();
	else
		publish();
	return 0;
}

/* 0 or -errno; -EINPROGRESS: the vCPUs run, and the last of them will publish. */
static int collect_all(void)
{
	int rc = proven ? collect_kvm() : -EOPNOTSUPP;
	bool reset;
	void *cpu;

	if (rc < 0)
		return rc;
	log_devices_mark(block);
	reset = scan() || resets_due != 0;
	if (reset && runstate_is_running() && !short_pause_lasts()) {
		publish_after_resets();
		return -EINPROGRESS;
	}
	for (int i = 0; reset && (cpu = qemu_get_cpu(i)) != NULL; i++)
		reset_tlb(cpu, NULL);
	publish();
	return 0;
}

static int serve_all(__attribute__((unused)) uint64_t *value)
{
	static int rc;

	if (rc != -EINPROGRESS)
		rc = collect_all();
	else if (resets_due == 0)
		rc = 0;
	return rc == -EINPROGRESS ? rpc_await_vcpus() : rc;
}

static int end(__attribute__((unused)) uint64_t *value)
{
	if (begun && !tcg_allowed)
		log_kvm_rest(&kvm);
	begun = false;
	return 0;
}

void log_guest_stopped(void)
{
	if (begun)
		atomic_store(&share()->complete, collect_all() == 0);
}

void log_guest_runs(void)
{
	if (proven)
		atomic_store(&share()->complete, 0);
}

static void on_state(__attribute__((unused)) void *opaque, __attribute__((unused)) bool running,
		     __attribute__((unused)) int state)
{
	log_guest_runs();
}

/* ---- QEMU's start ---- */

static const char *prove_kvm(void)
{
	if (kvm.kernel == NULL || log_kvm_covered(&kvm) < kvm.main_bytes / COVERED_PART)
		return "libremus-track.so does not see QEMU's calls of KVM";
	return log_kvm_prove(&kvm);
}

static const char *prove(const struct log_share *s)
{
	uint64_t npages = s->pages[LOG_MAIN] + s->pages[LOG_SCREEN] + s->pages[LOG_FLASH];
	const char *why;
	void *memory;

	if (!log_qemu_exported() || !&tcg_allowed || !runstate_is_running ||
	    !qemu_add_vm_change_state_handler ||
	    (tcg_allowed &&
	     (!qemu_get_cpu || !big_lock_is_exported() || !async_run_on_cpu || !tlb_reset_dirty)))
		return "this QEMU does not export the functions of its dirty log";
	why = log_qemu_find(block, s->pages);
	if (why != NULL)
		return why;
	memory = calloc(1, log_bits_bytes(npages));
	if (memory == NULL)
		return "out of memory";
	taken = log_bits_at(memory, npages);
	shared = log_bits_at((uint8_t *)rpc_shared_bulk() + LOG_BITS_OFFSET, npages);
	kvm.main = block[LOG_MAIN].host;
	kvm.main_bytes = block[LOG_MAIN].pages * LOG_PAGE_BYTES;
	why = log_devices_begin(block);
	if (why == NULL)
		why = log_qemu_begin(block);
	return why != NULL || tcg_allowed ? why : prove_kvm();
}

/* No vCPU has run yet. */
static int on_main_loop(__attribute__((unused)) void *data)
{
	struct log_share *s = share();
	const char *why;

	if (s == NULL)
		return false;
	why = prove(s);
	if (why != NULL) {
		snprintf(s->why, sizeof(s->why), "%s", why);
		return false;
	}
	proven = true;
	qemu_add_vm_change_state_handler(on_state, NULL);
	atomic_store(&s->kind, kvm.ring_entries != 0 ? LOG_RINGS : LOG_BITMAPS);
	return false;
}

static void say_hello(const char *asked)
{
	const char *why = strcmp(asked, "kvm") == 0 ? log_kvm_prove_host() : NULL;

	dprintf(STDOUT_FILENO, LOG_HELLO);
	if (why != NULL)
		dprintf(STDOUT_FILENO, LOG_KVM_FAILS "%s\n", why);
}

__attribute__((constructor)) static void begin(void)
{
	const char *asked = getenv(LOG_HELLO_ENV);

	if (asked != NULL && log_qemu_exported())
		say_hello(asked);
	if (!g_timeout_add || getenv(RPC_ENV) == NULL)
		return;
	rpc_serve(RPC_LOG_SOME, collect_some);
	rpc_serve(RPC_LOG_ALL, serve_all);
	rpc_serve(RPC_LOG_END, end);
	g_timeout_add(0, on_main_loop, NULL);
}
