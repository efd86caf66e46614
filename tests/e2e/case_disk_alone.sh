# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# The replication cable is cut, and the guest goes on alone; its backup gets what
# was written meanwhile when it is back, and can take over with it.
# shellcheck source=tests/e2e/disk.sh
. "$TESTS_DIR/e2e/disk.sh"

pair_up
client_begin --answers "$(answers_of e2e)"
client_goes_on

link_cut beta repl
soon alpha .state alone
client_goes_on

link_heal beta repl
protected_soon alpha
client_goes_on
loses_host alpha
client_goes_on
client_end

survives beta
