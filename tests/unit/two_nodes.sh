# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# For cases that are kept outside the project, and copied here.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/../pair/two_nodes.sh"
