/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * stranded.h - when a guest that its clients cannot reach is to move to its backup.  Pure.
 *
 * A fault of both nodes shows on one of them first, and so does its end.  So the backup must have
 * been well for some time; and for longer after it was not, or the guest would follow each flap.
 */
#ifndef REMUS_STRANDED_H
#define REMUS_STRANDED_H

#include <stdbool.h>

#define STRANDED_LOOKS 4
#define STRANDED_TRUST_LOOKS 10

/* All zero at first. */
struct stranded {
	unsigned int cut, distrust;
};

enum stranded_backup { STRANDED_NO_BACKUP, STRANDED_UNFIT, STRANDED_FIT };

/* Once a second.  True: it is to move. */
static inline bool stranded_look(struct stranded *s, bool cut, enum stranded_backup backup)
{
	s->cut = cut && backup == STRANDED_FIT ? s->cut + 1 : 0;
	if (backup == STRANDED_UNFIT)
		s->distrust = STRANDED_TRUST_LOOKS;
	else if (backup == STRANDED_FIT && s->distrust > 0)
		s->distrust--;
	return s->cut >= STRANDED_LOOKS && s->distrust == 0;
}

#endif
