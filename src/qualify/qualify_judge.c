/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "qualify_judge.h"

#include <stdio.h>
#include <stdlib.h>

#include "util.h"

#define HPET_NS 10 /* HPET_CLK_PERIOD in QEMU */

const struct guest_timer qualify_timers[QUALIFY_TIMERS] = {
	{ "PIT", BOARD_PIT, 0, PIT_US },
	{ "APIC timer", BOARD_APIC, 0, APIC_US },
	{ "TSC deadline", BOARD_DEADLINE, HAS_DEADLINE, APIC_US },
	{ "RTC", BOARD_RTC, 0, RTC_US },
	{ "Hyper-V timer", BOARD_STIMER, HAS_SYNIC, STIMER_US },
};

bool qualify_has(const struct reading *r, uint32_t feature)
{
	return (r->word[BOARD_FEATURES] & feature) == feature;
}

bool qualify_judge_timer(const struct guest_timer *t, const struct reading *from,
			 const struct reading *to, char *line, size_t bytes)
{
	bool takes_turns = (t->word == BOARD_APIC || t->word == BOARD_DEADLINE) &&
			   qualify_has(to, HAS_DEADLINE);
	uint64_t period_ns = t->period_us * UINT64_C(1000) * (takes_turns ? 2 : 1);
	uint64_t due = (to->answered_ns - from->answered_ns) / period_ns;
	uint64_t came = to->word[t->word] - from->word[t->word];

	snprintf(line, bytes, "%llu of %llu", (unsigned long long)came, (unsigned long long)due);
	return came > 0 && 2 * came >= due && came <= 2 * due + 1;
}

static uint64_t wide(const struct reading *r, unsigned int word)
{
	return r->word[word] | (uint64_t)r->word[word + 1] << 32;
}

static int64_t hpet_ns(const struct reading *r)
{
	return (int64_t)(wide(r, BOARD_HPET) * HPET_NS);
}

/* Documentation/virt/kvm/x86/msr.rst.  KVM may have renewed its page since the TSC was read. */
static int64_t kvmclock_ns(const struct reading *r)
{
	double ticks = (double)(int64_t)(wide(r, BOARD_TSC) - wide(r, BOARD_PVCLOCK + 2));
	int shift =
		(int)(r->word[BOARD_PVCLOCK + 7] & 0x7f) - (int)(r->word[BOARD_PVCLOCK + 7] & 0x80);
	double scale = (double)(UINT64_C(1) << (abs(shift) & 31));

	ticks = shift < 0 ? ticks / scale : ticks * scale;
	return (int64_t)(wide(r, BOARD_PVCLOCK + 4) +
			 (uint64_t)(int64_t)(ticks * r->word[BOARD_PVCLOCK + 6] / 4294967296.0));
}

static long long error_ms(int64_t (*guest_ns)(const struct reading *r), const struct reading *from,
			  const struct reading *to)
{
	int64_t counted = (int64_t)((uint64_t)guest_ns(to) - (uint64_t)guest_ns(from));
	int64_t least = (int64_t)(to->asked_ns - from->answered_ns);
	int64_t most = (int64_t)(to->answered_ns - from->asked_ns);

	return (counted < least ? counted - least :
		counted > most	? counted - most :
				  0) /
	       (int64_t)NS_PER_MS;
}

bool qualify_judge_clock(const struct reading *from, const struct reading *to, uint32_t limit_ms,
			 char *line, size_t bytes)
{
	bool kvm = qualify_has(to, HAS_KVMCLOCK);
	long long hpet = error_ms(hpet_ns, from, to),
		  pv = kvm ? error_ms(kvmclock_ns, from, to) : 0;
	uint32_t back = to->word[BOARD_STEPPED_BACK];
	char first[48] = "";

	if (kvm)
		snprintf(first, sizeof(first), "kvmclock %+lld ms, ", pv);
	snprintf(line, bytes, "%sHPET %+lld ms in %.1f s%s", first, hpet,
		 (double)(to->answered_ns - from->answered_ns) / 1e9,
		 back > 0 ? "; the TSC has stepped back" : "");
	return llabs(hpet) <= limit_ms && llabs(pv) <= limit_ms && back == 0;
}

bool qualify_judge_memory(const struct reading *from, const struct reading *to, char *line,
			  size_t bytes)
{
	const char *fault = NULL;

	if (to->word[BOARD_STARTS] != 1)
		fault = "the guest has rebooted";
	else if (to->word[BOARD_STEPS] <= from->word[BOARD_STEPS])
		fault = "the guest was set back behind an acknowledged checkpoint";
	else if (to->word[BOARD_LOST_PAGES] != 0)
		fault = "the guest has lost writes to its memory";
	else if (to->word[BOARD_LOST_SYNIC] != 0)
		fault = "the guest has lost writes to SynIC's pages";
	snprintf(line, bytes, "%s", fault != NULL ? fault : "the guest has lost nothing");
	return fault == NULL;
}
