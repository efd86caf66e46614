#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The initial syncs of a host take turns: parallel_syncs in remus.conf(5).
# BACKUP_REMUSD names another version's remusd for the backups.
# shellcheck source=tests/pair/two_nodes.sh
. "$(dirname "$0")/two_nodes.sh"

command -v python3 >/dev/null || { echo "no python3"; exit 77; }

within() { PATIENCE_S=$1 eventually "${@:2}"; } # SECONDS WHAT CMD...
has_field() { ctl "$1" status "$2" --shell 2>/dev/null | grep -q "^remus_$3"; } # NODE VM PATTERN
waits_after() { within 30 "$1 waits after $2" has_field a "$1" "reason=.*for a turn, after $2:"; }
is_protected() { within "${2:-30}" "$1 is protected" has_field a "$1" "state='protected'"; }

start() { # NODE VM
	local host=() remusd=$build/src/remusd
	[ "$1" = a ] || host=(ip netns exec "$other") remusd=${BACKUP_REMUSD:-$remusd}
	"${host[@]}" "$remusd" -f --node "$1" -c "$dir/$1/$2.conf" "$2" 2>>"$dir/$1.log" &
	pid[$1.$2]=$!
	within 30 "remusd of $2 on $1" has_field "$1" "$2" "role='backup'"
}

port=7070
protect() { # VM MEMORY [INTERVAL]
	local n
	port=$((port + 1))
	for n in a b; do
		sed "s/\bvm1\b/$1/; s/^memory.*/memory = $2/; s/:7070/:$port/
			s/^interval.*/interval = ${3:-500ms}\nlink_timeout = 60s\ntap = $1/" \
			"$dir/$n/vm1.conf" >"$dir/$n/$1.conf"
	done
	printf '%s\n' "parallel_syncs = 1" "compression = off" >>"$dir/a/$1.conf"
	start a "$1"
	start b "$1"
	ctl a start "$1" --peer-is-dead >/dev/null
	ctl a protect "$1" >/dev/null
}

# Stands for a sync that runs until it is killed.
take_the_turn() {
	python3 -c 'import fcntl, signal, struct, sys
f = open(sys.argv[1], "wb", buffering=0)
fcntl.lockf(f, fcntl.LOCK_EX)
f.write(struct.pack("QQQ", 3, 1, 2**63))
signal.pause()' "$dir/a/run/$1.copy" &
	pid[$1]=$!
	within 30 "the entry of $1" test -s "$dir/a/run/$1.copy"
}

echo "- syncs wait, and say for what"
take_the_turn first
protect large 8M
protect small 2M
protect medium 4M
for vm in large small medium; do
	waits_after $vm first
done

echo "- a holder dies: the smallest comes first"
crash first
is_protected large
order=$(sed -n 's/.* \([a-z]*\): its sync begins/\1/p' "$dir/a.log" | paste -sd ' ')
[ "$order" = "small medium large" ] || fail "they began in the order $order"

echo "- held output waits for no turn"
take_the_turn second
crash b.large
within 30 "the output is held" has_field a large "output_held='the backup"
start b large
is_protected large

echo "- a sync without progress loses its turn"
# A fake guest fills its memory the faster, the shorter its interval is.
protect stuck 32M 5ms
protect next 64M
has_much_to_send() { [ "$(awk '/^RssShmem/ { print $2 }' "/proc/${pid[a.stuck]}/status")" -gt 24000 ]; }
within 60 "more memory than the connection's buffers hold" has_much_to_send
waits_after stuck second
waits_after next second
kill -STOP "${pid[b.stuck]}"
crash second
waits_after next stuck
is_protected next 40
has_field a stuck "link_up='true'" || fail "the turn was freed only by the end of the connection"

echo "- progress extends a turn"
counts_until() { od -An -tu8 -j16 "$dir/a/run/stuck.copy" 2>/dev/null; }
before=$(counts_until)
is_extended() { [ "$(counts_until)" -gt "$before" ] 2>/dev/null; }
if tc qdisc add dev va root tbf rate 20mbit burst 64kb latency 100ms; then
	kill -CONT "${pid[b.stuck]}"
	within 30 "its turn is extended" is_extended
	tc qdisc del dev va root
else
	echo "skipped slow link: this kernel has no tbf"
	kill -CONT "${pid[b.stuck]}"
fi
is_protected stuck
