#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# What remusctl says while a machine is moved and loses its backup.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"
sed -i 's/:7070$//' "$dir"/?/vm1.conf # the default port

does_say() { (admin_gives "$@") >/dev/null 2>&1; }
until_says() { comes_true does_say "$@" || admin_gives "$@"; }

admin_gives a 3 "start it with 'systemctl start remusd@vm1'" status vm1
up a
up b
until_says a 0 'backup, syncing' status vm1
until_says b 0 'backup, syncing' status vm1
admin_gives a 1 'no committed epoch .*remusctl start' activate vm1
admin_gives a 1 'run the command where the guest runs' protect vm1
until_says a 0 ': done' start vm1
admin_gives a 0 'next +to replicate it to b: remusctl protect vm1' status vm1
admin_gives b 1 "runs on a already: to move it here, 'remusctl demote vm1' there" \
	start vm1
admin_gives a 1 'protect it first' demote vm1
admin_gives a 0 'protected by b' protect vm1 --wait
admin_gives a 1 "first run 'remusctl stop vm1' there" alone vm1

# ---- the backup dies: nobody sees the guest, and everybody is told ----
crash b
until_says a 0 'output waits for b, which is not connected' list
admin_gives a 0 'remusctl alone vm1 --peer-is-dead' list
admin_gives a 0 'output waits for b' top vm1 --count 1
admin_gives a 1 "certain that it will not .*'remusctl alone vm1 --peer-is-dead'" \
	alone vm1
admin_gives a 0 ': done' alone vm1 --peer-is-dead
admin_gives a 0 'primary, alone' status vm1

# ---- it comes back, and the guest moves ----
up b
until_says b 0 'backup' status vm1
admin_gives a 0 'protected by b' protect vm1 --wait
admin_gives a 0 "runs nowhere until 'remusctl activate vm1' on b" demote vm1
admin_gives b 0 ': done' activate vm1
admin_gives b 0 'protected by a' protect vm1 --wait
