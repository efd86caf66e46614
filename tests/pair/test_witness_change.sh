#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# `remusctl witness` on a running VM, also when the command or the primary dies halfway.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"
# shellcheck source=tests/pair/witnesses.sh
. "$(dirname "$0")/witnesses.sh"

at() { echo "$1=198.51.100.1${1#w}"; }
three=("$(at w1)" "$(at w2)" "$(at w3)")
arbiter() { ctl "$1" witness vm1 --json | jq -r .arbiter; }
change() { admin_gives "$1" 0 'done' witness vm1 "${@:2}"; }
refused() { # STATUS REGEX WORD...
	cp "$dir/a/vm1.conf" "$dir/before"
	admin_gives a "$1" "$2" witness vm1 "${@:3}"
	cmp "$dir/a/vm1.conf" "$dir/before" || fail "a refusal has changed the file"
}

configure "witness_key = $dir/wkey" "link_timeout = 5s" "heartbeat = 200ms" "output_timeout = 0"
serve a
serve b
witness_up w1 w2 w3 w4

echo "a lease that is too long for the nodes' witnesses hinders no change"
configure "arbiter = witness" "witness = w1 http://198.51.100.11:7071" "lease = 8s"
change a off
grep -qx 'lease = 8s' "$dir/b/vm1.conf" || fail "the lease has changed"
sed -i '/^lease/d' "$dir"/[ab]/vm1.conf

boot_protected
generation=$(value a generation)
cp "$dir/a/vm1.conf" "$dir/first"

echo "refusals"
refused 1 'two nodes need a witness on a third machine' on
refused 2 'expected on' sideways
refused 2 'is not a witness' add $'w1=host\nqemu_arg = -x'
refused 2 "no line 'witness = w1'" remove w1
refused 1 'witness w5 at .* does not respond' on "$(at w5)"

echo "on, add, replace, remove and off cost no protection"
change a on "${three[@]}"
votes a w1 w2 w3 || fail "done, but they do not vote"
crash w1
change b replace w1 "$(at w4)"
says 'w1 has no vote any more, but retains a register'
votes a w2 w3 w4 || fail "not replaced"
change a remove w2 w3
votes a w4 || fail "not removed"
[ ! -e "$dir/w2/vm1.register" ] || fail "w2 has retained the register"
refused 2 'would leave no witness' remove w4
: >"$dir/w1.log"
witness_up w1
await grep -q 'remus-witness .*: w1$' "$dir/w1.log"
change a replace w4 "$(at w1)"
change a add "$(at w2)" "$(at w3)"
votes a w1 w2 w3 || fail "not added"
change b off
cmp "$dir/first" "$dir/a/vm1.conf" || fail "off has left something in the file"
is a generation "$generation" && is a resyncs 0 || fail "the protection was interrupted"

echo "an unprotected guest gets a lease, and loses it again"
crash b
await is a link_up false
exits 0 ctl a alone vm1 --peer-is-dead
change a on "${three[@]}"
kill -STOP "${pid[w1]}" "${pid[w2]}"
await is a gate_state holding
change a off
await is a gate_state open
kill -CONT "${pid[w1]}" "${pid[w2]}"
up b
await is a state protected

echo "the command and the primary die after each step"
reloads() { cat "$dir"/[ab].log | grep -c "witnesses reloaded"; }
has_reloaded() { [ "$(reloads)" -ge "$1" ]; }
p=a q=b
for wish in on off; do
	words=(off) undo=(on "${three[@]}")
	[ $wish = off ] || words=("${undo[@]}") undo=(off)
	for step in 3 4 5; do
		change a "${undo[@]}"
		goal=$(($(reloads) + step))
		"$build/src/remusctl" --config-dir "$dir/a" witness vm1 "${words[@]}" &
		pid[command]=$!
		POLL_S=0 await has_reloaded "$goal"
		crash command 2>/dev/null || :
		modes="$(arbiter a) $(arbiter b)"
		echo "$wish, step $step: $modes"
		[[ $modes != @(operator witness|witness operator) ]] || fail "two steps apart"
		crash $p
		await is $q link_up false
		await ctl $q activate vm1 --peer-is-dead # busy, if it has begun by itself
		exits 0 ctl $q protect vm1
		up $p
		await is $q state protected
		change a "${words[@]}"
		read -r p q <<<"$q $p"
	done
done

echo "a node that has missed the change is no backup"
change a on "${three[@]}"
crash $q
sed -i '/^witness =\|^arbiter\|^takeover/d' "$dir/$q/vm1.conf"
up $q
await is $p reason ".*only $p uses witnesses.*"
