# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# gcc builds it, with -Werror unless the clone is unchanged; the labs get this build

t_gcc_build
t_run "make install" make -s -C "$GCC_BUILD" install DESTDIR="$CHECK_DIR/product"
: >"$CHECK_DIR/product.ok"
