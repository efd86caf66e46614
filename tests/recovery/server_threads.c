/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * server_threads.c - a thread for each user, and bugs of the kind that a crash report shows:
 * wild pointers, a used-up stack, a smashed heap.  For the guest of a test only.
 */
#include <pthread.h>
#include <sys/mman.h>

#include "server.h"

struct node {
	struct node *next;
	char *text;
	long value;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static struct node *volatile nowhere;

static void lock(int on)
{
	if (on)
		pthread_mutex_lock(&mutex);
	else
		pthread_mutex_unlock(&mutex);
}

/* So long that what was whole before has been copied. */
static void some_time(void)
{
	usleep(700000);
}

/* The compiler must not find out that nobody reads it. */
#define KEPT(p) __asm__ volatile("" : : "r"(p) : "memory")
#define BUG static __attribute__((noinline)) long

BUG null_read(void)
{
	return nowhere->value + 1;
}

BUG null_write(void)
{
	nowhere->value = 7;
	nowhere->next = NULL;
	return 1;
}

BUG wild_write(void)
{
	((struct node *volatile)0x123456789000)->value = 7;
	return 1;
}

BUG wild_read(void)
{
	return ((struct node *volatile)0x4141414141414141)->value;
}

BUG division(void)
{
	volatile long zero = 0;

	return 100 / zero;
}

static __attribute__((noinline)) long deeper(volatile char *of, long n)
{
	volatile char more[4096];

	more[0] = of[0];
	more[4095] = (char)n;
	return deeper(more, n + 1) + more[0];
}

BUG recursion(void)
{
	volatile char first[8] = { 1 };

	return deeper(first, 0);
}

BUG endless_list(void)
{
	struct node *at = nowhere;
	long n = 0;

	for (; at->value != 4711; at = at->next)
		n++;
	return n;
}

/* A large block, which free() gives back to the kernel. */
BUG after_free(void)
{
	char *volatile kept = malloc(1 << 20);
	char *p = kept;
	long n = 0;

	strcpy(p + 5000, "hello");
	KEPT(p);
	some_time();
	free(p);
	p = kept;
	n += p[5000] == 'h';
	p[5001] = 'E';
	return n + (p[5001] == 'E');
}

BUG long_copy(void)
{
	memset((char *volatile)0x123456000000, 'x', 100000);
	return 1;
}

BUG double_free(void)
{
	char *volatile p = malloc(40);

	free(p);
	free(p);
	return 1;
}

BUG double_free_large(void)
{
	char *volatile p = malloc(3000), *volatile q = malloc(3000);

	free(p);
	free(p);
	free(q);
	return 1;
}

BUG free_of_half(void)
{
	char *volatile p = malloc(64);

	free(p + 8);
	return 1;
}

/* Over the head of the next block. */
BUG heap_overflow(void)
{
	char *volatile b[16];
	int i = 0;

	for (int n = 0; n < 16; n++)
		b[n] = malloc(2040);
	while (i < 14 && b[i + 1] != b[i] + 2048)
		i++;
	some_time();
	memset(b[i], 'A', 2040 + 16);
	KEPT(b[i]);
	free(b[i + 1]);
	free(b[i]);
	return i < 14;
}

BUG smashed_stack(void)
{
	char name[16] = "";
	char *volatile at = name;

	strcpy(at, "a name that is far too long for the room that it was given here");
	KEPT(name);
	return name[3];
}

/* Nothing is left by which a caller could be found: only the thread's end helps. */
BUG __attribute__((no_stack_protector)) lost_callers(void)
{
	char name[16];
	char *volatile at = name;

	memset(at, 'A', 512);
	KEPT(name);
	return 1;
}

BUG gives_up(void)
{
	abort();
}

static void *lose_pointer(void *node)
{
	struct node *volatile n = node;
	long r;

	n->text = strdup("guest");
	some_time();
	memset(&n->text, 'B', sizeof(n->text));
	r = n->text[0];
	free(n->text);
	return (void *)r;
}

/* The node lies just above the thread's stack, as one of malloc()'s arenas does now and then. */
BUG lost_pointer(void)
{
	const size_t stack = 256 << 10, page = 4096;
	char *all = mmap(NULL, stack + 2 * page, PROT_READ | PROT_WRITE,
			 MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	pthread_attr_t attr;
	void *r = NULL;
	pthread_t t;

	mprotect(all + stack, page, PROT_NONE);
	pthread_attr_init(&attr);
	pthread_attr_setstack(&attr, all, stack);
	if (pthread_create(&t, &attr, lose_pointer, all + stack + page) == 0)
		pthread_join(t, &r);
	munmap(all, stack + 2 * page);
	return (long)r;
}

static const struct bug bugs[] = {
	{ "null-read", null_read },
	{ "null-write", null_write },
	{ "wild-write", wild_write },
	{ "wild-read", wild_read },
	{ "division", division },
	{ "recursion", recursion },
	{ "endless-list", endless_list },
	{ "after-free", after_free },
	{ "long-copy", long_copy },
	{ "double-free", double_free },
	{ "double-free-large", double_free_large },
	{ "free-of-half", free_of_half },
	{ "heap-overflow", heap_overflow },
	{ "smashed-stack", smashed_stack },
	{ "lost-callers", lost_callers },
	{ "gives-up", gives_up },
	{ "lost-pointer", lost_pointer },
	{ NULL, NULL },
};

static void *serve(void *of)
{
	int fd = (int)(long)of;
	FILE *f = fdopen(fd, "r");
	char line[256], out[1024];

	while (f != NULL && fgets(line, sizeof(line), f) != NULL) {
		answer(line, out, sizeof(out), bugs, lock);
		if (write(fd, out, strlen(out)) < 0)
			break;
	}
	if (f != NULL)
		fclose(f);
	return NULL;
}

int main(int argc, char **argv)
{
	int at = listen_at(argc > 1 ? atoi(argv[1]) : 7000);

	for (;;) {
		pthread_t t;
		int fd = accept(at, NULL, NULL);

		if (fd >= 0 && pthread_create(&t, NULL, serve, (void *)(long)fd) == 0)
			pthread_detach(t);
	}
}
