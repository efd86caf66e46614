/* SPDX-License-Identifier: GPL-2.0-or-later */
/* imported.h - all that an import says, as one text. */
#ifndef REMUS_TEST_IMPORTED_H
#define REMUS_TEST_IMPORTED_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
/* after those four */
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "machine.h"
#include "source.h"
#include "util.h"

/* The configuration with its notes, or lines "refused: ..."; to be given to free().  `qemu` may be
 * NULL. */
static char *imported(const char *input, const struct import_qemu *qemu)
{
	char err[512] = "", *text = strdup(input), *said = NULL;
	size_t bytes = strlen(input), said_bytes;
	FILE *f = open_memstream(&said, &said_bytes);
	struct import_machine m = { 0 };

	assert_non_null(f);
	if (import_text(&m, &text, &bytes, err, sizeof(err)) != 0) {
		fprintf(f, "refused: %s\n", err);
	} else if (import_finish(&m) != 0) {
		for (size_t i = 0; i < m.refused.n; i++)
			fprintf(f, "refused: %s\n", m.refused.line[i]);
	} else {
		if (qemu != NULL)
			import_fit(&m, qemu);
		import_write(&m, NULL, "a test", f);
	}
	assert_int_equal(fclose(f), 0);
	import_free(&m);
	free(text);
	return said;
}

#endif
