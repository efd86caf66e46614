/* SPDX-License-Identifier: GPL-2.0-or-later */
/* hex.h - bytes as hexadecimal digits, by GnuTLS. */
#ifndef REMUS_HEX_H
#define REMUS_HEX_H

#include <gnutls/gnutls.h>

/* `out` has room for two digits a byte, and a NUL.  They are lower case. */
static inline void hex_encode(char *out, const void *data, size_t bytes)
{
	size_t room = 2 * bytes + 1;

	(void)gnutls_hex_encode(&(gnutls_datum_t){ (void *)data, (unsigned int)bytes }, out, &room);
}

/* False: `hex` does not begin with two digits for each byte. */
static inline bool hex_decode(void *out, size_t bytes, const void *hex)
{
	return gnutls_hex_decode(&(gnutls_datum_t){ (void *)hex, 2 * (unsigned int)bytes }, out,
				 &bytes) == 0;
}

#endif
