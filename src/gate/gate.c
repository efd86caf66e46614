/* SPDX-License-Identifier: GPL-2.0-or-later */
/* gate.c - the gates of this build, by name. */
#include "gate.h"

#include <errno.h>
#include <string.h>

#include "util.h"

static const struct gate_ops *const gates[] = {
	&gate_relay_ops,
#ifdef HAVE_LIBNL_ROUTE
	&gate_plug_ops,
#endif
	&gate_fake_ops,
};

const struct gate_ops *gate_find(const char *name)
{
	size_t i;

	for (i = 0; i < ARRAY_LEN(gates); i++)
		if (strcmp(gates[i]->name, name) == 0)
			return gates[i];
	return NULL;
}

int gate_fixed_nics(struct gate *g, const struct vm_nic *nic, unsigned int nics, char *err,
		    size_t err_bytes)
{
	(void)g;
	(void)nic;
	(void)nics;
	return set_err(err, err_bytes, -EOPNOTSUPP, "with this gate, NICs change only at a boot");
}

const char *gate_state_to_str(enum gate_state s)
{
	switch (s) {
	case GATE_CLOSED:
		return "closed";
	case GATE_HOLDING:
		return "holding";
	case GATE_OPEN:
		return "open";
	}
	return "?";
}

void gate_announce_nothing(struct gate *g, bool groups)
{
	(void)g;
	(void)groups;
}

void gate_give_nothing(struct gate *g, const uint8_t *nic, const void *frame, size_t len)
{
	(void)g;
	(void)nic;
	(void)frame;
	(void)len;
}

void gate_try_nothing(struct gate *g)
{
	(void)g;
}

void gate_never_stops(struct gate *g, bool pausing)
{
	(void)g;
	(void)pausing;
}
