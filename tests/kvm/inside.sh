# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# inside.sh CASE LOGS - runs one case of cases.sh on a host of the KVM lab, in network and mount
# namespaces of its own.  The nodes alpha and beta are network namespaces, for every process is
# dear in emulation.  CASE is NAME_SERIES.
set -euo pipefail
. "${0%/*}/../lib/common.sh"
. "$TESTS_DIR/lib/build.sh"
. "$TESTS_DIR/lib/skips.sh"
. "$TESTS_DIR/lib/vm.sh"
. "$TESTS_DIR/kvm/cases.sh"

LOGS=$2
PATIENCE=120 # seconds of the host's clock
# shellcheck disable=SC2034 # for cases.sh
SERIES=${1##*_}
declare -A REMUSD=()
WRAPPER=() # the command that starts alpha's remusd

ctl() { nsenter "--net=/run/netns/$1" remusctl -t "$PATIENCE" "$2" vm1 "${@:3}"; } # NODE COMMAND
get() { # NODE KEY
	local name=remus_$2
	(eval "$(ctl "$1" status --shell)" && echo "${!name}")
}
is() { [ "$(get "$1" "$2")" = "$3" ]; }
is_or_never() { pid_ended "${REMUSD[$1]}" || is "$@"; }
soon() { # NODE KEY VALUE
	wait_until "$PATIENCE" is_or_never "$@" || die "$1: $2 is '$(get "$1" "$2")', not '$3'"
	pid_running "${REMUSD[$1]}" || die "$1: $(tail -n 1 "$DIR/$1.log")"
}
expect() { # NODE KEY PATTERN
	local value
	value=$(get "$1" "$2")
	# shellcheck disable=SC2053 # a pattern
	[[ $value == $3 ]] || die "$1: $2 is '$value', not '$3'"
}

# NO_TINY=MEMORY: the lines give the guest.
node_define() { # NODE LINE...
	mkdir -p "$DIR/$1"/{run,state}
	printf '%s\n' "name = vm1" "memory = 16M" "accel = kvm" "kernel = $KVM_FILES/tiny" \
		"nic = none" "node = alpha 192.0.2.1:7070" "node = beta 192.0.2.2:7070" \
		"key_file = $DIR/key" "link_timeout = 60s" "console = $DIR/$1.console" \
		"run_dir = $DIR/$1/run" "state_dir = $DIR/$1/state" "${@:2}" >"$DIR/$1/vm1.conf"
	[ -z "${NO_TINY:-}" ] || sed -i "/^kernel.*tiny$/d; s/^memory.*/memory = $NO_TINY/" "$DIR/$1/vm1.conf"
}

node_up() { # NODE WRAPPER...
	"${@:2}" nsenter "--net=/run/netns/$1" remusd -f --no-keeper --node "$1" -c "$DIR/$1/vm1.conf" vm1 \
		2>>"$DIR/$1.log" &
	REMUSD[$1]=$!
	disown # or bash would report its end, after the reason of a failure
	on_exit kill_pid "$!" KILL
}

link_up() {
	PATH=$REMUS_PRODUCT/usr/sbin:$REMUS_PRODUCT/usr/bin:$PATH
	product_helpers_in "$REMUS_PRODUCT"
	ip -b - <<-END
		netns add alpha
		netns add beta
		link add repl netns alpha type veth peer name repl netns beta
	END
	ip -n alpha -b - <<<$'addr add 192.0.2.1/24 dev repl\nlink set repl up'
	ip -n beta -b - <<<$'addr add 192.0.2.2/24 dev repl\nlink set repl up'
}

nodes_up() { # LINE...
	link_up
	(umask 077 && head -c 32 /dev/urandom >"$DIR/key")
	node_define alpha "$@"
	node_define beta "$@"
	node_up alpha "${WRAPPER[@]}"
	node_up beta
	soon alpha state syncing
	soon beta state syncing
}

# The guest runs on alpha, and beta protects it.
pair_up() { # LINE...
	nodes_up "$@"
	ctl alpha start
	ctl alpha protect --wait
	expect alpha state protected
	guest_goes_on alpha
}

qemu_of() { # NODE
	local pid name
	for pid in $(<"/proc/${REMUSD[$1]}/task/${REMUSD[$1]}/children"); do
		{ read -r name <"/proc/$pid/comm"; } 2>/dev/null || continue
		[[ $name != qemu* ]] || { echo "$pid" && return; }
	done
	die "no QEMU runs on $1"
}

# ---- verdicts, by the guest's console and by its memory ----

steps_of() { grep -aoE 'step [0-9a-f]{8} lost [0-9a-f]{8}' "$DIR/$1.console" || :; }
step_of() { # NODE first|last
	local lines step
	mapfile -t lines < <(steps_of "$1")
	[ ${#lines[@]} -gt 0 ] || lines=("step 0")
	[ "$2" = first ] || lines=("${lines[-1]}")
	read -r _ step _ <<<"${lines[0]}"
	echo $((16#$step))
}
step_above() { [ "$(step_of "$1" last)" -gt "$2" ]; }

# It writes more pages, reads all of them back, and misses none.
guest_goes_on() { # NODE
	wait_until "$PATIENCE" step_above "$1" $(($(step_of "$1" last) + 8)) ||
		die "the guest stands still on $1"
	! steps_of "$1" | grep -v -m 1 'lost 00000000' || die "the guest has lost writes on $1"
}

guest_resumed() { # NODE STEP
	guest_goes_on "$1"
	[ "$(step_of "$1" first)" -gt "$2" ] ||
		die "the guest went on from step $(step_of "$1" first), and not after step $2"
}

ram_of() { # NODE
	local pid word
	pid=$(qemu_of "$1")
	word=$(grep -zo 'mem-path=/proc/self/fd/[0-9]*' "/proc/$pid/cmdline" | tr -d '\0')
	echo "/proc/$pid/fd/${word##*/}"
}

# After a handover both memories are of the same moment.  The audit must not have mended them.
moves_whole() {
	local from to step
	exec {from}<"$(ram_of alpha)" {to}<"$(ram_of beta)"
	step=$(step_of alpha last)
	expect alpha memory_mismatches 0
	ctl alpha demote
	cmp "/dev/fd/$from" "/dev/fd/$to" || die "the backup's memory differs from the guest's"
	ctl beta activate
	guest_resumed beta "$step"
}

# ---- Linux as the guest ----

# An emulated host stalls for longer than witnesses wait, so the case takes the administrator's part.
e2e() { # CASE
	export E2E_TMP
	make_tmp E2E_TMP
	cp "$KVM_FILES"/bin/* "$E2E_TMP/"
	WITNESSED='' REMUS_ROOT=$REMUS_PRODUCT LAB_LOGS=$LOGS "$TESTS_DIR/e2e/run" --one "$1"
}

# ---- tests of make check ----

make_check() { # TEST...
	local test command log
	[ -d "${GCC_BUILD:-}" ] || die "set GCC_BUILD to a build with the tests' programs, as the part kvm-more does"
	export top_srcdir=$TOP_DIR top_builddir=$GCC_BUILD REMUS_STRICT=1
	export REMUS_TRACK_LIB=$GCC_BUILD/src/libremus-track.so
	for test; do
		command=("$GCC_BUILD/tests/$test") log=$LOGS/${test##*/}.log
		[[ $test != *.sh ]] || command=(bash "$TESTS_DIR/$test")
		"${command[@]}" >"$log" 2>&1 || die "$test: exit $?"
		! skips_in "$log" | grep -i kvm || die "$test: a section is skipped here too"
	done
}

[ "$(vm_accel)" = kvm ] || die "this host has no KVM"
export REMUS_LOGS=$LOGS
mount -t tmpfs run /run
mkdir /run/lock
make_tmp DIR
chmod 755 "$DIR"
on_exit logs_copy "$DIR" "$LOGS"
"case_${1%_*}"
