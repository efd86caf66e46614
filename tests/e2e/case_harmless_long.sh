# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# when: asked
# seconds: 3600
#
# case_harmless.sh with 2,000 shots, while other programs want every CPU.  On a slow machine raise
# CASE_SECONDS.
export HARMLESS_SHOTS=${HARMLESS_SHOTS:-2000} HARMLESS_LOAD=${HARMLESS_LOAD:-$(nproc)}
# shellcheck source=tests/e2e/case_harmless.sh
. "$TESTS_DIR/e2e/case_harmless.sh"
