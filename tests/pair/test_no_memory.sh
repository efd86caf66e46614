#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A resumed guest serves although remusd lacks the memory to protect it, and is protected later.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

! grep -qa __asan_init "$build/src/remusd" || cannot_run "AddressSanitizer aborts under a memory limit"
names_the_cause() { [[ $(value b reason) == *"buffers for replication"*"free memory on b"* ]]; }

export MALLOC_ARENA_MAX=1 # or each thread may add 64 MiB to the address space
sed -i 's/^memory.*/memory = 128M\nlink_timeout = 10s/; s/^interval.*/interval = 200ms/' "$dir"/[ab]/vm1.conf
up a
up b
until_is a role backup
until_is b role backup
exits 0 ctl a start vm1
primary_kib=$(awk '/^VmSize/ { print $2 }' "/proc/${pid[a]}/status")
exits 0 ctl a protect vm1
until_is a state protected

prlimit --pid "${pid[b]}" --as="$(((primary_kib - 64 * 1024) * 1024)):"
crash a
until_is b link_up false
exits 0 ctl b activate vm1 --peer-is-dead
until_is b gate_state open
await names_the_cause

echo "- commands and a returning backup do not disturb it"
up a
until_is a role backup
echo "compression = tight" | tee -a "$dir/a/vm1.conf" >>"$dir/b/vm1.conf"
exits 0 admin a reload vm1
exits 0 admin b reload vm1
exits 1 ctl b checkpoint vm1
exits 0 ctl b protect vm1
await value_equals a ticket "alone(b)"
names_the_cause || fail "the reason is: $(value b reason)"
value_equals b gate_state open || fail "the output is held"

echo "- the memory returns"
prlimit --pid "${pid[b]}" --as=unlimited:
until_is b state protected
