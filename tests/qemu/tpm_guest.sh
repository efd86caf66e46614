# shellcheck shell=bash disable=SC2034 # the variables are for the tests
# SPDX-License-Identifier: GPL-2.0-or-later
# tpm_guest.sh - tiny_qemu.sh with the guest tpm_guest.S, and the addresses of its counters.
# shellcheck source=tests/qemu/tiny_qemu.sh
. "$(dirname "$0")/tiny_qemu.sh"

export REMUS_STORE_PLUGIN=${REMUS_STORE_PLUGIN:-$build/src/remus-store.so}
export REMUS_TPM_PROGRAM=${REMUS_TPM_PROGRAM:-$build/src/remus-tpm}
swtpm=$(command -v swtpm) || cannot_run "no swtpm"
command -v nbdkit >/dev/null && [ -e "$REMUS_STORE_PLUGIN" ] || cannot_run "no store"
assemble_guest "$dir/firmware" "$(dirname "$0")/tpm_guest.S"

ROUNDS=0x1000 COUNT=0x1004 FIRST=0x1008 ERROR=0x100c RETRIES=0x1010
