# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# a fresh Debian 13: README's two commands
# when: long

# shellcheck source=/dev/null
. "$SRC/tests/lib/trixie.sh"
packages_need xen # has mmdebstrap
export TRIXIE_ROOT=$PART_DIR/root TRIXIE_SHARE=$PART_DIR/sources
there() { trixie_exec "$TRIXIE_SHARE" "$@"; }

t_run "a root with nothing but apt" trixie_make "$PART_DIR" apt trixie mount ca-certificates
t_run "a clone" git clone -q "$REMUS_CHECKOUT" "$TRIXIE_SHARE"
t_run "tests/demo" there tests/demo || :
t_run "tests/check" there tests/check
