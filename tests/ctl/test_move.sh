#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# remusctl move between two real remusd with pretended guests: from either node, and when
# something is lost at each step.
# shellcheck source=tests/pair/two_nodes.sh
. "${top_srcdir:-.}/tests/pair/two_nodes.sh"

up a
up b
until_is a state syncing
until_is b state syncing
admin_gives a 1 'no guest is here, and b is not connected' move vm1
until ctl a start vm1 >/dev/null 2>&1; do sleep 0.05; done
admin_gives a 1 "not protected, .*'remusctl protect vm1 --wait' first" move vm1
ctl a protect vm1 --wait

admin_gives a 0 'runs on b, after .*protected by a' move vm1 --wait
until_is b state protected
admin_gives b 0 'runs on a, after .*protected by b' move vm1 --wait
admin_gives b 0 'runs on b, after .*protected by a' move vm1 --wait

# ---- the other node hangs, or is gone: the guest stays ----
kill -STOP "${pid[a]}"
admin_gives b 1 'a cannot be asked|not protected|keeps running here' move vm1
kill -CONT "${pid[a]}"
[ "$(value b role)" = primary ] || fail "b: the guest has left for a node that hangs"
until_is b state protected
crash a
until_is b link_up false
admin_gives b 1 "not protected, .*'remusctl protect vm1 --wait' first" move vm1
[ "$(value b role)" = primary ] || fail "b: the guest has left for a node that is gone"
up a
until_is b state protected

# ---- the one that runs it is gone: what to type is said, and nothing happens by itself ----
crash b
until_is a link_up false
admin_gives a 1 "b is not connected: .*'remusctl activate vm1'; add --peer-is-dead if b is off" move vm1
[ "$(value a role)" = backup ] || fail "a: took over without being told"
admin_gives a 0 ': done' activate vm1 --peer-is-dead
up b
ctl a protect vm1 --wait

# ---- the power button; the machine is a backup without a guest then, on both nodes ----
admin_gives a 0 'shutdown: done.*to boot it again: remusctl start vm1 --peer-is-dead' shutdown vm1
until_is a role backup

# ---- Pacemaker moves what it manages ----
crash a
printf "export OCF_RESOURCE_INSTANCE='unread:0'\n" >"$dir/a/vm1.hook"
echo "on_change = /bin/sh $dir/a/vm1.hook changed web-server" >>"$dir/a/vm1.conf"
up a
until_is a role backup
admin_gives a 1 "'pcs resource move web-server-clone a --promoted'" move vm1
# The agent of 0.1.0 does not name the resource.
crash a
sed -i 's/ changed web-server$/ changed/' "$dir/a/vm1.conf"
up a
until_is a role backup
admin_gives a 1 "'pcs resource move RESOURCE-clone a --promoted'" move vm1
