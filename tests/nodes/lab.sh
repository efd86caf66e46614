# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# shellcheck disable=SC2034 # for those who source it
#
# lab.sh - the installed programs on hosts without a cluster.  Each has its own /srv.
#
#   nodes NAME...             started, with one key
#   define VM PORT LINE...    its configuration on all of them; `text` prints it
#   runs VM                   on alpha, protected by beta
#   says HOST EXIT REGEX WORD...    of remusctl; SAID has its output
#   serve HOST                starts remus-node(8)
#   stop HOST                 the remusd of the VM web; has_ended HOST tells whether it has
set -euo pipefail
for lib in packages common hosts build vm pair; do
	# shellcheck source=/dev/null
	. "$(dirname "$0")/../lib/$lib.sh"
done
VM=web
packages_need build lab
product_build
lab_start
(umask 077 && head -c 32 /dev/urandom >"$LAB_DIR/key")

# The test takes Pacemaker's part, so there are no witnesses.  It stops processes for a while, and
# that is not to break the link.  A BIOS ignores the power button.
FAKE=("driver = fake" "memory = 2M" "link_timeout = 60s")
BIOS=("memory = 16M" "accel = tcg" "link_timeout = 60s" "shutdown_timeout = 0")

nodes() {
	local h
	NODES=()
	for h; do
		NODES+=("$h")
		HOST_DIRS=/srv HOST_ROOT=${ROOT:-$PRODUCT_ROOT} host_start "$h" "10.77.1.${#NODES[@]}" -
		cp -p "$LAB_DIR/key" "$(host_dir "$h" etc)/key"
	done
}

each() { # FUNCTION ARG...: the host is its first argument
	local h
	for h in "${NODES[@]}"; do
		"$1" "$h" "${@:2}"
	done
}

text() {
	printf '%s\n' "name = $1" "node = alpha 10.77.1.1:$2" "node = beta 10.77.1.2:$2" \
		"key_file = /etc/remus/key" "${@:3}"
}
define_on() { text "${@:2}" >"$(host_dir "$1" etc)/$2.conf"; }
define() { each define_on "$@"; }

says() {
	local rc=0
	SAID=$(host_exec "$1" timeout 300 remusctl "${@:4}" 2>&1) || rc=$?
	[[ $rc =~ ^$2$ && $SAID =~ $3 ]] || die "$1: remusctl ${*:4}: expected $2 and '$3', got $rc: $SAID"
}

await() { VM=$2 soon "$1" .state "$3" 120; } # HOST VM STATE

up() { # HOST VM
	: >"$LAB_DIR/$1-$2.log"
	host_spawn "$1" "$2" remusd -f "$2"
	wait_until 120 grep -qs -- '-> backup' "$LAB_DIR/$1-$2.log" || die "$(<"$LAB_DIR/$1-$2.log")"
}

runs() {
	up alpha "$1"
	up beta "$1"
	says alpha 0 "" start "$1"
	says alpha 0 "" protect "$1" --wait --timeout 120
}

serve() {
	: >"$LAB_DIR/$1-node.log"
	host_spawn "$1" node "${AS_NODE_SERVICE[@]}" remusctl serve
	wait_until 60 grep -qs listening "$LAB_DIR/$1-node.log"
}
has_ended() { ! host_alive "$1" web; }
stop() {
	says "$1" 0 "" stop web
	wait_until 60 has_ended "$1"
}
