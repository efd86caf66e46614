# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# real guests, real failures, one TCP connection that counts
# when: all
# runs: beside

# secure_boot has the three boots of uefi.  Only the part kvm-more has a host for recovery_unarmed.
long=(--except uefi)
[ -z "${CHECK_LONG:-}" ] || long=(--asked --except recovery_unarmed)
[ -z "${CHECK_LONG:-}" ] || export SAVES=10000
t_cases "$SRC/tests/e2e/run" --except 'disk*' "${long[@]}"
