/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storage_proof.c - see storage_proof.h. */
#include "storage_proof.h"

void storage_proof_drop(struct storage_proof *p)
{
	*p = (struct storage_proof){ .began_ms = p->began_ms, .too_early = true };
}

void storage_proof_need(struct storage_proof *p, uint64_t occasion, uint32_t grace_ms,
			uint64_t now_ms)
{
	if (p->needed_ms != 0 && p->occasion == occasion)
		return;
	storage_proof_drop(p);
	p->needed_ms = now_ms;
	p->occasion = occasion;
	p->grace_ms = grace_ms;
}

bool storage_proof_begin(struct storage_proof *p, uint64_t now_ms)
{
	if (p->needed_ms == 0 || p->began_ms != 0 ||
	    (p->result != PROOF_NONE && now_ms < p->ended_ms + PROOF_AGAIN_MS))
		return false;
	p->began_ms = now_ms;
	p->too_early = false;
	return true;
}

void storage_proof_end(struct storage_proof *p, enum proof_result result, uint64_t now_ms)
{
	if (!p->too_early) {
		p->result = result;
		p->ended_ms = now_ms;
		p->took_ms = now_ms - p->began_ms;
	}
	p->began_ms = 0;
}

/* Slow disks keep their proof while they are about as slow as before. */
static bool hangs(const struct storage_proof *p, uint64_t now_ms)
{
	return p->began_ms != 0 && now_ms > p->began_ms + 2 * p->took_ms + PROOF_AGAIN_MS;
}

enum proof_verdict storage_proof_verdict(const struct storage_proof *p, uint64_t now_ms)
{
	uint64_t grace_ends_ms = p->needed_ms + p->grace_ms;
	const enum proof_result result = hangs(p, now_ms) ? PROOF_NONE : p->result;

	if (p->needed_ms == 0)
		return VERDICT_UNNEEDED;
	switch (result) {
	case PROOF_GOOD:
		return VERDICT_PROVEN;
	case PROOF_AILING:
		if (now_ms >= grace_ends_ms + PROOF_YIELD_MS)
			return VERDICT_PROVEN;
		break;
	case PROOF_COMMON_FAULT:
		return VERDICT_PENDING;
	case PROOF_NONE:
	case PROOF_FAILED:
		break;
	}
	return now_ms < grace_ends_ms ? VERDICT_PENDING : VERDICT_LACKING;
}
