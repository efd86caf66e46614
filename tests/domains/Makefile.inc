# SPDX-License-Identifier: GPL-2.0-or-later
# tests/domains/Makefile.inc - the lab of generated domains; only its generator is tested here.

TESTS += tests/domains/test_domains.sh
EXTRA_DIST += tests/domains
