# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# large_scenarios.sh - the scenarios of the table large.  Each runs in a subshell, in a lab of its
# own with the product in PRODUCT_ROOT, and reports by `figure NAME VALUE`.

figure() { echo "$SCENARIO.$1 $2" >&3; }

# large_up MB [WRAPPER...]: the writer runs on alpha, alone.  Sets QEMU and RAM.
large_up() {
	local h
	lab_once
	vm_define
	writer_define "$1" "$BENCH_ACCEL" "${LARGE_LINE:-}"
	for h in alpha beta; do
		host_exec "$h" mount -o remount,size=$(($1 + 4096))M /dev/shm
		host_spawn "$h" remusd "${@:2}" remusd -f "$VM"
	done
	for h in alpha beta; do
		wait_until 60 answers "$h" || give_up "no remusd on $h"
	done
	wait_until 60 vm_start alpha || give_up "the guest does not start"
	QEMU=$(writer_pid alpha) RAM=$(writer_ram "$QEMU")
	wait_until 30 writer_runs "$RAM" || give_up "the guest does not run"
}

# large_calibrate MB RATE [WORDS]: sets SPINS, and ALONE, the unprotected guest's pages a second.
large_calibrate() {
	local stall
	SPINS=$(writer "$RAM" spins "$1" "${3:-16}" "$2" "$QEMU")
	writer "$RAM" scatter "$1" "${3:-16}" "$SPINS"
	read -r ALONE stall _ < <(writer "$RAM" watch 1000)
	figure rate.alone "$ALONE"
	figure stall.alone "${stall}e-3"
	writer "$RAM" scatter "$1" 0 1000
}

# The vCPU gets a processor of its own, as it would on a host; else it stalls for the scheduler.
large_pin() {
	local last=$(($(nproc --all) - 1)) pid
	[[ $last -gt 0 && ${LARGE_PIN:-yes} = yes ]] || return 0
	for pid in $BASHPID $(host_pids alpha) $(host_pids beta); do
		[ "$pid" = "$QEMU" ] || taskset -apc "0-$((last - 1))" "$pid" &>/dev/null || :
	done
	pid=$(grep -l '^CPU 0' "/proc/$QEMU"/task/*/comm | cut -d / -f 5)
	taskset -pc "$last" "$pid" >/dev/null
}

# Where the first copy is not the subject, it is made in the fastest way that all versions have.
large_protect() {
	host_exec alpha remusctl set "$VM" compression=fast >/dev/null
	protect
	host_exec alpha remusctl set "$VM" compression=auto >/dev/null
	large_pin
}

# large_watch SECONDS: the guest's pace and its longest stall, then status.
large_watch() {
	local rate stall
	read -r rate stall _ < <(writer "$RAM" watch $(($1 * 1000)))
	figure stall "${stall}e-3"
	figure rate "$rate"
	large_status
}

large_status() {
	local json
	json=$(host_exec alpha remusctl status "$VM" --json)
	[ -z "${LARGE_STATUS:-}" ] || echo "$json" >"$LARGE_STATUS/$SCENARIO.$VERSION.json"
	[ "$(jq -r .state <<<"$json")" = protected ] || give_up "no longer protected"
	jq -r --arg s "$SCENARIO" '{p50: .pause_us.p50, p99: .pause_us.p99, finding: .track_us.p50,
		ack: .ack_us.p50, ack_max: .ack_us.max} | to_entries[] |
		"\($s).\(.key) \(.value / 1000)"' <<<"$json" >&3
	figure tracker "$(jq -r .tracker <<<"$json")"
}

# MB that remusd and its helpers have on a host: all but the guest's RAM, page tables included.
large_own_memory() {
	local pid ram
	ram=$(stat -Lc %i "$(writer_ram "$(writer_pid "$1")")")
	for pid in $(pgrep --ns "$(host_first "$1")" --nslist pid '^remusd'); do
		cat "/proc/$pid/smaps" "/proc/$pid/status"
	done | awk -v ram="$ram" '$1 ~ /^[0-9a-f]+-/ { own = $5 != ram }
		$1 == "Pss:" && own || $1 == "VmPTE:" { kb += $2 } END { print kb / 1024 }'
}

large_memory() {
	figure primary "$(large_own_memory alpha)"
	figure backup "$(large_own_memory beta)"
}

# A quick run divides the sizes by 4, and takes half as long.
large_mb() { if [ "$QUICK" = true ]; then echo $(($1 / 4)); else echo "$1"; fi; }

large_floor() {
	large_up 256
	large_protect
	large_watch $((LARGE_S / 2))
}

# large_steady MB WORDS STRIDE WRAPPER...: the same light work, whatever the size.
large_steady() {
	large_up "$1" "${@:4}"
	writer "$RAM" fill 0 "$2" "$3" >/dev/null
	large_calibrate 16 2000
	large_protect
	writer "$RAM" scatter 16 16 "$SPINS"
	large_watch "$LARGE_S"
	large_memory
}

large_small() { large_steady 256 1 1; }
large_big() { large_steady "$(large_mb 8192)" 1 1; }
# A zero is written to one page in 2 MB, which gives QEMU all of its page tables.
large_huge() { large_steady 65536 0 512 env "LD_PRELOAD=$WRITER_DIR/hollow.so"; }

# large_busy MB RATE: every page is half noise, and the guest writes all over them.
large_busy() {
	large_up "$1"
	writer "$RAM" fill 0 256 >/dev/null
	large_calibrate 0 "$2"
	large_protect
	writer "$RAM" scatter 0 16 "$SPINS"
	large_watch "$LARGE_S"
	large_memory
}

large_scatter() { large_busy "$(large_mb 5120)" 100000; }
large_million() { large_busy 1024 1000000; }

large_burst() {
	local mb stall after ms
	mb=$(large_mb 1024)
	large_up $((mb + 16))
	writer "$RAM" fill 0 1 >/dev/null
	large_protect
	read -r _ stall ms < <(writer "$RAM" fill "$mb" 512)
	read -r _ after _ < <(writer "$RAM" watch $((LARGE_S * 1000)))
	figure stall "$((stall > after ? stall : after))e-3"
	figure took "$ms"
	large_status
}

# The guest writes 3.3 Gbit/s of noise, from before the first copy.
large_narrow() {
	local began
	large_up 512
	writer "$RAM" fill 0 256 >/dev/null
	large_calibrate 0 100000 512
	writer "$RAM" scatter 0 512 "$SPINS"
	link_throttle alpha 1000
	large_pin
	began=$(now_ms)
	host_exec alpha remusctl protect "$VM" >/dev/null
	if ! wait_until $((5 * LARGE_S)) vm_state_is alpha protected; then
		figure copy never
		return
	fi
	figure copy "$(($(now_ms) - began))e-3"
	large_watch "$LARGE_S"
}

# The guest has halted, so that both ways have all processors.
large_copy() {
	local mb began
	mb=$(large_mb 2048)
	large_up "$mb"
	writer "$RAM" fill 0 512 >/dev/null
	writer "$RAM" halt
	began=$(now_ms)
	host_exec alpha remusctl -t 300 protect "$VM" --wait >/dev/null || give_up "not protected"
	figure speed "$(calc "$mb * 1000 / $(($(now_ms) - began))")"
}

# large_plain HOST MB ENDPOINT ARG...: its RAM is reserved, as remusd's is.
large_plain() {
	host_exec "$1" fallocate -l "$2M" /dev/shm/ram
	host_spawn "$1" qemu bash -c "$(declare -p WRITER_DIR WRITER_FIRMWARE; declare -f writer_qemu)"'
		writer_qemu "$@"' - "$2" "$BENCH_ACCEL" /dev/shm/ram \
		-object "tls-creds-psk,id=tls,dir=$LAB_DIR,endpoint=$3" \
		-qmp "unix:$LAB_DIR/$1.qmp,server=on,wait=off" "${@:4}"
	wait_until 30 test -S "$LAB_DIR/$1.qmp" || die "no QEMU: $(cat "$LAB_DIR/$1-qemu.log")"
}

large_migration() {
	local mb ms
	mb=$(large_mb 2048)
	lab_once
	echo "qemu:$(od -An -N32 -tx1 /dev/urandom | tr -d ' \n')" >"$LAB_DIR/keys.psk"
	large_plain alpha "$mb" client
	large_plain beta "$mb" server -incoming defer
	RAM=/proc/$(host_first alpha)/root/dev/shm/ram
	writer "$RAM" fill 0 512 >/dev/null
	writer "$RAM" halt
	ms=$(timeout 300 python3 "$BENCH_DIR/qemu_migrate.py" "$LAB_DIR"/{alpha,beta}.qmp 10.77.1.2:7071)
	SCENARIO=copy figure speed.alone "$(calc "$mb * 1000 / $ms")"
}

# The unprotected guest gets faster while its caches fill: it is measured until that has ended.
large_server() { # WORK
	local result=0 before
	for _ in 1 2 3 4 5; do
		before=${result%% *}
		result=$("workload_$1" "$LARGE_S") || result=0
		[ "$(calc "($before > ${result%% *} * 0.9)")" = 0 ] || break
	done
	[ "$result" != 0 ] || give_up "$1 fails, unprotected"
	figure rate.alone "${result%% *}"
	protect
	result=$("workload_$1" "$LARGE_S") || give_up "$1 fails, protected"
	figure rate "${result%% *}"
	large_status
}

large_redis() {
	pair_up 256 "" "interval = auto" "${LARGE_LINE:-}"
	large_server redis
}

large_pgbench() {
	lab_once
	workload_image
	workloads_up "interval = auto" "${LARGE_LINE:-}"
	large_server pgbench
}
