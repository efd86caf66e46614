/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * version.h - the version of this build: "0.2.0+git20261226084939.70efde1".
 *
 * The build writes the definition (src/version.mk), so that a new commit compiles one object.
 * PACKAGE_VERSION is the release's number alone.
 */
#ifndef REMUS_VERSION_H
#define REMUS_VERSION_H

#define VERSION_MAX 64 /* bytes, without the NUL */
#define VERSION_TOO_OLD \
	"is older than version 0.5.0: upgrade it by way of 0.5.0; see remus-upgrade(7)"

/* Letters, digits and ".+~" only: it needs no quoting in JSON or in a label. */
extern const char remus_version[];

#endif
