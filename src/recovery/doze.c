/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "doze.h"

enum doze doze_next(enum doze d, uint64_t lasted_ns, bool under_way)
{
	if (d == DOZE_AWAKE && lasted_ns >= DOZE_AWAKE_NS)
		return DOZE_DROWSY;
	if (d == DOZE_DROWSY && !under_way)
		return DOZE_ASLEEP;
	return d;
}

enum doze doze_woken(enum doze d, bool told)
{
	if (d == DOZE_UNARMED)
		return d;
	return doze_watches(d) && !told ? DOZE_DROWSY : DOZE_AWAKE;
}

bool doze_suits(const struct recover_policy *program, unsigned int programs)
{
	for (unsigned int i = 0; i < programs; i++)
		if (program[i].aborts || program[i].asserts)
			return false;
	return true;
}
