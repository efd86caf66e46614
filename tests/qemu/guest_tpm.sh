#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A guest counts in its TPM (tpm_guest.S) while processes and nodes fail.  No command may be lost or
# duplicated.  TPM_SLOW=1 adds the faults that take seconds of waiting.
# shellcheck source=tests/qemu/tpm_guest.sh
. "$(dirname "$0")/tpm_guest.sh"

# Each node has its own swtpm in PATH.
swtpm_is() { # NODE SHELL-COMMAND
	printf '%s\n' '#!/bin/sh' "$2" >"$dir/$1/bin/new"
	chmod 755 "$dir/$1/bin/new"
	mv "$dir/$1/bin/new" "$dir/$1/bin/swtpm"
}
WORKING="exec $swtpm \"\$@\"" MISSING="exit 127"
# As one that opens its state with O_NOFOLLOW.
# shellcheck disable=SC2016 # for that shell
NO_LINKS='for a; do [ ! -L "${a#*file://}" ] || { echo "Could not open file" >&2; exit 1; }; done; '$WORKING
starts() { # NODE
	: >"$dir/$1.log"
	PATH=$dir/$1/bin:$PATH up "$1"
}
run() { # NODE COMMAND [ARG...]
	out=$(PATH=$dir/$1/bin:$PATH ctl "$1" --config-dir "$dir/$1" "$2" vm1 "${@:3}" 2>&1)
}
must() { run "$@" || fail "$*: $out"; }
refuses() { # PATTERN NODE COMMAND [ARG...]
	! run "${@:2}" || fail "${*:2} succeeds: $out"
	# shellcheck disable=SC2053 # a pattern
	[[ $out == $1 ]] || fail "${*:2} says: $out"
}

helper() { pgrep -o -P "${pid[$1]}" -f 'remus-tpm [0-9]+ .*nbd'; }
engine() { local p; p=$(helper "$1") && pgrep -P "$p" -x swtpm; }
kill_helper() { # NODE [CALL]: at once, or as it enters that system call
	local p
	p=$(helper "$1") || return
	if [ $# -eq 1 ]; then
		kill -KILL "$p"
	else
		strace -qq -o /dev/null -p "$p" -e "inject=$2:signal=KILL"
	fi
	eventually "remus-tpm is reaped" test ! -e "/proc/$p"
}
has_ended() { ! grep -qs '^State:.[^Z]' "/proc/$1/status"; }

# The guest goes on without an error, and its PCR has been extended once in each round.
intact() { # NODE
	local from
	from=$(peek "$1" $ROUNDS)
	eventually "the guest counts at $1" advanced "$1" "$from"
	[ "$(peek "$1" $ERROR)" -eq 0 ] || fail "$1: the guest has error $(peek "$1" $ERROR)"
	python3 - "$(memory "$1")" <<-'END' || fail "$1: PCR 16 is wrong"
	import hashlib, os, struct, sys
	fd = os.open(sys.argv[1], os.O_RDONLY)
	before, seen, after = (os.pread(fd, 4, at) for at in (0x1000, 0x1014, 0x1000))
	pcrs = [bytes(32)]
	for _ in range(struct.unpack("<I", after)[0] + 1):
	    pcrs.append(hashlib.sha256(pcrs[-1] + bytes(32)).digest())
	sys.exit(seen not in [p[:4] for p in pcrs[struct.unpack("<I", before)[0]:]])
	END
}
advanced() { (($(peek "$1" $ERROR) != 0 || $(peek "$1" $ROUNDS) > $2 + 2)); }

protects() { # PRIMARY BACKUP
	eventually "$2 is ready" is_ready "$2"
	must "$1" protect
	wait_for "$1" state protected
}
# Sets $seen to a count that a client could have seen.
output_leaves() { # NODE
	seen=$(peek "$1" $COUNT)
	must "$1" checkpoint
}
boots_after_seen() { # NODE
	starts "$1"
	eventually "$1 is ready" is_ready "$1"
	must "$1" start --peer-is-dead
	intact "$1"
	[ "$(peek "$1" $FIRST)" -gt "$seen" ] ||
		fail "$1: the counter went on at $(peek "$1" $FIRST), after $seen was seen"
}

# Sets $count to the guest's first count.
counts_without_remusd() { # TPMSTATE
	rm -f "$dir/plain."*
	"$swtpm" socket --tpm2 --tpmstate "$1" --ctrl "type=unixio,path=$dir/plain.sock" 2>/dev/null &
	pid[swtpm]=$!
	eventually "swtpm listens" test -S "$dir/plain.sock"
	"$qemu" -nodefaults -display none -bios "$dir/firmware" -m 16M -machine q35,memory-backend=m \
		-object "memory-backend-file,id=m,size=16M,share=on,mem-path=$dir/plain.ram" \
		-chardev "socket,id=c,path=$dir/plain.sock" -tpmdev emulator,id=t,chardev=c \
		-device tpm-tis,tpmdev=t &
	pid[qemu]=$!
	eventually "the guest counts without remusd" has_counted
	count=$(plain_word $FIRST)
	crash swtpm
	crash qemu
}
plain_word() { od -An -tu4 -j $(($1)) -N 4 "$dir/plain.ram" 2>/dev/null | tr -d ' '; }
has_counted() { [[ $(plain_word $ROUNDS) == [1-9]* ]]; }

define tcg "disk = a:$dir/a/tpm b:$dir/b/tpm bus=tpm"
for n in a b; do
	mkdir "$dir/$n/bin"
	swtpm_is $n "$WORKING"
done

echo "- check says what is missing"
swtpm_is a "$MISSING"
truncate -s 1M "$dir/a/tpm"
chmod 644 "$dir/a/tpm"
out=$(PATH=$dir/a/bin:$PATH unshare -u sh -c 'hostname a; exec "$@"' sh \
	"$build/src/remusctl" --config-dir "$dir/a" check vm1 2>&1) && fail "check passes: $out"
[[ $out == *"install the package swtpm"*"other users have access to it: chmod 600"* ]] ||
	fail "check says: $out"
chmod 600 "$dir/a/tpm"
mkdir "$dir/elf"
printf '%s\n' "$(<"$dir/a/vm1.conf")" "kernel = $qemu" "initrd = $qemu" >"$dir/elf/vm1.conf"
out=$(unshare -u sh -c 'hostname a; exec "$@"' sh "$build/src/remusctl" --config-dir "$dir/elf" check vm1 2>&1) || :
says "loads the initrd over the ACPI tables"

echo "- a guest does not boot without its TPM"
starts a
eventually "a is ready" is_ready a
refuses "*the TPM does not work: cannot run swtpm*" a start --peer-is-dead
crash a

echo "- a backup without swtpm is not fit"
swtpm_is a "$WORKING"
swtpm_is b "$MISSING"
(umask 077; truncate -s 1M "$dir/b/tpm")
starts a
starts b
eventually "a is ready" is_ready a
must a start --peer-is-dead
intact a
[ "$(peek a $FIRST)" -eq 1 ] || fail "a new TPM counts from $(peek a $FIRST)"
must a protect
wait_for a unfit "b: the TPM does not work: cannot run swtpm*"
never_protected
swtpm_is b "$NO_LINKS"
wait_for a state protected

echo "- both processes are confined"
for p in "$(helper a)" "$(engine a)"; do
	[ "$(grep -cP '^(Uid:\t[1-9]|Cap(Eff|Bnd):\t0+$|NoNewPrivs:\t1)' "/proc/$p/status")" -eq 4 ] ||
		fail "$(cat "/proc/$p/status")"
done
grep -qP '^Seccomp:\t2' "/proc/$(engine a)/status" || fail "swtpm has no seccomp filter"

echo "- swtpm is killed again and again, and its package changes"
for version in "$NO_LINKS" "$WORKING" "$NO_LINKS"; do
	swtpm_is a "$version"
	kill -KILL "$(engine a)"
	intact a
done
eventually "it is logged" grep -q "the TPM works again" "$dir/a.log"

echo "- the backup replaces a remus-tpm that was killed"
old=$(helper b)
eventually "it is killed" kill_helper b
replaced() { [ "$(helper b)" != "$old" ] && engine b >/dev/null; }
eventually "b has a new one" replaced
wait_for a state protected

echo "- a stopped remus-tpm is continued"
kill -STOP "$(helper a)"
eventually "it is logged" grep -q "remus-tpm was stopped" "$dir/a.log"
intact a
wait_for a state protected

echo "- the primary replaces a remus-tpm that was killed at any step of a request"
for call in poll lseek sendto{,:when=4,:when=7} recvfrom:when=2 sendfile{,:when=2,:when=3}; do
	eventually "it is killed" kill_helper a "$call"
	intact a
done
must a checkpoint
[ "$(value a sandbox)" = on ] || fail "$(value a sandbox_reason)"

echo "- a move, and back: the TPM is loaded before the old QEMU ends"
for n in a:b b:a; do
	: >"$dir/${n#*:}.log"
	must "${n%:*}" move
	wait_for "${n#*:}" state protected
	intact "${n#*:}"
	[[ $(<"$dir/${n#*:}.log") == *"the guest was stopped "[0-9]*"-> activating"* ]] || fail "it was loaded afterwards"
done

echo "- keep"
must a keep
wait "${pid[a]}"
starts a
wait_for a state protected
intact a

echo "- a takeover; both processes end with remusd"
ended=("$(helper a)" "$(engine a)")
crash a
for p in "${ended[@]}"; do
	eventually "process $p ends" has_ended "$p"
done
must b activate --peer-is-dead
intact b
[ "$(peek b $FIRST)" -eq 1 ] || fail "the guest was booted"

echo "- a reset clears the PCRs, and keeps the counter"
must b reset
was_reset() { [ "$(peek b $FIRST)" -gt 1 ]; }
eventually "the guest boots" was_reset
intact b

echo "- both nodes lose power, and the backup boots"
starts a
protects b a
output_leaves b
crash a
crash b
boots_after_seen a

echo "- a node that runs alone loses power"
seen=$(peek a $COUNT)
crash a
boots_after_seen a

echo "- a snapshot is secret, and plain QEMU and swtpm go on counting in it"
seen=$(peek a $COUNT)
must a snapshot "$dir/snapshot"
[ "$(stat -c %a "$dir/snapshot")" = 600 ] || fail "a snapshot has mode $(stat -c %a "$dir/snapshot")"
counts_without_remusd "backend-uri=file://$dir/snapshot"
[ "$count" -gt "$seen" ] || fail "the snapshot counts from $count, after $seen"

if [ -n "${TPM_SLOW:-}" ]; then
	starts b
	protects a b
	echo "- swtpm hangs"
	kill -STOP "$(engine a)"
	intact a
	[ "$(peek a $RETRIES)" -gt 0 ] || grep -q "swtpm does not reply" "$dir/a.log" ||
		fail "nothing has timed out"

	echo "- swtpm cannot be started for a while, and the guest is taken over meanwhile"
	swtpm_is a "$MISSING"
	kill -KILL "$(engine a)"
	wait_for b unfit "a: the TPM does not work: cannot run swtpm*"
	must a checkpoint
	crash a
	must b activate --peer-is-dead
	intact b

	echo "- a backup whose swtpm cannot load the state is not fit"
	swtpm_is a "[ \$2 != --tpm2 ] || { shift 2; set -- socket \"\$@\"; }; $WORKING" # a TPM 1.2
	starts a
	eventually "a is ready" is_ready a
	must b protect
	wait_for b unfit "a: a takeover would fail: *swtpm refuses the TPM*"
	crash a
	eventually "b runs alone" run b alone --peer-is-dead

	echo "- the store hangs"
	store=$(pgrep -P "${pid[b]}" -x nbdkit)
	kill -STOP "$store"
	eventually "it is logged" grep -q "cannot write its disk" "$dir/b.log"
	kill -CONT "$store"
	intact b
fi
finish

echo "- a TPM that import's command has copied keeps its counter"
mkdir "$dir/libvirt"
counts_without_remusd "dir=$dir/libvirt"
seen=$count
rm "$dir/a/tpm"
printf '%s\n' "name: vm1" "memory: 16" "tpmstate0: $dir/libvirt/tpm2-00.permall,version=v2.0" |
	ctl a import - 2>/dev/null |
	sed -n "s|/var/lib/remus/vm1.tpm|$dir/a/tpm|g; s/.*is shut down: //p" | sh 2>/dev/null
boots_after_seen a
