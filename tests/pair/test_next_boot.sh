#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A change that needs a cold boot takes effect with remusctl start, on all nodes or on none.
# shellcheck source=apply_lab.sh
. "$(dirname "$0")/apply_lab.sh"

both_run_with() { # MIB
	does "$1" protect vm1 --wait
	until_is a memory_bytes $(($2 << 20))
	until_is b memory_bytes $(($2 << 20))
}

services
guest_runs
wanted '/^memory/s/2M/4M/'
does a apply vm1 "$dir/wanted"

echo "-- remus-node cannot see whose a port is: remusd's own is no obstacle, and another's is"
gives 0 '"problems": ?\[\]' "$build/tests/pair/node_caller" 192.0.2.2 vm1 "$dir/key" \
	<<<'{"op": "check", "next_boot": true}' # as remusctl restart asks
python3 -c 'import signal, socket; s = socket.create_server(("192.0.2.1", 7171)); signal.pause()' &
pid[listener]=$!
is_taken() { [ -n "$(ss -Hltn sport = 7171)" ]; }
await is_taken
sed '/^node *= a/s/7070/7171/' "$dir/wanted" >"$dir/taken"
refuses b 'on a: another process listens at 192.0.2.1:7171' apply vm1 "$dir/taken"
crash listener

echo "-- not under a running guest"
does a start vm1
refuses b 'waits for a later boot: a runs the guest' start vm1
until_is a state protected

echo "-- nor at the cost of a checkpoint"
does a demote vm1 --end
until_is b link_up false
refuses b 'waits for a later boot: b has a checkpoint' start vm1
until_is b state standby

echo "-- both nodes restart with the new file, in the same processes"
does b start vm1 --peer-is-dead
says 'the changes that waited for this boot are in effect'
both_have vm1.conf "$dir/wanted"
[ ! -e "$dir/a/vm1.conf.next" ] && [ ! -e "$dir/b/vm1.conf.next" ] || fail "a change still waits"
both_run_with b 4
kill -0 "${pid[a]}" "${pid[b]}" || fail "a remusd has exited"

echo "-- without the other node's service the guest boots as it was"
wanted '/^memory/s/2M/6M/'
does b apply vm1 "$dir/wanted"
crash a-service
does b demote vm1 --end
does b start vm1 --peer-is-dead
says 'waits for a later boot: .*cannot reach remus-node on a'
both_have vm1.conf.next "$dir/wanted"
both_run_with b 4

echo "-- a switch that was interrupted after the files is completed"
enter a
serve a
does b demote vm1 --end
for n in a b; do
	mv "$dir/$n/vm1.conf.next" "$dir/$n/vm1.conf"
done
has_noticed() { on a status vm1 | grep -q '^  edited'; }
eventually "the edit in the status" has_noticed
does a start vm1 --peer-is-dead
both_run_with a 6
