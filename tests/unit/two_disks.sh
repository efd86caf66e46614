# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# For cases that are kept outside the project, and copied here.
# shellcheck source=tests/store/two_disks.sh
. "$(dirname "$0")/../store/two_disks.sh"
says() { until_matches "$@"; }
