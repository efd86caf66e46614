#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# test_backup_reader.sh with several threads on both nodes.
READER_THREADS=4 exec "$(dirname "$0")/test_backup_reader.sh"
