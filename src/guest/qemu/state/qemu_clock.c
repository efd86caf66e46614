/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qemu_clock.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include "qemu_stream.h"
#include "read_file.h"
#include "util.h"

#define FAR_BEHIND_NS UINT64_C(1000000000)

/* The clock is that of one boot, shifted by a time namespace if there is one.  0: unknown. */
static uint64_t name_own_clock(void)
{
	char text[256];
	ssize_t more, n = read_file_start(text, 64, "/proc/sys/kernel/random/boot_id");
	uint64_t h = UINT64_C(0xcbf29ce484222325); /* FNV-1a */

	if (n <= 0)
		return 0;
	more = read_file_start(text + n, sizeof(text) - (size_t)n, "/proc/self/timens_offsets");
	n += more > 0 ? more : 0;
	for (ssize_t i = 0; i < n; i++)
		h = (h ^ (uint8_t)text[i]) * UINT64_C(0x100000001b3);
	return h | 1;
}

struct time_stamp qemu_clock_now(void)
{
	return (struct time_stamp){ name_own_clock(), clock_page_now_ns() };
}

/* Sealed: a QEMU that could shorten the file would end remusd with SIGBUS. */
static int share_page(struct qemu_clock *c, int fd)
{
	void *p;

	if (ftruncate(fd, sizeof(*c->page)) < 0 ||
	    fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) < 0)
		return -errno;
	p = mmap(NULL, sizeof(*c->page), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (p == MAP_FAILED)
		return -errno;
	c->page = p;
	c->page->magic = CLOCK_PAGE_MAGIC;
	return 0;
}

int qemu_clock_open(struct qemu_clock *c, bool kvm, int *fd)
{
	int rc;

	qemu_clock_close(c);
	c->kvm = kvm;
	c->own = name_own_clock();
	c->opened_ns = clock_page_now_ns();
	*fd = memfd_create("remus-clock", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	if (*fd < 0)
		return -errno;
	rc = share_page(c, *fd);
	if (rc < 0) {
		close(*fd);
		*fd = -1;
	}
	return rc;
}

void qemu_clock_close(struct qemu_clock *c)
{
	if (c->page != NULL)
		munmap((void *)(uintptr_t)c->page, sizeof(*c->page));
	*c = (struct qemu_clock){ .own = c->own, .age = c->age };
}

/* A time that the library has noted also shows that it has our clock: in another time namespace it
 * would advance the guest's by the difference. */
static bool is_since(uint64_t ns, uint64_t since_ns)
{
	return ns > since_ns && ns <= clock_page_now_ns();
}

static bool virtual_clock_kept(const struct qemu_clock *c)
{
	return c->page != NULL && is_since(c->page->proved_ns, c->opened_ns);
}

/* QEMU reads kvmclock once when it builds the machine (kvmclock_realize()). */
bool qemu_clock_kept(const struct qemu_clock *c)
{
	if (c->page == NULL || c->bypassed)
		return false;
	return c->kvm ? is_since(c->page->read_ns, c->opened_ns) : virtual_clock_kept(c);
}

struct time_stamp qemu_clock_saved(struct qemu_clock *c, const void *state, size_t bytes)
{
	uint64_t stopped = clock_page_now_ns(), behind = 0, guest_ns;

	if (c->page != NULL) {
		uint64_t seen = c->kvm ? c->page->read_ns : c->page->stopped_ns;

		c->bypassed = !is_since(seen, c->saved_ns) || (c->kvm && c->page->resumes == 0);
		if (!c->bypassed) {
			stopped = seen;
			behind = c->kvm ? 0 : min_u64(c->page->behind_ns, seen);
		}
		c->page->no_watchdog = !qemu_stream_watchdog(state, bytes);
	}
	c->saved_ns = stopped;
	if (qemu_stream_clock(state, bytes, &guest_ns))
		time_loss_add(&c->loss, stopped, guest_ns);
	return (struct time_stamp){ c->own, stopped - behind };
}

void qemu_clock_committed(struct qemu_clock *c, struct time_stamp stamp)
{
	state_age_arrived(&c->age, stamp, (struct time_stamp){ c->own, clock_page_now_ns() });
}

uint64_t qemu_clock_load(struct qemu_clock *c, const void *state, size_t bytes)
{
	uint64_t now = clock_page_now_ns(), age = state_age_ns(&c->age, now);

	if (qemu_clock_kept(c)) {
		c->page->left_ns = now - age;
		c->page->loads = 1;
		c->page->no_watchdog = !qemu_stream_watchdog(state, bytes);
	}
	return age;
}

void qemu_clock_tell(const struct qemu_clock *c, struct driver_clock *out)
{
	static const char stands[] = "libremus-track.so cannot advance QEMU's virtual clock";

	*out = (struct driver_clock){ .state = "loses" };
	if (!qemu_clock_kept(c)) {
		out->reason = c->kvm ? "libremus-track.so does not see QEMU's kvmclock" : stands;
	} else if (!c->kvm && c->page->behind_ns > FAR_BEHIND_NS) {
		out->reason = "the guest has not yet run long enough to make up for its pauses";
	} else {
		out->state = "kept";
		out->reason = virtual_clock_kept(c) ? "" : stands;
		return;
	}
	out->loss_ppm = time_loss_ppm(&c->loss, clock_page_now_ns());
}
