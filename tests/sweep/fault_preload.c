/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * fault_preload.c - preloaded into remusd by the sweep: it records call sites, makes one or two of
 * them fail or wait, and sets the clock forward.  faults.py drives it through the file that
 * SWEEP_CONTROL names.  SWEEP_PEER_CONTROL names the other node's file.
 *
 * A site is a function of the C library with the innermost FRAMES return addresses that lie in
 * remusd, so calls that a library makes for remusd count too.  No call fails in remusd's children.
 *
 * The wrappers know no prototypes: on x86-64 and arm64 every argument of these functions is passed
 * in an integer register.  Not wrapped are calls that cannot fail with valid arguments, such as
 * close, munmap, kill, waitpid, timerfd_settime, or an epoll_ctl that allocates nothing.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/timerfd.h>
#include <unistd.h>
#include <unwind.h>

#define FRAMES 3
#define FILE_FRAMES 18
#define SITES 4096
#define TIMERS 256
#define NS_PER_S 1000000000

enum mode { OFF, RECORD, FAIL_ONCE, FAIL_ON, HALT, DELAY };

struct site {
	char call[20];
	uint32_t frame[FRAMES];
};

/* A call that may wait for a disk or a network. */
struct file_site {
	char call[20];
	uint32_t on_loop;
	uint32_t frame[FILE_FRAMES];
};

struct fault {
	_Atomic uint64_t mode;
	_Atomic uint64_t reached; /* the target */
	struct site target;
};

/* The layout is also in faults.py. */
struct control {
	_Atomic uint64_t ahead_ns; /* of the clock */
	_Atomic uint64_t seen_ns;  /* the value of ahead_ns with which the event loop last slept */
	_Atomic uint64_t begun; /* either node has reached its first fault; `second` waits for it */
	struct site crash;
	struct fault first, second;
	_Atomic uint64_t sites;
	struct site site[SITES];
	_Atomic uint64_t file_sites;
	struct file_site file_site[SITES];
};

static struct control *control, *peer_control;
static const char *run_dir, *ram_dir;
static bool in_remusd;
static uintptr_t image_begin, image_end;
static uint64_t timer_due_ns[TIMERS]; /* by descriptor, on the advanced clock; 0: none */
static __thread bool busy __attribute__((tls_model("initial-exec")));
static __thread bool on_loop __attribute__((tls_model("initial-exec")));

#define NEXT(name)                                                   \
	({                                                           \
		static void *next;                                   \
		if (next == NULL)                                    \
			next = dlsym(RTLD_NEXT, #name);              \
		(long (*)(long, long, long, long, long, long)) next; \
	})

/* ---- sites ---- */

struct frames {
	uint32_t *next, *end;
};

static _Unwind_Reason_Code add_frame(struct _Unwind_Context *context, void *data)
{
	uintptr_t at = _Unwind_GetIP(context);
	struct frames *f = data;

	if (at >= image_begin && at < image_end)
		*f->next++ = (uint32_t)(at - image_begin);
	return f->next < f->end ? _URC_NO_REASON : _URC_END_OF_STACK;
}

static void unwind(struct frames f)
{
	busy = true;
	_Unwind_Backtrace(add_frame, &f);
	busy = false;
}

static struct site site_here(const char *call)
{
	struct site s = { 0 };

	strncpy(s.call, call, sizeof(s.call) - 1);
	unwind((struct frames){ s.frame, s.frame + FRAMES });
	return s;
}

/* Two threads may add the same site, which does no harm. */
static void record(const char *call)
{
	struct site s = site_here(call);
	uint64_t i;

	for (i = 0; i < control->sites && i < SITES; i++)
		if (memcmp(&control->site[i], &s, sizeof(s)) == 0)
			return;
	if (s.frame[0] != 0 && (i = control->sites++) < SITES)
		control->site[i] = s;
}

static void record_file(const char *call)
{
	struct file_site s = { .on_loop = on_loop };
	uint64_t i;

	strncpy(s.call, call, sizeof(s.call) - 1);
	unwind((struct frames){ s.frame, s.frame + FILE_FRAMES });
	for (i = 0; i < control->file_sites && i < SITES; i++)
		if (memcmp(&control->file_site[i], &s, sizeof(s)) == 0)
			return;
	if (s.frame[0] != 0 && (i = control->file_sites++) < SITES)
		control->file_site[i] = s;
}

/* ---- which calls may wait for a file system ---- */

static bool is_slow_path(const char *path)
{
	const char *const memory[] = {
		"/proc", "/sys", "/dev", "/run", "/memfd:", run_dir, ram_dir
	};

	for (size_t i = 0; i < sizeof(memory) / sizeof(memory[0]); i++)
		if (strncmp(path, memory[i], strlen(memory[i])) == 0)
			return false;
	return true;
}

/* The log is a file only in the sweep. */
static bool is_slow_descriptor(int fd)
{
	char link[32], path[PATH_MAX] = "";

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	return fd > STDERR_FILENO &&
	       NEXT(readlink)((long)link, (long)path, sizeof(path) - 1, 0, 0, 0) > 0 &&
	       path[0] == '/' && is_slow_path(path);
}

static bool is_among(const char *call, const char *calls)
{
	char word[32];

	snprintf(word, sizeof(word), " %s ", call);
	return strstr(calls, word) != NULL;
}

/* `a` and `b` are the call's first arguments.  points.py tells which forks are waited for. */
static bool is_slow(const char *call, long a, long b)
{
	const char *second = (const char *)b;

	if (is_among(call,
		     " open fopen opendir mkostemp realpath truncate stat lstat statfs statvfs "
		     "access readlink mkdir mknod rename unlink chmod chown lchown chdir "))
		return is_slow_path((const char *)a);
	if (is_among(call, " symlink inotify_add_watch posix_spawn posix_spawnp "))
		return is_slow_path(second);
	if (is_among(call, " openat statx readlinkat linkat renameat renameat2 unlinkat "))
		return second[0] == '/' || (int)a == AT_FDCWD ? is_slow_path(second) :
								is_slow_descriptor((int)a);
	if (is_among(call,
		     " read pread write writev pwrite pwritev lseek fsync fdatasync fallocate "
		     "sync_file_range posix_fallocate ftruncate fstat fstatfs fgetxattr flock "
		     "ioctl "))
		return is_slow_descriptor((int)a);
	return strcmp(call, "fork") == 0;
}

void qb_loop_run(void *loop);
void qb_loop_run(void *loop)
{
	on_loop = true;
	NEXT(qb_loop_run)((long)loop, 0, 0, 0, 0, 0);
	on_loop = false;
}

/* ---- faults ---- */

/* Before and after its loop, the first thread may wait. */
static bool may_be_delayed(const char *call, long a, long b)
{
	return is_slow(call, a, b) && (on_loop || gettid() != getpid());
}

static bool strikes(struct fault *fault, const char *call, long a, long b)
{
	uint64_t mode = fault->mode;
	struct site s;

	if (mode == RECORD)
		record(call);
	if (mode == RECORD && may_be_delayed(call, a, b))
		record_file(call);
	if (mode <= RECORD || strcmp(call, fault->target.call) != 0)
		return false;
	if (fault->reached)
		return mode == FAIL_ON;
	if (mode == DELAY && !may_be_delayed(call, a, b))
		return false;
	s = site_here(call);
	if (memcmp(&s, &fault->target, sizeof(s)) != 0)
		return false;
	fault->reached = 1;
	while (fault->mode >= HALT)
		usleep(1000);
	control->begun = 1;
	peer_control->begun = 1;
	return mode < HALT;
}

/* The second fault is tested first, so that one call is never both faults. */
static bool fails(const char *call, long a, long b)
{
	if (!in_remusd || busy)
		return false;
	return (control->begun && strikes(&control->second, call, a, b)) ||
	       strikes(&control->first, call, a, b);
}

/* ---- calls ---- */

#define WRAP_IF(name, call, condition, error, result)                                    \
	long wrap_##name(long a, long b, long c, long d, long e, long f) __asm__(#name); \
	long wrap_##name(long a, long b, long c, long d, long e, long f)                 \
	{                                                                                \
		if (!(condition) || !fails(call, a, b))                                  \
			return NEXT(name)(a, b, c, d, e, f);                             \
		errno = error;                                                           \
		return result;                                                           \
	}
#define MINUS_ONE(name, error) WRAP_IF(name, #name, true, error, -1)
#define POINTER(name, error) WRAP_IF(name, #name, true, error, 0)
#define NUMBER(name, error) WRAP_IF(name, #name, true, error, error)
#define ALLOCATION(name) WRAP_IF(name, "malloc", true, ENOMEM, 0)

/* clang-format off */
ALLOCATION(malloc) ALLOCATION(calloc) ALLOCATION(realloc) ALLOCATION(aligned_alloc)

MINUS_ONE(mmap, ENOMEM) MINUS_ONE(mprotect, ENOMEM) MINUS_ONE(madvise, ENOMEM)
MINUS_ONE(memfd_create, EMFILE) MINUS_ONE(process_vm_writev, ENOMEM)

MINUS_ONE(open, EMFILE) MINUS_ONE(openat, EMFILE) MINUS_ONE(mkostemp, EMFILE)
WRAP_IF(__open_2, "open", true, EMFILE, -1)
POINTER(fopen, EMFILE) POINTER(opendir, EMFILE) POINTER(realpath, EIO)
MINUS_ONE(read, EIO) MINUS_ONE(pread, EIO) MINUS_ONE(write, ENOSPC) MINUS_ONE(writev, ENOSPC)
MINUS_ONE(pwrite, ENOSPC) MINUS_ONE(pwritev, ENOSPC) MINUS_ONE(lseek, EIO)
MINUS_ONE(fsync, EIO) MINUS_ONE(fdatasync, EIO) MINUS_ONE(sync_file_range, EIO)
MINUS_ONE(fallocate, ENOSPC) NUMBER(posix_fallocate, ENOSPC)
MINUS_ONE(ftruncate, ENOSPC) MINUS_ONE(truncate, ENOSPC)
MINUS_ONE(stat, EIO) MINUS_ONE(lstat, EIO) MINUS_ONE(fstat, EIO)
/* With this flag it can fail, but asks no file system's server: statx(2). */
WRAP_IF(statx, (c & AT_STATX_DONT_SYNC) != 0 ? "statx_cached" : "statx", true, EIO, -1)
MINUS_ONE(statfs, EIO) MINUS_ONE(fstatfs, EIO) MINUS_ONE(statvfs, EIO) MINUS_ONE(access, EIO)
MINUS_ONE(readlink, EIO) MINUS_ONE(readlinkat, EIO) MINUS_ONE(fgetxattr, EIO)
MINUS_ONE(mkdir, ENOSPC) MINUS_ONE(mknod, ENOSPC) MINUS_ONE(linkat, ENOSPC)
MINUS_ONE(symlink, ENOSPC) MINUS_ONE(rename, ENOSPC) MINUS_ONE(renameat, ENOSPC)
MINUS_ONE(renameat2, ENOSPC) MINUS_ONE(unlink, EIO) MINUS_ONE(unlinkat, EIO)
MINUS_ONE(chmod, EIO) MINUS_ONE(chown, EIO) MINUS_ONE(lchown, EIO) MINUS_ONE(chdir, EIO)
MINUS_ONE(flock, ENOLCK) MINUS_ONE(ioctl, ENOMEM) MINUS_ONE(getrandom, EAGAIN)
WRAP_IF(fcntl, "fcntl", (int)b != F_GETFD && (int)b != F_SETFD && (int)b != F_GETFL &&
	(int)b != F_SETFL, EMFILE, -1)

MINUS_ONE(socket, EMFILE) MINUS_ONE(socketpair, EMFILE) MINUS_ONE(pipe, EMFILE)
MINUS_ONE(pipe2, EMFILE) MINUS_ONE(bind, ENOMEM) MINUS_ONE(listen, ENOMEM)
MINUS_ONE(accept, ENOMEM) MINUS_ONE(accept4, ENOMEM) MINUS_ONE(connect, ENOMEM)
MINUS_ONE(setsockopt, ENOMEM) MINUS_ONE(getsockopt, ENOBUFS) MINUS_ONE(getifaddrs, ENOMEM)
MINUS_ONE(send, ENOBUFS) MINUS_ONE(sendto, ENOBUFS) MINUS_ONE(sendmsg, ENOBUFS)
MINUS_ONE(recv, ENOMEM) MINUS_ONE(recvmsg, ENOMEM) MINUS_ONE(recvmmsg, ENOMEM)
POINTER(if_nametoindex, EMFILE)

MINUS_ONE(poll, ENOMEM) MINUS_ONE(ppoll, ENOMEM) MINUS_ONE(epoll_create1, EMFILE)
WRAP_IF(epoll_ctl, "epoll_ctl", (int)b == EPOLL_CTL_ADD, ENOMEM, -1)
MINUS_ONE(eventfd, EMFILE) MINUS_ONE(timerfd_create, EMFILE) MINUS_ONE(timer_create, EAGAIN)
MINUS_ONE(inotify_init1, EMFILE) MINUS_ONE(inotify_add_watch, ENOSPC)

MINUS_ONE(fork, EAGAIN) MINUS_ONE(execv, ENOMEM) MINUS_ONE(pidfd_open, EMFILE)
NUMBER(posix_spawn, EAGAIN) NUMBER(posix_spawnp, EAGAIN) NUMBER(pthread_create, EAGAIN)
	/* clang-format on */

	/* ---- the clock ---- */

	static uint64_t to_ns(const struct timespec *t)
{
	return (uint64_t)t->tv_sec * NS_PER_S + (uint64_t)t->tv_nsec;
}

static struct timespec from_ns(uint64_t ns)
{
	return (struct timespec){ (time_t)(ns / NS_PER_S), (long)(ns % NS_PER_S) };
}

static struct timespec on_real_clock(uint64_t ns)
{
	uint64_t ahead = control == NULL ? 0 : control->ahead_ns;

	return from_ns(ns > ahead ? ns - ahead : 1);
}

int clock_gettime(clockid_t id, struct timespec *t)
{
	int rc = (int)NEXT(clock_gettime)(id, (long)t, 0, 0, 0, 0);

	if (rc == 0 && control != NULL && (id == CLOCK_MONOTONIC || id == CLOCK_BOOTTIME))
		*t = from_ns(to_ns(t) + control->ahead_ns);
	return rc;
}

int pthread_cond_clockwait(pthread_cond_t *cond, pthread_mutex_t *lock, clockid_t id,
			   const struct timespec *at)
{
	struct timespec real = id == CLOCK_MONOTONIC ? on_real_clock(to_ns(at)) : *at;

	return (int)NEXT(pthread_cond_clockwait)((long)cond, (long)lock, id, (long)&real, 0, 0);
}

/* remusd's timers are absolute; the one with more flags watches the time of day. */
int timerfd_settime(int fd, int flags, const struct itimerspec *at, struct itimerspec *old)
{
	struct itimerspec real = *at;

	if (flags == TFD_TIMER_ABSTIME && fd >= 0 && fd < TIMERS) {
		timer_due_ns[fd] = to_ns(&at->it_value);
		if (timer_due_ns[fd] != 0)
			real.it_value = on_real_clock(timer_due_ns[fd]);
	}
	return (int)NEXT(timerfd_settime)(fd, flags, (long)&real, (long)old, 0, 0);
}

/* The loop wakes often enough to notice that the clock has jumped. */
int epoll_wait(int fd, struct epoll_event *events, int most, int timeout_ms)
{
	if (in_remusd) {
		uint64_t ahead = control->ahead_ns;
		int longest_ms = control->first.reached || control->second.reached ? 10 : 100;

		for (int t = 0; ahead != control->seen_ns && t < TIMERS; t++)
			if (timer_due_ns[t] != 0)
				(void)timerfd_settime(
					t, TFD_TIMER_ABSTIME,
					&(struct itimerspec){ .it_value =
								      from_ns(timer_due_ns[t]) },
					NULL);
		control->seen_ns = ahead;
		if (timeout_ms < 0 || timeout_ms > longest_ms)
			timeout_ms = longest_ms;
	}
	return (int)NEXT(epoll_wait)(fd, (long)events, most, timeout_ms, 0, 0);
}

/* ---- start ---- */

/* The program comes first (dl_iterate_phdr(3)). */
static int find_image(struct dl_phdr_info *info, size_t bytes, void *data)
{
	(void)bytes;
	(void)data;
	image_begin = info->dlpi_addr;
	for (int i = 0; i < info->dlpi_phnum; i++)
		if (info->dlpi_phdr[i].p_type == PT_LOAD)
			image_end = image_begin + info->dlpi_phdr[i].p_vaddr +
				    info->dlpi_phdr[i].p_memsz;
	return 1;
}

static void on_crash(int number)
{
	if (in_remusd)
		control->crash = site_here("");
	(void)raise(number);
}

static void in_child(void)
{
	in_remusd = false;
}

static struct control *map_control(const char *path)
{
	int fd = path == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC);
	void *map = mmap(NULL, sizeof(*control), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

	if (map == MAP_FAILED)
		abort();
	close(fd);
	return map;
}

__attribute__((constructor)) static void begin(void)
{
	const char *path = getenv("SWEEP_CONTROL");
	const struct sigaction crash = { .sa_handler = on_crash, .sa_flags = SA_RESETHAND };

	if (path == NULL || strcmp(program_invocation_short_name, "remusd") != 0)
		return;
	run_dir = getenv("SWEEP_RUN_DIR");
	ram_dir = getenv("SWEEP_RAM_DIR");
	if (run_dir == NULL || ram_dir == NULL)
		abort();
	peer_control = map_control(getenv("SWEEP_PEER_CONTROL"));
	control = map_control(path);
	dl_iterate_phdr(find_image, NULL);
	(void)sigaction(SIGSEGV, &crash, NULL);
	(void)sigaction(SIGABRT, &crash, NULL);
	pthread_atfork(NULL, NULL, in_child);
	in_remusd = true;
}
