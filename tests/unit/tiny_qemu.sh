# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# For cases that are kept outside the project, and copied here.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/../qemu/tiny_qemu.sh"
within() { PATIENCE_S=${WAIT_S:-60} eventually "$@"; }
