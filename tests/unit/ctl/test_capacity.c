/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Could the cluster lose any one host? */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include "inspect/doctor/capacity.h"
#include "util.h"

#define ALL 0
#define A_AND_B 3

static struct text_pool pool;
static struct capacity c;
static struct capacity_resource resources[40];
static struct doctor_finding found[CAPACITY_HOSTS_MAX];

/* Named a, b, c and so on. */
static void hosts(unsigned int n, uint64_t size)
{
	c = (struct capacity){ .hosts = n, .resource = resources };
	for (unsigned int h = 0; h < n; h++)
		c.host[h] = (struct capacity_host){ pool_format(&pool, "%c", 'a' + h),
						    2,
						    { { "shm", size }, { "cpu", 0 } } };
}

static struct capacity_resource *vm(const char *name, uint64_t need, uint32_t allowed)
{
	struct capacity_resource *r = &resources[c.resources++];

	*r = (struct capacity_resource){ name, true, .hosts = allowed };
	for (unsigned int h = 0; h < c.hosts; h++) {
		r->need[h][0] = need;
		if (allowed == ALL)
			r->hosts |= UINT32_C(1) << h;
	}
	return r;
}

static void expect(unsigned int findings, enum doctor_level level, const char *first)
{
	assert_int_equal(capacity_judge(&pool, &c, found), findings);
	assert_string_equal(found[0].text, first);
	assert_int_equal(found[0].level, level);
	assert_true((level == DOCTOR_OK) == (found[0].advice[0] == '\0'));
}

static void expect_room(void)
{
	expect(1, DOCTOR_OK, "without any one host, all VMs would run and be protected");
}

static void each_of_three_hosts_must_hold_all(void **state)
{
	(void)state;
	hosts(3, 30);
	vm("x", 10, ALL);
	vm("y", 20, ALL);
	expect_room();
	c.host[2].limit[0].size = 29;
	expect(2, DOCTOR_WARN, "without a, y would get no backup; too small: shm on c");
	assert_string_equal(found[1].text, "without b, y would get no backup; too small: shm on c");
}

static void guests_come_before_backups_and_by_priority(void **state)
{
	(void)state;
	hosts(3, 10);
	vm("x", 10, ALL);
	vm("y", 10, ALL);
	vm("z", 10, ALL)->priority = 1;
	expect(3, DOCTOR_WARN,
	       "without a, y would not run, and z, x would get no backup; too small: shm on b, shm on c");
}

static void more_hosts_share_the_load(void **state)
{
	(void)state;
	hosts(4, 20);
	vm("x", 10, ALL);
	vm("y", 10, ALL);
	vm("z", 10, ALL);
	expect_room();
	vm("small", 1, ALL);
	assert_int_equal(capacity_judge(&pool, &c, found), 4);
}

static void a_pair_has_no_spare(void **state)
{
	(void)state;
	hosts(3, 20);
	vm("x", 10, ALL);
	vm("pair", 10, A_AND_B);
	expect(1, DOCTOR_NOTE,
	       "without any one host, all VMs would run, but there is no spare node for pair");
	vm("single", 0, 4);
	expect(1, DOCTOR_WARN, "without c, single would not run: no other node is allowed");
}

static void other_resources_use_utilization_too(void **state)
{
	struct capacity_resource *x, *other;

	(void)state;
	hosts(3, 10);
	x = vm("x", 10, ALL);
	other = vm("other", 0, ALL);
	other->is_vm = false;
	for (unsigned int h = 0; h < c.hosts; h++) {
		c.host[h].limit[1].size = 3;
		x->need[h][1] = other->need[h][1] = 2;
	}
	expect(3, DOCTOR_WARN, "without a, x would get no backup; too small: cpu on c");
	for (unsigned int h = 0; h < c.hosts; h++)
		c.host[h].limit[1].size = 4;
	expect_room();
}

static void a_large_cluster_gets_short_lists(void **state)
{
	(void)state;
	hosts(CAPACITY_HOSTS_MAX, 1);
	for (size_t i = 0; i < ARRAY_LEN(resources); i++)
		vm(pool_format(&pool, "vm%zu", i), UINT64_MAX, ALL);
	assert_int_equal(capacity_judge(&pool, &c, found), CAPACITY_HOSTS_MAX);
	assert_non_null(strstr(found[0].text, " and 28 more would not run; too small: shm on b"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_of_three_hosts_must_hold_all),
		cmocka_unit_test(guests_come_before_backups_and_by_priority),
		cmocka_unit_test(more_hosts_share_the_load),
		cmocka_unit_test(a_pair_has_no_spare),
		cmocka_unit_test(other_resources_use_utilization_too),
		cmocka_unit_test(a_large_cluster_gets_short_lists),
	};
	int failed = cmocka_run_group_tests(tests, NULL, NULL);

	pool_free(&pool);
	return failed;
}
