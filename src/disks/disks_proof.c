/* SPDX-License-Identifier: GPL-2.0-or-later */
/* disks_proof.c - disks_prove(), on a control connection of its own: the answer may never come. */
#include <string.h>

#include "disks_priv.h"

void disks_proof_end(struct disks *d, enum proof_result result, const char *why)
{
	disks_proved done = d->proved;

	d->proved = NULL;
	if (done != NULL)
		done(d->proved_ctx, result, why);
}

static enum proof_result result_of(const char *word)
{
	for (enum proof_result r = PROOF_GOOD; r < PROOF_FAILED; r++)
		if (strncmp(word, proof_result_to_str(r), strlen(proof_result_to_str(r))) == 0)
			return r;
	return PROOF_FAILED;
}

static void on_proof(void *ctx, int rc, const char *text)
{
	struct disks *d = ctx;

	if (rc < 0)
		disks_proof_end(d, PROOF_FAILED, text);
	else
		disks_proof_end(d, result_of(disks_word(text, "proof")), disks_word(text, "why"));
}

/* The store's status tells of a failure. */
void disks_exercise(struct disks *d)
{
	if (d != NULL && d->ready)
		store_ask(d->ask, "prove", NULL, NULL);
}

bool disks_prove(struct disks *d, disks_proved done, void *ctx)
{
	if (!d->ready)
		return false;
	d->proved = done;
	d->proved_ctx = ctx;
	store_ask(d->proofs, "prove", on_proof, d);
	return true;
}
