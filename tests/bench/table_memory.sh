# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# memory - remusd's resident memory, beside what the sources say it may be.
#
# With P guest pages, C = capture, K = cache, F = max_in_flight, G = gate_queue,
# T = encode_threads of the definition, D the device state (bounded by 1 MiB here), all in bytes:
#
#  both     BASE        program, libraries' data, TLS, loop      src/vm/main.c
#           1 MiB       a frame being received                   src/link/conn.c
#           G + 298320  frames that are held                     src/gate/frame_queue.h
#           6 D         device state, in every form              src/epoch/primary/sender/sender.c,
#                                                 receiver.c, qemu_files.c
#  primary  min(C, 4096 P) + 4 P   the copy and its list         src/epoch/primary/sender/capture.h
#           min(K, 4096 P) (1 + 1 / 512) + 132 P   cache and sums src/pages/page_history.h
#           (F + 3) P / 8          bitmaps                       src/epoch/primary/sender/inflight.h
#           128 KiB                the tracker pagemap (compare: 4096 P)
#           T (1 + 0.625 + 1) MiB + 3 MiB   frames that wait,
#                                  columns, zstd                src/epoch/primary/sender/record_frame.c
#           (T - 1) 64 KiB         stacks, as far as used        src/lib/loop/thread_pool.c
#  backup   4096 E + 28 P          E pages of the largest epoch  src/epoch/backup/stage.h
#                                  (after an epoch at most 16 MiB, or 64 P, stay)
#           1 MiB + 256 KiB        what is unpacked, zstd        src/pages/page_pack.c
#  shared   4096 P      the guest's RAM file, mapped: the guest's own memory
#           2 * 4 MiB   the send queue, mapped twice in a row    src/lib/ring.h
#           IPC         libqb's ring buffers
BASE_BYTES=$((4 << 20))
IPC_BYTES=$((4 << 20))

# memory_bound ROLE MEGABYTES EPOCH_PAGES anon|shared
memory_bound() {
	awk -v role="$1" -v mb="$2" -v e="$3" -v kind="$4" \
		-v base="$BASE_BYTES" -v ipc="$IPC_BYTES" '
	function min(a, b) { return a < b ? a : b }
	BEGIN {
		P = mb * 256; M = 1048576
		C = 64 * M; K = 64 * M; F = '"$MEM_IN_FLIGHT"'
		G = '"$MEM_GATE_QUEUE"'; D = M; T = '"$MEM_THREADS"'
		if (kind == "shared")
			sum = 4096 * P + 8 * M + ipc
		else {
			sum = base + M + G + 298320 + 6 * D
			sum += (role == "primary" ? 2.625 * T + 3 : 1.25) * M
			if (role == "primary") {
				sum += (T - 1) * 65536
				sum += min(C, 4096 * P) + 4 * P
				sum += min(K, 4096 * P) * 513 / 512 + 132 * P
				sum += (F + 3) * P / 8 + 131072
			} else
				sum += 4096 * e + 28 * P
		}
		printf "%.1f\n", sum / M
	}'
}

# memory_of HOST FIELD: MB of remusd there.
memory_of() {
	host_exec "$1" bash -c 'cat "/proc/$(cat /run/lab/remusd.pid)/status"' |
		awk -v f="$2:" '$1 == f { printf "%.1f\n", $2 / 1024 }'
}

# memory_rows MEGABYTES WHEN
memory_rows() {
	local h role pages anon shared anon_max shared_max
	pages=$(status_of alpha .dirty_pages.max)
	for h in alpha beta; do
		role=primary
		[ "$h" = alpha ] || role=backup
		anon=$(memory_of "$h" RssAnon)
		shared=$(memory_of "$h" RssShmem)
		anon_max=$(memory_bound "$role" "$1" "$pages" anon)
		shared_max=$(memory_bound "$role" "$1" "$pages" shared)
		row mb="$1" role="$role" when="$2" anon="$anon" \
			anon_max="$anon_max" shared="$shared" \
			shared_max="$shared_max" \
			total="$(memory_of "$h" VmRSS)" \
			peak="$(memory_of "$h" VmHWM)" \
			within="$(awk -v a="$anon" -v b="$anon_max" \
				-v c="$shared" -v d="$shared_max" 'BEGIN {
				print a <= b && c <= d ? "yes" : "NO" }')"
	done
}

table_memory() {
	local mb sizes=(128 2048)
	[ "$QUICK" = false ] || sizes=(128)
	MEM_IN_FLIGHT=4 MEM_GATE_QUEUE=$((8 << 20)) MEM_THREADS=1
	table memory "Resident memory of remusd, MB" "mb|guest|0" "role|side|-" \
		"when|after|-" "anon|own|1" "anon_max|at most|1" \
		"shared|shared|1" "shared_max|at most|1" "total|total|1" \
		"peak|peak|1" "within|within|-"
	for mb in "${sizes[@]}"; do
		step "$mb MB"
		pair_up "$mb" "" "max_in_flight = $MEM_IN_FLIGHT" \
			"gate_queue = $((MEM_GATE_QUEUE >> 20))M" \
			"capture = 64M" "cache = 64M" "encode_threads = $MEM_THREADS"
		protect
		wait_epochs 80
		memory_rows "$mb" "initial sync"
		pair_down
		step "$mb MB, burst"
		pair_up "$mb" 40000,16 "max_in_flight = $MEM_IN_FLIGHT" \
			"gate_queue = $((MEM_GATE_QUEUE >> 20))M" \
			"capture = 64M" "cache = 64M" "encode_threads = $MEM_THREADS"
		protect
		wait_epochs 20
		host_exec alpha remusctl set "$VM" interval=2s >/dev/null
		wait_epochs 3
		host_exec alpha remusctl set "$VM" interval=25 >/dev/null
		wait_epochs 80
		[ "$(status_of alpha .dirty_pages.max)" -gt 2000 ] ||
			give_up "there was no burst"
		memory_rows "$mb" "a burst"
		pair_down
	done
	note "cache = 64M, capture = 64M. own: private memory of the main process. shared: the" \
		"guest's RAM and the send queue. at most: calculated from the sizes of all" \
		"buffers. A burst: three epochs of 2 s in which the guest rewrites 16 MB."
	plot '{kind: "bars", x: "mb", xlabel: "guest, MB", panels: [
		"primary", "backup" | {title: "\(.), after a burst",
		ylabel: "MB", where: {role: ., when: "a burst"},
		y: [{key: "anon", label: "own"}, {key: "anon_max",
		label: "at most"}, {key: "shared"}]}]}'
	table_end
}
