# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# make check under AddressSanitizer and UndefinedBehaviorSanitizer, built with -Werror

t_sanitized_build
# The part distcheck has the long simulations, and the rules that are broken on purpose.
export REMUS_SIM_SHORT=1
t_make_check "$SANITIZED_BUILD" check BROKEN_SH=
